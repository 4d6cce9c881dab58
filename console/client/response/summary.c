#include "summary.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "answer.h"
#include "incident_list.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "status_replicas.h"
#include "text.h"
#include "text/capture_text.h"
#include "text/fault_tally.h"
#include "text/fault_text.h"
#include "text/server_help.h"
#include "text/usage.h"
#include "word.h"

#define LINE_BYTES	1024
#define LABEL_WIDTH	10
/* The tables are printed whole if they have at most this many rows. */
#define ROWS_MAX	36
#define PROBLEMS_MAX	6
#define NOTES_SHOWN	2
#define MODELS_MAX	8

struct summary {
	FILE		*stream;
	int		 width;
	const json_t	*tables;
	json_t		*absent;	/* names of the unreachable nodes */
};

static const json_t *
get_rows(const struct summary *summary, const char *table)
{
	return json_object_get(summary->tables, table);
}

/* Return true if the member is one of a list of words. */
static bool
is_one_of(const json_t *row, const char *member, const char *words)
{
	const char *word = json_get_text(row, member);

	return str_lists_word(words, word, strlen(word));
}

static bool
is_absent(const struct summary *summary, const json_t *row)
{
	return json_object_get(summary->absent,
	    json_get_text(row, "node")) != NULL;
}

/* Print a labelled line.  If it is too wide, it ends in "...". */
static void __attribute__((format(printf, 3, 4)))
print_line(const struct summary *summary, const char *label,
    const char *format, ...)
{
	char text[LINE_BYTES], clean[LINE_BYTES];
	int spare = summary->width - LABEL_WIDTH;
	const char *end, *next = clean;
	va_list arguments;
	uint32_t code;
	bool cut;

	va_start(arguments, format);
	str_vfmt(text, sizeof(text), format, arguments);
	va_end(arguments);
	text_clean(clean, sizeof(clean), text);
	cut = text_columns(clean, false) > spare;
	spare -= cut ? 3 : 0;
	for (end = next; (code = text_next(&next)) != 0; end = next)
		if ((spare -= text_columns_of(code, false)) < 0)
			break;
	fprintf(summary->stream, "%-*s%.*s%s\n", LABEL_WIDTH, label,
	    (int)(end - clean), clean, cut ? "..." : "");
}

static int
compare_names(const void *one, const void *other)
{
	return strverscmp(*(const char *const *)one,
	    *(const char *const *)other);
}

/* Join the keys of an object in natural order, counting those that overflow. */
static const char *
join_names(json_t *set, int width, char text[LINE_BYTES])
{
	const char **names = calloc(json_object_size(set) + 1, sizeof(*names));
	size_t count = 0, i;
	const char *name;
	json_t *value;

	text[0] = '\0';
	if (names == NULL)
		return text;
	json_object_foreach(set, name, value)
		names[count++] = name;
	qsort(names, count, sizeof(*names), compare_names);
	for (i = 0; i < count; i++) {
		size_t reserve = i + 1 < count ? sizeof(" and 999 more") : 0;

		if (i > 0 && (int)(strlen(text) + 2 + strlen(names[i]) +
		    reserve) > MIN(width, LINE_BYTES / 2))
			break;
		str_add(text, LINE_BYTES, "%s%s", i > 0 ? ", " : "",
		    CLIP(names[i], 160));
	}
	if (i < count)
		str_add(text, LINE_BYTES, " and %zu more", count - i);
	free(names);
	return text;
}

/* Add a name to the set that is stored under a key. */
static void
add_name(json_t *sets, const char *key, const char *name)
{
	if (json_object_get(sets, key) == NULL)
		json_object_set_new_nocheck(sets, key, json_object());
	json_object_set_new_nocheck(json_object_get(sets, key), name,
	    json_null());
}

static bool
is_active(const json_t *fault)
{
	return is_one_of(fault, "state",
	    "open planned healing verifying escalated") &&
	    WORD_READ(fault, "severity", SEVERITY) > DROVER_SEVERITY_INFO;
}

