#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "answer.h"
#include "field.h"
#include "guard_text.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "reply_detail.h"
#include "summary.h"
#include "text.h"

/* A response no older than this is considered current. */
#define BEHIND_MS	2000
/* A longer list of models is printed below the table of keys. */
#define CELL_MODELS_MAX	127

const char *
list_word(const json_t *object, const char *member, char text[LIST_WORD_BYTES])
{
	text_clean(text, LIST_WORD_BYTES, json_get_text(object, member));
	return text;
}

bool
list_is_behind(const json_t *response)
{
	const json_t *age = json_object_get(response, "age_ms");

	return json_is_null(age) || json_integer_value(age) > BEHIND_MS;
}

const char *
list_none(const json_t *response, const char *none)
{
	return list_is_behind(response) ? "unknown: no contact with a leader" :
	    none;
}

bool
list_is_terminal(FILE *stream)
{
	return fileno(stream) >= 0 && isatty(fileno(stream));
}

void
list_add_groups(FILE *stream, json_t *rows)
{
	json_t *row;
	size_t i;

	if (!list_is_terminal(stream))
		return;
	json_array_foreach(rows, i, row)
		if (json_get_integer(row, "group") != 0)
			json_object_set_new(row, "group_first",
			    json_sprintf("G%lld",
			    (long long)json_get_integer(row, "group")));
}

static void
list_member(FILE *stream, const struct column_set *columns,
    const json_t *response, const char *member, const char *none)
{
	list_rows(stream, columns, json_object_get(response, member),
	    list_none(response, none));
}

/* Verbs that print one array of the response as a table. */
static const struct plain_list {
	enum verb_id		 verb;
	const char		*member;
	const struct column_set	*columns;
	const char		*none;
} plain_lists[] = {
	{ VERB_HOLDS, "holds", &columns_holds, "no holds" },
	{ VERB_PREDICTIONS, "predictions", &columns_predictions,
	    "no predictions" },
	{ VERB_ACCURACY, "accuracy", &columns_accuracy,
	    "no prediction has an outcome yet; see drover-predictions(7) for "
	    "measured results" },
	{ VERB_RISKS, "risks", &columns_risks,
	    "no node or GPU has failed recently; the base risk of a failure "
	    "is about 2 % per week" },
	{ VERB_BENCHMARKS, "benchmarks", &columns_benchmarks, "no benchmarks" },
	{ VERB_ROLLOUTS, "rollouts", &columns_rollouts, "no rollouts" },
	{ VERB_ARMS, "arms", &columns_arms, "no strategy statistics yet" },
	{ VERB_FAULT_BARS, "bars", &columns_bars,
	    "no faults have been marked as wrong or intended" },
	{ VERB_NOTES, "notes", &columns_notes, "no notes" },
	{ VERB_SETTINGS, "settings", &columns_settings,
	    "no cluster-wide settings" },
	{ VERB_HOSTS, "hosts", &columns_hosts, "no hosts" },
	{ VERB_CLUSTER_TOKENS, "invitations", &columns_invitations,
	    "no invitations" },
};

bool
list_plain(enum verb_id verb, FILE *stream, const json_t *response)
{
	const struct plain_list *list;

	for (size_t i = 0; i < ARRAY_SIZE(plain_lists); i++) {
		list = &plain_lists[i];
		if (list->verb != verb)
			continue;
		list_member(stream, list->columns, response, list->member,
		    list->none);
		return true;
	}
	return false;
}

/* Put the guard that blocks a plan or its rollback before its reason. */
static void
add_obstacle(json_t *plan)
{
	const char *guard = json_get_text(plan, "blocked_by");
	char text[GUARD_TEXT_BYTES];

	if (guard[0] == '\0')
		return;
	(void)guard_text(guard, json_get_integer(plan, "blocked_have"),
	    json_get_integer(plan, "blocked_need"), text);
	json_object_set_new(plan, "reason", json_sprintf(
	    "%sblocked by guard %s: %s; %s", strcmp(json_get_text(plan,
	    "state"), "succeeded") == 0 ? "rollback " : "", guard, text,
	    json_get_text(plan, "reason")));
}

void
list_plans(FILE *stream, const json_t *response)
{
	json_t *plan;
	size_t i;

	json_array_foreach(json_object_get(response, "plans"), i, plan)
		add_obstacle(plan);
	list_add_groups(stream, json_object_get(response, "plans"));
	list_member(stream, &columns_plans, response, "plans", "no plans");
	if (list_is_terminal(stream))
		summary_print_waiting(stream,
		    json_object_get(response, "plans"));
}

void
list_accounts(FILE *stream, const json_t *response)
{
	list_member(stream, &columns_accounts, response, "accounts",
	    "no accounts");
	fputc('\n', stream);
	list_member(stream, &columns_tokens, response, "tokens", "no tokens");
}

void
list_aliases(FILE *stream, const json_t *response)
{
	list_member(stream, &columns_aliases, response, "aliases",
	    "no aliases");
}

