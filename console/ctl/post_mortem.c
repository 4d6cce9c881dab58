/* droverctl incident report: print a post-mortem draft in Markdown. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include <drover/rows.h>

#include "act.h"
#include "episode.h"
#include "incident.h"
#include "lib/json_get.h"
#include "lib/output.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/program.h"
#include "store/counts_tracker.h"
#include "store/flight_reader.h"
#include "text.h"
#include "traits.h"
#include "utc.h"

#define CODE(text)	format_code((char[512]){ "" }, text)
#define TIME(ns)	utc_text((char[UTC_BYTES]){ "" }, (ns) / NS_PER_S)

/* A drill's fault is injected shortly before the plan that observes it. */
#define DRILL_LEAD_NS	(10 * NS_PER_S)

/* Each section maps the identity of an item to its latest text. */
struct draft {
	json_t	*timeline, *impact, *cause, *actions;
	char	 node[64];	/* the node to graph */
	int64_t	 from_ns, last_ns, fault;
	const char *path;
	struct episode *episodes;
	int	 error;
	double	 counters[COUNTS_COUNTER_COUNT];
	double	 ttft[COUNTS_BUCKETS];
};

#define SET(section, key, ...)						\
	json_object_set_new(section, key, json_sprintf(__VA_ARGS__))

/* Markdown takes a code span literally, so it cannot hold a link or HTML. */
static const char *
format_code(char code[512], const char *text)
{
	text_clean(code + 1, 510, *text != '\0' ? text : "-");
	for (char *at = code + 1; (at = strchr(at, '`')) != NULL;)
		*at = '\'';
	code[0] = code[strlen(code + 1) + 1] = '`';
	return code;
}

static bool
is_drill(const struct flight_image *image, const struct episode *episode)
{
	INCIDENT_EACH_WITH_DOWN(plan, image, plan)
		if (traits_plan_observes_drill(plan->strategy) &&
		    strcmp(plan->target, episode->last.target) == 0 &&
		    strcmp(plan->target, plan->node) != 0 &&
		    episode->start_ns >= plan->proposed - DRILL_LEAD_NS &&
		    (plan->ended == 0 || episode->start_ns <= plan->ended))
			return true;
	return false;
}

static bool
is_in_period(const struct draft *draft, const struct drover_fault_row *row)
{
	return row->ended == 0 || row->ended >= draft->from_ns;
}

static void
note_faults(struct draft *draft, const struct flight_image *image)
{
	INCIDENT_EACH_WITH_DOWN(row, image, fault) {
		struct episode *episode = episode_record(&draft->episodes, row,
		    image->moment.wall_ns);

		if (episode == NULL)
			draft->error = -ENOMEM;
		else if (row->ended == 0 && is_drill(image, episode))
			episode->drill = true;
		if (is_in_period(draft, row) &&
		    (row->id == draft->fault || draft->node[0] == '\0'))
			str_set(draft->node, sizeof(draft->node), row->node);
	}
	episode_link(draft->episodes, image->moment.wall_ns);
}

/* The explanation may only quote the error that the summary interprets. */
static void
format_cause(char *text, size_t size, const struct drover_fault_row *row)
{
	text[0] = '\0';
	if (row->explanation[0] == '\0')
		return;
	if (row->summary[0] == '\0' ||
	    strcmp(row->explanation, row->summary) == 0)
		str_fmt(text, size, "likeliest cause %s, ",
		    CODE(row->explanation));
	else
		str_fmt(text, size, "likeliest cause %s (%s), ",
		    CODE(row->summary), CODE(row->explanation));
}

static void
describe_episode(struct draft *draft, const struct episode *episode)
{
	const struct drover_fault_row *row = &episode->last;
	int64_t end_ns = row->ended != 0 ? row->ended : episode->seen_ns;
	char key[48], origin[80] = "with no recorded cause", cause[1024];
	const char *doubt = episode->confirmed ? "" :
	    "; recorded only as suspected";

	/* Unconfirmed faults sort last. */
	str_setf(key, sizeof(key), "%d%020" PRId64 "%020" PRId64,
	    !episode->confirmed, episode->start_ns, row->id);
	SET(draft->impact, key, "F%" PRId64 ", %s on %s, from %s%s for "
	    "%s%.0f s: %s%s", row->id, CODE(row->class), CODE(row->target),
	    TIME(episode->start_ns), episode->start_unknown ? " or earlier" :
	    "", row->ended == 0 || episode->start_unknown ? "at least " : "",
	    fmax((double)end_ns - (double)episode->start_ns, 0) / 1e9,
	    CODE(row->text), doubt);
	format_cause(cause, sizeof(cause), row);
	if (episode->cause != 0)
		str_fmt(origin, sizeof(origin), "caused by F%" PRId64,
		    episode->cause);
	else if (episode->drill)
		str_clip(origin, sizeof(origin), "injected by a drill");
	else if (episode->related != 0)
		str_fmt(origin, sizeof(origin), "possibly related to F%"
		    PRId64 ", which was not detected first", episode->related);
	else if (cause[0] != '\0')
		str_clip(origin, sizeof(origin), "symptom");
	SET(draft->cause, key, "F%" PRId64 " on %s, %s%s: %s (%s)%s",
	    row->id, CODE(row->target), cause, origin,
	    CODE(episode->first.text), TIME(episode->start_ns), doubt);
}

