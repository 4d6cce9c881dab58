/*
 * Follow a plan, or those of a benchmark, rollout or drill, and print results.
 * The wait survives a restart of droverd, as the plans do.
 */
#include <stdlib.h>
#include <string.h>

#include "act.h"
#include "answer.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "perform.h"
#include "rules/plan.h"
#include "text/stored/measurements.h"
#include "traits.h"

#define POLL_MS		250

struct series_progress {
	struct session	*session;
	const struct ctl_options *options;
	unsigned int	not_found;	/* see perform_fetch() */
	json_int_t	plan, proposal;
	/* The state last printed for each step; the last entry is the plan. */
	char		seen[PLAN_STEPS_MAX + 1][LIST_WORD_BYTES];
	int		status;
	bool		is_halted;	/* its last plan keeps the change */
	json_t		*figures;	/* of a drill with -j, or NULL */
};

static struct measurements
get_measurements(const json_t *step)
{
	const json_t *object = json_object_get(step, "measurements"), *value;
	struct measurements set = { .version = "" };
	enum measurement_key key;

	for (key = 0; key < MEASUREMENT_KEYS; key++) {
		value = json_object_get(object, measurement_name(key));
		if (value != NULL)
			measurements_set(&set, key, json_integer_value(value));
	}
	return set;
}

/* Return true if the plan's series has further backends. */
static bool
has_later_backends(const json_t *plan)
{
	return json_get_text(plan, "series_rest")[0] != '\0';
}

/* Add the measurements of a drill's step to its report. */
static void
add_figures(json_t *figures, const json_t *step)
{
	static const struct {
		const char		*name;
		enum measurement_key	 key;
		bool			 is_time;
	} members[] = {
		{ "avoided_s", MEASUREMENT_AVOIDED, true },
		{ "detected_s", MEASUREMENT_DETECTED, true },
		{ "notified_s", MEASUREMENT_NOTIFIED, true },
		{ "repaired_s", MEASUREMENT_REPAIRED, true },
		{ "cleared_s", MEASUREMENT_CLEARED, true },
		{ "restarted_s", MEASUREMENT_RESTARTED, true },
		{ "requests", MEASUREMENT_REQUESTS, false },
		{ "lost", MEASUREMENT_LOST, false },
		{ "delayed", MEASUREMENT_DELAYED, false },
	};
	struct measurements set = get_measurements(step);
	int64_t value;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(members); i++) {
		if (!set.has[members[i].key])
			continue;
		value = set.value[members[i].key];
		json_object_set_new(figures, members[i].name,
		    members[i].is_time ? json_real((double)value / 1000) :
		    json_integer(value));
	}
}

static void
print_progress(struct series_progress *progress, const json_t *plan,
    const json_t *steps)
{
	char state[LIST_WORD_BYTES];
	const json_t *step;
	bool running;
	size_t i;

	if (strcmp(list_word(plan, "blocked_by", state),
	    progress->seen[PLAN_STEPS_MAX]) != 0)
		list_plan_guard(stderr, plan);
	str_clip(progress->seen[PLAN_STEPS_MAX], LIST_WORD_BYTES, state);
	json_array_foreach(steps, i, step) {
		running = strcmp(list_word(step, "state", state),
		    "running") == 0;
		if (i >= PLAN_STEPS_MAX ||
		    strcmp(state, progress->seen[i]) == 0 ||
		    (!running && json_get_integer(step, "end_ms") == 0))
			continue;
		str_clip(progress->seen[i], LIST_WORD_BYTES, state);
		add_figures(progress->figures, step);
		fprintf(stderr, "%s: %s%s: %s%s\n", LIST_WORD(step, "target"),
		    json_get_integer(step, "undo_of") > 0 ? "undo: " : "",
		    LIST_WORD(step, "operation"),
		    strcmp(state, "failed") == 0 ? "failed: " : "",
		    running ? "running" : LIST_WORD(step, "result"));
	}
}

/* Point out a repair that a drill is waiting for, once. */
static void
print_proposal(struct series_progress *progress, const json_t *drill)
{
	json_t *document = session_read(progress->session, "/api/v1/plans");
	json_t *plan;
	size_t i;

	json_array_foreach(json_object_get(document, "plans"), i, plan) {
		if (json_get_integer(plan, "id") <= progress->proposal ||
		    strcmp(json_get_text(plan, "state"), "proposed") != 0 ||
		    strcmp(json_get_text(plan, "target"),
		    json_get_text(drill, "target")) != 0)
			continue;
		progress->proposal = json_get_integer(plan, "id");
		fprintf(stderr, "%s awaits approval: droverctl approve %lld\n",
		    LIST_WORD(plan, "strategy"), (long long)progress->proposal);
	}
	json_decref(document);
}

