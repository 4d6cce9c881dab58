/*
 * drover-webhook sends one POST request to a receiver; see drover-notify(7).
 * It reads the request from standard input, in the format described in
 * notice.h.  It exits with 0 if the receiver accepted the request.  Otherwise
 * it prints the reason to standard error, omitting the URL, which may be
 * secret.
 */
#include <err.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <curl/curl.h>
#include <jansson.h>

#define LIMIT_S		20L	/* shorter than the core's timeout */
#define SAID_BYTES	161

struct said {
	char	text[SAID_BYTES];
	size_t	length;
};

static size_t
save_response(char *bytes, size_t one, size_t count, void *context)
{
	struct said *said = context;
	size_t room = sizeof(said->text) - 1 - said->length;

	(void)one;
	if (room > count)
		room = count;
	memcpy(said->text + said->length, bytes, room);
	said->length += room;
	return count;
}

static struct curl_slist *
headers_of(const json_t *list)
{
	struct curl_slist *headers = NULL, *longer;
	const json_t *line;
	size_t i;

	json_array_foreach(list, i, line) {
		longer = curl_slist_append(headers, json_string_value(line));
		if (longer == NULL)
			errx(1, "out of memory");
		headers = longer;
	}
	return headers;
}

static void
configure_request(CURL *curl, const json_t *request, struct said *said)
{
	curl_easy_setopt(curl, CURLOPT_URL, json_string_value(
	    json_object_get(request, "url")));
	curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers_of(
	    json_object_get(request, "headers")));
	curl_easy_setopt(curl, CURLOPT_POSTFIELDS, json_string_value(
	    json_object_get(request, "body")));
	curl_easy_setopt(curl, CURLOPT_USERAGENT, "drover/" DROVER_VERSION);
	curl_easy_setopt(curl, CURLOPT_TIMEOUT, LIMIT_S);
	curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, save_response);
	curl_easy_setopt(curl, CURLOPT_WRITEDATA, said);
}

int
main(void)
{
	json_t *request = json_loadf(stdin, 0, NULL);
	struct said said = { .length = 0 };
	CURL *curl = curl_easy_init();
	long status = 0;
	CURLcode code;

	if (json_string_value(json_object_get(request, "url")) == NULL ||
	    json_string_value(json_object_get(request, "body")) == NULL)
		errx(64, "no valid request on standard input");
	if (curl == NULL)
		errx(1, "out of memory");
	configure_request(curl, request, &said);
	code = curl_easy_perform(curl);
	if (code != CURLE_OK)
		errx(1, "%s", curl_easy_strerror(code));
	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
	if (status < 200 || status > 299)
		errx(1, "receiver returned HTTP status %ld%s%s", status,
		    said.length > 0 ? ": " : "", said.text);
	return 0;
}
