#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "act.h"
#include "answer.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "perform.h"
#include "request.h"

/*
 * Retry interval after a lost response. There is at least one retry, and
 * retries continue until the timeout expires.
 */
#define RETRY_MS		500

#define LINE_BYTES	512

/* An action in progress, including the input collected from prompts. */
struct verb_act {
	struct session		*session;
	struct ctl_options options; /* copy, extended by prompts */
	struct verb_request	 request;
	char			 reason[LINE_BYTES];
	char			 typed[LINE_BYTES];
	char			 id[VERB_ID_BYTES];
	/* base ID of per-node requests, or NULL */
	const char		*whole;
	/* hash of the plan to approve */
	char			 hash[80];
	bool			 asks;		/* prompting is possible */
	json_int_t		 index;		/* of the last log entry */
	json_t			*deferred;	/* JSON response of a drill */
};

static int
report_error(int status, const char *text)
{
	fprintf(stderr, "droverctl: %s\n", text);
	return status;
}

static bool
has_option(const struct verb_act *performing, enum verb_option option)
{
	return performing->options.call.options[option] != NULL;
}

static bool
is_preview(const struct verb_act *performing)
{
	return has_option(performing, VERB_OPTION_PREVIEW);
}

/* Prompt for a missing reason. Any other missing option is a usage error. */
static int
prompt_reason(struct verb_act *performing)
{
	struct verb_call *call = &performing->options.call;

	if (verb_missing(call) != VERB_OPTION_REASON || !performing->asks)
		return 0;
	if (!person_line("Reason (recorded in the audit log):",
	    performing->reason,
	    sizeof(performing->reason)) || performing->reason[0] == '\0')
		return report_error(CTL_EXIT_USAGE,
		    "a reason is required; nothing was done");
	call->options[VERB_OPTION_REASON] = performing->reason;
	return 0;
}

static int
build_request(struct verb_act *performing)
{
	char complaint[VERB_COMPLAINT_BYTES];
	const char *id = performing->options.call.options[ VERB_OPTION_REQUEST];

	verb_request_release(&performing->request);
	if (verb_request(&performing->request, &performing->options.call,
	    complaint) != 0)
		return report_error(CTL_EXIT_USAGE, complaint);
	if (!verb_is_act(performing->options.call.verb))
		return 0;
	if (id == NULL && performing->id[0] == '\0' &&
	    verb_new_id(performing->id) != 0)
		return report_error(CTL_EXIT_FAILED,
		    "cannot generate a random request ID");
	if (id == NULL && json_object_set_new(performing->request.body,
	    "request", json_string(performing->id)) != 0)
		return report_error(CTL_EXIT_FAILED, "out of memory");
	return 0;
}

/* Send the request once. *document is NULL if there is no JSON response. */
static int
send_once(struct verb_act *performing, struct answer *answer, json_t **document)
{
	struct client_request request = {
		.method = performing->request.method,
		.target = performing->request.target };
	char *body = json_dumps(performing->request.body, JSON_COMPACT);
	int status;

	request.body = body;
	*document = NULL;
	if (body == NULL)
		return report_error(CTL_EXIT_FAILED, "out of memory");
	status = session_ask(performing->session, &request, answer);
	if (status == 0 && strcmp(answer->type, "application/json") == 0)
		*document = json_loadb(answer->body, answer->length, 0,
		    NULL);
	if (status == 0 && *document == NULL) {
		status = CTL_EXIT_PROTOCOL;
		if (!performing->session->quiet)
			report_error(status, "the response is not valid JSON");
	}
	free(body);
	return status;
}

/*
 * Return true if the outcome is unknown: this attempt or an earlier one may
 * have reached droverd, and the response does not settle whether it was
 * applied.
 */
static bool
is_lost(const struct verb_act *performing, int status,
    const json_t *document, bool was_sent)
{
	json_int_t number = refusal_number(document);

	if (status != 0)
		return was_sent || performing->session->client.sent;
	return number == NUMBER_UNCONFIRMED ||
	    (was_sent && refusal_status(number) == CTL_EXIT_UNABLE);
}

/*
 * Send the request, retrying with the same ID while its outcome is unknown, for
 * example because droverd restarted. Only the last error is printed.
 */