/* Sort by severity, then by size, and then by the order of the response. */
static int
compare_incidents(const void *one, const void *other)
{
	const struct fault_incident *a = one, *b = other;

	if (a->worst->severity != b->worst->severity)
		return b->worst->severity - a->worst->severity;
	if (a->tally.total != b->tally.total)
		return a->tally.total > b->tally.total ? -1 : 1;
	return (a->lead > b->lead) - (a->lead < b->lead);
}

/* Count the active members of a group.  Returns the first of them, or NULL. */
static const json_t *
count_group(const json_t *faults, json_int_t group, struct fault_tally *tally)
{
	const json_t *fault, *first = NULL;
	size_t i;

	json_array_foreach(faults, i, fault) {
		if (json_get_integer(fault, "group") != group ||
		    !is_active(fault))
			continue;
		fault_tally_add(tally, json_get_text(fault, "class"));
		if (first == NULL)
			first = fault;
	}
	return first;
}

void
summary_print_groups(FILE *stream, const json_t *faults)
{
	char text[FAULT_TALLY_BYTES], clean[LINE_BYTES];
	const json_t *fault;
	size_t i, shown = 0;

	json_array_foreach(faults, i, fault) {
		json_int_t group = json_get_integer(fault, "group");
		struct fault_tally tally = { .total = 0 };

		if (group == 0 || !is_active(fault) ||
		    count_group(faults, group, &tally) != fault)
			continue;
		text_clean(clean, sizeof(clean), fault_tally_format(&tally,
		    json_get_text(fault, "shared"), text, sizeof(text)));
		fprintf(stream, "%sgroup G%lld: %s\n", shown++ == 0 ? "\n" : "",
		    (long long)group, clean);
	}
}

void
summary_print_waiting(FILE *stream, const json_t *plans)
{
	json_t *groups = json_object(), *waiting;
	const char *group, *before = "\n";
	char name[24], id[24];
	const json_t *plan;
	size_t i;

	json_array_foreach(plans, i, plan) {
		if (json_get_integer(plan, "group") == 0 ||
		    !incident_list_plan_waits(plan))
			continue;
		str_setf(name, sizeof(name), "G%lld",
		    (long long)json_get_integer(plan, "group"));
		str_setf(id, sizeof(id), "%zu", i);
		add_name(groups, name, id);
	}
	json_object_foreach(groups, group, waiting) {
		if (json_object_size(waiting) < 2)
			continue;
		fprintf(stream, "%s%zu plans await approval: droverctl approve "
		    "%s\n", before, json_object_size(waiting), group);
		before = "";
	}
	json_decref(groups);
}

/* Without a known cause, say where a group's faults are. */
static void
describe_group(const struct summary *summary, const struct incident_list *list,
    const struct fault_incident *incident, struct incident_text *text)
{
	const struct drover_fault_row *row = NULL;
	json_t *targets = json_object();
	char names[LINE_BYTES];

	while ((row = incident_list_next(list, incident, row)) != NULL)
		json_object_set_new(targets, row->target, json_null());
	str_fmt(text->cause, sizeof(text->cause), "on %s", join_names(targets,
	    summary->width - LABEL_WIDTH - 3, names));
	json_decref(targets);
}

static void
print_incident(const struct summary *summary, const struct incident_list *list,
    const struct fault_incident *incident)
{
	struct incident_text text;

	fault_incident_describe(incident, &text);
	if (incident->group == 0)
		str_fmt(text.title, sizeof(text.title), "F%lld %s",
		    (long long)incident->lead->id,
		    CLIP(text.title, INCIDENT_PART_BYTES));
	else if (incident->source->explanation[0] == '\0')
		describe_group(summary, list, incident, &text);
	incident_list_print(summary->stream, list, incident, &text,
	    get_rows(summary, "plan"), summary->width);
}

/* Only a leader opens faults, so their absence means nothing without one. */
static bool
lacks_leader(const struct summary *summary)
{
	const json_t *member;
	size_t i;

	json_array_foreach(get_rows(summary, "member"), i, member)
		if (is_one_of(member, "role", "leader") && json_object_get(
		    summary->absent, json_get_text(member, "name")) == NULL)
			return false;
	return i > 0;
}

