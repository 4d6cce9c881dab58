#include <stdbool.h>
#include <string.h>

#include "aligned.h"
#include "answer.h"
#include "field.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "reply_detail.h"
#include "text.h"

#define TEXT_BYTES	FIGURE_BYTES
/* A response no older than this is considered current. */
#define BEHIND_MS	2000

static void
format_cell(char text[TEXT_BYTES], const struct list_column *column,
    const json_t *row)
{
	const struct segment_column time = { .unit = "ns" };
	json_t *value = json_object_get(row, column->member), *ns;

	if (strcmp(column->unit, "ms") == 0 && json_is_integer(value)) {
		ns = json_integer_value(value) == 0 ? json_null() :
		    json_integer(json_integer_value(value) * 1000000);
		field_short(text, &time, ns);
		json_decref(ns);
	} else if (strcmp(column->unit, "ns") == 0) {
		field_short(text, &time, value);
	} else if (strcmp(column->unit, "ppm") == 0 && json_is_integer(value)) {
		snprintf(text, TEXT_BYTES, "%" JSON_INTEGER_FORMAT " %%",
		    json_integer_value(value) / 10000);
	} else if (strcmp(column->unit, "flag") == 0) {
		str_copy(text, TEXT_BYTES,
		    json_integer_value(value) != 0 ? "yes" : "no");
	} else {
		field_short(text, NULL, value);
	}
}

const char *
list_word(const json_t *object, const char *member, char text[LIST_WORD_BYTES])
{
	text_clean(text, LIST_WORD_BYTES, json_get_text(object, member));
	return text;
}

static void
print_line(FILE *stream, const struct aligned_cell *cells,
    char texts[][TEXT_BYTES], size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		aligned_print(stream, &cells[i], i == 0, texts[i]);
	fputc('\n', stream);
}

void
list_rows(FILE *stream, const struct list_column *columns, size_t count,
    const json_t *rows, const char *none)
{
	struct aligned_cell cells[LIST_COLUMNS_MAX] = { 0 };
	char texts[LIST_COLUMNS_MAX][TEXT_BYTES];
	size_t i, j;

	if (json_array_size(rows) == 0) {
		fprintf(stream, "%s\n", none);
		return;
	}
	for (i = 0; i < count; i++) {
		cells[i].width = aligned_width(0, columns[i].heading);
		cells[i].last = i + 1 == count;
		for (j = 0; j < json_array_size(rows); j++) {
			format_cell(texts[i], &columns[i],
			    json_array_get(rows, j));
			cells[i].width = aligned_width(cells[i].width,
			    texts[i]);
		}
	}
	for (i = 0; i < count; i++)
		str_copy(texts[i], TEXT_BYTES, columns[i].heading);
	print_line(stream, cells, texts, count);
	for (j = 0; j < json_array_size(rows); j++) {
		for (i = 0; i < count; i++)
			format_cell(texts[i], &columns[i],
			    json_array_get(rows, j));
		print_line(stream, cells, texts, count);
	}
}

bool
list_is_behind(const json_t *answer)
{
	const json_t *age = json_object_get(answer, "age_ms");

	return json_is_null(age) || json_integer_value(age) > BEHIND_MS;
}

const char *
list_none(const json_t *answer, const char *none)
{
	return list_is_behind(answer) ? "unknown: no contact with a leader" :
	    none;
}

#define LIST_MEMBER(stream, columns, answer, member, none)		\
	LIST(stream, columns, json_object_get(answer, member),		\
	    list_none(answer, none))

