#include "exporter/post.h"
#include "lib/util.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>
#include <jansson.h>

#define ANSWER_BYTES	4096
#define HEADER_BYTES	8192
#define HEADERS_MAX	32
#define WAIT_MAX_S	300

struct post_answer {
	char	bytes[ANSWER_BYTES];	/* truncated to fit */
	size_t	length;
};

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
	snprintf(post->url, sizeof(post->url), "%.*s/v1/%s", (int)length,
	    endpoint, signal);
}

static size_t
save_response(char *bytes, size_t one, size_t count, void *context)
{
	struct post_answer *answer = context;
	size_t room = sizeof(answer->bytes) - 1 - answer->length;
	size_t length = one * count < room ? one * count : room;

	memcpy(answer->bytes + answer->length, bytes, length);
	answer->length += length;
	return one * count;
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
	json_t *answer = json_loads(body, 0, NULL);
	const json_t *part = json_object_get(answer, "partialSuccess");
	const char *why = json_string_value(json_object_get(part,
	    "errorMessage"));
	uint64_t lost = count_of(json_object_get(part, "rejectedSpans")) +
	    count_of(json_object_get(part, "rejectedLogRecords"));

	if (lost > 0) {
		post->outcome = POST_REFUSED;
		post->lost = lost < post->records ? lost : post->records;
		snprintf(post->why, sizeof(post->why), "%llu rejected: %.60s",
		    (unsigned long long)lost, why == NULL ? "" : why);
	}
	json_decref(answer);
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
		snprintf(post->why, sizeof(post->why), "HTTP status %ld",
		    status);
}

/* Reread the file for each request, since a token in it may have changed. */
static int
read_headers(const char *path, struct curl_slist **list)
{
	FILE *file = path[0] == '\0' ? NULL : fopen(path, "re");
	struct curl_slist *more;
	char line[HEADER_BYTES];
	int left = HEADERS_MAX;

	if (file == NULL)
		return path[0] == '\0' ? 0 : -errno;
	while (left-- > 0 && fgets(line, sizeof(line), file) != NULL) {
		line[strcspn(line, "\r\n")] = '\0';
		if (line[0] == '#' || strchr(line, ':') == NULL)
			continue;
		more = curl_slist_append(*list, line);
		*list = more != NULL ? more : *list;
	}
	explicit_bzero(line, sizeof(line));
	fclose(file);
	return 0;
}

static void
set_options(CURL *curl, const struct post *post, struct curl_slist *headers,
    struct post_answer *answer)
{
	curl_easy_reset(curl);
	curl_easy_setopt(curl, CURLOPT_URL, post->url);
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(curl, CURLOPT_PROXY, "");
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "drover/" DROVER_VERSION);
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
	curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE,
	    (curl_off_t)post->length);
	curl_easy_setopt(curl, CURLOPT_POSTFIELDS, post->body);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, save_response);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, answer);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)POST_MS);
	curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
	if (post->certificate[0] != '\0')
		curl_easy_setopt(curl, CURLOPT_CAINFO, post->certificate);
}

static void
perform_request(CURL *curl, struct post *post, struct curl_slist *headers)
{
	struct post_answer answer = { .length = 0 };
	curl_off_t wait_s = 0;
	long status = 0;
	CURLcode code;

	set_options(curl, post, headers, &answer);
	code = curl_easy_perform(curl);
	if (code == CURLE_OK) {
		(void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
		(void)curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &wait_s);
	} else {
		snprintf(post->why, sizeof(post->why), "%.90s",
		    curl_easy_strerror(code));
	}
	answer.bytes[answer.length] = '\0';
	post_judge(post, status, answer.bytes);
	post->wait_s = wait_s < WAIT_MAX_S ? (unsigned int)wait_s : WAIT_MAX_S;
}

void
post_send(struct post *post)
{
	/* The empty Expect header stops curl from waiting for 100 Continue. */
	struct curl_slist *headers = curl_slist_append(curl_slist_append(NULL,
	    "Content-Type: application/json"), "Expect:");
	int error = read_headers(post->headers, &headers);

	if (post->connection == NULL)
		post->connection = curl_easy_init();
	post->outcome = POST_LATER;
	post->lost = 0;
	post->wait_s = 0;
	post->why[0] = '\0';
	if (error != 0)
		snprintf(post->why, sizeof(post->why), "%.50s: %.40s",
		    post->headers, strerror(-error));
	else if (post->connection == NULL || headers == NULL)
		snprintf(post->why, sizeof(post->why), "out of memory");
	else
		perform_request(post->connection, post, headers);
	curl_slist_free_all(headers);
}

void
post_end(void *connection)
{
	curl_easy_cleanup(connection);
}