static void
note_requests(void *context, const struct counts_increase *increase)
{
	struct draft *draft = context;
	double *sums = increase->part == COUNTS_COUNTERS ? draft->counters :
	    increase->part == COUNTS_TTFT ? draft->ttft : NULL;

	if (sums == NULL || increase->to_ms < draft->from_ns / NS_PER_MS)
		return;
	for (size_t i = 0; i < counts_width(increase->part); i++)
		sums[i] += increase->values[i];
}

static void
describe_requests(struct draft *draft)
{
	double p95_ms = counts_quantile(draft->ttft, 0.95);

	SET(draft->impact, "", "In all, %.0f of %.0f requests failed, and "
	    "%.0f were abandoned before the first byte.",
	    draft->counters[COUNTER_ERRORS], draft->counters[COUNTER_REQUESTS],
	    draft->counters[COUNTER_ABANDONED]);
	if (!isnan(p95_ms))
		SET(draft->impact, " ", "The time to first token had a median "
		    "of %.0f ms and a 95th percentile of %.0f ms.",
		    counts_quantile(draft->ttft, 0.5), p95_ms);
}

static void
note_state(struct draft *draft, const struct flight_image *image)
{
	char key[320];

	draft->last_ns = image->moment.wall_ns;
	note_faults(draft, image);
	INCIDENT_EACH_WITH_DOWN(row, image, plan) {
		str_setf(key, sizeof(key), "%020" PRId64, row->id);
		if (row->ended == 0 || row->ended >= draft->from_ns)
			SET(draft->actions, key, "%s %s P%" PRId64 ", %s on "
			    "%s; outcome: %s", TIME(row->proposed),
			    row->fault == row->id ? "an operator requested" :
			    "drover proposed", row->id,
			    CODE(row->strategy), CODE(row->target), row->ended ?
			    CODE(row->end_reason) : "none yet");
	}
	INCIDENT_EACH_WITH_DOWN(row, image, audit) {
		str_setf(key, sizeof(key), "%020" PRId64 ".%" PRId64, row->id,
		    row->n);
		if (row->time >= draft->from_ns && row->origin[0] != '\0')
			SET(draft->actions, key, "%s %s %s %s on %s%s%s",
			    TIME(row->time), CODE(row->actor),
			    row->reply < 3000 ? "ran" : "was refused",
			    CODE(row->verb), CODE(row->object), *row->note ?
			    ": " : "", *row->note ? CODE(row->note) : "");
	}
	for (size_t i = 0; i < MIN(image->event_count, FLIGHT_EVENTS); i++) {
		const struct drover_event *event = &image->events[i];

		str_setf(key, sizeof(key), "%020" PRId64 "%s%s%s",
		    event->time_ns, event->node, event->kind, event->object);
		if (event->time_ns >= draft->from_ns &&
		    json_object_get(draft->timeline, key) == NULL)
			SET(draft->timeline, key, "%s %s %s %s: %s",
			    TIME(event->time_ns), CODE(event->node),
			    CODE(event->kind), CODE(event->object),
			    CODE(event->text));
	}
}

/* Items can be recorded late, so sort their keys: times or log indexes. */
static void
print_section(const char *title, json_t *items)
{
	char *text = json_dumps(items, JSON_SORT_KEYS);
	json_t *sorted = json_loads(text, 0, NULL), *item;
	const char *key;

	printf("\n## %s\n\n%s", title,
	    json_object_size(items) > 0 ? "" : "None.\n");
	json_object_foreach(sorted, key, item)
		printf("* %s\n", json_string_value(item));
	json_decref(items);
	json_decref(sorted);
	free(text);
}

#define GRAPH_NAME_BYTES	128

static void
name_graph(char file[GRAPH_NAME_BYTES], const char *path, const char *title)
{
	str_setf(file, GRAPH_NAME_BYTES, "%s-%s.png", CLIP(basename(path), 100),
	    title);
	for (char *at = file; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr(".-", *at) == NULL)
			*at = '_';
}