static int
send_with_retry(struct verb_act *performing, struct answer *answer,
    json_t **document)
{
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) +
	    performing->options.timeout_ms;
	bool lost = false, again = false;
	int status;

	/* A request without an ID cannot be retried safely. */
	if (!verb_is_act(performing->options.call.verb))
		return send_once(performing, answer, document);
	for (;; again = true) {
		performing->session->quiet = true;
		status = send_once(performing, answer, document);
		lost = is_lost(performing, status, *document, lost);
		/* Stop if the outcome is known or a retry cannot help. */
		if (!lost || status == CTL_EXIT_UNTRUSTED ||
		    status == CTL_EXIT_PERMISSION ||
		    (again && clock_ms(CLOCK_MONOTONIC) >= end_ms))
			break;
		json_decref(*document);
		answer_release(answer);
		nanosleep(&(struct timespec){ 0, RETRY_MS * 1000000L }, NULL);
	}
	performing->session->quiet = false;
	if (status != 0)
		report_error(status,
		    performing->session->client.complaint[0] != '\0' ?
		    performing->session->client.complaint :
		    "the response is not valid JSON");
	if (!lost)
		return status;
	fprintf(stderr, "droverctl: the outcome is unknown; to retry safely, "
	    "repeat the command with --request %s\n",
	    performing->whole != NULL ? performing->whole :
	    json_get_text(performing->request.body, "request"));
	return status != 0 ? status : CTL_EXIT_UNABLE;
}

static int
report_refusal(const struct verb_act *performing, const json_t *document)
{
	json_int_t number = refusal_number(document);
	char line[REFUSAL_BYTES];

	if (number == NUMBER_BAD_CONFIG)
		report_errors(stderr, document);
	fprintf(stderr, "droverctl: %s\n", refusal_line(&performing->options,
	    json_object_get(document, "reply"), document, line));
	return refusal_status(number);
}

static void
print_result(const struct verb_act *performing, const json_t *document)
{
	switch (performing->options.call.verb->id) {
	case VERB_CONFIG_RELOAD:
	case VERB_CONFIG_ROLLBACK:
		report_reload(stdout, document);
		return;
	case VERB_ACCOUNT_TOKEN:
		report_token(&performing->options, document);
		return;
	case VERB_CLUSTER_TOKEN:
		report_invitation(document);
		return;
	case VERB_KEY_PUT:
	case VERB_KEY_ROTATE:
		if (report_key(&performing->options, document))
			return;
		break;
	case VERB_CLUSTER_TRANSFER:
		report_leader(stdout, document);
		return;
	case VERB_NOTIFY_TEST:
		(void)answer_print(VERB_NOTIFY_TEST, stdout, document);
		return;
	default:
		break;
	}
	if (is_preview(performing)) {
		report_moves(stdout, document);
		report_would(stdout, &performing->options, document);
	} else {
		report_done(stdout, &performing->options,
		    performing->request.body, document);
		if (performing->options.call.verb->id == VERB_CLUSTER_INIT)
			report_cluster(document);
		if (performing->options.call.verb->id == VERB_CLUSTER_REMOVE)
			left_report(performing->session, &performing->options);
	}
}

/* Return the exit status of "notify test", and explain any failure. */
static int
check_deliveries(const struct verb_call *call, const json_t *document)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(document, "notify"), i, row) {
		if (call->count > 0 && strcmp(json_get_text(row, "name"),
		    call->arguments[0]) != 0)
			continue;
		if (json_get_flag(row, "testing"))
			return report_error(CTL_EXIT_TIMEOUT, "a test is still "
			    "being sent; see droverctl notify");
		if (json_get_text(row, "problem")[0] != '\0')
			return report_error(CTL_EXIT_FAILED,
			    "a test notification was not delivered");
	}
	return CTL_EXIT_DONE;
}

static int
handle_response(const struct verb_act *performing, const struct answer *answer,
    const json_t *document)
{
	int status = refusal_status(refusal_number(document)), written;

	if (status != CTL_EXIT_DONE)
		status = report_refusal(performing, document);
	if (status == CTL_EXIT_DONE && performing->deferred != NULL)
		json_object_update(performing->deferred, (json_t *)document);
	else if (performing->options.json)
		fwrite(answer->body, 1, answer->length, stdout);
	else if (status == CTL_EXIT_DONE)
		print_result(performing, document);
	written = act_flush();
	if (status == 0 &&
	    performing->options.call.verb->id == VERB_NOTIFY_TEST)
		status = check_deliveries(&performing->options.call, document);
	return status != 0 ? status : written;
}

