/*
 * droverctl alias check: send one small request to the hosted model of an
 * alias, so that a wrong key, URL or model name is found before an outage.  The
 * request is translated and adapted by the router's own code.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "act.h"
#include "config/config.h"
#include "config/key_file.h"
#include "http/http_curl.h"
#include "http/http_url.h"
#include "lib/json_get.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "protocol/outcome.h"
#include "replica/alias_list.h"
#include "text.h"
#include "translate/profile.h"
#include "translate/translator.h"

#define CHECK_TIMEOUT_MS	60000
#define RESPONSE_BYTES_MAX	((size_t)1 << 20)

/* An Ollama request, because those need the most changes. */
static const char question[] = "{\"stream\":false,\"messages\":[{\"role\":"
    "\"user\",\"content\":\"Say OK.\"}],\"options\":{\"num_predict\":16,"
    "\"temperature\":0.8,\"top_k\":40}}";

struct alias_check {
	char			 hosted[ALIAS_LIST_BYTES]; /* BACKEND/MODEL */
	const struct config_backend_entry *backend;
	struct http_url		 url;
	char			 key[KEY_FILE_BYTES];
	long			 timeout_ms;
	struct adaptation	 adaptation;
	struct translator	*translator;
	long			 status;	/* 0 without a response */
	char			 error[512];	/* empty if the check passed */
};

static int
find_hosted_model(struct alias_check *check, const json_t *aliases,
    const char *name)
{
	const char *hosted = NULL;
	struct alias_list list;
	const json_t *row;
	size_t i;

	json_array_foreach(aliases, i, row)
		if (model_name_same(json_get_text(row, "name"), name) &&
		    alias_list_parse(&list,
		    json_get_text(row, "models")) == NULL)
			hosted = alias_hosted_part(alias_list_name(&list,
			    list.count - 1));
	if (hosted == NULL) {
		fprintf(stderr, "droverctl: \"%s\" is not an alias with a "
		    "hosted model; droverctl aliases lists them\n", name);
		return CTL_EXIT_WRONG;
	}
	str_set(check->hosted, sizeof(check->hosted), hosted);
	return 0;
}

static int
find_backend(struct alias_check *check, const struct config *config)
{
	const struct config_backend_entry *backend = config->backends;
	size_t i, length = strcspn(check->hosted, "/");
	int error;

	for (i = 0; i < config->backend_count; i++, backend++)
		if (backend->hosted && strlen(backend->name) == length &&
		    strncasecmp(backend->name, check->hosted, length) == 0 &&
		    http_url_parse(&check->url, backend->url) == 0)
			break;
	if (i == config->backend_count) {
		fprintf(stderr, "droverctl: this node has no hosted backend "
		    "\"%.*s\"; run the check on a node that has it\n",
		    (int)length, check->hosted);
		return CTL_EXIT_WRONG;
	}
	check->backend = backend;
	error = key_file_read(backend->key_file, check->key);
	if (error != 0) {
		fprintf(stderr, "droverctl: cannot read %s: %s\n",
		    backend->key_file, key_file_strerror(error));
		return CTL_EXIT_FAILED;
	}
	http_url_credentials(backend->url_secret, check->key,
	    sizeof(check->key));
	return 0;
}

/* Record the error that a client would receive for this response, if any. */
static void
judge_response(struct alias_check *check, struct json_part response)
{
	const char *output;
	size_t length = 0;

	translator_begin(check->translator, (int)check->status);
	output = translator_part(check->translator, response.at,
	    response.length, &length);
	if (output != NULL && length == 0)
		output = translator_end(check->translator, &length);
	if (output != NULL && translator_status(check->translator) == 200)
		return;
	if (output != NULL)
		outcome_message(output, length, check->error,
		    sizeof(check->error));
	if (check->error[0] == '\0')
		str_clip(check->error, sizeof(check->error),
		    "the response is invalid");
}

