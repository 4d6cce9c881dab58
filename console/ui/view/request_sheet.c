#include <math.h>
#include <stdio.h>

#include "lib/util.h"
#include "state/ui.h"
#include "view/table_view.h"

#define FIRST		1e15	/* larger than any age in ms */

enum request_column { REQUEST_STATE, REQUEST_AGE, REQUEST_MODEL,
	REQUEST_STATUS, REQUEST_BACKEND, REQUEST_KEY, REQUEST_WAIT,
	REQUEST_TTFT, REQUEST_TOKENS, REQUEST_SPEED, REQUEST_PROMPT,
	REQUEST_ATTEMPTS, REQUEST_ENDPOINT, REQUEST_ID, REQUEST_WHY,
	REQUEST_COLUMNS };

static const struct column columns[REQUEST_COLUMNS] = {
	[REQUEST_STATE] = {"state", "STATE",
	    "state; active requests sort first", 11, 0, 0,
	    true},
	[REQUEST_AGE] = {"age", "AGE", "time since arrival", 6, 0, 3, false},
	[REQUEST_MODEL] = {"model", "MODEL", "requested model", 14,
	    32, 1, true},
	[REQUEST_STATUS] = {"status", "HTTP", "HTTP status of the response",
	    4, 0, 2, false},
	[REQUEST_BACKEND] = {"backend", "BACKEND",
	    "last node and backend tried", 12, 28, 4, true},
	[REQUEST_KEY] = {"key", "KEY",
	    "caller: key, account or address", 8, 20, 7, true},
	[REQUEST_WAIT] = {"wait", "WAIT", "time spent waiting for a slot", 6,
	    0, 6, false},
	[REQUEST_TTFT] = {"ttft", "TTFT",
	    "time to the first response byte", 6, 0, 5, false},
	[REQUEST_TOKENS] = {"tokens", "TOKENS", "tokens generated",
	    6, 0, 8, false},
	[REQUEST_SPEED] = {"speed", "TOK/S", "tokens per second", 5, 0, 9,
	    false},
	[REQUEST_PROMPT] = {"prompt", "PROMPT", "tokens in the prompt", 6, 0,
	    10, false},
	[REQUEST_ATTEMPTS] = {"attempts", "TRIED",
	    "number of backends tried", 5, 0, 11, false},
	[REQUEST_ENDPOINT] = {"endpoint", "ASKED", "API endpoint", 9, 20,
	    13, true},
	[REQUEST_ID] = {"id", "ID", "request ID", 12, 36,
	    14, true},
	[REQUEST_WHY] = {"why", "WHY",
	    "routing reason, or the error", 16, 128, 12,
	    true},
};

bool
request_is_over(const struct drover_request_row *row)
{
	return row->state != DROVER_REQUEST_STATE_WAITING &&
	    row->state != DROVER_REQUEST_STATE_RUNNING;
}

double
request_age(const struct drover_request_row *row, int64_t now_ns)
{
	double age = (double)(now_ns - row->started) / (double)NS_PER_MS;

	return age > 0 ? age : 0;
}

double
request_speed(const struct drover_request_row *row)
{
	double generating = row->duration - row->ttft;

	return row->tokens > 1 && generating > 0 ?
	    1000 * (row->tokens - 1) / generating : NAN;
}

const char *
requests_page_of(const struct model *model)
{
	return model->serving.total.waiting > 0 ? "drover-overload" :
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

static void
fill_cell(const struct model *model, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_request_row *row = of;
	double age = request_age(row, model->now_ns);

	if (request_is_over(row))
		cell->role = ROLE_DIM;
	switch ((enum request_column)column) {
	case REQUEST_STATE:
		cell_sign(cell, sign_of(SIGN_REQUEST_STATE, row->state),
		    state_sort_key(row, age));
		break;
	case REQUEST_AGE:
		if (age < 9950)
			cell_value(cell, age, UNIT_ms);
		else
			cell_value(cell, age / 1000, UNIT_seconds);
		cell->order = age;
		break;
	case REQUEST_MODEL:
		cell->text = row->model;
		break;
	case REQUEST_STATUS:
		cell_value(cell, row->status == 0 ? NAN : (double)row->status,
		    UNIT_code);
		if (row->status >= 500)
			cell->role = ROLE_MAJOR;
		else if (row->status >= 400)
			cell->role = ROLE_WARNING;
		break;
	case REQUEST_BACKEND:
		if (row->backend[0] == '\0')
			cell_value(cell, NAN, UNIT_none);
		else
			snprintf(cell->made, sizeof(cell->made), "%s/%s",
			    row->backend_node, row->backend);
		break;
	case REQUEST_KEY:
		cell->text = row->key;
		break;
	case REQUEST_WAIT:
		cell_value(cell, row->wait, UNIT_ms);
		break;
	case REQUEST_TTFT:
		cell_value(cell, row->ttft, UNIT_ms);
		break;
	case REQUEST_TOKENS:
		cell_value(cell, row->tokens, UNIT_tokens);
		break;
	case REQUEST_SPEED:
		cell_value(cell, request_speed(row), UNIT_per_s);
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

const struct table_view request_sheet = {columns, REQUEST_COLUMNS,
	DROVER_TABLE_REQUEST, fill_cell, REQUEST_STATE};