/*
 * droverd stores only the hash of a new secret, so a secret whose response was
 * lost cannot be recovered. Return the verb that revokes it, or VERBS if there
 * is nothing to revoke. A user who supplied the request ID may already have the
 * secret, so it is kept in that case.
 */
static enum verb_id
find_revoke_verb(const struct verb_act *performing, const json_t *document)
{
	enum verb_id verb = performing->options.call.verb->id;

	if (performing->id[0] == '\0' || !json_get_flag(document, "repeated") ||
	    !json_is_string(json_object_get(document, "id")) ||
	    json_object_get(document, "token") != NULL)
		return VERBS;
	return verb == VERB_CLUSTER_TOKEN ? VERB_CLUSTER_REVOKE :
	    verb == VERB_ACCOUNT_TOKEN ? VERB_ACCOUNT_REVOKE : VERBS;
}

static int
revoke_secret(const struct verb_act *performing, enum verb_id verb,
    const json_t *document)
{
	char *id = (char *)json_get_string(document, "id");
	struct verb_act revoking = { .session = performing->session,
		.options = performing->options };
	struct answer answer = { 0 };
	json_t *answered = NULL;
	int status;

	revoking.options.call = (struct verb_call){ .verb = &verbs[verb],
		.arguments = &id, .count = 1, .options[VERB_OPTION_REASON] =
		"the response containing the secret was lost" };
	status = build_request(&revoking);
	if (status == 0)
		status = send_with_retry(&revoking, &answer, &answered);
	if (status == 0)
		status = refusal_status(refusal_number(answered));
	json_decref(answered);
	answer_release(&answer);
	verb_request_release(&revoking.request);
	return status;
}

/* Send the request. If a new secret was lost, revoke it and create another. */
static int
send_action(struct verb_act *performing, struct answer *answer,
    json_t **document)
{
	int status = send_with_retry(performing, answer, document);
	enum verb_id verb = status != 0 ? VERBS :
	    find_revoke_verb(performing, *document);

	if (verb == VERBS || revoke_secret(performing, verb, *document) != 0)
		return status;
	json_decref(*document);
	answer_release(answer);
	*document = NULL;
	performing->id[0] = '\0';
	status = build_request(performing);
	return status != 0 ? status : send_with_retry(performing, answer,
	    document);
}

static int
run_action(struct verb_act *performing)
{
	struct answer answer = { 0 };
	json_t *document = NULL;
	int status = send_action(performing, &answer, &document);

	if (status == 0 && performing->options.call.verb->id ==
	    VERB_CLUSTER_INIT && json_object_get(document, "address") != NULL)
		perform_begin(performing->session, &performing->options);
	performing->index = json_get_integer(document, "index");
	if (status == 0)
		status = handle_response(performing, &answer, document);
	json_decref(document);
	answer_release(&answer);
	return status;
}

/* Return true if the verb is previewed and confirmed unless --yes is given. */
static bool
needs_confirmation(const struct verb *verb)
{
	return verb_takes(verb, VERB_OPTION_YES) && verb->id != VERB_APPROVE;
}

/* The target is still in use, so require the user to type its name. */
static int
confirm_by_name(struct verb_act *performing)
{
	struct verb_call *call = &performing->options.call;
	char question[LINE_BYTES];

	if (call->count != 1 && (call->verb->id == VERB_DRAIN ||
	    call->verb->id == VERB_CLUSTER_REMOVE))
		return report_error(CTL_EXIT_REFUSED,
		    "to override this check, name one node at a time");
	snprintf(question, sizeof(question),
	    "To %s it anyway, type its name (%.64s):",
	    call->verb->id == VERB_CLUSTER_REMOVE ||
	    call->verb->id == VERB_MODEL_REMOVE ?
	    "remove" : call->verb->id == VERB_UNLOAD ||
	    call->verb->id == VERB_ROLLOUT ? "do" :
	    call->verb->name, call->arguments[0]);
	if (!person_line(question, performing->typed,
	    sizeof(performing->typed)) ||
	    strcmp(performing->typed, call->arguments[0]) != 0)
		return report_error(CTL_EXIT_REFUSED,
		    "the name does not match; nothing was done");
	call->options[VERB_OPTION_FORCE] = performing->typed;
	return build_request(performing);
}

