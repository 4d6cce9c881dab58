/* Print the desired and actual replicas of each model. */

#include <string.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "traits.h"

/* List at most this many backends per line; the JSON output has all of them. */
#define NAMED_MAX	4

/* Format the ready replicas as "2: n1/ollama n2/ollama". */
static json_t *
format_ready(const json_t *row)
{
	const json_t *ready = json_object_get(row, "ready");
	size_t count = json_array_size(ready), i;
	char text[LIST_WORD_BYTES];
	const char *target;

	str_fmt(text, sizeof(text), "%zu%s", count, count > 0 ? ":" : "");
	for (i = 0; i < count && i < NAMED_MAX; i++) {
		target = json_string_value(json_array_get(ready, i));
		str_add(text, sizeof(text), " %s",
		    CLIP(target == NULL ? "" : target, 64));
	}
	return json_sprintf("%s%s", text, count > NAMED_MAX ? " ..." : "");
}

static bool
has_too_few(const json_t *row)
{
	return (json_int_t)json_array_size(json_object_get(row,
	    "ready")) < json_get_integer(row, "least");
}

static void
print_move(FILE *stream, const char *model, const json_t *move)
{
	char class[LIST_WORD_BYTES], target[LIST_WORD_BYTES];

	list_word(move, "class", class);
	list_word(move, "target", target);
	if (traits_class_has(class, CLASS_ADDS_REPLICA))
		fprintf(stream, "%s will be added to %s", model, target);
	else if (traits_class_has(class, CLASS_REMOVES_REPLICA))
		fprintf(stream, "%s will be removed from %s", model, target);
	else
		fprintf(stream, "%s cannot be placed", model);
	if (json_get_integer(move, "plan") != 0)
		fprintf(stream, ", by plan %" JSON_INTEGER_FORMAT,
		    json_get_integer(move, "plan"));
	fprintf(stream, "; %s\n", LIST_WORD(move, "text"));
}

void
list_placements(FILE *stream, const json_t *response)
{
	const json_t *all = json_object_get(response, "placements");
	const char *before = "\n";
	json_t *rows = json_deep_copy(all), *row, *moves, *move;
	size_t i, j;

	json_array_foreach(rows, i, row) {
		long long min = json_get_integer(row, "least");
		long long max = json_get_integer(row, "most");

		(void)json_object_set_new(row, "wanted", json_sprintf(
		    min == max ? "%lld" : "%lld-%lld", min, max));
		(void)json_object_set_new(row, "ready", format_ready(row));
		(void)json_object_set_new(row, "idle", json_integer(
		    json_get_integer(row, "idle_ms") / 1000));
	}
	list_rows(stream, &columns_placements, rows,
	    "no placement rules; see drover-placement(7)");
	json_array_foreach(all, i, row) {
		moves = json_object_get(row, "moves");
		if (json_array_size(moves) == 0 && !has_too_few(row))
			continue;
		fputs(before, stream);
		before = "";
		if (json_array_size(moves) == 0)
			fprintf(stream, "%s has too few replicas and is "
			    "waiting to be scheduled\n",
			    LIST_WORD(row, "model"));
		json_array_foreach(moves, j, move)
			print_move(stream, LIST_WORD(row, "model"), move);
	}
	json_decref(rows);
}
