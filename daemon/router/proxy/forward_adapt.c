/*
 * Adapts each attempt of a request to its backend (translate/profile.h).
 *
 * The router that has translated a request also adapts it, so the backend's
 * node may run any release.  The router that connects to a hosted API adapts
 * every request, since it is the last to add options.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config/backend_kind.h"
#include "process/log.h"
#include "protocol/json_member.h"
#include "replica/capability.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/upstream/upstream.h"
#include "translate/profile.h"

struct forward_adapter {
	struct adaptation	adaptation;
	size_t			sent_bytes;	/* length of attempt_body */
};

bool
forward_needs_json_type(const struct forward *forward)
{
	static const char json[] = "application/json";
	const struct request *request = forward->request;
	const char *type = request_header(request, "content-type");

	if (request->translation != NULL)
		return true;
	return strncasecmp(type, json, sizeof(json) - 1) != 0 &&
	    request->body.bytes > 0 && !request->body.streamed &&
	    !multipart_is_form(type) && member_match(request->body.data,
	    request->body.data + request->body.bytes, "{") != NULL;
}

static bool
needs_adapter(const struct request *request, const struct upstream *upstream)
{
	if (upstream->profile == NULL)
		return false;
	return request->translation != NULL ||
	    (upstream->is_local && upstream->profile->host != NULL &&
	    strstr(request->head.path, "/completions") != NULL);
}

static struct forward_adapter *
create_adapter(const struct forward *forward, const struct upstream *upstream)
{
	struct forward_adapter *adapter = calloc(1, sizeof(*adapter));
	struct schedule_replica replica;

	if (adapter == NULL)
		return NULL;
	adapter->adaptation.profile = upstream->profile;
	adapter->adaptation.translated = forward->request->translation != NULL;
	adapter->adaptation.thinks =
	    (forward->ticket->needs.capabilities & MODEL_THINKING) != 0;
	if (dispatch_replica(&forward->worker->router->dispatch, upstream->node,
	    upstream->backend, forward->request->model, &replica))
		adapter->adaptation.context = replica.context;
	return adapter;
}

/* Return the body with its patch applied, using "copy" if there is one. */
static struct json_part
apply_patch(const struct upstream_options *options, struct json_writer *copy)
{
	const struct json_part body = { options->body, options->body_bytes };
	const char *text = options->patch.text;
	struct edits edits = { .count = 0 };

	if (text == NULL)
		return body;
	json_edit_add(&edits, options->patch.old,
	    (struct json_part){ text, strlen(text) });
	json_edit_write(&edits, body, copy);
	return (struct json_part){ copy->bytes, copy->length };
}

/*
 * Find a capability that a translated request needs, and without which the
 * server would respond anyway.  Ollama and vLLM report an error themselves.
 */
static enum forward_loss
find_ignored(const struct forward *forward, const struct upstream *upstream)
{
	const struct request *request = forward->request;
	unsigned int missing = forward->ticket->needs.capabilities &
	    (MODEL_TOOLS | MODEL_THINKING);
	struct schedule_replica replica;

	if (request->translation == NULL || missing == 0 ||
	    upstream->kind == SCHEDULE_OLLAMA ||
	    backend_traits(upstream->server)->refuses_tools ||
	    !dispatch_replica(&forward->worker->router->dispatch,
	    upstream->node, upstream->backend, request->model, &replica))
		return FORWARD_LOSS_NONE;
	missing &= replica.unsupported;
	if ((missing & MODEL_TOOLS) != 0)
		return FORWARD_LOSS_TOOLS;
	return missing != 0 ? FORWARD_LOSS_THINKING : FORWARD_LOSS_NONE;
}

enum ticket_outcome
forward_unsent_outcome(const struct forward *forward)
{
	if (forward->loss != FORWARD_LOSS_NONE)
		return TICKET_UNABLE;
	return forward->cannot_resume ? TICKET_SKIPPED : TICKET_UNREACHED;
}

/* Some clients match Ollama's words, and retry without the feature. */
void
forward_refuse_loss(struct forward *forward)
{
	static const char *const reasons[] = {
		[FORWARD_LOSS_TOOLS] = "the model does not support tools on "
		    "its server; send none, or use another model",
		[FORWARD_LOSS_THINKING] = "the model does not support thinking "
		    "on its server; omit think, or use another model",
		[FORWARD_LOSS_STOPS] = "the model's server does not support so "
		    "many stop sequences; send fewer",
	};

	response_error(forward->request, 400, reasons[forward->loss]);
}

bool
forward_adapt(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	struct json_writer patched = { 0 }, body = { 0 };

	forward->loss = (uint8_t)find_ignored(forward, upstream);
	if (forward->adapter == NULL &&
	    needs_adapter(forward->request, upstream))
		forward->adapter = create_adapter(forward, upstream);
	if (forward->adapter != NULL &&
	    adapt_has_excess_stops(&forward->adapter->adaptation,
	    (struct json_part){ options->body, options->body_bytes }))
		forward->loss = FORWARD_LOSS_STOPS;
	if (forward->loss != FORWARD_LOSS_NONE) {
		/* The backend has done no work. */
		forward->ticket->retry.is_free = true;
		return false;
	}
	if (forward->adapter == NULL)
		return true;
	if (adapt_request(&forward->adapter->adaptation,
	    apply_patch(options, &patched), &body) && !body.failed) {
		free(forward->attempt_body);
		options->body = forward->attempt_body = body.bytes;
		options->body_bytes = body.length;
		options->patch = (struct json_patch){ .text = NULL };
		forward->adapter->sent_bytes = body.length;
	} else {
		json_writer_free(&body);
		forward_adapt_end(forward);
	}
	json_writer_free(&patched);
	return true;
}

bool
forward_amend(struct forward *forward)
{
	struct forward_adapter *adapter = forward->adapter;

	if (adapter == NULL || !amend_request(&adapter->adaptation,
	    (struct json_part){ forward->attempt_body, adapter->sent_bytes },
	    forward->status,
	    (struct json_part){ forward->error, forward->error_bytes }))
		return false;
	log_debug("%s: %s on %s refused an option; amending the request",
	    forward->request->id, forward->ticket->result.backend,
	    forward->ticket->result.node);
	if (!forward_send(forward))
		forward_retry(forward, forward_unsent_outcome(forward));
	return true;
}

void
forward_adapt_end(struct forward *forward)
{
	free(forward->adapter);
	forward->adapter = NULL;
}
