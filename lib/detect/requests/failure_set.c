#include "detect/requests/failure_set.h"

#include <string.h>

#include "lib/secret.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"

/* Failures within this time are one occasion. */
#define OCCASION_MS	policy_time(8000)
/* A client keeps failing after this many occasions without such a pause. */
#define CLIENT_OCCASIONS_MIN 3
#define CLIENT_QUIET_MS	policy_time(600000)

static void
count_occasion(struct failure_occasions *occasions, int64_t now_ms)
{
	if (occasions->count > 0 &&
	    now_ms - occasions->started_ms < OCCASION_MS)
		return;
	occasions->count++;
	occasions->started_ms = now_ms;
}

/* A key that was refused is arbitrary text, so the address replaces it. */
static void
format_client(char *label, size_t size, const struct request_record *request)
{
	const struct request_failure *failure = request->failure;

	str_clip(label, size, request->caller);
	if (label[0] == '\0' || failure->status == 401)
		str_clip(label, size, failure->address);
	if (request->program != NULL && request->program[0] != '\0')
		str_add(label, size, " (%s)", request->program);
}

static void
count_client(struct failure_set *set, const struct request_record *request,
    int64_t now_ms)
{
	struct failure_client *client = set->clients, *rarest = client;
	char label[sizeof(client->label)];

	for (size_t i = 0; i < FAILURE_SET_CLIENTS; i++)
		if (now_ms - client[i].occasions.started_ms >= CLIENT_QUIET_MS)
			client[i].occasions.count = 0;
	format_client(label, sizeof(label), request);
	/* An unknown client may be one of the known ones. */
	if (label[0] == '\0')
		return;
	for (; client < set->clients + FAILURE_SET_CLIENTS; client++) {
		if (strcmp(client->label, label) == 0) {
			count_occasion(&client->occasions, now_ms);
			return;
		}
		if (client->occasions.count < rarest->occasions.count)
			rarest = client;
	}
	str_set(rarest->label, sizeof(rarest->label), label);
	rarest->occasions = (struct failure_occasions){ 1, now_ms };
}

void
failure_set_add(struct failure_set *set, const struct request_record *request,
    int64_t now_ms)
{
	if (set->count == 0)
		set->first_ms = now_ms;
	if (set->count == 0 || request->tokens < set->shortest_failed)
		set->shortest_failed = request->tokens;
	set->last_ms = now_ms;
	set->shapes[set->count++ % FAILURE_SET_SHAPES] = request->shape;
	count_occasion(&set->occasions, now_ms);
	count_client(set, request, now_ms);
}

bool
failure_set_add_success(struct failure_set *set,
    const struct request_record *request)
{
	set->longest_served = MAX(set->longest_served, request->tokens);
	if (request->tokens < set->shortest_failed)
		return false;
	/* A failure of an unknown shape matches every request. */
	for (size_t i = 0; i < MIN(set->count, FAILURE_SET_SHAPES); i++)
		if (set->shapes[i] == 0 || set->shapes[i] == request->shape)
			return true;
	return false;
}

size_t
failure_set_count_clients(const struct failure_set *set)
{
	size_t count = 0;

	for (size_t i = 0; i < FAILURE_SET_CLIENTS; i++)
		count += set->clients[i].occasions.count >=
		    CLIENT_OCCASIONS_MIN;
	return count;
}

/*
 * Edit a copy, because removing a secret in place could leave part of it after
 * the terminator, where readers of the row would see it.
 */
static void
copy_without_secrets(char *to, size_t size, const char *from)
{
	char text[256];

	str_clip(text, sizeof(text), from);
	secret_remove(text, sizeof(text), NULL, SECRET_MARK);
	str_clip(to, size, text);
}

void
failure_set_sample(struct failure_sample *sample,
    const struct request_record *request)
{
	const struct request_failure *failure = request->failure;

	*sample = (struct failure_sample){ .result = request->result,
		.status = failure->status, .server = failure->server,
		.asked_context = failure->asked_context,
		.context = failure->context };
	if (failure->own_error)
		sample->flags |= FINDING_OWN_ERROR;
	if (failure->direct)
		sample->flags |= FINDING_DIRECT;
	if (request_result_is_timeout(request->result))
		sample->flags |= FINDING_TIMEOUTS;
	if (request->is_captured)
		sample->flags |= FINDING_CAPTURED;
	if (failure->is_ambiguous)
		sample->flags |= FINDING_AMBIGUOUS;
	if (request->result == RESULT_NO_MODEL)
		sample->flags |= FINDING_NO_MODEL;
	if (failure->error != NULL)
		sample->error = *failure->error;
	if (request->model != NULL)
		model_name_shorten(sample->model, request->model);
	else if (failure->removed_model != NULL)
		model_name_shorten(sample->model, failure->removed_model);
	str_set(sample->node, sizeof(sample->node), request->node);
	str_set(sample->backend, sizeof(sample->backend), request->backend);
	/* A wrong path is the client's own text, and appears in findings. */
	copy_without_secrets(sample->endpoint, sizeof(sample->endpoint),
	    request->endpoint);
}

void
failure_set_describe(const struct failure_set *set,
    const struct failure_sample *sample, struct finding_row *row)
{
	const struct failure_client *client = set->clients;

	for (size_t i = 1; i < FAILURE_SET_CLIENTS; i++)
		if (set->clients[i].occasions.count > client->occasions.count)
			client = &set->clients[i];
	row->last = set->last_ms;
	row->count = (int64_t)set->count;
	row->clients = (int64_t)failure_set_count_clients(set);
	row->shortest_failed = set->shortest_failed;
	row->longest_served = set->longest_served;
	row->flags = sample->flags;
	row->status = sample->status;
	row->server = sample->server;
	row->context_from = sample->asked_context;
	row->context_to = sample->context;
	str_set(row->node, sizeof(row->node), sample->node);
	str_set(row->backend, sizeof(row->backend), sample->backend);
	str_set(row->endpoint, sizeof(row->endpoint), sample->endpoint);
	str_set(row->error.name, sizeof(row->error.name), sample->error.name);
	/* Any text that a client has chosen may be a misplaced key. */
	copy_without_secrets(row->client, sizeof(row->client), client->label);
	copy_without_secrets(row->error.quotation, sizeof(row->error.quotation),
	    sample->error.quotation);
	if (sample->result == RESULT_NO_MODEL)
		copy_without_secrets(row->model, sizeof(row->model),
		    sample->model);
	else
		str_set(row->model, sizeof(row->model), sample->model);
}