/* Print the keys that have a token budget, with their totals. */
static void
list_budgets(FILE *stream, const json_t *response)
{
	json_t *totals = json_object(), *rows = json_array(), *row;
	size_t i;

	json_array_foreach(json_object_get(response, "totals"), i, row)
		json_object_set(totals, LIST_WORD(row, "name"), row);
	json_array_foreach(json_object_get(response, "keys"), i, row) {
		if (json_get_integer(row, "tokens_per_day") == 0 &&
		    json_get_integer(row, "tokens_per_month") == 0)
			continue;
		json_object_update(row,
		    json_object_get(totals, LIST_WORD(row, "name")));
		json_array_append(rows, row);
	}
	if (json_array_size(rows) > 0) {
		fputc('\n', stream);
		list_rows(stream, &columns_budgets, rows, "");
	}
	json_decref(rows);
	json_decref(totals);
}

static bool
has_long_list(const json_t *key)
{
	return strlen(json_get_text(key, "models")) > CELL_MODELS_MAX;
}

static void
list_key_models(FILE *stream, const json_t *key)
{
	const char *at = json_get_text(key, "models");
	char shown[256], clean[sizeof(shown)];
	size_t length;

	fprintf(stream, "\nmodels of %s:\n", LIST_WORD(key, "name"));
	for (; *(at += strspn(at, " ,;")) != '\0'; at += length) {
		length = strcspn(at, " ,;");
		str_clip(shown, MIN(length + 1, sizeof(shown)), at);
		text_clean(clean, sizeof(clean), shown);
		fprintf(stream, "  %s\n", clean);
	}
}

void
list_keys(FILE *stream, const json_t *response)
{
	json_t *shown = json_deep_copy(response), *key;
	size_t i;

	json_array_foreach(json_object_get(shown, "keys"), i, key)
		if (has_long_list(key))
			json_object_set_new(key, "models",
			    json_string("see below"));
	list_member(stream, &columns_keys, shown, "keys", "no keys");
	json_decref(shown);
	json_array_foreach(json_object_get(response, "keys"), i, key)
		if (has_long_list(key))
			list_key_models(stream, key);
	list_budgets(stream, response);
	if (json_array_size(json_object_get(response, "usage")) == 0)
		return;
	fputc('\n', stream);
	list_rows(stream, &columns_key_usage,
	    json_object_get(response, "usage"), "");
}

/* Print the shared state's summary without the row counts of its tables. */
static void
list_shared_state(FILE *stream, const json_t *state)
{
	static const char *const names[] = { "applied_index", "applied_term",
	    "cluster_ms", "feature_level", "serving_index", "log_base", "chain",
	    "audit_hash", "nodes", "named", "seats" };
	json_t *shown = json_object();

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		(void)json_object_set(shown, names[i],
		    json_object_get(state, names[i]));
	show_object(stream, shown);
	json_decref(shown);
}

void
list_cluster(FILE *stream, const json_t *response)
{
	json_t *state = json_object_get(response, "state");

	list_rows(stream, &columns_members,
	    json_object_get(response, "members"), "no Raft members yet");
	if (json_is_object(state)) {
		fputc('\n', stream);
		list_shared_state(stream, state);
	}
}

void
list_targets(FILE *stream, const json_t *rows)
{
	list_rows(stream, &columns_targets, rows, "no targets");
}

void
list_moved(FILE *stream, const json_t *rows)
{
	list_rows(stream, &columns_moved, rows, "no models are affected");
}

/* Return true if the new value already ends with the words of the note. */
static bool
includes_note(const char *new, const char *note)
{
	return str_has_suffix(new, note) && (strlen(new) == strlen(note) ||
	    new[strlen(new) - strlen(note) - 1] == ' ');
}

void
list_act(FILE *stream, const json_t *row)
{
	struct value when = field_read(NULL, json_object_get(row, "wall_ms"));
	json_int_t reply = json_get_integer(row, "reply");
	const char *old = LIST_WORD(row, "old"), *new = LIST_WORD(row, "new");
	const char *origin = LIST_WORD(row, "origin");
	const char *note = LIST_WORD(row, "note");
	char time[FIGURE_BYTES];

	value_format(time, sizeof(time), &when, STYLE_TIME_MS);
	fprintf(stream, "%" JSON_INTEGER_FORMAT " %s  %s%s%s%s %s %s",
	    json_get_integer(row, "id"), time, LIST_WORD(row, "actor"),
	    origin[0] != '\0' ? " (" : "", origin, origin[0] != '\0' ? ")" : "",
	    LIST_WORD(row, "verb"), LIST_WORD(row, "object"));
	if (new[0] != '\0' || old[0] != '\0')
		fprintf(stream, "  %s%s%s", old, old[0] != '\0' ? " -> " :
		    "-> ", new[0] != '\0' ? new : "none");
	if (reply >= 2000)
		fprintf(stream, "  refused: %" JSON_INTEGER_FORMAT " %s%s%s",
		    reply, reply_text(reply), *note != '\0' ? ": " : "", note);
	else if (note[0] != '\0' && !includes_note(new, note))
		fprintf(stream, "  '%s'", note);
	fputc('\n', stream);
}
