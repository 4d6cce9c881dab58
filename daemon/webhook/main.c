/*
 * drover-webhook sends one POST request to a receiver; see drover-notify(7).
 * It reads the request from standard input, in the format described in
 * notice.h.  It exits with 0 if the receiver accepted the request.  Otherwise
 * it prints the reason to standard error, omitting the URL, which may be
 * secret.
 */
#include <err.h>
#include <stdio.h>

#include <jansson.h>

#include "http/http_curl.h"

#define TIMEOUT_MS	20000	/* shorter than the core's timeout */
#define QUOTED_BYTES	160	/* of the response, in an error message */

int
main(void)
{
	json_t *input = json_loadf(stdin, 0, NULL), *line;
	struct http_curl request = {
		.url = json_string_value(json_object_get(input, "url")),
		.body = json_string_value(json_object_get(input, "body")),
		.timeout_ms = TIMEOUT_MS, .proxy = true,
		.limit = QUOTED_BYTES, .truncate = true };
	const char *why;
	size_t i;

	if (request.url == NULL || request.body == NULL)
		errx(64, "no valid request on standard input");
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		errx(1, "cannot initialize libcurl");
	json_array_foreach(json_object_get(input, "headers"), i, line)
		http_curl_header(&request, "%s", json_string_value(line));
	if ((why = http_curl_perform(&request)) != NULL)
		errx(1, "%s", why);
	if (request.status < 200 || request.status > 299)
		errx(1, "receiver returned HTTP status %ld%s%s", request.status,
		    request.response.length > 0 ? ": " : "",
		    http_buffer_text(&request.response));
	http_curl_free(&request);
	json_decref(input);
	return 0;
}