static int
confirm_preview(struct verb_act *performing, const json_t *document)
{
	const json_t *would = json_object_get(document, "would");
	json_int_t number = json_get_integer(would, "number");
	int status = 0;

	report_moves(stderr, document);
	if (refusal_status(number) != CTL_EXIT_DONE ||
	    number == NUMBER_UNCHANGED)
		report_would(stderr, &performing->options, document);
	if (number == NUMBER_LAST_COPY || number == NUMBER_IN_SERVICE)
		status = confirm_by_name(performing);
	else if (refusal_status(number) != CTL_EXIT_DONE)
		status = refusal_status(number);
	else if ((number != NUMBER_UNCHANGED ||
	    !verb_is_per_node(performing->options.call.verb)) &&
	    !person_agrees(performing->options.call.verb->id ==
	    VERB_CLUSTER_REMOVE ? "Remove permanently from the cluster? [y/N]" :
	    "Proceed? [y/N]"))
		status = report_error(CTL_EXIT_REFUSED, "nothing was done");
	/* Apply the action only to the state version that was previewed. */
	if (status == 0 && json_object_set(performing->request.body,
	    "version", json_object_get(document, "version")) != 0)
		status = report_error(CTL_EXIT_FAILED, "out of memory");
	return status;
}

static int
run_preview(struct verb_act *performing)
{
	struct answer answer = { 0 };
	json_t *document = NULL, *body = performing->request.body;
	int status;

	/* A preview must not use up the request ID of the real action. */
	performing->request.body = json_copy(body);
	json_object_set_new(performing->request.body, "preview", json_true());
	json_object_del(performing->request.body, "request");
	status = send_once(performing, &answer, &document);
	json_decref(performing->request.body);
	performing->request.body = body;
	if (status == 0 && refusal_number(document) != NUMBER_PREVIEW)
		status = report_refusal(performing, document);
	if (status == 0)
		status = confirm_preview(performing, document);
	json_decref(document);
	answer_release(&answer);
	return status;
}

static bool
should_preview(const struct verb_act *performing)
{
	return needs_confirmation(performing->options.call.verb) &&
	    performing->asks &&
	    !is_preview(performing) && !has_option(performing, VERB_OPTION_YES);
}

/* Send the plan's hash, so that the approval applies to the plan as shown. */
static int
confirm_plan(struct verb_act *performing, json_t *document)
{
	const json_t *plan = json_array_get(json_object_get(document,
	    "plans"), 0);
	const char *hash = json_get_string(plan, "hash");
	bool shows = performing->asks && !is_preview(performing) &&
	    !has_option(performing, VERB_OPTION_YES);

	if (hash == NULL)
		return report_refusal(performing, document);
	str_copy(performing->hash, sizeof(performing->hash), hash);
	performing->options.call.options[VERB_OPTION_HASH] = performing->hash;
	if (!shows)
		return 0;
	list_plan(stderr, document);
	return person_agrees("Approve this plan? [y/N]") ? 0 :
	    report_error(CTL_EXIT_REFUSED, "nothing was done");
}

static int
fetch_plan(struct verb_act *performing)
{
	struct verb_call call = { .verb = &verbs[VERB_PLAN],
		.arguments = performing->options.call.arguments,
		.count = performing->options.call.count };
	char complaint[VERB_COMPLAINT_BYTES];
	struct client_request request = { .method = "GET" };
	struct verb_request asked;
	struct answer answer = { 0 };
	json_t *document;
	int status;

	if (verb_request(&asked, &call, complaint) != 0)
		return report_error(CTL_EXIT_USAGE, complaint);
	request.target = asked.target;
	status = session_ask(performing->session, &request, &answer);
	document = status != 0 ? NULL : json_loadb(answer.body,
	    answer.length, 0, NULL);
	if (status == 0)
		status = document == NULL ? report_error(CTL_EXIT_PROTOCOL,
		    "the response is not valid JSON") :
		    confirm_plan(performing, document);
	json_decref(document);
	answer_release(&answer);
	verb_request_release(&asked);
	return status;
}

static int
perform_once(struct verb_act *performing)
{
	int status = build_request(performing);

	if (status == 0 && should_preview(performing))
		status = run_preview(performing);
	return status == 0 ? run_action(performing) : status;
}

