#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "answer.h"
#include "help.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/version.h"
#include "list.h"
#include "perform.h"
#include "query_period.h"
#include "request.h"
#include "summary.h"
#include "terminal_table.h"
#include "text.h"
#include "word.h"

#define TERMINAL_WIDTH_DEFAULT	80

int
act_flush(void)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return 0;
	if (errno != EPIPE)
		fprintf(stderr,
		    "droverctl: cannot write to standard output: %s\n",
		    strerror(errno));
	return CTL_EXIT_OUTPUT;
}

static int
map_http_status(long status)
{
	if (status >= 200 && status < 300)
		return CTL_EXIT_DONE;
	if (status >= 400 && status < 500)
		return CTL_EXIT_WRONG;
	return status >= 500 && status < 600 ? CTL_EXIT_UNABLE :
	    CTL_EXIT_PROTOCOL;
}

int
act_status(const struct ctl_options *options,
    const struct client_response *response, json_t **document)
{
	const json_t *reply;
	json_t *number;
	int status;
	char line[REFUSAL_BYTES];

	*document = NULL;
	if (strcmp(response->type, "application/json") == 0)
		*document = json_loadb(response->body, response->length, 0,
		    NULL);
	reply = json_object_get(*document, "reply");
	number = json_object_get(reply, "number");
	if (json_is_integer(number)) {
		status = refusal_status(json_integer_value(number));
		if (status != CTL_EXIT_DONE)
			fprintf(stderr, "droverctl: %s\n", refusal_line(options,
			    reply, *document, line));
		return status;
	}
	status = map_http_status(response->status);
	if (status != CTL_EXIT_DONE)
		fprintf(stderr,
		    "droverctl: HTTP status %ld without a reply code\n",
		    response->status);
	return status;
}

int
act_ask(struct session *session, const struct ctl_options *options,
    const struct client_request *request, json_t **document)
{
	struct client_response response;
	int status = session_ask(session, request, &response);

	*document = NULL;
	if (status == 0)
		status = act_status(options, &response, document);
	response_release(&response);
	return status;
}

void
act_print_json(json_t *object)
{
	json_dumpf(object, stdout, JSON_COMPACT | JSON_ENSURE_ASCII |
	    JSON_REAL_PRECISION(15));
	putchar('\n');
	json_decref(object);
}

/* A healthy node hears from the leader several times per second. */
void
act_warn_stale(const json_t *document)
{
	const json_t *age = json_object_get(document, "age_ms");

	if (!list_is_behind(document))
		return;
	if (json_is_null(age))
		fputs("data is of unknown age", stderr);
	else
		fprintf(stderr, "data is %.1f s old",
		    (double)json_integer_value(age) / 1000);
	fputs(": no contact with a leader, so recent changes may be missing\n",
	    stderr);
}

bool
act_is_gone(int status)
{
	return status == CTL_EXIT_UNAVAILABLE ||
	    status == CTL_EXIT_PROTOCOL || status == CTL_EXIT_UNABLE ||
	    status == CTL_EXIT_TIMEOUT;
}

/* Print the configuration in a form that can be saved and loaded again. */
static void
print_config(const json_t *response)
{
	const char *text = json_get_string(response, "text");
	const char *path = json_get_string(response, "path");

	fputs("# ", stdout);
	show_text(stdout, path != NULL ? path :
	    "defaults; no configuration file");
	show_text(stdout, text != NULL ? text : "");
}

static int
print_setting(const struct ctl_options *options, const json_t *response)
{
	const char *text = json_get_string(response, "text");
	const char *name = options->call.arguments[0];
	char clean[128];

	if (setting_print(stdout, text == NULL ? "" : text, name))
		return act_flush();
	text_clean(clean, sizeof(clean), name);
	fprintf(stderr, "droverctl: unknown parameter \"%s\"; use droverctl "
	    "config to list the parameters\n", clean);
	return CTL_EXIT_WRONG;
}

static void
print_version(json_t *response)
{
	json_t *all = json_pack("{s:s, s:O?}", "droverctl", DROVER_VERSION,
	    "droverd", json_object_get(response, "version"));

	json_object_del(response, "reply");
	json_object_del(response, "version");
	json_object_update_missing(all, response);
	show_object(stdout, all);
	json_decref(all);
}

/* Scripts parse the tables in a pipe, so the problems go to standard error. */
static int
print_status(json_t *response)
{
	int status;

	if (list_is_terminal(stdout)) {
		summary_print_status(stdout, response,
		    terminal_get_width(stdout));
		return act_flush();
	}
	(void)answer_print(VERB_STATUS, stdout, response);
	if ((status = act_flush()) == 0)
		summary_print_problems(stderr, response,
		    TERMINAL_WIDTH_DEFAULT);
	return status;
}

