/*
 * Check "droverctl model copy" with several nodes, and the end of waits.  This
 * file replaces session.c with a mock droverd that knows nodes n2 and n3, but
 * not n9.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "perform.h"
#include "tests/unit/suite.h"

#define ASKED_MAX	4
#define LOOKS_MAX	1000

/* The copy requests received, and the number of progress polls. */
static char ids[ASKED_MAX][80], nodes[ASKED_MAX][16];
static size_t asked;
static unsigned int looks;
static const char *copy_reply = "{\"reply\":{\"number\":1000}}";

/* If set, the response to the first LOOKS_MAX polls. */
static const char *look_reply;
static long look_status = 200;
/* If set, the response to the next poll only. */
static const char *first_reply;
/* If set, the responses to successive polls, terminated by NULL. */
static const char *const *script;

/* Skip the pauses between polls. */
int
nanosleep(const struct timespec *requested_time, struct timespec *remaining)
{
	(void)requested_time;
	(void)remaining;
	return 0;
}

unsigned int
sleep(unsigned int seconds)
{
	(void)seconds;
	return 0;
}

/* If set, an operator types the model's name and agrees to everything. */
static bool attended;
static unsigned int names_typed;

bool
person_is_there(void)
{
	return attended;
}

bool
person_line(const char *question, char *line, size_t size)
{
	(void)question;
	snprintf(line, size, "m");
	names_typed++;
	return true;
}

bool
person_agrees(const char *question)
{
	(void)question;
	return true;
}

const char *
person_name(void)
{
	return "alice";
}

/* Predict the loss of a last replica, unless the request overrides it. */
static const char *
answer_preview(const char *text)
{
	return strstr(text, "\"typed\"") != NULL ?
	    "{\"reply\":{\"number\":1003},\"version\":1,"
	    "\"would\":{\"number\":1002}}" :
	    "{\"reply\":{\"number\":1003},\"version\":1,"
	    "\"would\":{\"number\":3001}}";
}

static const char *
answer_copy(const char *text)
{
	json_t *body = json_loads(text, 0, NULL);
	const char *node = json_string_value(json_object_get(body, "node"));
	const char *id = json_string_value(json_object_get(body, "request"));
	bool known;

	CU_ASSERT_TRUE_FATAL(node != NULL && id != NULL && asked < ASKED_MAX);
	snprintf(ids[asked], sizeof(ids[0]), "%s", id);
	snprintf(nodes[asked++], sizeof(nodes[0]), "%s", node);
	known = strcmp(node, "n9") != 0;
	json_decref(body);
	return known ? copy_reply :
	    "{\"reply\":{\"number\":4021}}";
}

/* Report at the first poll that both nodes have the model. */
static const char *
answer_look(const char *target)
{
	looks++;
	if (look_reply != NULL && looks < LOOKS_MAX)
		return look_reply;
	/* End any wait that has not given up by now. */
	if (look_reply != NULL) {
		look_status = 200;
		return "{\"nodes\":[{\"name\":\"n2\",\"drain\":\"drained\"}],"
		    "\"plans\":[{\"id\":7,\"end_ms\":1,"
		    "\"state\":\"succeeded\"}]}";
	}
	return strcmp(target, "/api/v1/models") == 0 ? "{\"models\":["
	    "{\"name\":\"m\",\"node\":\"n2\",\"backend\":\"ollama\"},"
	    "{\"name\":\"m\",\"node\":\"n3\",\"backend\":\"ollama\"}]}" :
	    "{\"plans\":[],\"transfers\":[],\"backends\":["
	    "{\"name\":\"ollama\",\"node\":\"n2\",\"kind\":\"ollama\"},"
	    "{\"name\":\"ollama\",\"node\":\"n3\",\"kind\":\"ollama\"}]}";
}

int
session_ask(struct session *session, const struct client_request *request,
    struct client_response *answer)
{
	(void)session;
	if (script != NULL && *script != NULL)
		look_reply = *script++;
	if (first_reply != NULL) {
		*answer = (struct client_response){ .status = 200,
			.type = "application/json", .body = strdup(first_reply),
			.length = strlen(first_reply) };
		first_reply = NULL;
		return 0;
	}
	*answer = (struct client_response){ .status = 200,
		.type = "application/json",
		.body = strdup(request->body == NULL ?
		    answer_look(request->target) :
		    strstr(request->body, "\"preview\"") != NULL ?
		    answer_preview(request->body) :
		    answer_copy(request->body)) };
	CU_ASSERT_PTR_NOT_NULL_FATAL(answer->body);
	answer->status = look_status;
	answer->length = strlen(answer->body);
	return 0;
}