/*
 * Request one plan per node, asking for confirmation only until the first is
 * accepted, unless it is a removal. Append the accepted nodes to "begun" and
 * their plans to "plans", and update *count.
 */
static int
perform_each(struct verb_act *performing, char **begun, json_int_t *plans,
    int *count)
{
	struct verb_call *call = &performing->options.call;
	const struct verb_call all = *call;
	char *pair[2] = { all.arguments[0] }, own[PERFORM_ID_BYTES];
	int i, status = 0, first = 0;

	performing->whole = all.options[VERB_OPTION_REQUEST];
	if (performing->whole == NULL && verb_new_id(performing->id) != 0)
		return report_error(CTL_EXIT_FAILED,
		    "cannot generate a random request ID");
	if (performing->whole == NULL)
		performing->whole = performing->id;
	for (i = 1; i < all.count; i++) {
		pair[1] = all.arguments[i];
		call->arguments = pair;
		call->count = 2;
		perform_copy_id(performing->whole, pair[1], own);
		call->options[VERB_OPTION_REQUEST] = all.count > 2 ? own :
		    performing->whole;
		status = perform_once(performing);
		if (first == 0)
			first = status;
		if (status != 0)
			continue;
		if (call->verb->id != VERB_MODEL_REMOVE &&
		    performing->index != 0)
			call->options[VERB_OPTION_YES] = "";
		plans[*count] = performing->index;
		begun[(*count)++] = all.arguments[i];
	}
	*call = all;
	return first;
}

static bool
should_wait(const struct verb_act *performing)
{
	enum verb_id verb = performing->options.call.verb->id;

	return (has_option(performing, VERB_OPTION_WAIT) ||
	    (verb == VERB_DRILL && !performing->options.json) ||
	    verb == VERB_BENCH || (performing->asks && (verb == VERB_ROLLOUT ||
	    verb == VERB_MODEL_PULL || verb == VERB_MODEL_REMOVE))) &&
	    !is_preview(performing);
}

/* Wait for the accepted nodes even if others were refused. */
static int
perform_copies(struct verb_act *performing)
{
	struct verb_call *call = &performing->options.call;
	json_t *all = call->count == 2 && strcmp(call->arguments[1], "all") ==
	    0 ? perform_all_backends(performing->session) : NULL;
	size_t i, room = (size_t)call->count + json_array_size(all);
	char **begun = calloc(room, sizeof(*begun));
	json_int_t *plans = calloc(room, sizeof(*plans));
	int status, waited = 0, count = 1;

	if (begun == NULL || plans == NULL) {
		status = report_error(CTL_EXIT_FAILED, "out of memory");
		goto out;
	}
	begun[0] = call->arguments[0];
	for (i = 0; i < json_array_size(all); i++) {
		begun[i + 1] = (char *)json_string_value(json_array_get(all,
		    i));
		call->arguments = begun;
		call->count = (int)i + 2;
	}
	status = perform_each(performing, begun, plans, &count);
	call->arguments = begun;
	call->count = count;
	if (count > 1 && should_wait(performing))
		waited = perform_wait_copies(performing->session,
		    &performing->options, plans);
out:
	json_decref(all);
	free(begun);
	free(plans);
	return status != 0 ? status : waited;
}

int
perform_verb(struct session *session, const struct ctl_options *options)
{
	struct verb_act performing = { .session = session,
		.options = *options };
	int status;

	performing.asks = !options->json && person_is_there();
	status = prompt_reason(&performing);
	if (status == 0 && options->call.verb->id == VERB_APPROVE &&
	    !has_option(&performing, VERB_OPTION_HASH))
		status = fetch_plan(&performing);
	if (status == 0 && verb_is_per_node(options->call.verb)) {
		status = perform_copies(&performing);
	} else if (status == 0) {
		/* Scripts expect one object, so the report must be in it. */
		if (options->json && options->call.verb->id == VERB_DRILL &&
		    should_wait(&performing))
			performing.deferred = json_object();
		status = perform_once(&performing);
		if (status == 0 && should_wait(&performing))
			status = options->call.verb->id == VERB_DRAIN ?
			    perform_wait(session, &performing.options) :
			    perform_wait_series(session, &performing.options,
			    performing.index, performing.deferred);
		json_decref(performing.deferred);
	}
	verb_request_release(&performing.request);
	return status;
}
