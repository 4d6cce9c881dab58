/*
 * Approve, reject or roll back several plans, or those of a group.  The request
 * lists the plans of the preview, so it cannot affect one that appears later.
 */
#include <stdlib.h>
#include <string.h>

#include "decision.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "perform.h"

#define LABEL_WIDTH	10
#define TEXT_WIDTH	68

/* On a terminal, break a long line at a space and indent the rest. */
static void
print_line(void *stream, const char *label, bool warns, const char *text)
{
	const char *space;

	(void)warns;
	while (list_is_terminal(stream) && strlen(text) > TEXT_WIDTH &&
	    (space = memrchr(text, ' ', TEXT_WIDTH + 1)) != NULL) {
		fprintf(stream, "%-*s %.*s\n", LABEL_WIDTH, label,
		    (int)(space - text), text);
		label = "";
		text = space + 1;
	}
	fprintf(stream, "%-*s %s\n", LABEL_WIDTH, label, text);
}

static int
fetch_preview(struct session *session, const struct ctl_options *options,
    const struct verb_request *asked, json_t **preview)
{
	json_t *body = json_copy(asked->body);
	struct client_request request = { .method = asked->method,
		.target = asked->target };
	char *text;
	int status;

	json_object_set_new(body, "preview", json_true());
	request.body = text = json_dumps(body, JSON_COMPACT);
	json_decref(body);
	if (text == NULL) {
		fputs("droverctl: out of memory\n", stderr);
		return CTL_EXIT_FAILED;
	}
	status = act_ask(session, options, &request, preview);
	free(text);
	if (status == 0 && refusal_number(*preview) != NUMBER_PREVIEW) {
		fputs("droverctl: the response is not a preview\n", stderr);
		status = CTL_EXIT_PROTOCOL;
	}
	return status;
}

/* The summary follows the table, so that it is still visible at the prompt. */
static void
print_preview(FILE *stream, enum verb_id verb, const json_t *preview)
{
	const struct decision_output output = { print_line, stream };

	decision_print_plans(stream, preview);
	fputc('\n', stream);
	if (list_is_terminal(stream))
		decision_describe_preview(verb, preview, &output);
	else
		decision_describe_for_script(verb, preview, &output);
}

static int
get_status(json_int_t number)
{
	return number == NUMBER_PARTIAL ? CTL_EXIT_PARTIAL :
	    refusal_status(number);
}

/* Every plan would be refused, so the preview is the result. */
static int
report_all_refused(const struct ctl_options *options, json_t *preview)
{
	json_t *would = json_object_get(preview, "would");

	json_object_set(preview, "reply", would);
	if (options->json)
		act_print_json(json_incref(preview));
	fprintf(stderr, "droverctl: cannot %s any of the plans; nothing was "
	    "done\n", options->call.verb->name);
	return get_status(json_get_integer(would, "number"));
}

static bool
confirm_decision(enum verb_id verb, const json_t *preview)
{
	long long count = json_get_integer(preview, "done");
	char question[64];

	str_fmt(question, sizeof(question), "%s %lld plan%s? [y/N]",
	    verb == VERB_APPROVE ? "Approve" : verb == VERB_REJECT ? "Reject" :
	    "Roll back", count, count == 1 ? "" : "s");
	return person_agrees(question);
}

static int
submit_decision(struct session *session, const struct ctl_options *options,
    struct verb_request *request, const json_t *preview)
{
	char line[REFUSAL_BYTES];
	json_t *result = NULL;
	int status, written;

	if (decision_bind(request->body, preview) != 0) {
		fputs("droverctl: out of memory\n", stderr);
		return CTL_EXIT_FAILED;
	}
	status = perform_send(session, options, request, &result);
	if (result == NULL)
		return status;
	decision_add_skipped(result, preview);
	if (status == 0)
		status = get_status(refusal_number(result));
	if (options->json)
		act_print_json(json_incref(result));
	else if (json_object_get(result, "plans") != NULL)
		decision_describe_result(options->call.verb->id, result,
		    &(struct decision_output){ print_line, stdout });
	written = act_flush();
	if (status != 0)
		fprintf(stderr, "droverctl: %s\n", refusal_line(options,
		    json_object_get(result, "reply"), result, line));
	json_decref(result);
	return status != 0 ? status : written;
}

static int
run_decision(struct session *session, const struct ctl_options *options,
    struct verb_request *request, json_t *preview)
{
	const struct verb_call *call = &options->call;

	if (call->options[VERB_OPTION_PREVIEW] != NULL) {
		if (options->json) {
			act_print_json(json_incref(preview));
		} else {
			print_preview(stdout, call->verb->id, preview);
			puts("this is a preview; nothing was done");
		}
		return act_flush();
	}
	if (!options->json)
		print_preview(stderr, call->verb->id, preview);
	if (json_get_integer(preview, "done") == 0)
		return report_all_refused(options, preview);
	if (!options->json && call->options[VERB_OPTION_YES] == NULL &&
	    person_is_there() && !confirm_decision(call->verb->id, preview)) {
		fputs("droverctl: nothing was done\n", stderr);
		return CTL_EXIT_REFUSED;
	}
	return submit_decision(session, options, request, preview);
}

int
perform_decision(struct session *session, const struct ctl_options *options,
    struct verb_request *request)
{
	json_t *preview = NULL;
	int status = fetch_preview(session, options, request, &preview);

	if (status == 0)
		status = run_decision(session, options, request, preview);
	else if (options->json && preview != NULL)
		act_print_json(json_incref(preview));
	json_decref(preview);
	return status;
}
