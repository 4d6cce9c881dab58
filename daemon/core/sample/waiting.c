#include "core/sample/waiting.h"

#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "core/sample/router_progress.h"
#include "schedule/model_name.h"
#include "shm/clock.h"

/* It counts as waiting from then on. */
#define WAITING_MS	1000

/* Those that no router knows of may be for any model. */
#define DIRECT_MODEL	UINT64_C(1)

static uint64_t
number_of(const char *model)
{
	uint64_t hash = UINT64_C(14695981039346656037);

	for (; *model != '\0'; model++)
		hash = (hash ^ (unsigned char)*model) *
		    UINT64_C(1099511628211);
	return hash;
}

static bool
is_for(const struct drover_request_row *request,
    const struct drover_route_row *route)
{
	return strcmp(request->backend, route->backend) == 0 &&
	    strcmp(request->backend_node, route->node) == 0 &&
	    model_name_same(request->model, route->model);
}

/* What is known of it, in the place of the one that was answered the longest
   ago if there are too many. */
static struct waiting_model *
find_model(struct backend_waiting *waiting, uint64_t model)
{
	struct waiting_model *one = waiting->models;
	size_t i;

	for (i = 0; i < waiting->count; i++) {
		if (waiting->models[i].model == model)
			return &waiting->models[i];
		if (waiting->models[i].answered_ns < one->answered_ns)
			one = &waiting->models[i];
	}
	if (waiting->count < HANG_TASKS_MAX)
		one = &waiting->models[waiting->count++];
	*one = (struct waiting_model){ .model = model };
	return one;
}

/* What the requests for one model come to. */
struct requests {
	double	count;
	double	tokens;		/* that came out */
	double	prompt_tokens;	/* still to be read; NaN: nobody knows how long
				   an answer that comes as a whole takes */
	int64_t	answered_ns;
};

static void
add_request(const struct drover_request_row *request,
    struct requests *requests)
{
	int64_t ended_ns = request->started +
	    (int64_t)(request->duration * 1e6);

	if (request->state == DROVER_REQUEST_STATE_DONE &&
	    request->status == 200 && ended_ns > requests->answered_ns)
		requests->answered_ns = ended_ns;
	if (request->state != DROVER_REQUEST_STATE_RUNNING)
		return;
	/* Many short ones, such as are refused, are no long wait. */
	requests->count += !(request->duration - request->wait < WAITING_MS);
	if (request->tokens > 0)
		requests->tokens += request->tokens;
	if (!request->early)
		requests->prompt_tokens = NAN;
	else if (isnan(request->ttft))
		requests->prompt_tokens += request->prompt_tokens;
}

/*
 * Any response byte is progress.  A router of an earlier release reports only
 * tokens; their sum falls when a request ends, so only an increase counts.
 */
static void
look_at(struct backend_waiting *waiting, const struct router_reader *router,
    const struct drover_route_row *route)
{
	struct waiting_model *model = find_model(waiting,
	    number_of(route->model));
	const struct drover_request_row *request;
	struct requests requests = {
		.answered_ns = router_progress_ns(router, route) };
	double speed = route->prompt_speed;
	size_t i;

	/* The clock was set back. */
	if (model->answered_ns > clock_ns(CLOCK_REALTIME))
		model->answered_ns = 0;

	for (i = 0; (request = router_reader_row(router,
	    ROUTER_TABLE_REQUEST, i)) != NULL; i++)
		if (is_for(request, route))
			add_request(request, &requests);
	model->came_out += requests.tokens > model->tokens ||
	    requests.answered_ns > model->answered_ns;
	model->tokens = requests.tokens;
	if (requests.answered_ns > model->answered_ns)
		model->answered_ns = requests.answered_ns;
	waiting->tasks[waiting->task_count++] = (struct hang_task){
		.model = model->model, .requests = requests.count,
		.came_out = model->came_out,
		.prompt_s = requests.prompt_tokens /
		    (speed > 0 ? speed : HANG_SPEED_MIN) };
	if (speed > 0 && !(speed >= waiting->prompt_speed))
		waiting->prompt_speed = speed;
}

/* Ollama begins an engine for a model that it is asked for, or hands the
   request on to another machine: such a one waits for no engine here. */
static bool
has_engine(const struct backend_status *status, const char *model)
{
	return !backend_traits(status->kind)->has_engines ||
	    backend_status_serves(status, model);
}

void
waiting_look(struct backend_waiting *waiting,
    const struct router_reader *router, const struct backend_status *status,
    size_t direct, bool others)
{
	const struct drover_route_row *route;
	size_t i;

	waiting->task_count = 0;
	waiting->prompt_speed = NAN;
	for (i = 0; router->lives && waiting->task_count <
	    HANG_TASKS_MAX - 1 && (route = router_reader_row(router,
	    ROUTER_TABLE_ROUTE, i)) != NULL; i++)
		if (strcmp(route->backend, status->name) == 0 &&
		    has_engine(status, route->model))
			look_at(waiting, router, route);
	for (i = 0; i < waiting->task_count && others; i++)
		waiting->tasks[i].prompt_s = NAN;
	/* They may be for a model whose requests are known of. */
	for (i = 0; i < waiting->task_count; i++)
		if (waiting->tasks[i].requests >= 1)
			return;
	if (direct > 0 && !status->passes_on)
		waiting->tasks[waiting->task_count++] = (struct hang_task){
			.model = DIRECT_MODEL, .requests = (double)direct,
			.prompt_s = NAN };
}