json_t *
session_read(struct session *session, const char *target)
{
	const char *text = answer_look(target);

	(void)session;
	return look_status == 200 ? json_loads(text, 0, NULL) : NULL;
}

int
session_open(struct session *session, const struct ctl_options *options)
{
	(void)session;
	(void)options;
	return 0;
}

void
session_close(struct session *session)
{
	(void)session;
}

/* Run "model copy" with these arguments.  The request ID may be NULL. */
static int
copy(char **arguments, int count, const char *id)
{
	struct ctl_options options = { .timeout = true, .call = {
		.verb = &verbs[VERB_MODEL_COPY], .arguments = arguments,
		.count = count, .options = { [VERB_OPTION_REASON] = "a test",
		[VERB_OPTION_YES] = "", [VERB_OPTION_WAIT] = "",
		[VERB_OPTION_REQUEST] = id } } };
	struct session session = { .quiet = false };

	asked = 0;
	looks = 0;
	return perform_verb(&session, &options);
}

static void
each_node_keeps_own_request_id(void)
{
	char *both[] = { "m", "n2", "n3" }, *turned[] = { "m", "n3", "n2" };
	char first[2][80];

	CU_ASSERT_EQUAL(copy(both, 3, "x"), 0);
	CU_ASSERT_EQUAL_FATAL(asked, 2);
	CU_ASSERT_STRING_NOT_EQUAL(ids[0], ids[1]);
	memcpy(first, ids, sizeof(first));
	CU_ASSERT_EQUAL(copy(turned, 3, "x"), 0);
	CU_ASSERT_EQUAL_FATAL(asked, 2);
	CU_ASSERT_STRING_EQUAL(ids[0], first[1]);
	CU_ASSERT_STRING_EQUAL(ids[1], first[0]);
	CU_ASSERT_EQUAL(copy(both, 3, "y"), 0);
	CU_ASSERT_STRING_NOT_EQUAL(ids[0], first[0]);
	CU_ASSERT_EQUAL(copy(both, 3, NULL), 0);
	CU_ASSERT_STRING_NOT_EQUAL(ids[0], ids[1]);
	/* With a single node, the given ID is used unchanged. */
	CU_ASSERT_EQUAL(copy(both, 2, "x"), 0);
	CU_ASSERT_STRING_EQUAL(ids[0], "x");
}

static void
invalid_node_does_not_stop_wait_for_others(void)
{
	char *wrong[] = { "m", "n2", "n9", "n3" }, *none[] = { "m", "n9" };

	CU_ASSERT_EQUAL(copy(wrong, 4, NULL), CTL_EXIT_WRONG);
	CU_ASSERT_EQUAL_FATAL(asked, 3);
	CU_ASSERT_STRING_EQUAL(nodes[2], "n3");
	CU_ASSERT(looks > 0);
	CU_ASSERT_EQUAL(copy(none, 2, NULL), CTL_EXIT_WRONG);
	CU_ASSERT_EQUAL(looks, 0);
}

static void
timeout_is_reported(void)
{
	char *arguments[] = { "m", "n2" }, text[128] = "";
	int ends[2] = { -1, -1 }, saved = dup(STDERR_FILENO), status;

	CU_ASSERT_FATAL(saved != -1 && pipe(ends) == 0);
	copy_reply = "{\"reply\":{\"number\":1002},\"index\":7}";
	dup2(ends[1], STDERR_FILENO);
	status = copy(arguments, 2, NULL);
	dup2(saved, STDERR_FILENO);
	close(saved);
	close(ends[1]);
	CU_ASSERT_EQUAL(status, CTL_EXIT_TIMEOUT);
	CU_ASSERT(read(ends[0], text, sizeof(text) - 1) > 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "timed out"));
	close(ends[0]);
}