/* Verbs that print one array of the response as a table. */
static const struct plain_list {
	enum verb_id		 verb;
	const char		*member;
	const char		*none;
	/* terminated by an entry without a heading */
	struct list_column	 columns[LIST_COLUMNS_MAX + 1];
} plain_lists[] = {
	{ VERB_HOLDS, "holds", "no holds", {
		{ "HOLD", "id", "" }, { "kind", "kind", "" },
		{ "scope", "scope", "" }, { "who", "who", "" },
		{ "until", "until", "ns" }, { "reason", "reason", "" },
	} },
	{ VERB_PREDICTIONS, "predictions", "no predictions", {
		{ "PREDICTION", "id", "" }, { "outcome", "outcome", "" },
		{ "likely", "probability_ppm", "ppm" },
		{ "class", "class", "" }, { "target", "target", "" },
		{ "device", "device", "" }, { "made", "made_wall_ms", "ms" },
		{ "what", "text", "" },
	} },
	{ VERB_ACCURACY, "accuracy", "no prediction has an outcome yet", {
		{ "CLASS", "class", "" }, { "hits", "hits", "" },
		{ "misses", "misses", "" }, { "averted", "averted", "" },
		{ "void", "voids", "" },
		{ "unforeseen", "unforeseen", "" },
		{ "precision", "precision_ppm", "ppm" },
		{ "recall", "recall_ppm", "ppm" },
	} },
	{ VERB_PLANS, "plans", "no plans", {
		{ "PLAN", "id", "" }, { "state", "state", "" },
		{ "mode", "mode", "" }, { "risk", "risk", "" },
		{ "strategy", "strategy", "" }, { "target", "target", "" },
		{ "proposed", "proposed_wall_ms", "ms" },
		{ "why", "reason", "" },
	} },
	{ VERB_BENCHMARKS, "benchmarks", "no benchmarks", {
		{ "PLAN", "plan", "" }, { "time", "wall_ms", "ms" },
		{ "model", "model", "" }, { "backend", "target", "" },
		{ "version", "version", "" },
		{ "first ms", "first_token_ms", "" },
		{ "+-", "first_token_noise_ppm", "ppm" },
		{ "prompt/s", "prompt_tokens_per_s", "" },
		{ "+-", "prompt_noise_ppm", "ppm" },
		{ "tokens/s", "generation_tokens_per_s", "" },
		{ "+-", "generation_noise_ppm", "ppm" },
		{ "GPU", "gpu_ppm", "ppm" }, { "output", "output", "" },
		{ "note", "note", "" },
	} },
	{ VERB_ROLLOUTS, "rollouts", "no rollouts", {
		{ "ROLLOUT", "series", "" }, { "plan", "plan", "" },
		{ "time", "wall_ms", "ms" }, { "backend", "target", "" },
		{ "to", "version", "" }, { "state", "state", "" },
		{ "result", "result", "" },
	} },
	{ VERB_ARMS, "arms", "no strategy statistics yet", {
		{ "CLASS", "class", "" }, { "strategy", "strategy", "" },
		{ "tried", "tried", "" }, { "helped", "helped", "" },
		{ "worse", "worse", "" }, { "cost", "cost_slot_s", "" },
	} },
	{ VERB_NOTES, "notes", "no notes", {
		{ "NOTE", "id", "" }, { "object", "object", "" },
		{ "who", "who", "" }, { "when", "wall_ms", "ms" },
		{ "text", "text", "" },
	} },
	{ VERB_SETTINGS, "settings", "no cluster-wide settings", {
		{ "SETTING", "name", "" }, { "value", "value", "" },
		{ "who", "who", "" }, { "when", "wall_ms", "ms" },
		{ "reason", "reason", "" },
	} },
	{ VERB_FAULT_BARS, "bars", "no faults have been marked as wrong", {
		{ "FAULT", "id", "" }, { "bar", "text", "" },
		{ "who", "who", "" }, { "when", "wall_ms", "ms" },
		{ "reason", "reason", "" },
	} },
	{ VERB_HOSTS, "hosts", "no hosts", {
		{ "HOST", "name", "" }, { "address", "address", "" },
		{ "state", "state", "" }, { "watcher", "router", "" },
		{ "intermittent", "intermittent", "" },
		{ "problem", "state_reason", "" },
	} },
	{ VERB_CLUSTER_TOKENS, "invitations", "no invitations", {
		{ "INVITATION", "id", "" }, { "uses", "uses", "" },
		{ "seat", "seat", "" }, { "who", "who", "" },
		{ "made", "made_wall_ms", "ms" },
		{ "expires", "expires_wall_ms", "ms" },
	} },
};

bool
list_plain(enum verb_id verb, FILE *stream, const json_t *answer)
{
	const struct plain_list *list;
	size_t count = 0;

	for (size_t i = 0; i < ARRAY_SIZE(plain_lists); i++) {
		list = &plain_lists[i];
		if (list->verb != verb)
			continue;
		while (list->columns[count].heading != NULL)
			count++;
		list_rows(stream, list->columns, count,
		    json_object_get(answer, list->member),
		    list_none(answer, list->none));
		return true;
	}
	return false;
}

void
list_accounts(FILE *stream, const json_t *answer)
{
	static const struct list_column accounts[] = {
		{ "ACCOUNT", "name", "" }, { "role", "role", "" },
		{ "who", "who", "" }, { "when", "wall_ms", "ms" },
		{ "full name", "full_name", "" },
	};
	static const struct list_column tokens[] = {
		{ "TOKEN", "id", "" }, { "account", "account", "" },
		{ "who", "who", "" }, { "made", "made_wall_ms", "ms" },
		{ "expires", "expires_wall_ms", "ms" },
	};

	LIST_MEMBER(stream, accounts, answer, "accounts", "no accounts");
	fputc('\n', stream);
	LIST_MEMBER(stream, tokens, answer, "tokens", "no tokens");
}

