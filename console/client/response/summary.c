#include "summary.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "answer.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "text.h"
#include "text/fault_tally.h"
#include "text/fault_text.h"
#include "traits.h"

#define LINE_BYTES	1024
#define LABEL_WIDTH	10
/* The tables are printed whole if they have at most this many rows. */
#define ROWS_MAX	36
#define PROBLEMS_MAX	6
#define MODELS_MAX	8

struct summary {
	FILE		*stream;
	int		 width;
	const json_t	*tables;
	json_t		*absent;	/* names of the unreachable nodes */
};

/* A fault, or a group of them, that needs attention. */
struct summary_problem {
	json_t		*faults;
	int		 severity;	/* the highest among them */
	json_int_t	 group;		/* 0 for a single fault */
	size_t		 position;	/* keeps the sort stable */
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

static int
parse_severity(const json_t *fault)
{
	int severity = DROVER_SEVERITY_CRITICAL;

	while (severity > DROVER_SEVERITY_INFO && strcmp(json_get_text(fault,
	    "severity"), severity_word(severity)) != 0)
		severity--;
	return severity;
}

static bool
is_active(const json_t *fault)
{
	return is_one_of(fault, "state",
	    "open planned healing verifying escalated") &&
	    parse_severity(fault) > DROVER_SEVERITY_INFO;
}

/* Sort by severity, and put a group before a single fault. */
static int
compare_problems(const void *one, const void *other)
{
	const struct summary_problem *a = one, *b = other;

	if (a->severity != b->severity)
		return b->severity - a->severity;
	if (json_array_size(a->faults) != json_array_size(b->faults))
		return json_array_size(a->faults) > json_array_size(b->faults) ?
		    -1 : 1;
	return (a->position > b->position) - (a->position < b->position);
}

/*
 * Combine the active faults into problems, worst first.  The caller frees them
 * with free_problems().  Returns NULL if memory runs out.
 */
static struct summary_problem *
find_problems(const json_t *faults, size_t *count)
{
	struct summary_problem *list = calloc(json_array_size(faults) + 1,
	    sizeof(*list));
	json_int_t group;
	json_t *fault;
	size_t i, at;

	*count = 0;
	if (list == NULL)
		return NULL;
	json_array_foreach(faults, i, fault) {
		if (!is_active(fault))
			continue;
		group = json_get_integer(fault, "group");
		at = group == 0 ? *count : 0;
		while (at < *count && list[at].group != group)
			at++;
		if (at == *count)
			list[(*count)++] = (struct summary_problem){
			    json_array(), DROVER_SEVERITY_INFO, group, i };
		json_array_append(list[at].faults, fault);
		list[at].severity = MAX(list[at].severity,
		    parse_severity(fault));
	}
	qsort(list, *count, sizeof(*list), compare_problems);
	return list;
}

static void
free_problems(struct summary_problem *list, size_t count)
{
	for (size_t i = 0; i < count; i++)
		json_decref(list[i].faults);
	free(list);
}

static const char *
format_tally(const struct summary_problem *problem,
    char text[FAULT_TALLY_BYTES])
{
	struct fault_tally tally = { .total = 0 };
	const json_t *fault;
	size_t i;

	json_array_foreach(problem->faults, i, fault)
		fault_tally_add(&tally, json_get_text(fault, "class"));
	return fault_tally_format(&tally, json_get_text(json_array_get(
	    problem->faults, 0), "shared"), text, FAULT_TALLY_BYTES);
}

void
summary_print_groups(FILE *stream, const json_t *faults)
{
	char tally[FAULT_TALLY_BYTES], clean[LINE_BYTES];
	size_t count, shown = 0;
	struct summary_problem *list = find_problems(faults, &count);

	for (size_t i = 0; i < count; i++) {
		if (list[i].group == 0)
			continue;
		text_clean(clean, sizeof(clean), format_tally(&list[i], tally));
		fprintf(stream, "%sgroup G%lld: %s\n", shown++ == 0 ? "\n" : "",
		    (long long)list[i].group, clean);
	}
	free_problems(list, count);
}

static bool
is_plan_of(const struct summary_problem *problem, const json_t *plan)
{
	const json_t *fault;
	size_t i;

	json_array_foreach(problem->faults, i, fault)
		if (json_get_integer(fault, "id") ==
		    json_get_integer(plan, "fault"))
			return true;
	return false;
}

static bool
awaits_approval(const json_t *plan)
{
	return is_one_of(plan, "state", "proposed") ||
	    (is_one_of(plan, "state", "approved") &&
	    str_has_suffix(json_get_text(plan, "blocked_by"), "batch-stop"));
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
		    !awaits_approval(plan))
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

/* Say what is being done about a problem, and what the operator can do. */
static void
print_repair(const struct summary *summary,
    const struct summary_problem *problem)
{
	long long waiting = 0, active = 0, id = 0;
	const json_t *plan;
	size_t i;

	json_array_foreach(get_rows(summary, "plan"), i, plan) {
		if (!is_one_of(plan, "state", "proposed approved running "
		    "verifying rolling-back") || !is_plan_of(problem, plan))
			continue;
		if (awaits_approval(plan)) {
			waiting++;
			id = json_get_integer(plan, "id");
		} else if (!traits_plan_waits(json_get_text(plan,
		    "strategy"))) {
			active++;
		}
	}
	if (waiting > 1)
		print_line(summary, "", "%lld plans await approval: droverctl "
		    "approve G%lld", waiting, (long long)problem->group);
	else if (waiting == 1)
		print_line(summary, "", "a plan awaits approval: droverctl "
		    "approve P%lld", id);
	if (active > 0)
		print_line(summary, "", "%lld plan%s in progress: droverctl "
		    "plans", active, active == 1 ? " is" : "s are");
}

static void
print_group(const struct summary *summary,
    const struct summary_problem *problem)
{
	char tally[FAULT_TALLY_BYTES], names[LINE_BYTES];
	json_t *targets = json_object();
	const char *outage = NULL;
	const json_t *fault;
	size_t i;

	json_array_foreach(problem->faults, i, fault) {
		json_object_set_new(targets, json_get_text(fault, "target"),
		    json_null());
		if (traits_class_has(json_get_text(fault, "class"),
		    CLASS_OUTAGE))
			outage = json_get_text(fault, "text");
	}
	print_line(summary, severity_word(problem->severity), "G%lld %s",
	    (long long)problem->group, format_tally(problem, tally));
	print_line(summary, "", "on %s", join_names(targets,
	    summary->width - LABEL_WIDTH - 3, names));
	if (outage != NULL)
		print_line(summary, "", "%s", outage);
	print_line(summary, "", "see man 7 drover-mass-failure");
	json_decref(targets);
}

static void
print_fault(const struct summary *summary, const json_t *fault)
{
	const char *device = json_get_text(fault, "device");
	const char *cause = json_get_text(fault, "explanation");

	print_line(summary, severity_word(parse_severity(fault)),
	    "F%lld %s%s%s %s: %s", (long long)json_get_integer(fault, "id"),
	    json_get_text(fault, "target"), device[0] != '\0' ? " " : "",
	    device, json_get_text(fault, "class"),
	    cause[0] != '\0' ? cause : json_get_text(fault, "text"));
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

/* Returns the number of problems. */
static size_t
print_problems(const struct summary *summary)
{
	size_t count;
	struct summary_problem *list = find_problems(get_rows(summary, "fault"),
	    &count);
	bool leaderless = lacks_leader(summary);

	if (leaderless)
		print_line(summary, "no leader", "faults may be out of date; "
		    "see man 7 drover-quorum-lost");
	for (size_t i = 0; i < MIN(count, PROBLEMS_MAX); i++) {
		if (json_array_size(list[i].faults) > 1)
			print_group(summary, &list[i]);
		else
			print_fault(summary, json_array_get(list[i].faults, 0));
		print_repair(summary, &list[i]);
	}
	if (count > PROBLEMS_MAX)
		print_line(summary, "", "and %zu more; droverctl faults lists "
		    "them all", count - PROBLEMS_MAX);
	free_problems(list, count);
	return count + leaderless;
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

/* Return the number of replicas of each model in each state. */
static json_t *
count_replicas(const struct summary *summary)
{
	json_t *serving = json_object(), *models = json_object();
	const char *state;
	const json_t *row;
	char backend[160];
	size_t i;

	json_array_foreach(get_rows(summary, "backend"), i, row) {
		if (str_build(backend, sizeof(backend), "%s/%s",
		    json_get_text(row, "node"),
		    json_get_text(row, "name")) != 0)
			continue;
		if (!is_absent(summary, row) &&
		    !is_one_of(row, "state", "down silent error unknown"))
			json_object_set_new_nocheck(serving, backend,
			    json_null());
	}
	json_array_foreach(get_rows(summary, "model"), i, row) {
		const char *name = json_get_text(row, "name");

		if (str_build(backend, sizeof(backend), "%s/%s",
		    json_get_text(row, "node"),
		    json_get_text(row, "backend")) != 0 ||
		    json_object_get(serving, backend) == NULL)
			state = "lost";
		else
			state = is_one_of(row, "state", "loaded") ? "loaded" :
			    "stored";
		if (json_object_get(models, name) == NULL)
			json_object_set_new(models, name, json_object());
		json_object_set_new(json_object_get(models, name), state,
		    json_integer(json_get_integer(json_object_get(models, name),
		    state) + 1));
	}
	json_decref(serving);
	return models;
}

/* Rank unavailable models first, then degraded ones, then those in memory. */
static int
rank_model(const json_t *counts)
{
	if (json_get_integer(counts, "lost") == 0)
		return json_get_integer(counts, "loaded") > 0 ? 2 : 3;
	return json_object_size(counts) == 1 ? 0 : 1;
}

static void
print_models(const struct summary *summary)
{
	json_t *models = count_replicas(summary), *counts;
	size_t shown = 0;
	const char *name;
	long long lost, loaded, up;

	for (int rank = 0; rank <= 3; rank++)
		json_object_foreach(models, name, counts) {
			if (rank_model(counts) != rank || shown == MODELS_MAX)
				continue;
			lost = json_get_integer(counts, "lost");
			loaded = json_get_integer(counts, "loaded");
			up = loaded + json_get_integer(counts, "stored");
			print_line(summary, shown++ == 0 ? "replicas" : "",
			    lost > 0 ? "%s: %lld up (%lld loaded), %lld down" :
			    "%s: %lld up (%lld loaded)", name, up, loaded,
			    lost);
		}
	if (shown == 0)
		print_line(summary, "replicas", "none");
	else if (shown < json_object_size(models))
		print_line(summary, "", "%zu more models; droverctl models "
		    "lists every replica", json_object_size(models) - shown);
	json_decref(models);
}

static void
print_overview(const struct summary *summary, const json_t *response)
{
	print_totals(summary, "node", "nodes");
	print_totals(summary, "backend", "backends");
	print_totals(summary, "process", "processes");
	print_models(summary);
	fputc('\n', summary->stream);
	show_writer(summary->stream, response);
	fputs("This is a summary; droverctl status --all prints every row.\n",
	    summary->stream);
}

void
summary_print_status(FILE *stream, const json_t *response, int width)
{
	struct summary summary = { stream, MAX(width, 4 * LABEL_WIDTH),
		json_object_get(response, "tables"), json_object() };
	size_t rows = json_array_size(get_rows(&summary, "node")) +
	    json_array_size(get_rows(&summary, "backend")) +
	    json_array_size(get_rows(&summary, "model")) +
	    json_array_size(get_rows(&summary, "process")), i;
	const json_t *node;

	json_array_foreach(get_rows(&summary, "node"), i, node)
		if (is_one_of(node, "state", "down suspect unknown"))
			json_object_set_new(summary.absent,
			    json_get_text(node, "name"), json_null());
	if (print_problems(&summary) > 0)
		fputc('\n', stream);
	else if (rows > ROWS_MAX)
		print_line(&summary, "faults", "none");
	if (rows > ROWS_MAX)
		print_overview(&summary, response);
	else
		show_status(stream, response);
	json_decref(summary.absent);
}