static int
print_requests(const json_t *response)
{
	int status;

	list_requests(stdout, response);
	if ((status = act_flush()) == 0 && list_is_terminal(stdout))
		fputs("For earlier requests, use -l 100, --since 2h or "
		    "--failed.\n", stderr);
	return status;
}

/* Print the response in the human-readable format of the verb. */
static int
print_answer(const struct ctl_options *options, json_t *response)
{
	enum verb_id verb = options->call.verb->id;

	if (verb == VERB_USAGE && row_is(response, "period", "day") &&
	    query_period_splits_day(&options->call))
		fputs("droverctl: this covers whole UTC days; for less, add "
		    "--by hour or --by minute\n", stderr);
	if (options->call.options[VERB_OPTION_CSV] != NULL) {
		list_usage_missing(stderr, response);
		list_usage_csv(stdout, response);
		return act_flush();
	}
	if (verb == VERB_STATUS &&
	    options->call.options[VERB_OPTION_ALL] == NULL)
		return print_status(response);
	if (verb == VERB_REQUESTS)
		return print_requests(response);
	if (answer_print(verb, stdout, response))
		return act_flush();
	if (verb == VERB_CONFIG_GET)
		return print_setting(options, response);
	if (verb == VERB_CONFIG)
		print_config(response);
	else if (verb == VERB_VERSION)
		print_version(response);
	else
		show_object(stdout, response);
	return act_flush();
}

static int
handle_response(const struct ctl_options *options,
    const struct client_response *response)
{
	json_t *document;
	int status = act_status(options, response, &document), written = 0;

	if (options->json) {
		fwrite(response->body, 1, response->length, stdout);
		if (response->length > 0 &&
		    response->body[response->length - 1] != '\n')
			fputc('\n', stdout);
		written = act_flush();
	} else if (status == 0 && document != NULL) {
		act_warn_stale(document);
		written = print_answer(options, document);
	}
	if (status == 0 && document == NULL) {
		fputs("droverctl: the response is not valid JSON\n", stderr);
		status = CTL_EXIT_PROTOCOL;
	}
	json_decref(document);
	return status != 0 ? status : written;
}

/* A request that has just ended may still be unlisted, or listed as active. */
static bool
trace_may_lag(const struct client_response *response)
{
	return response->status == 404 ||
	    memmem(response->body, response->length, ":\"running\"",
	    10) != NULL ||
	    memmem(response->body, response->length, ":\"waiting\"",
	    10) != NULL;
}

static bool
has_rows(const struct client_response *response)
{
	json_t *document = json_loadb(response->body, response->length, 0,
	    NULL);
	const char *name;
	json_t *member;
	size_t rows = 0;

	json_object_foreach(document, name, member)
		rows += json_array_size(member);
	json_decref(document);
	return rows > 0;
}

/*
 * The API returns an empty list for a node that does not exist.  In that case,
 * replace the response with the refusal that the node's own resource gives.
 */
static void
check_node_filter(struct session *session, const char *node,
    struct client_response *response)
{
	char target[VERB_TARGET_BYTES];
	struct client_request request = { .method = "GET", .target = target };
	struct client_response found = { 0 };

	if (node == NULL || node[0] == '\0' || response->status != 200 ||
	    has_rows(response) ||
	    verb_target(&verbs[VERB_NODE], node, target) != 0)
		return;
	if (client_ask(&session->client, &request, &found) == CLIENT_OK &&
	    found.status == 404) {
		response_release(response);
		*response = found;
	} else {
		response_release(&found);
	}
}

/* The table of requests is empty after a restart, but the history is not. */
static int
print_earlier_requests(struct session *session, struct ctl_options options)
{
	options.call.options[VERB_OPTION_LIMIT] = "20";
	return act_request_history(session, &options);
}

static int
run_query(struct session *session, const struct ctl_options *options,
    const struct verb_request *asked)
{
	char *body = asked->body == NULL ? NULL :
	    json_dumps(asked->body, JSON_COMPACT);
	struct client_request request = { .method = asked->method,
		.target = asked->target, .body = body };
	struct client_response response;
	int status, retries = options->call.verb->id == VERB_TRACE &&
	    !options->json ? 12 : 0;

	while ((status = session_ask(session, &request, &response)) == 0 &&
	    retries-- > 0 && trace_may_lag(&response)) {
		response_release(&response);
		usleep(250 * 1000);
	}
	if (status == 0) {
		check_node_filter(session,
		    options->call.options[VERB_OPTION_NODE], &response);
		status = options->call.verb->id == VERB_REQUESTS &&
		    !options->json && response.status == 200 &&
		    !has_rows(&response) ? print_earlier_requests(session,
		    *options) : handle_response(options, &response);
	}
	response_release(&response);
	free(body);
	return status;
}