static void
print_note_part(const struct summary *summary, const json_t *note,
    const char *member)
{
	char clean[LINE_BYTES];

	text_clean(clean, sizeof(clean), json_get_text(note, member));
	if (clean[0] == '\0')
		return;
	fprintf(summary->stream, "%*s", LABEL_WIDTH, "");
	usage_continue(summary->stream, LABEL_WIDTH, clean);
}

/* Print the notes about requests, or the others.  Returns the new count. */
static size_t
print_some_notes(const struct summary *summary, bool of_requests, size_t count)
{
	const json_t *note;
	size_t i;

	json_array_foreach(get_rows(summary, "server_note"), i, note) {
		if (!is_one_of(note, "notable", "yes") ||
		    is_one_of(note, "topic", "requests") != of_requests ||
		    is_absent(summary, note) || count++ >= NOTES_SHOWN)
			continue;
		print_line(summary, "note", "%s on %s%s",
		    json_get_text(note, "backend"), json_get_text(note, "node"),
		    of_requests ? "" :
		    "; droverctl doctor there has the details");
		print_note_part(summary, note, "text");
		if (of_requests)
			print_note_part(summary, note, "advice");
	}
	return count;
}

/* Returns the number of notes that describe a probable mistake. */
static size_t
print_notes(const struct summary *summary)
{
	size_t count = print_some_notes(summary, true, 0);

	count = print_some_notes(summary, false, count);
	if (count > NOTES_SHOWN)
		print_line(summary, "", "and %zu more", count - NOTES_SHOWN);
	return count;
}

/* Name the servers whose ports are read, and the first that should be. */
static size_t
print_capture(const struct summary *summary)
{
	json_t *names = json_object();
	const json_t *note, *hint = NULL;
	char text[LINE_BYTES];
	size_t i, count;

	json_array_foreach(get_rows(summary, "server_note"), i, note) {
		if (is_one_of(note, "notable", "yes") ||
		    is_absent(summary, note))
			continue;
		str_fmt(text, sizeof(text), "%s/%s",
		    json_get_text(note, "node"),
		    json_get_text(note, "backend"));
		if (is_one_of(note, "topic", CAPTURE_TOPIC))
			json_object_set_new_nocheck(names, text, json_null());
		if (hint == NULL && is_one_of(note, "topic", CAPTURE_TOPIC_OFF))
			hint = note;
	}
	if ((count = json_object_size(names)) > 0)
		print_line(summary, "capture", "on for %s", join_names(names,
		    summary->width - LABEL_WIDTH - 7, text));
	if (hint != NULL) {
		print_line(summary, "capture", "off for %s/%s",
		    json_get_text(hint, "node"),
		    json_get_text(hint, "backend"));
		print_note_part(summary, hint, "text");
		print_note_part(summary, hint, "advice");
	}
	json_decref(names);
	return count + (hint != NULL);
}

/* Returns the number of problems. */
static size_t
print_problems(const struct summary *summary)
{
	struct incident_list list;
	size_t count;
	bool leaderless = lacks_leader(summary);

	if (leaderless)
		print_line(summary, "no leader", "faults may be out of date; "
		    "see man 7 drover-quorum-lost");
	incident_list_build(&list, get_rows(summary, "fault"), is_active);
	count = list.count;
	if (count > 1)
		qsort(list.incidents, count, sizeof(*list.incidents),
		    compare_incidents);
	for (size_t i = 0; i < MIN(count, PROBLEMS_MAX); i++)
		print_incident(summary, &list, &list.incidents[i]);
	if (count > PROBLEMS_MAX)
		print_line(summary, "", "and %zu more; droverctl faults lists "
		    "them all", count - PROBLEMS_MAX);
	incident_list_free(&list);
	return count + print_notes(summary) + leaderless;
}

