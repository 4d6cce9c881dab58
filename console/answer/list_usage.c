#include <stdbool.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "list.h"

#define DIMENSIONS	5
#define COLUMNS_MAX	(DIMENSIONS + ARRAY_SIZE(figures) + 1)

static const struct list_column figures[] = {
	{ "requests", "requests", "" }, { "errors", "errors", "" },
	{ "tokens in", "prompt_tokens", "" },
	{ "tokens out", "output_tokens", "" }, { "ttft ms", "ttft_ms", "" },
	{ "total ms", "duration_ms", "" }, { "cached", "cached", "" },
	{ "est. Wh", "estimated_wh", "" }, { "est. cost", "estimated_cost", "" }
};

static size_t
get_columns(const json_t *answer, struct list_column *columns)
{
	static const struct list_column known[DIMENSIONS] = {
		{ "KEY", "key", "" }, { "MODEL", "model", "" },
		{ "DAY", "day", "" }, { "MONTH", "month", "" },
		{ "NODE", "node", "" },
	};
	size_t count = 0, i, j;
	json_t *name;

	json_array_foreach(json_object_get(answer, "by"), i, name)
		for (j = 0; j < DIMENSIONS && count < DIMENSIONS; j++)
			if (json_is_string(name) && strcmp(known[j].member,
			    json_string_value(name)) == 0)
				columns[count++] = known[j];
	memcpy(columns + count, figures, sizeof(figures));
	/* Omit the energy and its cost if they are not known. */
	for (count += ARRAY_SIZE(figures), i = 0; i < 2; i++)
		count -= !json_is_real(json_object_get(json_object_get(answer,
		    "total"), columns[count - 1].member));
	if (json_get_integer(json_object_get(answer, "total"),
	    "estimated_tokens") > 0)
		columns[count++] = (struct list_column){ "est. tokens",
			"estimated_tokens", "" };
	return count;
}

void
list_usage_missing(FILE *stream, const json_t *answer)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "missing"), i, row)
		fprintf(stream, "incomplete: %s %s\n", LIST_WORD(row, "node"),
		    LIST_WORD(row, "reason"));
}

void
list_usage(FILE *stream, const json_t *answer)
{
	struct list_column columns[COLUMNS_MAX];
	json_t *rows = json_copy(json_object_get(answer, "usage"));
	json_t *total = json_copy(json_object_get(answer, "total"));
	size_t count = get_columns(answer, columns);
	bool complete = json_get_flag(answer, "complete");

	fprintf(stream, "Usage from %s to %s (whole days, UTC)%s\n",
	    LIST_WORD(answer, "since"), LIST_WORD(answer, "until"),
	    complete ? "" : ", INCOMPLETE: see the last lines");
	json_object_set_new(total, columns[0].member, json_string(complete ?
	    "TOTAL" : "PARTIAL"));
	if (json_array_size(rows) > 1)
		json_array_append(rows, total);
	list_rows(stream, columns, count, rows, "no requests");
	list_usage_missing(stream, answer);
	json_decref(total);
	json_decref(rows);
}

/*
 * Quote a name as RFC 4180 requires.  An apostrophe keeps a spreadsheet from
 * evaluating a formula, also in locales where a semicolon starts a new cell.
 */
static void
print_text(FILE *stream, const char *text)
{
	const char *at;

	fputc('"', stream);
	for (at = text; *at != '\0'; at++) {
		if ((at == text || at[-1] == ';') &&
		    strspn(at + strspn(at, " \""), "=+-@") > 0)
			fputc('\'', stream);
		if (*at == '"')
			fputc('"', stream);
		fputc(*at, stream);
	}
	fputc('"', stream);
}

void
list_usage_csv(FILE *stream, const json_t *answer)
{
	struct list_column columns[COLUMNS_MAX];
	size_t count = get_columns(answer, columns), i, j;
	json_t *row, *value;

	for (j = 0; j < count; j++)
		fprintf(stream, "%s,", columns[j].member);
	fputs("complete\n", stream);
	json_array_foreach(json_object_get(answer, "usage"), i, row) {
		for (j = 0; j < count; j++) {
			value = json_object_get(row, columns[j].member);
			if (json_is_string(value))
				print_text(stream,
				    LIST_WORD(row, columns[j].member));
			else if (json_is_integer(value))
				fprintf(stream, "%" JSON_INTEGER_FORMAT,
				    json_integer_value(value));
			else if (json_is_real(value))
				fprintf(stream, "%.4f", json_real_value(value));
			fputc(',', stream);
		}
		fputs(json_get_flag(answer, "complete") ?
		    "true\n" : "false\n", stream);
	}
}
