/* droverctl api: send one management API request and print the raw response. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "lib/str.h"
#include "lib/text_file.h"
#include "request.h"

#define METHOD_BYTES	16
/* The request size limit of droverd is lower than this. */
#define BODY_BYTES_MAX	((size_t)4 << 20)

static int
report_usage_error(const char *text)
{
	fprintf(stderr, "droverctl: api: %s\n", text);
	return CTL_EXIT_USAGE;
}

static int
read_method(const char *word, char method[METHOD_BYTES])
{
	size_t i, length = strlen(word);

	for (i = 0; i < length && length < METHOD_BYTES &&
	    isalpha((unsigned char)word[i]); i++)
		method[i] = (char)toupper((unsigned char)word[i]);
	if (i < length || length == 0)
		return report_usage_error("invalid method: expected a word "
		    "such as GET");
	method[i] = '\0';
	return 0;
}

/* Reject characters that would corrupt the HTTP request line. */
static int
read_path(const char *path, char target[VERB_TARGET_BYTES])
{
	const char *c;

	for (c = path; *c > ' ' && *c < 0x7f; c++)
		;
	if (*c != '\0' || c == path)
		return report_usage_error("invalid path: spaces and special "
		    "characters must be encoded as %XX");
	if (str_build(target, VERB_TARGET_BYTES, "%s%s",
	    path[0] == '/' ? "" : "/api/v1/", path) != 0)
		return report_usage_error("the path is too long");
	return 0;
}

static int
read_standard_input(struct text_file *body)
{
	int error = text_file_read(body, STDIN_FILENO, BODY_BYTES_MAX);

	if (error != 0)
		fprintf(stderr, "droverctl: api: standard input: %s\n",
		    text_file_strerror(error));
	return error != 0 ? CTL_EXIT_USAGE : 0;
}

int
act_api(struct session *session, const struct ctl_options *options)
{
	const char *given = options->call.count > 2 ?
	    options->call.arguments[2] : NULL;
	char target[VERB_TARGET_BYTES], method[METHOD_BYTES];
	struct text_file body = { 0 };
	struct client_request request = { .method = method,
		.target = target, .body = given };
	struct client_response response = { 0 };
	json_t *document = NULL;
	int status = read_method(options->call.arguments[0], method);
	int written = 0;

	if (status == 0)
		status = read_path(options->call.arguments[1], target);
	if (status == 0 && given != NULL && strcmp(given, "-") == 0) {
		status = read_standard_input(&body);
		request.body = body.text;
	}
	if (status == 0)
		status = session_ask(session, &request, &response);
	if (status == 0) {
		status = act_status(options, &response, &document);
		fwrite(response.body, 1, response.length, stdout);
		written = act_flush();
	}
	json_decref(document);
	response_release(&response);
	text_file_free(&body);
	return status != 0 ? status : written;
}