/* Return the state of a row, or NULL if it needs no mention. */
static const char *
get_state(const struct summary *summary, const json_t *row)
{
	/* The last report of an unreachable node is out of date. */
	if (is_absent(summary, row))
		return "on unreachable nodes";
	if (is_one_of(row, "state", "up drain")) {
		if (is_one_of(row, "drain", "drained"))
			return "drained";
		if (is_one_of(row, "drain", "draining late"))
			return "draining";
		if (is_one_of(row, "drain", "waiting"))
			return "to be drained";
	}
	if (is_one_of(row, "state", "up absent"))
		return NULL;
	return json_get_text(row, "state");
}

/* Count the rows of a table that are up, and name the others by state. */
static void
print_totals(const struct summary *summary, const char *table,
    const char *label)
{
	json_t *sets = json_object(), *set;
	char item[160], list[LINE_BYTES];
	size_t up = 0, total = 0, i;
	const char *state, *node;
	const json_t *row;

	json_array_foreach(get_rows(summary, table), i, row) {
		state = get_state(summary, row);
		node = json_get_text(row, "node");
		total += !is_one_of(row, "state", "absent");
		/* A node serves requests until its drain starts. */
		up += is_one_of(row, "state", "up") &&
		    (state == NULL || is_one_of(row, "drain", "waiting"));
		str_fmt(item, sizeof(item), "%s%s%s", CLIP(node, 64),
		    node[0] != '\0' ? "/" : "", CLIP(json_get_text(row,
		    "name"), 64));
		if (state != NULL && !is_one_of(row, "state", "absent"))
			add_name(sets, state, item);
	}
	set = json_object_get(sets, "on unreachable nodes");
	str_fmt(item, sizeof(item), "; %zu on unreachable nodes",
	    json_object_size(set));
	print_line(summary, label, "%zu of %zu up%s", up, total,
	    set != NULL ? item : "");
	json_object_del(sets, "on unreachable nodes");
	json_object_foreach(sets, state, set)
		print_line(summary, "", "%zu %s: %s", json_object_size(set),
		    state, join_names(set, summary->width - LABEL_WIDTH - 6 -
		    (int)strlen(state), list));
	json_decref(sets);
}

struct replica_tally {
	size_t	up, loaded, down, out_of_service;
};

static struct replica_tally
count_replicas(const struct summary *summary, const struct replica_list *model)
{
	struct replica_tally tally = { .up = 0 };
	uint32_t verdict, reason;

	REPLICA_EACH_FROM(replica, model->first) {
		verdict = verdict_of(replica);
		reason = verdict_find_obstacle(verdict, FOR_SCREEN);
		if (reason & VERDICT_INTENDED) {
			tally.out_of_service++;
		} else if (reason != 0 || (verdict & VERDICT_UNPOLLED) ||
		    json_object_get(summary->absent, replica->row->node) !=
		    NULL) {
			tally.down++;
		} else {
			tally.up++;
			tally.loaded +=
			    replica->row->state == DROVER_MODEL_STATE_LOADED;
		}
	}
	return tally;
}

/* Rank unavailable models first, then degraded ones, then those in memory. */
static int
rank_model(const struct replica_tally *tally)
{
	if (tally->up == 0)
		return 0;
	if (tally->down > 0)
		return 1;
	return tally->loaded > 0 ? 2 : 3;
}

static void
print_model(const struct summary *summary, const char *label, const char *name,
    const struct replica_tally *tally)
{
	char rest[96] = "";

	if (tally->down > 0)
		str_add(rest, sizeof(rest), ", %zu down", tally->down);
	if (tally->out_of_service > 0)
		str_add(rest, sizeof(rest), ", %zu out of service",
		    tally->out_of_service);
	print_line(summary, label, "%s: %zu up (%zu loaded)%s", name, tally->up,
	    tally->loaded, rest);
}

