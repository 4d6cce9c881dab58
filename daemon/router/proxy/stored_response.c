/*
 * Remembers which backend produced each recent response of the Responses API.
 * A server may store a response, and later requests for it must go there.  A
 * response is found only for the caller that created it.
 */

#include <pthread.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "protocol/json_member.h"
#include "replica/name.h"
#include "router/catalog/catalog.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"

#define RESPONSES_MAX	4096

/* A ring buffer that all workers share. */
static struct stored {
	uint64_t		key, model;
	struct backend_ref	target;
} responses[RESPONSES_MAX];
static size_t recorded;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static uint64_t
key_of(const struct request *request, const char *id, size_t length)
{
	return hash_mix(hash_string(HASH_START, request->caller.name)) ^
	    name_hash(id, length);
}

static bool
find_response(uint64_t key, struct stored *found)
{
	size_t i;

	pthread_mutex_lock(&mutex);
	i = recorded < RESPONSES_MAX ? recorded : RESPONSES_MAX;
	while (i > 0 && responses[i - 1].key != key)
		i--;
	if (i > 0)
		*found = responses[i - 1];
	pthread_mutex_unlock(&mutex);
	return i > 0;
}

void
stored_response_record(const struct forward *forward, const char *bytes,
    size_t length)
{
	const struct request *request = forward->request;
	const char *end = bytes + length, *id, *quote;
	struct stored stored;

	if (request->kind != KIND_AGENT || request->translation != NULL ||
	    request->caller.peer || forward->in_remote_cluster ||
	    json_part_starts(json_index_get(&request->fields.index, "store"),
	    'f'))
		return;
	id = member_string(member_find(bytes, end, "\"id\"", ":\"resp_"), end);
	quote = id == NULL ? NULL : memchr(id, '"', (size_t)(end - id));
	if (quote == NULL)
		return;
	stored.key = key_of(request, id, (size_t)(quote - id));
	stored.model = name_hash_model(request->model);
	str_set(stored.target.node, SCHEDULE_NAME_BYTES,
	    forward->ticket->result.node);
	str_set(stored.target.backend, SCHEDULE_NAME_BYTES,
	    forward->ticket->result.backend);
	pthread_mutex_lock(&mutex);
	responses[recorded++ % RESPONSES_MAX] = stored;
	pthread_mutex_unlock(&mutex);
}

/* Token counts, which are not inference, can refer to a response too. */
static bool
may_have_previous(const struct request *request)
{
	return request->kind != KIND_GENERATE && request->kind != KIND_EMBED;
}

static bool
find_previous(const struct request *request, struct stored *stored)
{
	struct json_part id;

	if (!may_have_previous(request))
		return false;
	id = json_index_get(&request->fields.index, "previous_response_id");
	return json_part_has_text(id) &&
	    find_response(key_of(request, id.at + 1, id.length - 2), stored);
}

bool
stored_response_continues(const struct request *request, const char *model)
{
	struct stored stored;

	return find_previous(request, &stored) &&
	    stored.model == name_hash_model(model);
}

void
stored_response_pin(struct request *request)
{
	struct stored stored;

	if (!may_have_previous(request))
		return;
	request->ticket.pin_node = request->ticket.pin_backend = NULL;
	if (!find_previous(request, &stored) ||
	    stored.model != name_hash_model(request->model))
		return;
	str_set(request->routing.pin_node, SCHEDULE_NAME_BYTES,
	    stored.target.node);
	str_set(request->routing.pin_backend, SCHEDULE_NAME_BYTES,
	    stored.target.backend);
	request->ticket.pin_node = request->routing.pin_node;
	request->ticket.pin_backend = request->routing.pin_backend;
}

void
stored_response_forward(struct request *request, const char *id, size_t length)
{
	struct stored stored;

	if (find_response(key_of(request, id, length), &stored))
		forward_direct(request, &stored.target);
	else
		response_error(request, 404, "response not found: this router "
		    "has no recent stored response with that ID for your key");
}