static bool
may_write_graphs(const char *path, bool overwrite)
{
	static const char *const titles[] = { "traffic", "latency", "node" };
	char file[GRAPH_NAME_BYTES];
	unsigned int flags = 0;

	for (size_t i = 0; i < ARRAY_SIZE(titles); i++) {
		name_graph(file, path, titles[i]);
		if (!output_is_allowed(file, overwrite, &flags))
			return false;
	}
	return true;
}

static void
print_graph(struct incident *incident, struct draft *draft, char *title,
    char *first, char *second)
{
	char program[PATH_MAX], start[24], end[24], file[GRAPH_NAME_BYTES];
	char *arguments[] = { "drovergraph", "-d", incident->directory, "-s",
		start, "-e", end, "-t", title, "-o", file, first, second,
		draft->node[0] != '\0' ? "-n" : NULL, draft->node, NULL };

	str_setf(start, sizeof(start), "%" PRId64,
	    incident->from_ns / NS_PER_S);
	str_setf(end, sizeof(end), "%" PRId64, incident->to_ns / NS_PER_S + 1);
	name_graph(file, draft->path, title);
	program_path(NULL, "drovergraph", program);
	if (spawn_wait(spawn_program(&(struct spawn_options){ .file = program,
	    .argv = arguments }, SPAWN_NULL, SPAWN_NULL, SPAWN_INHERIT)) == 0)
		printf("\n![%s](%s)\n", title, file);
}

static int
print_draft(struct incident *incident, struct flight_reader *reader,
    const char *path)
{
	const struct flight_image *image = flight_reader_image(reader);
	struct draft draft = { json_object(), json_object(), json_object(),
		json_object(), "", incident->from_ns, incident->from_ns,
		json_get_integer(incident->about, "fault"), path, NULL, 0,
		{ 0 }, { 0 } };
	struct counts_tracker tracker = { .report = note_requests,
		.context = &draft };
	const char *name;
	json_t *lines, *line;
	size_t i;

	while (flight_reader_next(reader) == 1) {
		counts_tracker_add(&tracker, image);
		if (image->moment.wall_ns >= draft.last_ns + NS_PER_S)
			note_state(&draft, image);
	}
	counts_tracker_free(&tracker);
	note_state(&draft, image);
	for (const struct episode *each = draft.episodes; each != NULL;
	    each = each->older)
		if (is_in_period(&draft, &each->last))
			describe_episode(&draft, each);
	episode_free(draft.episodes);
	printf("# Post-mortem draft\n\nThe period is %s to %s.\n"
	    "Each graph names its time zone.  Red and green lines mark the\n"
	    "start and end of a fault, and violet lines the start of a plan.\n",
	    TIME(incident->from_ns), TIME(incident->to_ns));
	describe_requests(&draft);
	print_section("Impact", draft.impact);
	print_graph(incident, &draft, "traffic", "model/*:requests",
	    "model/*:errors");
	print_graph(incident, &draft, "latency", "model/*:ttft_p95",
	    "model/*:waiting");
	print_section("Cause", draft.cause);
	print_graph(incident, &draft, "node", "cpu_busy", "memory_used");
	print_section("Timeline", draft.timeline);
	print_section("Actions", draft.actions);
	json_object_foreach(json_object_get(incident->about, "logs"), name,
	    lines) {
		printf("\n## Log of %s\n\n", CODE(name));
		if (json_array_size(lines) == 0)
			puts("No lines were exported.  Without --raw-logs, a "
			    "backend's log\nis reduced to well-known errors.");
		json_array_foreach(lines, i, line)
			printf("* %s %s\n", json_get_integer(line, "time") > 0 ?
			    TIME(json_get_integer(line, "time")) : "(no time)",
			    CODE(json_get_text(line, "text")));
	}
	return draft.error;
}

int
act_post_mortem(const struct ctl_options *options)
{
	const char *path = options->call.arguments[0];
	struct incident incident = { .filter = NULL };
	struct flight_reader *reader = NULL;
	int error;

	if (!may_write_graphs(path,
	    options->call.options[VERB_OPTION_OVERWRITE] != NULL))
		return CTL_EXIT_OUTPUT;
	error = incident_open(&incident, path);
	if (error == 0 &&
	    (error = flight_reader_open(&reader, incident.flight)) == 0)
		error = print_draft(&incident, reader, path);
	if (error != 0)
		fprintf(stderr, "droverctl: cannot read \"%s\": %s\n", path,
		    incident_error(error));
	flight_reader_close(reader);
	incident_close(&incident);
	return error == 0 ? act_flush() : CTL_EXIT_FAILED;
}