static void
print_models(const struct summary *summary, const struct replica_index *index)
{
	struct replica_tally tally;
	size_t shown = 0;

	for (int rank = 0; rank <= 3; rank++)
		for (size_t i = 0; i < index->model_count && shown < MODELS_MAX;
		    i++) {
			tally = count_replicas(summary, &index->models[i]);
			if (rank_model(&tally) != rank)
				continue;
			print_model(summary, shown++ == 0 ? "replicas" : "",
			    index->models[i].first->row->name, &tally);
		}
	if (shown == 0)
		print_line(summary, "replicas", "none");
	else if (shown < index->model_count)
		print_line(summary, "", "%zu more models; droverctl models "
		    "lists every replica", index->model_count - shown);
}

static void
print_overview(const struct summary *summary, const json_t *response)
{
	struct status_replicas replicas;

	print_totals(summary, "node", "nodes");
	print_totals(summary, "backend", "backends");
	print_totals(summary, "process", "processes");
	if (status_replicas_judge(&replicas, summary->tables) == 0)
		print_models(summary, &replicas.index);
	status_replicas_free(&replicas);
	fputc('\n', summary->stream);
	show_writer(summary->stream, response);
	fputs("This is a summary; droverctl status --all prints every row.\n",
	    summary->stream);
}

/* Returns true if there is no server, after saying how to add one. */
static bool
print_server_help(const struct summary *summary)
{
	if (json_array_size(get_rows(summary, "backend")) > 0 ||
	    json_array_size(get_rows(summary, "node")) == 0 ||
	    json_object_size(summary->absent) > 0)
		return false;
	fputs("no model server was found\n", summary->stream);
	for (size_t i = 0; server_help_paragraphs[i] != NULL; i++)
		usage_paragraph(summary->stream, 2, server_help_paragraphs[i]);
	return true;
}

/* Print the tables, but drover's own processes only if one has had trouble. */
static void
print_tables(const struct summary *summary, const json_t *response)
{
	json_t *shown = json_copy((json_t *)response), *row;
	json_t *tables = json_copy((json_t *)summary->tables);
	bool is_healthy = true;
	size_t i;

	json_array_foreach(get_rows(summary, "process"), i, row)
		is_healthy &= is_one_of(row, "state", "up") &&
		    json_number_value(json_object_get(row, "restarts")) == 0;
	if (is_healthy)
		(void)json_object_del(tables, "process");
	(void)json_object_set_new(shown, "tables", tables);
	show_status(summary->stream, shown);
	json_decref(shown);
}

/* The caller must release the member "absent". */
static struct summary
make_summary(FILE *stream, const json_t *response, int width)
{
	struct summary summary = { stream, MAX(width, 4 * LABEL_WIDTH),
		json_object_get(response, "tables"), json_object() };
	const json_t *node;
	size_t i;

	json_array_foreach(get_rows(&summary, "node"), i, node)
		if (is_one_of(node, "state", "down suspect unknown"))
			json_object_set_new(summary.absent,
			    json_get_text(node, "name"), json_null());
	return summary;
}

void
summary_print_problems(FILE *stream, const json_t *response, int width)
{
	struct summary summary = make_summary(stream, response, width);

	(void)print_server_help(&summary);
	(void)print_problems(&summary);
	(void)print_capture(&summary);
	json_decref(summary.absent);
}

void
summary_print_status(FILE *stream, const json_t *response, int width)
{
	struct summary summary = make_summary(stream, response, width);
	size_t rows = json_array_size(get_rows(&summary, "node")) +
	    json_array_size(get_rows(&summary, "backend")) +
	    json_array_size(get_rows(&summary, "model")) +
	    json_array_size(get_rows(&summary, "process"));
	bool lacks_server = print_server_help(&summary);

	if (print_problems(&summary) > 0 || lacks_server)
		fputc('\n', stream);
	else if (rows > ROWS_MAX)
		print_line(&summary, "faults", "none");
	if (print_capture(&summary) > 0 && rows <= ROWS_MAX)
		fputc('\n', stream);
	if (rows > ROWS_MAX)
		print_overview(&summary, response);
	else
		print_tables(&summary, response);
	json_decref(summary.absent);
}
