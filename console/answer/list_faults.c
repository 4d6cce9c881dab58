/* Faults: the worst first, and each cause before what comes from it. */
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "list.h"
#include "list_rows.h"
#include "text/severity.h"

/* An answer may hold a circle of causes. */
#define CAUSES_MAX	8

struct fault_line {
	json_t		*row;
	const json_t	*head;		/* that it all comes from, or row */
	int		 steps;		/* from there */
};

static bool
has_word(const json_t *row, const char *member, const char *word)
{
	const char *text = json_string_value(json_object_get(row, member));

	return text != NULL && strcmp(text, word) == 0;
}

static bool
is_over(const json_t *row)
{
	return has_word(row, "state", "cleared") ||
	    has_word(row, "state", "resolved") ||
	    has_word(row, "state", "closed");
}

static int
severity_of_row(const json_t *row)
{
	int severity = DROVER_SEVERITY_CRITICAL;

	while (severity > 0 && !has_word(row, "severity",
	    severity_word(severity)))
		severity--;
	return severity;
}

/* NULL: it has none among the rows. */
static const json_t *
cause_of(const json_t *rows, const json_t *row)
{
	json_int_t id = is_over(row) ? 0 : list_number(row, "cause");
	size_t i;

	for (i = 0; id != 0 && i < json_array_size(rows); i++)
		if (list_number(json_array_get(rows, i), "id") == id)
			return json_array_get(rows, i);
	return NULL;
}

/* Of two that are as bad, the one that has waited longer. */
static int
compare_rows(const json_t *a, const json_t *b)
{
	json_int_t id_a = list_number(a, "id"), id_b = list_number(b, "id");
	int worse = severity_of_row(b) - severity_of_row(a);

	if (is_over(a) != is_over(b))
		return is_over(a) ? 1 : -1;
	return worse != 0 ? worse : (id_a > id_b) - (id_a < id_b);
}

static int
compare(const void *one, const void *other)
{
	const struct fault_line *a = one, *b = other;
	int order = compare_rows(a->head, b->head);

	if (order != 0)
		return order;
	return a->steps != b->steps ? a->steps - b->steps :
	    compare_rows(a->row, b->row);
}

/* Copies of the rows in order, with "from" where there is a cause. */
static json_t *
sorted(const json_t *rows, bool *related)
{
	size_t count = json_array_size(rows), i;
	struct fault_line *lines = calloc(count + 1, sizeof(*lines)), *line;
	const json_t *cause;
	json_t *all, *copy;

	if (lines == NULL)
		return NULL;
	for (i = 0; i < count; i++) {
		line = &lines[i];
		line->head = line->row = json_array_get(rows, i);
		for (; line->steps < CAUSES_MAX &&
		    (cause = cause_of(rows, line->head)) != NULL; line->steps++)
			line->head = cause;
	}
	qsort(lines, count, sizeof(*lines), compare);
	all = json_array();
	for (i = 0; i < count; i++) {
		copy = json_copy(lines[i].row);
		if (lines[i].steps > 0 && json_object_set(copy, "from",
		    json_object_get(copy, "cause")) == 0)
			*related = true;
		(void)json_array_append_new(all, copy);
	}
	free(lines);
	return all;
}

void
list_faults(FILE *stream, const json_t *answer)
{
	static const struct list_column all[] = {
		{ "FAULT", "id", "" }, { "state", "state", "" },
		{ "severity", "severity", "" }, { "class", "class", "" },
		{ "target", "target", "" }, { "device", "device", "" },
		{ "since", "first_wall_ms", "ms" }, { "from", "from", "" },
		{ "what", "text", "" },
	};
	const json_t *rows = json_object_get(answer, "faults");
	struct list_column columns[LIST_COLUMNS_MAX];
	bool related = false;
	json_t *ordered = sorted(rows, &related);
	size_t count = 0, i;

	for (i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		if (related || strcmp(all[i].member, "from") != 0)
			columns[count++] = all[i];
	list_rows(stream, columns, count, ordered != NULL ? ordered : rows,
	    list_none(answer, "nothing is wrong"));
	json_decref(ordered);
}
