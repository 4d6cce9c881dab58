/* List faults by severity, with each cause before the faults that it caused. */

#include <stdlib.h>

#include "incident_list.h"
#include "lib/json_get.h"
#include "list.h"
#include "summary.h"
#include "text/fault_text.h"

/* The sort keys of the faults, in the order of the response. */
struct answered {
	struct drover_fault_row	*rows;
	size_t			 count;
};

static const struct drover_fault_row *
find_fault(const void *context, int64_t id)
{
	const struct answered *answered = context;
	size_t i;

	for (i = 0; i < answered->count; i++)
		if (answered->rows[i].id == id)
			return &answered->rows[i];
	return NULL;
}

static int
compare_faults(const void *one, const void *other, void *context)
{
	const struct fault_set *set = context;
	const struct answered *answered = set->context;

	return fault_set_order(set, &answered->rows[*(const size_t *)one],
	    &answered->rows[*(const size_t *)other]);
}

/* Add the cause, and what the state of a fault does not show. */
static void
explain_state(json_t *fault, const struct drover_fault_row *row,
    const json_t *faults)
{
	json_int_t plan = json_get_integer(fault, "plan");
	char summary[FAULT_SUMMARY_BYTES];

	(void)json_object_set_new(fault, "text", json_string(
	    incident_list_summarize(summary, sizeof(summary), fault, faults)));
	/* A fault with a plan of its own is no longer in the state "open". */
	if (row->state == DROVER_FAULT_STATE_OPEN && plan != 0)
		(void)json_object_set_new(fault, "text", json_sprintf(
		    "%s; covered by plan %" JSON_INTEGER_FORMAT,
		    json_get_text(fault, "text"), plan));
	if (json_get_flag(fault, "came_true"))
		(void)json_object_set_new(fault, "state",
		    json_string("came-true"));
}

/* Date an active fault that has recurred from its latest occurrence. */
static void
update_start(json_t *fault, const struct drover_fault_row *row)
{
	json_int_t since_ms = json_get_integer(fault, "since_wall_ms");

	if (row->flaps > 0 && row->ended == 0 && since_ms != 0)
		(void)json_object_set_new(fault, "first_wall_ms",
		    json_integer(since_ms));
}

/* Return sorted copies of the faults, adding "from" to those with a cause. */
static json_t *
sort_faults(const json_t *faults)
{
	size_t count = json_array_size(faults), i;
	struct drover_fault_row *rows = calloc(count + 1, sizeof(*rows));
	size_t *places = calloc(count + 1, sizeof(*places));
	struct fault_set set = { find_fault, &(struct answered){ rows,
	    count } };
	json_t *all = NULL, *copy;

	if (rows == NULL || places == NULL)
		goto out;
	for (i = 0; i < count; i++) {
		incident_list_read_row(&rows[i], json_array_get(faults, i));
		places[i] = i;
	}
	qsort_r(places, count, sizeof(*places), compare_faults, &set);
	all = json_array();
	for (i = 0; i < count; i++) {
		copy = json_copy(json_array_get(faults, places[i]));
		if (fault_set_cause(&set, &rows[places[i]]) != NULL)
			(void)json_object_set(copy, "from",
			    json_object_get(copy, "cause"));
		explain_state(copy, &rows[places[i]], faults);
		update_start(copy, &rows[places[i]]);
		(void)json_array_append_new(all, copy);
	}
out:
	free(places);
	free(rows);
	return all;
}

void
list_faults(FILE *stream, const json_t *response)
{
	const json_t *rows = json_object_get(response, "faults");
	json_t *ordered = sort_faults(rows);

	list_add_groups(stream, ordered);
	list_rows(stream, &columns_faults, ordered != NULL ? ordered : rows,
	    list_none(response, "no faults"));
	if (list_is_terminal(stream))
		summary_print_groups(stream, rows);
	json_decref(ordered);
}
