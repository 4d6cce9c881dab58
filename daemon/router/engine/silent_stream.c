#include "router/engine/silent_stream.h"

#include <stdlib.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"
#include "process/log.h"
#include "protocol/outcome.h"
#include "router/catalog/catalog.h"
#include "router/engine/client.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"

/* The status in an error that follows part of a response. */
#define LATE_STATUS	503

static bool
has_failed(const struct request *request)
{
	return request->response.status >= 300;
}

/*
 * By default, nginx and HAProxy add no header, but each rewrites the head in a
 * way that curl and wget never send it.
 */
static bool
is_proxied(const struct request *request)
{
	static const char *const signs[] = {
#define SIGN(name, Name)	name,
#include "router/auth/proxies.def"
#undef SIGN
	};
	const bool is_http1 = !request->client->http2;
	bool has_agent = false;

	/* nginx may use HTTP/1.0, and HAProxy uses lower case. */
	if (request->client->http.framing.old ||
	    (is_http1 && request->head.is_lower_case))
		return true;
	for (size_t i = 0; i < request->head.header_count; i++) {
		const char *name = request->head.headers[i].name;

		/* nginx puts the length before the client's headers. */
		has_agent |= strcmp(name, "user-agent") == 0;
		if (WORDS_HAVE(signs, name) || (is_http1 && !has_agent &&
		    strcmp(name, "content-length") == 0))
			return true;
	}
	return false;
}

/* Scripts check the status, and curl and wget wait for it without a timeout. */
bool
silent_stream_awaits_status(const struct request *request)
{
	const char *agent = request_header(request, "user-agent");

	return !request->started && (str_has_prefix(agent, "curl/") ||
	    str_has_prefix(agent, "Wget")) && !is_proxied(request);
}

/* Return the format of a request's stream if it can take a heartbeat now. */
static const struct heartbeat_format *
find_format(const struct request *request)
{
	const struct request_silence *silence = &request->response.silence;
	const struct heartbeat_format *format;

	/* An intercepted client must also get the server's own status. */
	if (request->client->interception != NULL ||
	    silent_stream_awaits_status(request))
		return NULL;
	/* A non-streaming response may lack a length too. */
	if (!request->ticket.streams &&
	    (request->kind != KIND_OTHER || !request->started))
		return NULL;
	if (request->started && !silence->committed &&
	    (silence->has_length || has_failed(request)))
		return NULL;
	/* The client's own router may still need the status, to fail over. */
	if (request->caller.peer ||
	    request_header(request, CLUSTERS_HOPS_LOWER)[0] != '\0')
		return NULL;
	format = heartbeat_format_of(request->head.path);
	return format != NULL && (!request->started || has_failed(request) ||
	    heartbeat_fits(format, silence->ending)) ? format : NULL;
}

void
silent_stream_poll(struct request *request)
{
	struct request_silence *silence = &request->response.silence;
	struct httpd_connection *http = &request->client->http;
	uint64_t limit_ms = request->worker->config->router.heartbeat_time_ms;
	uint64_t age_ms = uv_now(&request->worker->loop) -
	    (uint64_t)request->arrived_ms;
	const struct heartbeat_format *format;
	const char *text;

	/* The byte count shows activity, so writes need not read the clock. */
	if (silence->sent != (uint32_t)http->sent || http->slow) {
		silence->sent = (uint32_t)http->sent;
		silence->since_ms = (uint32_t)age_ms;
	}
	if (limit_ms == 0 || (uint32_t)age_ms - silence->since_ms < limit_ms ||
	    (format = find_format(request)) == NULL)
		return;
	log_debug("%s: sending a heartbeat", request->id);
	text = heartbeat_text(format, request_header(request, "user-agent"));
	if (request->started || silence->committed)
		(void)httpd_part(http, text, strlen(text));
	else
		request_commit_head(request, &(struct httpd_reply){
		    .status = 200, .type = format->type, .length = -1,
		    .part = text, .part_bytes = strlen(text) });
}

int
silent_stream_write(struct request *request, const char *bytes, size_t length)
{
	struct json_writer **error = &request->response.silence.error;

	if (!has_failed(request))
		return httpd_part(&request->client->http, bytes, length);
	if (*error == NULL)
		*error = calloc(1, sizeof(**error));
	if (*error != NULL && length > 0)
		json_writer_add(*error, bytes,
		    MIN(length, OUTCOME_BYTES_MAX - (*error)->length));
	return 0;
}

/*
 * Open WebUI ignores "error" in Ollama's streams, and would show an empty
 * reply.  It is known only by its HTTP library.  Other clients get no message,
 * because a script would store it as the model's output.
 */
bool
silent_stream_needs_message(const struct request *request)
{
	return strcmp(request->head.path, "/api/chat") == 0 &&
	    strstr(request_header(request, "user-agent"), "aiohttp/") != NULL;
}

json_t *
silent_stream_make_error(const void *context, int status, const char *message)
{
	const struct request *request = context;
	json_t *error = response_error_object(request, status, message);

	if (silent_stream_needs_message(request))
		(void)json_object_set_new(error, "message", json_pack(
		    "{s:s, s:s+}", "role", "assistant", "content",
		    request->tokens > 0 ? "\n\nError: " : "Error: ",
		    json_get_text(error, "error")));
	return error;
}

bool
silent_stream_add_error(struct request *request,
    const struct heartbeat_format *format, const char *message)
{
	const char *ending = request->response.silence.ending;
	char last = ending[HEARTBEAT_ENDING_BYTES - 1];
	struct json_writer text = { 0 };
	bool written;

	/* The previous line or event may be unterminated. */
	if (last != '\n' && last != '\0')
		json_writer_text(&text, "\n");
	if (format->events)
		json_writer_text(&text, "\n");
	format->add_error(&text, silent_stream_make_error(request, LATE_STATUS,
	    message));
	written = !text.failed;
	if (written)
		(void)httpd_part(&request->client->http, text.bytes,
		    text.length);
	json_writer_free(&text);
	return written;
}

static bool
is_streaming(const struct request *request)
{
	const struct request_silence *silence = &request->response.silence;

	return silence->committed || (request->started &&
	    !silence->has_length && !has_failed(request) &&
	    (request->ticket.streams || request->kind == KIND_OTHER));
}

void
silent_stream_report_cut(struct request *request, const char *message)
{
	const struct heartbeat_format *format = NULL;

	/* The client's own router may resume the stream. */
	if (is_streaming(request) && !request->caller.peer)
		format = heartbeat_format_of(request->head.path);
	if (format != NULL)
		(void)silent_stream_add_error(request, format, message);
}

void
silent_stream_end(struct request *request, bool client_left)
{
	struct json_writer *error = request->response.silence.error;
	struct httpd_connection *http = &request->client->http;
	struct json_writer text = { 0 };

	if (!client_left && has_failed(request))
		heartbeat_add_error(&text,
		    heartbeat_format_of(request->head.path),
		    request->response.status,
		    error != NULL ? error : &(struct json_writer){ 0 },
		    silent_stream_make_error, request);
	if (text.failed) {
		httpd_cut(http);
	} else if (!client_left) {
		(void)httpd_part(http, text.bytes, text.length);
		httpd_end(http);
	}
	json_writer_free(&text);
	if (error != NULL)
		json_writer_free(error);
	free(error);
}
