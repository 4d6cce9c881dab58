/*
 * Send one request to the collector.  This blocks for up to POST_MS and must
 * run in a worker thread.  The struct holds copies of all settings, so the
 * configuration can be reloaded in the meantime.
 */
#include "exporter/exporter.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/text_file.h"
#include "lib/util.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "http/http_curl.h"

#define ANSWER_BYTES	4096
#define HEADERS_BYTES	65536
#define WAIT_MAX_S	300

void
post_address(struct post *post, const char *endpoint, const char *signal)
{
	static const char *const ends[] = { "/v1/traces", "/v1/logs" };
	size_t length = strlen(endpoint), end, i;

	for (i = 0; i < ARRAY_SIZE(ends); i++) {
		end = strlen(ends[i]);
		if (length > end && strcmp(endpoint + length - end,
		    ends[i]) == 0)
			length -= end;
	}
	str_setf(post->url, sizeof(post->url), "%.*s/v1/%s", (int)length,
	    endpoint, signal);
}

/* The protobuf JSON mapping allows a number or a numeric string. */
static uint64_t
count_of(const json_t *value)
{
	return json_is_string(value) ?
	    strtoull(json_string_value(value), NULL, 10) :
	    (uint64_t)json_integer_value(value);
}

static void
check_partial_success(struct post *post, const char *body)
{
	json_t *response = json_loads(body, 0, NULL);
	const json_t *part = json_object_get(response, "partialSuccess");
	uint64_t lost = count_of(json_object_get(part, "rejectedSpans")) +
	    count_of(json_object_get(part, "rejectedLogRecords"));

	if (lost > 0) {
		post->outcome = POST_REFUSED;
		post->lost = lost < post->records ? lost : post->records;
		str_fmt(post->why, sizeof(post->why), "%llu rejected: %s",
		    (unsigned long long)lost,
		    CLIP(json_get_text(part, "errorMessage"), 60));
	}
	json_decref(response);
}

void
post_judge(struct post *post, long status, const char *body)
{
	post->lost = 0;
	if (status >= 200 && status < 300) {
		post->outcome = POST_TAKEN;
		check_partial_success(post, body);
		return;
	}
	/* OTLP allows retries only for these statuses. */
	post->outcome = status == 0 || status == 429 || status == 502 ||
	    status == 503 || status == 504 ? POST_LATER : POST_REFUSED;
	if (post->outcome == POST_REFUSED)
		post->lost = post->records;
	if (status != 0)
		str_fmt(post->why, sizeof(post->why), "HTTP status %ld",
		    status);
}

/* Reread the file for each request, since a token in it may have changed. */
static int
read_headers(const char *path, struct http_curl *request)
{
	struct text_file file;
	char *rest, *line;
	int error;

	if (path[0] == '\0')
		return 0;
	error = text_file_load(&file, path, 0, HEADERS_BYTES);
	for (rest = file.text; (line = strsep(&rest, "\r\n")) != NULL;)
		if (line[0] != '#' && strchr(line, ':') != NULL)
			http_curl_header(request, "%s", line);
	text_file_free(&file);
	return error;
}

static void
perform_request(struct post *post, struct http_curl *request)
{
	const char *why = http_curl_perform(request);
	curl_off_t wait_s = 0;

	if (why != NULL)
		str_clip(post->why, sizeof(post->why), why);
	else
		(void)curl_easy_getinfo(request->handle, CURLINFO_RETRY_AFTER,
		    &wait_s);
	post_judge(post, request->status, http_buffer_text(&request->response));
	post->wait_s = wait_s < WAIT_MAX_S ? (unsigned int)wait_s : WAIT_MAX_S;
}

void
post_send(struct post *post)
{
	struct http_curl request = { .url = post->url, .body = post->body,
		.body_bytes = post->length, .timeout_ms = POST_MS,
		.ca = post->certificate, .trust = HTTP_CURL_TRUST_SYSTEM_TOO,
		.limit = ANSWER_BYTES, .truncate = true };
	int error;

	http_curl_header(&request, "Content-Type: application/json");
	/* The empty Expect header stops curl from waiting for 100 Continue. */
	http_curl_header(&request, "Expect:");
	error = read_headers(post->headers, &request);
	if (post->connection == NULL)
		post->connection = curl_easy_init();
	request.handle = post->connection;
	post->outcome = POST_LATER;
	post->lost = 0;
	post->wait_s = 0;
	post->why[0] = '\0';
	if (error != 0)
		str_fmt(post->why, sizeof(post->why), "%s: %s",
		    CLIP(post->headers, 50),
		    CLIP(text_file_strerror(error), 40));
	else
		perform_request(post, &request);
	http_curl_free(&request);
}