/* Wait for plan 7 on n2, while droverd keeps giving this response. */
static int
wait_despite(enum verb_id verb, long http_status, const char *reply)
{
	char *arguments[] = { "n2", "n2" };
	struct ctl_options options = { .call = { .verb = &verbs[verb],
		.arguments = arguments, .count = 2 } };
	struct session session = { .quiet = false };
	int status;

	looks = 0;
	look_reply = reply;
	look_status = http_status;
	if (verb == VERB_DRAIN)
		status = perform_wait(&session, &options);
	else if (verb == VERB_ROLLOUT)
		status = perform_wait_series(&session, &options, 7, NULL);
	else
		status = perform_wait_copies(&session, &options,
		    (const json_int_t[]){ 0, 7 });
	look_reply = NULL;
	look_status = 200;
	return status;
}

static void
refusal_ends_wait(void)
{
	static const char refusal[] = "{\"reply\":{\"number\":4002}}";

	CU_ASSERT_EQUAL(wait_despite(VERB_ROLLOUT, 401, refusal),
	    CTL_EXIT_WRONG);
	CU_ASSERT_EQUAL(wait_despite(VERB_MODEL_PULL, 401, refusal),
	    CTL_EXIT_WRONG);
	CU_ASSERT_EQUAL(wait_despite(VERB_ROLLOUT, 503, "{}"), CTL_EXIT_DONE);
}

static void
missing_object_ends_wait(void)
{
	CU_ASSERT_EQUAL(wait_despite(VERB_ROLLOUT, 404,
	    "{\"reply\":{\"number\":4021}}"), CTL_EXIT_WRONG);
	CU_ASSERT(looks > 1);
	CU_ASSERT_EQUAL(wait_despite(VERB_DRAIN, 200,
	    "{\"nodes\":[],\"state\":{}}"), CTL_EXIT_WRONG);
	/* A droverd that has not loaded its state knows no nodes yet. */
	CU_ASSERT_EQUAL(wait_despite(VERB_DRAIN, 200, "{\"nodes\":[]}"),
	    CTL_EXIT_DONE);
}

static void
typed_name_covers_one_node(void)
{
	char *arguments[] = { "m", "n2", "n3" };
	struct ctl_options options = { .call = {
		.verb = &verbs[VERB_MODEL_REMOVE], .arguments = arguments,
		.count = 3, .options[VERB_OPTION_REASON] = "a test" } };
	struct session session = { .quiet = false };

	copy_reply = "{\"reply\":{\"number\":1000}}";
	attended = true;
	asked = names_typed = 0;
	CU_ASSERT_EQUAL(perform_verb(&session, &options), 0);
	CU_ASSERT_EQUAL(names_typed, 2);

	/* The option applies to the whole command. */
	options.call.options[VERB_OPTION_FORCE] = "m";
	asked = names_typed = 0;
	CU_ASSERT_EQUAL(perform_verb(&session, &options), 0);
	CU_ASSERT_EQUAL(names_typed, 0);
	attended = false;
}

/* A benchmark continues with the next backend after a failure. */
static void
failure_is_remembered_across_outage(void)
{
	first_reply = "{\"plans\":[{\"id\":7,\"end_ms\":1,"
	    "\"state\":\"failed\",\"successor\":8}]}";
	CU_ASSERT_EQUAL(wait_despite(VERB_ROLLOUT, 503, "{}"),
	    CTL_EXIT_REFUSED);
}

#define N2(drain)	"\"nodes\":[{\"name\":\"n2\",\"drain\":\"" drain "\"}]"
#define LOADED(drain)	"{\"state\":{}," N2(drain) "}"
#define STARTING	"{" N2("in service") "}"

static int
wait_for_drain(const char *const *replies)
{
	int status;

	script = replies;
	status = wait_despite(VERB_DRAIN, 200, NULL);
	script = NULL;
	return status;
}

/* A poll may reach a droverd that has not replayed the drain yet. */
static void
restart_is_not_mistaken_for_undrain(void)
{
	static const char *const restarted[] = { LOADED("in service"),
		LOADED("draining"), STARTING, STARTING, LOADED("in service"),
		LOADED("drained"), NULL };
	static const char *const early[] = { LOADED("in service"), STARTING,
		LOADED("drained"), NULL };
	static const char *const undrained[] = { LOADED("draining"),
		LOADED("in service"), NULL };

	CU_ASSERT_EQUAL(wait_for_drain(restarted), CTL_EXIT_DONE);
	CU_ASSERT_EQUAL(wait_for_drain(early), CTL_EXIT_DONE);
	CU_ASSERT_EQUAL(wait_for_drain(undrained), CTL_EXIT_REFUSED);
}

