#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backend/backend_llama.h"
#include "backend/backend_text.h"
#include "collect/backend_message.h"

static void
resolve_message(char *text, size_t size,
    const struct backend_question *question, int error)
{
	if (error == -ETIMEDOUT)
		snprintf(text, size,
		    "cannot resolve %s within %" PRIu64 " ms",
		    question->authority, question->timeout_ms);
	else
		snprintf(text, size, "cannot resolve %s: %s",
		    question->authority, uv_strerror(error));
}

static void
connect_message(char *text, size_t size,
    const struct backend_question *question, int error)
{
	if (error == -EMFILE || error == -ENFILE)
		snprintf(text, size, "cannot poll: too many open files");
	else if (error == -ETIMEDOUT)
		snprintf(text, size, "no connection to %s within %" PRIu64
		    " ms", question->authority, question->timeout_ms);
	else if (error == -ECONNREFUSED)
		snprintf(text, size, "connection to %s refused",
		    question->authority);
	else
		snprintf(text, size, "cannot connect to %s: %s",
		    question->authority, uv_strerror(error));
}

static void
response_message(char *text, size_t size,
    const struct backend_question *question, const struct http_result *result)
{
	const char *path = question->path;
	int error = result->error;

	if (error == -ETIMEDOUT)
		snprintf(text, size, "accepts connections, but no response to "
		    "%s within %" PRIu64 " ms", path, question->timeout_ms);
	else if (error == -EPIPE)
		snprintf(text, size, "closed the connection before responding "
		    "to %s", path);
	else if (error == -EPROTO)
		snprintf(text, size, "TLS handshake failed: %s; check url and "
		    "ca", result->why);
	else if (error == -EBADMSG)
		snprintf(text, size, "the response to %s is not HTTP", path);
	else if (error == -EMSGSIZE)
		snprintf(text, size, "the response to %s is too large", path);
	else
		snprintf(text, size, "%s: %s", path, error == -ECONNRESET &&
		    result->why != NULL ? result->why : uv_strerror(error));
}

bool
backend_wants_key(const struct http_result *result)
{
	return result->error == 0 &&
	    (result->status == 401 || result->status == 403);
}

static void
key_message(char *text, size_t size, const struct backend_question *question,
    int status)
{
	if (question->key_error != 0)
		snprintf(text, size, "requires a key (%d), but key_file is "
		    "unreadable: %s", status, strerror(-question->key_error));
	else if (question->has_password)
		snprintf(text, size, "refuses the user name or password in its "
		    "url (%d)", status);
	else if (question->has_key)
		snprintf(text, size, "refuses the key in its key_file (%d)",
		    status);
	else
		snprintf(text, size, "requires a key (%d) or a password: see "
		    "backends[].key_file in drover.conf(5)", status);
}

static void
status_message(char *text, size_t size,
    const struct backend_question *question, const struct http_result *result)
{
	char detail[96];

	llama_parse_error(result->body, result->body_bytes, detail,
	    sizeof(detail));
	if (backend_wants_key(result))
		key_message(text, size, question, result->status);
	else if (result->status == 200)
		snprintf(text, size, "unexpected response to %s",
		    question->path);
	else if (result->status >= 300 && result->status < 400 &&
	    result->location[0] != '\0')
		snprintf(text, size, "%s redirects to %s", question->path,
		    result->location);
	else if (detail[0] != '\0')
		snprintf(text, size, "%s: %d: %s", question->path,
		    result->status, detail);
	else
		snprintf(text, size, "%s: HTTP status %d", question->path,
		    result->status);
}

void
backend_message(char *message, size_t size,
    const struct backend_question *question, const struct http_result *result)
{
	char text[512];

	if (result->error == 0)
		status_message(text, sizeof(text), question, result);
	else if (result->phase == HTTP_PHASE_RESOLVE)
		resolve_message(text, sizeof(text), question, result->error);
	else if (result->phase == HTTP_PHASE_CONNECT)
		connect_message(text, sizeof(text), question, result->error);
	else
		response_message(text, sizeof(text), question, result);
	backend_text_clean(message, size, text, strlen(text));
}

enum drover_backend_state
backend_failure_state(const struct http_result *result)
{
	/* A local resource shortage says nothing about the server. */
	if (result->error == -EMFILE || result->error == -ENFILE ||
	    result->error == -ENOMEM || result->error == -ENOBUFS)
		return DROVER_BACKEND_STATE_UNKNOWN;
	if (result->error == 0 || result->error == -EBADMSG ||
	    result->error == -EMSGSIZE || result->error == -EPROTO)
		return DROVER_BACKEND_STATE_ERROR;
	if (result->phase == HTTP_PHASE_ANSWER && result->error == -ETIMEDOUT)
		return DROVER_BACKEND_STATE_SILENT;
	return DROVER_BACKEND_STATE_DOWN;
}