void
list_aliases(FILE *stream, const json_t *answer)
{
	static const struct list_column columns[] = {
		{ "ALIAS", "name", "" }, { "models", "models", "" },
		{ "queue limit", "queue_limit", "" },
		{ "missing", "missing", "" }, { "who", "who", "" },
		{ "when", "wall_ms", "ms" },
	};

	LIST_MEMBER(stream, columns, answer, "aliases", "no aliases");
}

/* Print the keys that have a token budget, with their totals. */
static void
list_budgets(FILE *stream, const json_t *answer)
{
	static const struct list_column columns[] = {
		{ "KEY", "name", "" }, { "tokens today", "day_tokens", "" },
		{ "daily budget", "tokens_per_day", "" },
		{ "tokens this month", "month_tokens", "" },
		{ "monthly budget", "tokens_per_month", "" },
	};
	json_t *totals = json_object(), *rows = json_array(), *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "totals"), i, row)
		json_object_set(totals, LIST_WORD(row, "name"), row);
	json_array_foreach(json_object_get(answer, "keys"), i, row) {
		if (json_get_integer(row, "tokens_per_day") == 0 &&
		    json_get_integer(row, "tokens_per_month") == 0)
			continue;
		json_object_update(row,
		    json_object_get(totals, LIST_WORD(row, "name")));
		json_array_append(rows, row);
	}
	if (json_array_size(rows) > 0) {
		fputc('\n', stream);
		LIST(stream, columns, rows, "");
	}
	json_decref(rows);
	json_decref(totals);
}

void
list_keys(FILE *stream, const json_t *answer)
{
	static const struct list_column keys[] = {
		{ "KEY", "name", "" }, { "class", "class", "" },
		{ "requests/min", "requests_per_minute", "" },
		{ "tokens/min", "tokens_per_minute", "" },
		{ "at once", "concurrency", "" },
		{ "models", "models", "" }, { "manages", "manage", "flag" },
		{ "who", "who", "" },
		{ "expires", "expires", "ns" }, { "hosted", "hosted", "flag" },
		{ "old secret until", "old_expires", "ns" },
	};
	static const struct list_column usage[] = {
		{ "KEY", "key", "" }, { "node", "node", "" },
		{ "in flight", "in_flight", "" },
		{ "requests", "requests", "" },
		{ "refused", "refused", "" }, { "tokens", "tokens", "" },
		{ "last", "last", "ns" },
	};

	LIST_MEMBER(stream, keys, answer, "keys", "no keys");
	list_budgets(stream, answer);
	if (json_array_size(json_object_get(answer, "usage")) == 0)
		return;
	fputc('\n', stream);
	LIST(stream, usage, json_object_get(answer, "usage"), "");
}

void
list_cluster(FILE *stream, const json_t *answer)
{
	static const struct list_column members[] = {
		{ "MEMBER", "name", "" }, { "role", "role", "" },
		{ "leader", "leader", "" }, { "term", "term", "" },
		{ "applied", "applied_index", "" },
		{ "commit", "commit_index", "" },
		{ "chain", "chain", "" }, { "problem", "problem", "" },
	};
	json_t *state = json_object_get(answer, "state");

	LIST(stream, members, json_object_get(answer, "members"),
	    "no Raft members yet");
	if (json_is_object(state)) {
		fputc('\n', stream);
		show_object(stream, state);
	}
}

void
list_targets(FILE *stream, const json_t *rows)
{
	static const struct list_column columns[] = {
		{ "TARGET", "name", "" }, { "state", "state", "" },
		{ "drain", "drain", "" }, { "in flight", "flight", "" },
	};

	LIST(stream, columns, rows, "no targets");
}

void
list_moved(FILE *stream, const json_t *rows)
{
	static const struct list_column columns[] = {
		{ "MODEL", "name", "" }, { "here", "here", "" },
		{ "loaded", "loaded", "" },
		{ "ready elsewhere", "ready", "" },
	};

	LIST(stream, columns, rows, "no models are affected");
}

void
list_act(FILE *stream, const json_t *row)
{
	static const struct list_column when = { "", "wall_ms", "ms" };
	json_int_t reply = json_get_integer(row, "reply");
	const char *old = LIST_WORD(row, "old"), *new = LIST_WORD(row, "new");
	const char *origin = LIST_WORD(row, "origin");
	const char *note = LIST_WORD(row, "note");
	char time[TEXT_BYTES];

	format_cell(time, &when, row);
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
	else if (!str_has_suffix(new, note))
		fprintf(stream, "  '%s'", note);
	fputc('\n', stream);
}