static int capture_ends[2], capture_saved;

/* Collect what is written to a descriptor, until capture_end(). */
static void
capture_begin(int fd)
{
	fflush(NULL);
	capture_saved = dup(fd);
	CU_ASSERT_FATAL(capture_saved != -1 && pipe(capture_ends) == 0);
	dup2(capture_ends[1], fd);
	close(capture_ends[1]);
}

static const char *
capture_end(int fd)
{
	static char text[512];
	ssize_t length;

	fflush(NULL);
	dup2(capture_saved, fd);
	close(capture_saved);
	length = read(capture_ends[0], text, sizeof(text) - 1);
	close(capture_ends[0]);
	text[length > 0 ? length : 0] = '\0';
	return text;
}

static void
removal_lists_credentials_for_any_spelling(void)
{
	char *names[] = { "n4", "N4", "node/n4" };
	struct ctl_options options = { .call.count = 1 };
	struct session session = { .quiet = false };

	look_reply = "{\"keys\":[{\"name\":\"shop\",\"who\":\"root@n4\"}]}";
	looks = 0;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		options.call.arguments = &names[i];
		capture_begin(STDERR_FILENO);
		left_report(&session, &options);
		CU_ASSERT_PTR_NOT_NULL(strstr(capture_end(STDERR_FILENO),
		    "key revoke shop"));
	}
	look_reply = NULL;
}

/* droverd stops, and returns with a certificate that is not trusted. */
static int
fail_page(struct session *session, const struct ctl_options *options,
    void *place, bool waiting, size_t *count)
{
	(void)options;
	(void)place;
	*count = 0;
	if (waiting)
		return CTL_EXIT_UNAVAILABLE;
	snprintf(session->client.diagnostic,
	    sizeof(session->client.diagnostic), "bad certificate");
	return CTL_EXIT_UNTRUSTED;
}

static void
failed_reconnection_is_explained(void)
{
	struct ctl_options options = { .json = false };
	struct session session = { .quiet = false };
	int status;

	capture_begin(STDERR_FILENO);
	status = follow(&session, &options, fail_page, NULL);
	CU_ASSERT_PTR_NOT_NULL(strstr(capture_end(STDERR_FILENO),
	    "bad certificate"));
	CU_ASSERT_EQUAL(status, CTL_EXIT_UNTRUSTED);
}

static void
unknown_plan_is_refused_in_json(void)
{
	char *id = "999";
	struct ctl_options options = { .json = true, .call = {
		.verb = &verbs[VERB_APPROVE], .arguments = &id, .count = 1 } };
	struct session session = { .quiet = false };
	int status;

	first_reply = "{\"reply\":{\"number\":4021}}";
	capture_begin(STDOUT_FILENO);
	status = perform_verb(&session, &options);
	CU_ASSERT_PTR_NOT_NULL(strstr(capture_end(STDOUT_FILENO),
	    "{\"reply\":{\"number\":4021}}\n"));
	CU_ASSERT_EQUAL(status, CTL_EXIT_WRONG);
}

static const struct suite_test tests[] = {
	{ "each node keeps its own request ID",
	    each_node_keeps_own_request_id },
	{ "an invalid node does not stop the wait for others",
	    invalid_node_does_not_stop_wait_for_others },
	{ "a timeout is reported", timeout_is_reported },
	{ "a refusal ends a wait", refusal_ends_wait },
	{ "a missing object ends a wait", missing_object_ends_wait },
	{ "a typed name covers one node", typed_name_covers_one_node },
	{ "a failure is remembered across an outage",
	    failure_is_remembered_across_outage },
	{ "a restart is not mistaken for an undrain",
	    restart_is_not_mistaken_for_undrain },
	{ "a removal lists credentials for any spelling",
	    removal_lists_credentials_for_any_spelling },
	{ "a failed reconnection is explained",
	    failed_reconnection_is_explained },
	{ "an unknown plan is refused in JSON",
	    unknown_plan_is_refused_in_json },
};

SUITE_MAIN("ctl-copy", tests)
