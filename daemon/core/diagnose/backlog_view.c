#include "core/diagnose/backlog_view.h"

#include <string.h>

#include "core/sample/run_time.h"
#include "replica/model_name.h"
#include "text/request_routine.h"

/* Clients that time out together empty the queue for less than this time. */
#define EARLIER_NS	(5 * NS_PER_S)

bool
backlog_view_is_on(const struct drover_request_row *row, const char *node,
    const struct backend_status *status)
{
	return strcmp(row->backend, status->name) == 0 &&
	    strcmp(row->backend_node, node) == 0;
}

static bool
is_for_own_model(const struct drover_request_row *row,
    const struct drover_request_row *running,
    const struct backend_status *status)
{
	for (size_t i = 0; i < status->model_count; i++)
		if (model_name_same(status->models[i].name, row->model))
			return true;
	/* The name may be an alias, or shortened. */
	return backend_status_serves(status, row->model) ||
	    (running != NULL && model_name_same(row->model, running->model));
}

/* Check whether the request was waiting for the backend at the given time. */
static bool
was_waiting(const struct drover_request_row *row,
    const struct backlog_view *view, const struct core_services *core,
    const struct backend_status *status, int64_t at_ns)
{
	if (row == view->oldest || row->tokens > 0 || row->started > at_ns)
		return false;
	switch (row->state) {
	case DROVER_REQUEST_STATE_WAITING:
		return is_for_own_model(row, view->oldest, status);
	case DROVER_REQUEST_STATE_RUNNING:
		return backlog_view_is_on(row, core->name, status);
	case DROVER_REQUEST_STATE_CANCELLED:
		return request_end_ns(row) > at_ns &&
		    (backlog_view_is_on(row, core->name, status) ||
		    is_for_own_model(row, view->oldest, status));
	default:
		return false;
	}
}

/*
 * Record the backlog at that time, unless a larger one is known.  Boyer and
 * Moore's majority vote finds its sender.
 */
static void
count_waiting(struct backlog_view *view, const struct core_services *core,
    const struct backend_status *status, int64_t at_ns)
{
	const struct drover_request_row *row;
	const char *candidate = "";
	int64_t lead = 0, sent = 0, waiting = 0;

	ROUTER_ROWS_EACH_REQUEST(row, core->router) {
		if (!was_waiting(row, view, core, status, at_ns))
			continue;
		waiting++;
		view->has_routed |= !request_is_direct(row);
		if (lead == 0)
			candidate = row->key;
		lead += strcmp(row->key, candidate) == 0 ? 1 : -1;
	}
	if (waiting <= view->waiting)
		return;
	ROUTER_ROWS_EACH_REQUEST(row, core->router)
		sent += strcmp(row->key, candidate) == 0 &&
		    was_waiting(row, view, core, status, at_ns);
	view->waiting = waiting;
	view->sender = 2 * sent > waiting ? candidate : "";
	view->sent = 2 * sent > waiting ? sent : 0;
}

static int64_t
measure_run_s(const struct core_services *core,
    const struct backend_status *status,
    const struct drover_request_row *request, int64_t end_ns)
{
	const struct drover_request_row *row;
	double wait_ms = 0;

	ROUTER_ROWS_EACH_REQUEST(row, core->router)
		if (backlog_view_is_on(row, core->name, status))
			wait_ms = fmax(wait_ms, run_time_wait_ms(request, row));
	return ((end_ns - run_time_sent_ns(request)) / NS_PER_MS -
	    (int64_t)wait_ms) / 1000;
}

struct backlog_view
backlog_view_of(const struct core_services *core,
    const struct backend_status *status)
{
	const struct drover_request_row *row, *previous = NULL;
	struct backlog_view view = { .sender = "" };

	ROUTER_ROWS_EACH_REQUEST(row, core->router) {
		if (!backlog_view_is_on(row, core->name, status))
			continue;
		if (row->state == DROVER_REQUEST_STATE_RUNNING &&
		    row->given != 0 &&
		    (view.oldest == NULL || row->given < view.oldest->given))
			view.oldest = row;
		if (row->state == DROVER_REQUEST_STATE_DONE &&
		    (previous == NULL ||
		    request_end_ns(row) > request_end_ns(previous)))
			previous = row;
	}
	count_waiting(&view, core, status, INT64_MAX);
	count_waiting(&view, core, status, core->sample->wall_ns - EARLIER_NS);
	if (view.oldest == NULL)
		return view;
	view.has_routed |= !request_is_direct(view.oldest);
	view.oldest_s = measure_run_s(core, status, view.oldest,
	    core->sample->wall_ns);
	if (previous != NULL)
		view.previous_s = measure_run_s(core, status, previous,
		    request_end_ns(previous));
	return view;
}