/* A halted plan has the state "succeeded", which would mislead here. */
static void
print_stop(const struct series_progress *progress, const json_t *plan)
{
	fprintf(stderr, "droverctl: plan %" JSON_INTEGER_FORMAT " on %s ",
	    progress->plan, LIST_WORD(plan, "target"));
	if (!progress->is_halted)
		fprintf(stderr, "%s: ", LIST_WORD(plan, "state"));
	fprintf(stderr, "%s\n", LIST_WORD(plan, "end_reason"));
}

/* Poll the current plan once.  Returns true if the series has ended. */
static bool
poll_series(void *context)
{
	struct series_progress *progress = context;
	json_t *document, *plan;
	char target[64];
	bool ended;
	int status;

	str_setf(target, sizeof(target), "/api/v1/plans/%" JSON_INTEGER_FORMAT,
	    progress->plan);
	status = perform_fetch(progress->session, progress->options, target,
	    &progress->not_found, &document);
	if (status != 0) {
		json_decref(document);
		/* Keep the failure of an earlier plan in the series. */
		if (act_is_gone(status))
			return false;
		progress->status = status;
		return true;
	}
	plan = json_array_get(json_object_get(document, "plans"), 0);
	print_progress(progress, plan, json_object_get(document, "steps"));
	if (traits_plan_observes_drill(json_get_text(plan, "strategy")))
		print_proposal(progress, plan);
	ended = json_get_integer(plan, "end_ms") != 0 &&
	    !json_get_flag(document, "continues");
	progress->is_halted = json_get_flag(document, "halted");
	if (ended && (strcmp(json_get_text(plan, "state"), "succeeded") != 0 ||
	    (json_get_integer(plan, "successor") == 0 &&
	    (progress->is_halted || has_later_backends(plan))))) {
		progress->status = CTL_EXIT_REFUSED;
		print_stop(progress, plan);
	}
	if (ended && json_get_integer(plan, "kept") != 0)
		fprintf(stderr, "droverctl: the backend stays out of service; "
		    "see drover-rollout(7)\n");
	if (json_get_integer(plan, "successor") != 0) {
		progress->plan = json_get_integer(plan, "successor");
		if (traits_plan_has(json_get_text(plan, "strategy"),
		    PLAN_DRILL))
			fprintf(stderr, "to stop the drill: droverctl rollback "
			    "%lld -r REASON\n", (long long)progress->plan);
		memset(progress->seen, 0, sizeof(progress->seen));
		ended = false;
	}
	json_decref(document);
	return ended;
}

/* Print the rows of a listing verb in which "member" has the given value. */
static void
print_rows(struct session *session, enum verb_id verb, const char *member,
    json_int_t value)
{
	char target[64];
	json_t *document, *rows;
	size_t i;

	str_setf(target, sizeof(target), "/api/v1/%s", verbs[verb].name);
	document = session_read(session, target);
	rows = json_object_get(document, verbs[verb].name);
	for (i = json_array_size(rows); i-- > 0;)
		if (json_get_integer(json_array_get(rows, i), member) != value)
			(void)json_array_remove(rows, i);
	if (json_array_size(rows) > 0) {
		putchar('\n');
		(void)answer_print(verb, stdout, document);
	}
	json_decref(document);
}

int
perform_wait_series(struct session *session, const struct ctl_options *options,
    json_int_t first, json_t *response)
{
	struct series_progress progress = { .session = session, .plan = first,
		.options = options,
		.figures = response != NULL ? json_object() : NULL };
	bool bench = options->call.verb->id == VERB_BENCH;
	bool has_table = bench || options->call.verb->id == VERB_ROLLOUT;

	session->quiet = true;
	if (!perform_poll(options->timeout ? options->timeout_ms : 0, POLL_MS,
	    poll_series, &progress)) {
		fputs("droverctl: timed out waiting; the plans continue, see "
		    "droverctl plans\n", stderr);
		progress.status = CTL_EXIT_TIMEOUT;
	}
	if (json_object_set_new(response, "report", progress.figures) == 0 &&
	    json_dumpf(response, stdout, JSON_REAL_PRECISION(15)) == 0)
		putchar('\n');
	if (!has_table && options->call.verb->id != VERB_DRILL &&
	    progress.status == 0)
		fprintf(stderr, "plan %" JSON_INTEGER_FORMAT " succeeded\n",
		    progress.plan);
	if (!has_table || options->json || progress.status == CTL_EXIT_TIMEOUT)
		return progress.status != 0 ? progress.status : act_flush();
	if (bench || progress.status != 0)
		print_rows(session, VERB_BENCHMARKS, bench ? "series" : "plan",
		    bench ? first : progress.plan);
	if (!bench)
		print_rows(session, VERB_ROLLOUTS, "series", first);
	if (progress.status == CTL_EXIT_REFUSED &&
	    (progress.plan != first || progress.is_halted) &&
	    options->call.options[VERB_OPTION_TO] != NULL && act_flush() == 0)
		fprintf(stderr, "to undo the rollout: droverctl rollback R%lld "
		    "-r REASON\n", (long long)first);
	return progress.status != 0 ? progress.status : act_flush();
}
