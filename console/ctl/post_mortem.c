/*
 * droverctl incident report: print a post-mortem draft in Markdown.  To fit two
 * pages, it has the most relevant items of each section.  An appendix has
 * all of them.
 */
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
#include "text/fault_text.h"
#include "traits.h"
#include "utc.h"

#define CODE(text)	format_code((char[512]){ "" }, text)
#define CLAUSE(lead, text) format_clause((char[544]){ "" }, lead, text)
#define TIME(ns)	utc_text((char[UTC_BYTES]){ "" }, (ns) / NS_PER_S)

/* A drill's fault is injected shortly before the plan that observes it. */
#define DRILL_LEAD_NS	(10 * NS_PER_S)

/* A tag is a short text by which items are sorted, grouped or matched. */
#define TAG_BYTES	160
#define TAG(...)	format_tag((char[TAG_BYTES]){ "" }, __VA_ARGS__)
/* An item about the main fault outranks any severity. */
#define MAIN_RANK	16

enum draft_section { IMPACT, CAUSE, TIMELINE, ACTIONS, LOGS, SECTIONS };

static const struct {
	const char	*title;
	size_t		 limit;		/* of the items in the draft */
} sections[SECTIONS] = { { "Impact", 3 }, { "Cause", 3 }, { "Timeline", 10 },
	{ "Actions", 5 }, { "Logs", 3 } };

/* What decides whether an item is in the draft. */
struct draft_item {
	const char	*subject;	/* a fault, backend or device */
	const char	*group;		/* the same for similar items */
	int		 rank;		/* negative: only for the appendix */
	int64_t		 time_ns;
};

struct draft {
	/* Each section maps the identity of an item to its latest version. */
	json_t	*items[SECTIONS];
	json_t	*plans;		/* the subject of each plan */
	int64_t	 from_ns, last_ns, fault;
	const char *path;
	struct episode *episodes;
	const struct episode *main;	/* may be NULL */
	uint64_t faults_version, events_version;	/* of the last state */
	bool	 has_faults;	/* that state had some of this period */
	int	 error;
	double	 counters[COUNTS_COUNTER_COUNT];
	double	 ttft[COUNTS_BUCKETS];
};

#define SET(section, key, item, ...)					\
	set_item(draft->items[section], key, item, json_sprintf(__VA_ARGS__))

static void
set_item(json_t *items, const char *key, struct draft_item item, json_t *text)
{
	json_object_set_new(items, key, json_pack("{s:o, s:s, s:s, s:i, s:I}",
	    "text", text, "subject", item.subject, "group", item.group,
	    "rank", item.rank, "time", (json_int_t)item.time_ns));
}

__attribute__((format(printf, 2, 3))) static char *
format_tag(char tag[TAG_BYTES], const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(tag, TAG_BYTES, format, arguments);
	va_end(arguments);
	return tag;
}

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