static int
act_help(const struct ctl_options *options)
{
	char diagnostic[VERB_DIAGNOSTIC_BYTES];

	if (help_print(stdout, options->call.count, options->call.arguments,
	    diagnostic) == 0)
		return act_flush();
	/* --help always succeeds, whatever else is on the command line. */
	fprintf(stderr, "droverctl: %s\n", diagnostic);
	if (!options->help)
		return CTL_EXIT_USAGE;
	(void)help_print(stdout, 0, NULL, diagnostic);
	return act_flush();
}

/* The problems are those of the whole cluster, since any may be the cause. */
static int
print_named_status(struct session *session, const struct ctl_options *options)
{
	json_t *document;
	int status = act_ask(session, options, &(struct client_request){
	    .method = "GET", .target = verbs[VERB_STATUS].pattern }, &document);

	if (status == 0 && !options->json) {
		act_warn_stale(document);
		summary_print_problems(list_is_terminal(stdout) ? stdout :
		    stderr, document, terminal_get_width(stdout));
	}
	if (status == 0)
		status = named_narrow_status(document,
		    options->call.arguments[0]);
	if (status == 0 && options->json)
		act_print_json(json_incref(document));
	else if (status == 0)
		(void)answer_print(VERB_STATUS, stdout, document);
	json_decref(document);
	return status != 0 ? status : act_flush();
}

static int
dispatch_verb(struct session *session, const struct ctl_options *options)
{
	char diagnostic[VERB_DIAGNOSTIC_BYTES];
	struct verb_request request;
	int status;

	switch (options->call.verb->id) {
	case VERB_ALIAS_CHECK:
		return act_alias_check(session, options);
	case VERB_API:
		return act_api(session, options);
	case VERB_EVENTS:
		return act_events(session, options);
	case VERB_LOGS:
		return act_logs(session, options);
	case VERB_AUDIT:
		return act_audit(session, options);
	case VERB_REQUESTS:
		if (act_is_request_history(&options->call))
			return act_request_history(session, options);
		break;
	case VERB_BACKUP:
		return act_backup(session, options);
	case VERB_EXPORT:
		return act_cluster_export(session, options);
	case VERB_STATUS:
		if (options->call.count > 0)
			return print_named_status(session, options);
		break;
	default:
		break;
	}
	if (strcmp(options->call.verb->method, "GET") != 0)
		return perform_verb(session, options);
	if (verb_request(&request, &options->call, diagnostic) != 0) {
		fprintf(stderr, "droverctl: %s\n", diagnostic);
		return CTL_EXIT_USAGE;
	}
	if (options->call.verb->id == VERB_IMAGE)
		status = act_image(session, options, request.target);
	else
		status = run_query(session, options, &request);
	verb_request_release(&request);
	return status;
}

static int
run_verb(const struct ctl_options *options)
{
	struct session session;
	int status;

	switch (options->call.verb->id) {
	case VERB_HELP: return act_help(options);
	case VERB_APPLY: return act_apply(options);
	case VERB_RESTORE: return act_restore(options);
	case VERB_CLUSTER_RECOVER: return act_recover(options);
	case VERB_INTERCEPT: return act_intercept(options);
	case VERB_CAPTURE: return act_capture(options);
	case VERB_DOCTOR: return act_doctor(options);
	case VERB_INCIDENT_EXPORT: return act_export(options);
	case VERB_INCIDENT_REPORT: return act_post_mortem(options);
	case VERB_REPORT:
		if (options->place.connect == NULL && !options->json)
			return act_report(options);
		break;
	case VERB_STORE_FLUSH: return act_store_flush(options);
	default: break;
	}
	status = session_open(&session, options);
	if (status == 0)
		status = dispatch_verb(&session, options);
	session_close(&session);
	return status;
}

/* A node keeps its report even if its name, such as "1d", is also a time. */
static bool
may_report_on_node(const struct ctl_options *options)
{
	struct session session;
	bool absent = false;

	if (options->json || options->place.connect != NULL)
		return false;
	if (session_open(&session, options) != 0 || named_check_node(&session,
	    options->call.arguments[0], &absent) != 0)
		fputs("droverctl: without droverd, the argument must be a "
		    "node; give a period with --last\n", stderr);
	session_close(&session);
	return !absent;
}

int
act(const struct ctl_options *options)
{
	int64_t seconds = options->call.verb->id == VERB_REPORT ?
	    act_report_seconds(&options->call) : 0;
	struct ctl_options period;
	char last[32];

	if (seconds == 0 || may_report_on_node(options))
		return run_verb(options);
	str_setf(last, sizeof(last), "%llds", (long long)seconds);
	period = *options;
	period.call.count = 0;
	period.call.options[VERB_OPTION_LAST] = last;
	return run_verb(&period);
}