/* Returns true if the request has been amended and must be sent again. */
static bool
send_request(struct alias_check *check, const char *target, const char *text)
{
	char url[512];
	struct http_curl request = { .url = url, .ca = check->backend->ca,
		.timeout_ms = check->timeout_ms, .proxy = true,
		.limit = RESPONSE_BYTES_MAX };
	struct json_writer body = { 0 };
	struct json_part response;
	const char *why;
	bool again = false;

	str_setf(url, sizeof(url), "http%s://%s%s%s",
	    check->url.secure ? "s" : "", check->url.authority,
	    check->url.prefix, http_url_target(&check->url, target));
	(void)adapt_request(&check->adaptation,
	    (struct json_part){ text, strlen(text) }, &body);
	request.body = body.bytes;
	request.body_bytes = body.length;
	http_curl_header(&request, "Content-Type: application/json");
	if (check->key[0] != '\0')
		http_curl_header(&request, "Authorization: %s%s",
		    check->backend->url_secret != NULL ? "" : "Bearer ",
		    check->key);
	why = body.failed ? "out of memory" : http_curl_perform(&request);
	check->status = request.status;
	response = (struct json_part){ request.response.length > 0 ?
	    request.response.text : "", request.response.length };
	if (why != NULL)
		str_clip(check->error, sizeof(check->error), why);
	else if (amend_request(&check->adaptation, (struct json_part){
	    body.bytes, body.length }, (int)request.status, response))
		again = true;
	else
		judge_response(check, response);
	http_curl_free(&request);
	json_writer_free(&body);
	return again;
}

static void
run_check(struct alias_check *check)
{
	const struct translator_request request = { .path = "/api/chat",
		.body = question, .length = sizeof(question) - 1,
		.model = check->hosted + strcspn(check->hosted, "/") + 1 };
	const char *target, *why;
	char *text = translator_make(&check->translator, &request, &target,
	    &why);

	check->adaptation.profile = profile_of_host(check->url.host);
	check->adaptation.translated = true;
	if (text == NULL) {
		str_clip(check->error, sizeof(check->error), why);
		return;
	}
	while (send_request(check, target, text))
		continue;
	translator_free(check->translator);
	free(text);
}

static int
print_result(const struct alias_check *check, bool json)
{
	const char *profile = check->adaptation.profile->name;
	const bool passed = check->error[0] == '\0';
	char error[sizeof(check->error)];

	text_clean(error, sizeof(error), check->error);
	if (json)
		act_print_json(json_pack("{s:s+, s:s, s:b, s:i, s:o}", "model",
		    "hosted:", check->hosted, "profile", profile, "passed",
		    passed, "status", (int)check->status, "error",
		    json_string_lossy(error)));
	else if (passed)
		printf("hosted:%s served a test request (%s profile)\n",
		    check->hosted, profile);
	else if (check->status == 0)
		fprintf(stderr, "droverctl: cannot reach %s: %s\n",
		    check->backend->url, error);
	else
		fprintf(stderr, "droverctl: hosted:%s failed a test request "
		    "(HTTP %ld): %s\n", check->hosted, check->status, error);
	return passed ? act_flush() : CTL_EXIT_FAILED;
}

static int
load_config(struct session *session, const struct ctl_options *options,
    struct config **config)
{
	const struct client_request request = { .method = "GET",
		.target = "/api/v1/config" };
	struct config_errors errors = { 0 };
	json_t *document = NULL;
	int status = act_ask(session, options, &request, &document);

	if (status == 0 && config_load(config,
	    json_get_string(document, "path"), &errors) != 0) {
		fprintf(stderr, "droverctl: cannot load %s; droverctl doctor "
		    "shows why\n", json_get_text(document, "path"));
		status = CTL_EXIT_FAILED;
	}
	config_errors_free(&errors);
	json_decref(document);
	return status;
}

int
act_alias_check(struct session *session, const struct ctl_options *options)
{
	const struct client_request request = { .method = "GET",
		.target = "/api/v1/aliases" };
	struct alias_check check = { .timeout_ms = options->timeout ?
	    (long)options->timeout_ms : CHECK_TIMEOUT_MS };
	struct config *config = NULL;
	json_t *document = NULL;
	int status = act_ask(session, options, &request, &document);

	if (status == 0)
		status = find_hosted_model(&check, json_object_get(document,
		    "aliases"), options->call.arguments[0]);
	if (status == 0)
		status = load_config(session, options, &config);
	if (status == 0)
		status = find_backend(&check, config);
	if (status == 0) {
		run_check(&check);
		secret_remove_key(check.error, sizeof(check.error), check.key);
		status = print_result(&check, options->json);
	}
	explicit_bzero(check.key, sizeof(check.key));
	config_free(config);
	json_decref(document);
	return status;
}
