#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sys/random.h>

#include "core/api/exchange.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "rules/digest.h"

#define ID_BYTES	16
/* ASCII-only output cannot contain terminal control sequences. */
#define JSON_FLAGS	(JSON_COMPACT | JSON_ENSURE_ASCII |		\
			    JSON_REAL_PRECISION(15))

char *
exchange_body(enum reply reply, const char *detail, json_t *body,
    const struct json_writer *more, size_t *length)
{
	const struct reply_row *row = reply_find(reply);
	size_t members = more == NULL ? 0 : more->length, used;
	char *text, *longer = NULL;
	json_t *object;

	assert(row != NULL);
	object = json_pack("{s:{s:i, s:s, s:s, s:o}}", "reply",
	    "number", row->number, "name", row->name, "text", row->text,
	    "detail", json_string_lossy(detail));
	if (body != NULL)
		json_object_update(object, body);
	json_decref(body);
	text = object == NULL ? NULL : json_dumps(object, JSON_FLAGS);
	json_decref(object);
	used = text == NULL ? 0 : strlen(text);
	if (text != NULL)
		longer = realloc(text, used + members + 1);
	if (longer == NULL) {
		free(text);
		return NULL;
	}
	/* Insert the members before the object's closing brace. */
	if (members > 0)
		memcpy(longer + used - 1, more->bytes, members);
	memcpy(longer + used - 1 + members, "}\n", 2);
	*length = used + members + 1;
	return longer;
}

void
exchange_free(struct api_exchange *exchange)
{
	if (exchange == NULL)
		return;
	free(exchange->request.body);
	free(exchange);
}

static void
send_answer(struct api_exchange *exchange, const struct reply_row *row,
    const char *type, void *body, size_t length)
{
	struct api_connection *connection = exchange->connection;

	if (exchange->performed != NULL) {
		perform_respond(exchange, row, type, body, length);
		return;
	}
	if (connection != NULL) {
		if (exchange->api->stopping)
			connection->http.framing.keep = false;
		connection->exchange = NULL;
		connection_respond(connection, row, type,
		    row->number == REPLY_NO_METHOD ? exchange->match.allow : "",
		    body, length);
	} else
		free(body);
	exchange_free(exchange);
}

static void
answer_json(struct api_exchange *exchange, enum reply reply, const char *detail,
    json_t *object, const struct json_writer *more)
{
	size_t length = 0;
	char *body;

	body = exchange_body(reply, detail, object, more, &length);
	if (body != NULL && exchange->api->http.kept_output + length >
	    exchange->api->limits.output_bytes) {
		free(body);
		reply = REPLY_BUSY;
		body = exchange_body(reply, "", NULL, NULL, &length);
	}
	/* Without a body, the Drover-Reply header still carries the code. */
	if (body == NULL) {
		length = 0;
		reply = reply_is_done(reply) ? REPLY_INTERNAL : reply;
	}
	send_answer(exchange, reply_find(reply), "application/json", body,
	    length);
}

void
exchange_reply(struct api_exchange *exchange, enum reply reply, json_t *body)
{
	answer_json(exchange, reply, "", body, NULL);
}

void
exchange_reply_detail(struct api_exchange *exchange, enum reply reply,
    const char *detail, json_t *body)
{
	answer_json(exchange, reply, detail, body, NULL);
}

void
exchange_reply_text(struct api_exchange *exchange, enum reply reply,
    json_t *body, const struct json_writer *more)
{
	answer_json(exchange, reply, "", body, more);
}

void
exchange_refuse(struct api_exchange *exchange, enum reply reply,
    const char *detail)
{
	answer_json(exchange, reply, detail, NULL, NULL);
}

void
exchange_reply_bytes(struct api_exchange *exchange, const char *type,
    void *bytes, size_t length)
{
	if (exchange->api->http.kept_output + length >
	    exchange->api->limits.output_bytes) {
		free(bytes);
		exchange_refuse(exchange, REPLY_BUSY, "");
		return;
	}
	send_answer(exchange, reply_find(REPLY_OK), type, bytes, length);
}

void
exchange_relay(struct api_exchange *exchange,
    const struct passed_response *response)
{
	const struct reply_row row = { .number = response->reply,
		.http = response->http };
	void *body = malloc(response->body_bytes + 1);

	if (body == NULL || exchange->api->http.kept_output +
	    response->body_bytes > exchange->api->limits.output_bytes) {
		free(body);
		exchange_refuse(exchange, REPLY_BUSY, "");
		return;
	}
	memcpy(body, response->body, response->body_bytes);
	send_answer(exchange, &row, response->type, body, response->body_bytes);
}

int
exchange_make_id(struct api_exchange *exchange)
{
	unsigned char bytes[ID_BYTES];

	if (exchange->id[0] != '\0')
		return 0;
	if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
		return -EIO;
	digest_text(bytes, sizeof(bytes), exchange->id);
	return 0;
}

const struct cluster_state *
exchange_state(const struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;

	return provider->shared == NULL ? NULL :
	    provider->shared(provider->context, NULL, NULL);
}

const struct row_node *
exchange_find_node(const struct api_exchange *exchange, const char *name)
{
	const struct cluster_state *state = exchange_state(exchange);

	return state == NULL ? NULL : state_node(state, name);
}

int64_t
exchange_time_ms(const struct api_exchange *exchange)
{
	return exchange->api->provider.time_ms(exchange->api->provider.context);
}

json_t *
body_object(struct api_exchange *exchange)
{
	const struct api_request *request = &exchange->request;
	json_error_t error;
	char detail[192];
	json_t *object;

	if (request->body_bytes == 0)
		return json_object();
	if (!request->json) {
		exchange_refuse(exchange, REPLY_BAD_TYPE, "");
		return NULL;
	}
	object = json_loadb(request->body, request->body_bytes,
	    JSON_REJECT_DUPLICATES, &error);
	if (json_is_object(object))
		return object;
	if (object != NULL)
		str_fmt(detail, sizeof(detail), "the body must be an object");
	else
		str_fmt(detail, sizeof(detail), "line %d, column %d: %s",
		    error.line, error.column, CLIP(error.text, 120));
	json_decref(object);
	exchange_refuse(exchange, REPLY_BAD_JSON, detail);
	return NULL;
}