/* Return "" if the text is empty. */
static const char *
format_clause(char clause[544], const char *lead, const char *text)
{
	if (*text != '\0')
		str_fmt(clause, 544, "%s%s", lead, CODE(text));
	return clause;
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
	bool is_first = draft->episodes == NULL;
	struct episode *episode;

	if (!incident_is_edited(image, "fault", &draft->faults_version) &&
	    !draft->has_faults)
		return;
	draft->has_faults = false;
	INCIDENT_EACH_WITH_DOWN(row, image, fault) {
		/* Up to thousands of these are listed, and never change. */
		if (!is_first && row->state == DROVER_FAULT_STATE_CLOSED &&
		    !is_in_period(draft, row))
			continue;
		draft->has_faults = true;
		episode = episode_record(&draft->episodes, row,
		    image->moment.wall_ns);
		if (episode == NULL)
			draft->error = -ENOMEM;
		else if (row->ended == 0 && is_drill(image, episode))
			episode->drill = true;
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

/* Prefer the exported fault, then confirmed and severe ones, then causes. */
static int
rank_episode(const struct draft *draft, const struct episode *episode)
{
	return (episode->last.id == draft->fault) * 64 +
	    episode->confirmed * 32 + episode->last.severity * 2 +
	    (episode->cause == 0);
}

static void
describe_episode(struct draft *draft, const struct episode *episode)
{
	const struct drover_fault_row *row = &episode->last;
	int64_t end_ns = row->ended != 0 ? row->ended : episode->seen_ns;
	char key[48], origin[80] = "with no diagnosis", cause[1024];
	const char *doubt = episode->confirmed ? "" :
	    "; recorded only as suspected";
	const char *subject = TAG("fault/%" PRId64, row->id);
	const struct draft_item item = { subject, subject,
		rank_episode(draft, episode), episode->start_ns };

	/* The list has the newest episode first, so the oldest wins a tie. */
	if (draft->main == NULL ||
	    item.rank >= rank_episode(draft, draft->main))
		draft->main = episode;
	/* Unconfirmed faults sort last. */
	str_setf(key, sizeof(key), "%d%020" PRId64 "%020" PRId64,
	    !episode->confirmed, episode->start_ns, row->id);
	SET(IMPACT, key, item, "F%" PRId64 ", %s on %s%s, from %s%s for "
	    "%s%.0f s: %s%s", row->id, CODE(row->class), CODE(row->target),
	    CLAUSE(" ", row->device),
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
	SET(CAUSE, key, item, "F%" PRId64 " on %s, %s%s: %s (%s)%s%s",
	    row->id, CODE(row->target), cause, origin,
	    CODE(episode->first.text), TIME(episode->start_ns), doubt,
	    CLAUSE("; changed before it: ", row->change[0] != '\0' ?
	    row->change : row->differences));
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
print_requests(const struct draft *draft)
{
	double p95_ms = counts_quantile(draft->ttft, 0.95);

	printf("In the whole period, %.0f of %.0f requests failed, not "
	    "counting client errors such as an exceeded limit, and %.0f were "
	    "abandoned before the first byte.\n",
	    draft->counters[COUNTER_ERRORS], draft->counters[COUNTER_REQUESTS],
	    draft->counters[COUNTER_ABANDONED]);
	if (draft->counters[COUNTER_MISSED] > 0)
		printf("The true numbers may be higher: for %.0f s, some "
		    "requests could not be observed.\n",
		    ceil(draft->counters[COUNTER_MISSED]));
	if (!isnan(p95_ms))
		printf("The time to first token had a median of %.0f ms and a "
		    "95th percentile of %.0f ms.\n",
		    counts_quantile(draft->ttft, 0.5), p95_ms);
}

static void
note_actions(struct draft *draft, const struct flight_image *image)
{
	INCIDENT_EACH_WITH_DOWN(row, image, plan) {
		const struct draft_item item = {
			TAG("fault/%" PRId64, row->fault),
			TAG("%s %s %d", row->strategy, row->target,
			    row->state), 2, row->proposed };

		if (row->ended != 0 && row->ended < draft->from_ns)
			continue;
		json_object_set_new(draft->plans, TAG("plan/%" PRId64,
		    row->id), json_string(item.subject));
		SET(ACTIONS, TAG("%020" PRId64, row->id), item,
		    "%s %s P%" PRId64 ", %s on %s%s%s; outcome: %s",
		    TIME(row->proposed), row->fault == row->id ?
		    "an operator requested" : "drover proposed", row->id,
		    CODE(row->strategy), CODE(row->target),
		    CLAUSE(" ", row->device),
		    CLAUSE("; decided by ", row->decided_by),
		    row->ended ? CODE(row->end_reason) : "none yet");
	}
	INCIDENT_EACH_WITH_DOWN(row, image, audit) {
		if (row->time < draft->from_ns)
			continue;
		if (strcmp(row->verb, "notice.sent") == 0)
			SET(TIMELINE, TAG("%020" PRId64 "%" PRId64, row->time,
			    row->id), ((struct draft_item){ row->object,
			    TAG("%s %s", row->object, row->after), 0,
			    row->time }), "%s alert for %s: %s",
			    TIME(row->time), CODE(row->object),
			    CODE(row->after));
		if (row->origin[0] == '\0')
			continue;
		SET(ACTIONS, TAG("%020" PRId64 ".%" PRId64, row->id, row->n),
		    ((struct draft_item){ row->object, TAG("%s %s %d",
		    row->verb, row->actor, row->reply < 3000),
		    row->reply < 3000, row->time }),
		    "%s %s %s %s on %s%s%s", TIME(row->time), CODE(row->actor),
		    row->reply < 3000 ? "ran" : "was refused", CODE(row->verb),
		    CODE(row->object), CLAUSE(", setting ", row->after),
		    CLAUSE(": ", row->note));
	}
}

static void
note_event(struct draft *draft, const struct drover_event *event)
{
	const char *subject = json_get_string(draft->plans, event->object);
	const char *local = TAG("%s/%s", event->node,
	    str_has_prefix(event->object, "backend/") ?
	    strchr(event->object, '/') + 1 : event->object);
	/* The section of actions already lists the plans. */
	bool is_listed = str_lists_word("plan.proposed plan.approved",
	    event->kind, strlen(event->kind));
	bool is_cut = strlen(event->text) == sizeof(event->text) - 1;
	char key[320];

	str_setf(key, sizeof(key), "%020" PRId64 "%s%s%s", event->time_ns,
	    event->node, event->kind, event->object);
	if (event->time_ns < draft->from_ns ||
	    json_object_get(draft->items[TIMELINE], key) != NULL)
		return;
	if (subject == NULL)
		subject = str_has_prefix(event->object, "fault/") ?
		    event->object : local;
	SET(TIMELINE, key, ((struct draft_item){ subject,
	    TAG("%s %s", event->kind, subject),
	    is_listed ? -1 : (int)event->severity, event->time_ns }),
	    "%s %s %s %s: %s%s", TIME(event->time_ns), CODE(event->node),
	    CODE(event->kind), CODE(event->object), CODE(event->text),
	    is_cut ? "..." : "");
}

static void
note_state(struct draft *draft, const struct flight_image *image)
{
	/* A KEY record restarts the count, so add the newest event's time. */
	uint64_t count = image->event_count, version = count == 0 ? 0 : count +
	    (uint64_t)image->events[(count - 1) % FLIGHT_EVENTS].time_ns;

	draft->last_ns = image->moment.wall_ns;
	note_faults(draft, image);
	note_actions(draft, image);
	if (version == draft->events_version)
		return;
	draft->events_version = version;
	for (size_t i = 0; i < MIN(count, FLIGHT_EVENTS); i++)
		note_event(draft, &image->events[i]);
}

/*
 * Lines with the same well-known error are similar, and rank above others.  The
 * rest of droverd's own log mostly repeats the events.
 */
static void
note_log(struct draft *draft, const char *name, const json_t *lines)
{
	const json_t *line;
	size_t i;

	json_array_foreach(lines, i, line) {
		const char *text = json_get_text(line, "text");
		const char *symptom = scrub_symptom(text);
		int64_t time_ns = json_get_integer(line, "time");
		int rank = symptom != NULL ? 1 : strchr(name, '/') ? 0 : -1;

		SET(LOGS, TAG("%s %020zu", name, i), ((struct draft_item){
		    name, TAG("%s %s", name, symptom != NULL ? symptom : text),
		    rank, time_ns }), "%s %s: %s",
		    time_ns > 0 ? TIME(time_ns) : "(no time)", CODE(name),
		    CODE(text));
	}
}

/* Items can be recorded late, so sort their keys: times or log indexes. */
static json_t *
sort_items(json_t *items)
{
	char *text = json_dumps(items, JSON_SORT_KEYS);

	json_decref(items);
	items = json_loads(text, 0, NULL);
	free(text);
	return items;
}

/* Rank an item, and break ties by its distance from the main fault's start. */
static double
score_item(const struct draft *draft, const json_t *item)
{
	const char *subject = json_get_text(item, "subject");
	double score = (double)json_get_integer(item, "rank");
	const struct drover_fault_row *row;

	if (draft->main == NULL)
		return score;
	row = &draft->main->last;
	if (strcmp(subject, TAG("fault/%" PRId64, row->id)) == 0 ||
	    strcmp(subject, TAG("%s/%s", row->node, row->device)) == 0 ||
	    strcmp(subject, row->target) == 0)
		score += MAIN_RANK;
	return score + 1 / (2 + fabs((double)json_get_integer(item, "time") -
	    (double)draft->main->start_ns) / 1e9);
}

/*
 * Mark the first item of each of the best groups as "shown".  The main fault's
 * start divides each group, so that a recovery is not taken for a repetition.
 */
static void
choose_items(const struct draft *draft, json_t *items, size_t limit)
{
	json_t *groups = json_object(), *item, *first, *best;
	const char *key;

	json_object_foreach(items, key, item) {
		json_object_set_new(item, "group", json_sprintf("%d%s",
		    draft->main != NULL && json_get_integer(item, "time") >=
		    draft->main->start_ns, json_get_text(item, "group")));
		first = json_object_get(groups, json_get_text(item, "group"));
		if (first != NULL)
			json_object_set_new(first, "similar", json_integer(
			    json_get_integer(first, "similar") + 1));
		else if (json_get_integer(item, "rank") >= 0)
			json_object_set(groups, json_get_text(item, "group"),
			    item);
	}
	for (; limit > 0 && json_object_size(groups) > 0; limit--) {
		best = NULL;
		json_object_foreach(groups, key, item)
			if (best == NULL ||
			    score_item(draft, item) > score_item(draft, best))
				best = item;
		json_object_set_new(best, "shown", json_true());
		json_object_del(groups, json_get_text(best, "group"));
	}
	json_decref(groups);
}

/* Print all items, or only the best ones if an appendix has the others. */
static void
print_section(FILE *stream, const struct draft *draft,
    enum draft_section section, const char *appendix)
{
	json_t *items = draft->items[section], *item;
	size_t count = json_object_size(items), shown = 0;
	bool is_whole = appendix == NULL || count <= sections[section].limit;
	const char *key;

	fprintf(stream, "\n## %s\n\n%s", sections[section].title,
	    count > 0 ? "" : section != LOGS ? "None.\n" :
	    "No lines were exported.  Without --raw-logs, a backend's log\n"
	    "is reduced to well-known errors.\n");
	if (!is_whole)
		choose_items(draft, items, sections[section].limit);
	json_object_foreach(items, key, item) {
		if (!is_whole && !json_get_flag(item, "shown"))
			continue;
		fprintf(stream, "* %s", json_get_text(item, "text"));
		if (json_get_integer(item, "similar") > 0)
			fprintf(stream, " (and %lld more like it)",
			    (long long)json_get_integer(item, "similar"));
		fputc('\n', stream);
		shown++;
	}
	if (shown < count)
		fprintf(stream, "%sThe [appendix](%s) has %zu more.\n",
		    shown > 0 ? "\n" : "", appendix, count - shown);
}

#define FILE_NAME_BYTES	128

static const char *
name_file(char file[FILE_NAME_BYTES], const char *path, const char *suffix)
{
	str_setf(file, FILE_NAME_BYTES, "%s-%s", CLIP(basename(path), 100),
	    suffix);
	for (char *at = file; *at != '\0'; at++)
		if (!isalnum((unsigned char)*at) && strchr(".-", *at) == NULL)
			*at = '_';
	return file;
}

static bool
may_write_files(const char *path, bool overwrite)
{
	static const char *const suffixes[] = { "traffic.png", "latency.png",
		"cause.png", "appendix.md" };
	char file[FILE_NAME_BYTES];
	unsigned int flags = 0;

	for (size_t i = 0; i < ARRAY_SIZE(suffixes); i++)
		if (!output_is_allowed(name_file(file, path, suffixes[i]),
		    overwrite, &flags))
			return false;
	return true;
}

/* Return the file's name, or NULL if the draft itself must have all items. */
static const char *
write_appendix(const struct draft *draft, char file[FILE_NAME_BYTES])
{
	struct output output;
	int error = output_open(&output, name_file(file, draft->path,
	    "appendix.md"), 0666, 0);

	if (error == 0) {
		fputs("# Appendix to the post-mortem draft\n", output.file);
		for (int i = 0; i < SECTIONS; i++)
			print_section(output.file, draft, i, NULL);
		error = output_commit(&output);
	}
	if (error != 0)
		fprintf(stderr, "droverctl: cannot write \"%s\": %s\n", file,
		    strerror(-error));
	return error == 0 ? file : NULL;
}

static void
print_graph(struct incident *incident, const struct draft *draft, char *title,
    char *first, char *second)
{
	char program[PATH_MAX], start[24], end[24], file[FILE_NAME_BYTES];
	char *arguments[] = { "drovergraph", "-d", incident->directory, "-s",
		start, "-e", end, "-H", "80", "-t", title, "-o", file, first,
		second, NULL };

	str_setf(start, sizeof(start), "%" PRId64,
	    incident->from_ns / NS_PER_S);
	str_setf(end, sizeof(end), "%" PRId64, incident->to_ns / NS_PER_S + 1);
	name_file(file, draft->path, TAG("%s.png", title));
	program_path(NULL, "drovergraph", program);
	if (spawn_wait(spawn_program(&(struct spawn_options){ .file = program,
	    .argv = arguments }, SPAWN_NULL, SPAWN_NULL, SPAWN_INHERIT)) == 0)
		printf("\n![%s](%s)\n", title, file);
}

static void
print_draft(struct incident *incident, const struct draft *draft)
{
	char file[FILE_NAME_BYTES], fault[24] = "cpu_busy";
	const char *appendix = write_appendix(draft, file);

	printf("# Post-mortem draft\n\nThe period is %s to %s.\n",
	    TIME(incident->from_ns), TIME(incident->to_ns));
	if (draft->main != NULL) {
		str_setf(fault, sizeof(fault), "F%" PRId64,
		    draft->main->last.id);
		printf("Its main fault is %s%s: %s.\n", fault,
		    draft->main->confirmed ? "" : ", which was only suspected",
		    CODE(FAULT_HEADLINE(&draft->main->last)));
	}
	print_requests(draft);
	print_section(stdout, draft, IMPACT, appendix);
	print_graph(incident, draft, "traffic", "model/*:requests",
	    "model/*:errors");
	print_graph(incident, draft, "latency", "model/*:ttft_p95",
	    "model/*:waiting");
	print_section(stdout, draft, CAUSE, appendix);
	print_graph(incident, draft, "cause", fault,
	    draft->main != NULL ? NULL : "memory_used");
	for (int i = TIMELINE; i < SECTIONS; i++)
		print_section(stdout, draft, i, appendix);
}

static int
report_incident(struct incident *incident, struct flight_reader *reader,
    const char *path)
{
	const struct flight_image *image = flight_reader_image(reader);
	struct draft draft = { .plans = json_object(), .path = path,
		.from_ns = incident->from_ns, .last_ns = incident->from_ns,
		.fault = json_get_integer(incident->about, "fault") };
	struct counts_tracker tracker = { .report = note_requests,
		.context = &draft };
	const char *name;
	json_t *lines;

	for (int i = 0; i < SECTIONS; i++)
		draft.items[i] = json_object();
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
	json_object_foreach(json_object_get(incident->about, "logs"), name,
	    lines)
		note_log(&draft, name, lines);
	for (int i = 0; i < SECTIONS; i++)
		draft.items[i] = sort_items(draft.items[i]);
	print_draft(incident, &draft);
	for (int i = 0; i < SECTIONS; i++)
		json_decref(draft.items[i]);
	json_decref(draft.plans);
	episode_free(draft.episodes);
	return draft.error;
}

int
act_post_mortem(const struct ctl_options *options)
{
	const char *path = options->call.arguments[0];
	struct incident incident = { .filter = NULL };
	struct flight_reader *reader = NULL;
	int error;

	if (!may_write_files(path,
	    options->call.options[VERB_OPTION_OVERWRITE] != NULL))
		return CTL_EXIT_OUTPUT;
	error = incident_open(&incident, path);
	if (error == 0 &&
	    (error = flight_reader_open(&reader, incident.flight)) == 0)
		error = report_incident(&incident, reader, path);
	if (error != 0)
		fprintf(stderr, "droverctl: cannot read \"%s\": %s\n", path,
		    incident_error(error));
	flight_reader_close(reader);
	incident_close(&incident);
	return error == 0 ? act_flush() : CTL_EXIT_FAILED;
}
