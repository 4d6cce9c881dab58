#include "core/sample/deferred.h"

#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "core/sample/run_time.h"
#include "replica/model_name.h"
#include "text/request_routine.h"

/*
 * A stream that has a slot is expected to produce output within this time after
 * its prompt has been processed.
 */
#define START_MS		2000
#define PROMPT_SPEED_DEFAULT	20.0	/* tokens per second */

/* This holds a route and the tables that describe its backend. */
struct deferred_route {
	const struct drover_route_row	*row;
	const struct table_image	*tables;
	const struct router_reader	*router;
	const struct drover_backend_row	*backend;
};

static bool
is_sent_to(const struct drover_request_row *request,
    const struct drover_route_row *route)
{
	return run_time_is_sent(request) && request->given != 0 &&
	    strcmp(request->backend, route->backend) == 0 &&
	    strcmp(request->backend_node, route->node) == 0 &&
	    model_name_same(request->model, route->model);
}

static bool
has_output(const struct drover_request_row *request)
{
	return request->tokens > 0 || !isnan(request->ttft);
}

static bool
find_backend(struct deferred_route *route)
{
	const struct drover_backend_row *row;

	TABLE_IMAGE_EACH(row, &route->tables[DROVER_TABLE_BACKEND])
		if (strcmp(row->name, route->row->backend) == 0 &&
		    strcmp(row->node, route->row->node) == 0)
			break;
	route->backend = row;
	return row != NULL;
}

static bool
is_stored(const struct deferred_route *route, const char *model)
{
	const struct drover_model_row *row;

	TABLE_IMAGE_EACH(row, &route->tables[DROVER_TABLE_MODEL])
		if (strcmp(row->backend, route->row->backend) == 0 &&
		    strcmp(row->node, route->row->node) == 0 &&
		    model_name_same(row->name, model))
			return row->state == DROVER_MODEL_STATE_STORED &&
			    !row->cloud;
	return false;
}

/* Ollama cannot evict a model that is in use, so the next load must wait. */
static bool
awaits_other_model(const struct deferred_route *route)
{
	const struct drover_route_row *other;

	TABLE_IMAGE_EACH(other, &route->tables[DROVER_TABLE_ROUTE])
		if (other != route->row && other->in_flight > 0 &&
		    strcmp(other->backend, route->row->backend) == 0 &&
		    strcmp(other->node, route->row->node) == 0 &&
		    !is_stored(route, other->model))
			return is_stored(route, route->row->model);
	return false;
}

/* Return how many requests the route can run now, or NaN if it is unknown. */
static double
count_slots(const struct deferred_route *route)
{
	const struct drover_backend_row *backend = route->backend;

	if (backend_traits(backend->kind)->has_engines &&
	    awaits_other_model(route))
		return 0;
	if (route->row->slots > 0)
		return route->row->slots;
	if (backend->requests_deferred > 0 && backend->slots_busy > 0)
		return backend->slots_busy;
	return backend->slots_total > 0 ? backend->slots_total : NAN;
}

static bool
is_overdue(const struct drover_request_row *request,
    const struct drover_route_row *route)
{
	double speed = route->prompt_speed > 0 ? route->prompt_speed :
	    PROMPT_SPEED_DEFAULT;

	return request->early && request->duration - request->wait >
	    START_MS + MS_PER_S * request->prompt_tokens / speed;
}

static double
count_deferred(const struct deferred_route *route)
{
	double slots = count_slots(route), streams = 0, silent = 0, overdue = 0;
	const struct drover_request_row *request;

	ROUTER_READER_EACH(request, route->router, REQUEST) {
		if (!is_sent_to(request, route->row))
			continue;
		streams += has_output(request);
		silent += !has_output(request);
		overdue += !has_output(request) &&
		    is_overdue(request, route->row);
	}
	if (!isnan(slots))
		return fmax(route->row->in_flight - fmax(slots, streams), 0);
	/* If the slots are unknown, infer a queue from an overdue stream. */
	return overdue > 0 && streams > 0 &&
	    backend_traits(route->backend->kind)->has_engines ?
	    fmin(silent, route->row->in_flight) : NAN;
}

static bool
is_ahead(const struct drover_request_row *other,
    const struct drover_request_row *request,
    const struct drover_route_row *route)
{
	return is_sent_to(other, route) && (has_output(other) ||
	    other->given < request->given);
}

/*
 * Mark a request as waiting if earlier requests occupy all slots of its route.
 * Returns false if the route is not in the tables.  The local router does not
 * see what other nodes send to a remote backend, so their rows are counted too.
 */
static bool
check_request(struct drover_request_row *request,
    const struct table_image *tables, const struct router_reader *router)
{
	struct deferred_route route = { .tables = tables, .router = router };
	const struct drover_request_row *other;
	const struct drover_route_row *row;
	double slots, ahead = 0;

	TABLE_IMAGE_EACH(row, &tables[DROVER_TABLE_ROUTE])
		if (is_sent_to(request, row))
			break;
	route.row = row;
	if (row == NULL || !find_backend(&route))
		return false;
	slots = row->deferred > 0 ? row->in_flight - row->deferred :
	    count_slots(&route);
	ROUTER_READER_EACH(other, router, REQUEST)
		ahead += is_ahead(other, request, row);
	TABLE_IMAGE_EACH(other, &tables[DROVER_TABLE_REQUEST])
		ahead += strcmp(other->node, request->node) != 0 &&
		    is_ahead(other, request, row);
	if (ahead >= slots) {
		request->state = DROVER_REQUEST_STATE_WAITING;
		request->wait = request->duration;
	}
	return true;
}

void
deferred_mark(struct table_image *local, const struct table_image *published,
    const struct router_reader *router)
{
	struct deferred_route route = { .tables = local, .router = router };
	struct drover_request_row *request;
	struct drover_route_row *row;

	TABLE_IMAGE_EACH(row, &local[DROVER_TABLE_ROUTE]) {
		route.row = row;
		if (row->in_flight == 0)
			row->deferred = 0;
		else if (row->in_flight > 0 && find_backend(&route))
			row->deferred = count_deferred(&route);
	}
	TABLE_IMAGE_EACH(request, &local[DROVER_TABLE_REQUEST])
		if (request->given != 0 && !has_output(request) &&
		    !request_is_direct(request) &&
		    !check_request(request, local, router))
			(void)check_request(request, published, router);
}
