#include "core/heal/step_route.h"

#include <errno.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/plan.h"

static void
forward_message(struct step_route *route, const char *node,
    const struct effector_message *message)
{
	char line[EFFECTOR_LINE_MAX];
	int length = effector_message_write(message, line, sizeof(line));

	if (length > 0 && route->calls.pass != NULL)
		route->calls.pass(route->calls.context, node, line,
		    (size_t)length);
}

/* Refresh the target's rows, so that routers see the change promptly. */
static void
refresh_target(struct step_route *route, const struct effector_message *message)
{
	if (message->type != EFFECTOR_RESULT || message->code != STEP_CODE_DONE)
		return;
	/* A canary would load the model again, so only refresh the list. */
	if (strcmp(message->op, "model.unload") == 0 ||
	    strcmp(message->op, "model.remove") == 0)
		route->calls.changed(route->calls.context, message->target);
	else if (strcmp(message->op, "backend.restart") == 0 ||
	    str_has_prefix(message->op, "settings.") ||
	    strcmp(message->op, "tune.try") == 0 || strcmp(message->op,
	    "tune.undo") == 0 || str_has_prefix(message->op, "model."))
		route->calls.canary(route->calls.context, message->target, "");
}

/* Handle a message from the local effector. */
static void
handle_local_message(void *context, const struct effector_message *message)
{
	struct step_route *route = context;

	refresh_target(route, message);
	if (str_has_prefix(message->op, "drill."))
		route->drill_until_ms = message->type != EFFECTOR_BEGIN &&
		    (message->code != STEP_CODE_DONE ||
		    strcmp(message->op, "drill.end") == 0) ? 0 :
		    clock_ms(CLOCK_BOOTTIME) + PLAN_DECIDE_MS;
	if (message->type == EFFECTOR_BEGIN && strcmp(message->op,
	    operation_find(OPERATION_NODE_SUSPEND)->name) == 0)
		route->suspending_ms = clock_ms(CLOCK_BOOTTIME);
	if (message->plan == 0)
		route->calls.task_done(route->calls.context, message);
	else if (shared_leads(route->healer->shared))
		healer_receive(route->healer, route->node, message);
	else
		forward_message(route, NULL, message);
}

void
step_route_start(struct step_route *route, uv_loop_t *loop,
    const char *runtime_directory, struct healer *healer,
    const struct step_route_calls *calls)
{
	route->calls = *calls;
	route->healer = healer;
	route->node = healer->node;
	effector_link_start(&route->link, loop, runtime_directory,
	    handle_local_message, route);
	log_reader_start(&route->reader, loop, runtime_directory);
}

void
step_route_stop(struct step_route *route)
{
	log_reader_stop(&route->reader);
	pipe_link_stop(&route->link.link);
}

/* The message's text is the reason. */
static void
decline_step(struct step_route *route, struct effector_message *message)
{
	message->type = EFFECTOR_RESULT;
	message->code = PRECONDITION_FAILED;
	handle_local_message(route, message);
}

/* A step that is neither dispatched nor declined is resent by the leader. */
static void
on_dead_response(void *context, const char *json)
{
	struct step_route_query *query = context;
	struct step_route *route = query->route;
	struct effector_message message = query->message;
	json_t *response = json == NULL ? NULL : json_loads(json, 0, NULL);

	query->route = NULL;
	if (json_get_flag(response, "dead")) {
		effector_link_send(&route->link, &message);
	} else if (response != NULL && !query->is_looping) {
		str_clip(message.text, sizeof(message.text),
		    "the server may have a process again");
		decline_step(route, &message);
	}
	json_decref(response);
}

/*
 * Pass a step to the effector once that has found no process of the server.
 * The core cannot check this, because the process may belong to another user.
 */
static void
dispatch_if_dead(struct step_route *route,
    const struct effector_message *message,
    const struct precondition_evidence *evidence)
{
	struct step_route_query *query, *unused = NULL;
	json_t *request;

	for (query = route->queries;
	    query < route->queries + STEP_ROUTE_HELD_MAX; query++)
		if (query->route == NULL)
			unused = query;
		else if (effector_message_same(&query->message, message))
			return;
	if (unused == NULL)
		return;
	*unused = (struct step_route_query){ route, *message,
		evidence->owner_state == DROVER_OWNER_STATE_STARTING ||
		evidence->owner_state == DROVER_OWNER_STATE_LOOPING };
	request = json_pack("{s:s, s:s, s:b}", "backend",
	    evidence->backend != NULL ? evidence->backend : "",
	    "url", evidence->url != NULL ? evidence->url : "",
	    "confirm_dead", 1);
	log_reader_ask(&route->reader, request, on_dead_response, unused);
	json_decref(request);
}

/*
 * Pass a step to the effector if its precondition holds.  The leader sends the
 * precondition in the message's code, and the hung model in its text.
 */
static void
dispatch(struct step_route *route, const struct effector_message *message)
{
	enum precondition precondition = (enum precondition)message->code;
	struct effector_message copy = *message;
	struct precondition_evidence evidence = { .doubt = "" };

	copy.code = 0;
	copy.text[0] = '\0';
	if (precondition != PRECONDITION_NONE)
		route->calls.observe(route->calls.context, message->target,
		    message->text, &evidence);
	if (!precondition_holds(precondition, message->op, &evidence, copy.text,
	    sizeof(copy.text)))
		decline_step(route, &copy);
	else if (precondition_needs_dead(precondition))
		dispatch_if_dead(route, &copy, &evidence);
	else
		effector_link_send(&route->link, &copy);
}

/*
 * Hold a step until the next sample.  The last sample may predate a recovery
 * that the operator has just caused, so the precondition must be checked
 * against a new one.  If the list is full, the step is dropped and the leader
 * resends it.
 */
static void
hold_step(struct step_route *route, const struct effector_message *message)
{
	size_t i;

	for (i = 0; i < route->held_count; i++)
		if (effector_message_same(&route->held[i], message))
			return;
	if (route->held_count < STEP_ROUTE_HELD_MAX)
		route->held[route->held_count++] = *message;
}

void
step_route_release(struct step_route *route)
{
	struct effector_message steps[STEP_ROUTE_HELD_MAX];
	size_t i, count = route->held_count;

	/* Work on a copy, because dispatch() can add steps to the held list. */
	memcpy(steps, route->held, count * sizeof(steps[0]));
	route->held_count = 0;
	for (i = 0; i < count; i++)
		dispatch(route, &steps[i]);
}

static void
deliver_locally(struct step_route *route,
    const struct effector_message *message)
{
	if (message->type == EFFECTOR_CANARY)
		route->calls.canary(route->calls.context, message->target,
		    message->input.operand);
	else if (message->type == EFFECTOR_DISPATCH &&
	    message->code != PRECONDITION_NONE)
		hold_step(route, message);
	else if (message->type == EFFECTOR_DISPATCH)
		dispatch(route, message);
	else
		effector_link_send(&route->link, message);
}

void
step_route_send(struct step_route *route, const char *node,
    const struct effector_message *message)
{
	if (strcmp(node, route->node) == 0)
		deliver_locally(route, message);
	else
		forward_message(route, node, message);
}

int
step_route_receive(struct step_route *route, const char *from, bool is_leader,
    const void *bytes, size_t length)
{
	struct effector_message message;
	int error = effector_message_read(&message, bytes, length);

	if (error != 0)
		return error;
	if (effector_message_is_reply(&message))
		healer_receive(route->healer, from, &message);
	else if (is_leader)
		deliver_locally(route, &message);
	else
		return -EPERM;
	return 0;
}
