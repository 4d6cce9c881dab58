#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "view/table_view.h"

#define FIRST		1e15	/* larger than any age in ms */

const struct drover_request_row *
request_find(const struct ui_data *data, const char *id)
{
	ROW_EACH_WITH_DOWN(row, data, request)
		if (strcmp(row->id, id) == 0)
			return row;
	for (size_t i = 0; i < data->history.count; i++)
		if (strcmp(data->history.items[i].row.id, id) == 0)
			return &data->history.items[i].row;
	return NULL;
}

double
request_age(const struct drover_request_row *row, int64_t now_ns)
{
	double age = (double)(now_ns - row->started) / (double)NS_PER_MS;

	return age > 0 ? age : 0;
}

const char *
requests_page_of(const struct ui_data *data)
{
	return data->serving.total.waiting > 0 ? "drover-overload" :
	    "drover-router";
}

/*
 * Sort waiting and then running requests oldest first, followed by finished
 * ones newest first.
 */
static double
state_sort_key(const struct drover_request_row *row, double age)
{
	if (request_is_over(row))
		return age;
	return -age - (row->state == DROVER_REQUEST_STATE_WAITING ?
	    2 * FIRST : FIRST);
}

/* A server logs nothing after the last batch, so the share is a minimum. */
static void
show_reading(struct table_cell *cell,
    const struct drover_request_progress_row *progress)
{
	if (progress == NULL || !(progress->prompt_read < 100))
		return;
	str_fmt(cell->made, sizeof(cell->made), "read %.0f%%+",
	    floor(progress->prompt_read + 1e-6));
	cell->text = cell->made;
}

static void
fill_cell(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_request_row *row = of;
	double age = request_age(row, data->now_ns);

	if (request_is_over(row))
		cell->role = ROLE_DIM;
	switch ((enum request_column)column) {
	case REQUEST_STATE:
		cell_sign(cell, sign_of(SIGN_REQUEST_STATE, row->state),
		    state_sort_key(row, age));
		show_reading(cell, request_find_progress(data, row));
		break;
	case REQUEST_AGE:
		if (age < 9950)
			cell_value(cell, age, UNIT_ms);
		else
			cell_value(cell, age / 1000, UNIT_seconds);
		cell->order = age;
		break;
	case REQUEST_MODEL:
		served_format_name(row->model, cell->made);
		cell->is_path = true;
		if (row->model[0] == '\0')
			cell->text = row->endpoint;
		break;
	case REQUEST_STATUS:
		cell_value(cell, row->status == 0 ? NAN : (double)row->status,
		    UNIT_code);
		if (row->state == DROVER_REQUEST_STATE_UNKNOWN)
			break;
		if (row->status >= 500)
			cell->role = ROLE_MAJOR;
		else if (row->status >= 400)
			cell->role = ROLE_WARNING;
		break;
	case REQUEST_BACKEND:
		if (row->backend[0] == '\0')
			cell_value(cell, NAN, UNIT_none);
		else
			str_fmt(cell->made, sizeof(cell->made), "%s/%s",
			    row->backend_node, row->backend);
		break;
	case REQUEST_KEY:
		cell->text = row->key;
		break;
	case REQUEST_WAIT:
		cell_value(cell, row->wait, UNIT_ms);
		break;
	case REQUEST_TTFT:
		cell_value(cell, request_was_buffered(row) ? NAN : row->ttft,
		    UNIT_ms);
		break;
	case REQUEST_TOKENS:
		cell_value(cell, row->tokens, UNIT_tokens);
		break;
	case REQUEST_SPEED:
		cell_value(cell, request_current_speed(data, row), UNIT_per_s);
		break;
	case REQUEST_PROMPT:
		cell_value(cell, row->prompt_tokens, UNIT_tokens);
		break;
	case REQUEST_ATTEMPTS:
		cell_value(cell, row->attempts, UNIT_count);
		if (row->attempts > 1)
			cell->role = ROLE_NOTICE;
		break;
	case REQUEST_ENDPOINT:
		cell->text = row->endpoint;
		break;
	case REQUEST_ID:
		cell->text = row->id;
		break;
	default:
		cell->text = row->why;
	}
}

const struct table_view request_sheet = {&sheet_columns_request,
	DROVER_TABLE_REQUEST, fill_cell, REQUEST_STATE};
