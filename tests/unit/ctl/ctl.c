/* Check droverctl's option parsing and exit statuses. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "act.h"
#include "tests/unit/suite.h"

/* The exit status is the reply code's first digit; see exits_droverctl.def. */
static void
every_reply_has_an_exit_status(void)
{
#define REPLY(number, NAME, http, text)					\
	CU_ASSERT_TRUE((number) / 1000 == 1 ||				\
	    (number) / 1000 == CTL_EXIT_REFUSED ||			\
	    (number) / 1000 == CTL_EXIT_WRONG ||			\
	    (number) / 1000 == CTL_EXIT_UNABLE);
#include <drover/tables/replies.def>
#undef REPLY
}

/* Parse a NULL-terminated argument vector. */
static int
parsed(struct ctl_options *options, char **argv)
{
	int argc = 0;

	while (argv[argc] != NULL)
		argc++;
	return ctl_options_parse(options, argc, argv);
}

static void
options_may_precede_or_follow_verb(void)
{
	char *argv[] = { "droverctl", "-d", "/x", "ev", "--follow", "-j",
	    "-t", "0.5", NULL };
	struct ctl_options options;

	CU_ASSERT_EQUAL(parsed(&options, argv), 0);
	CU_ASSERT_PTR_EQUAL(options.call.verb, &verbs[VERB_EVENTS]);
	CU_ASSERT_STRING_EQUAL(options.place.directory, "/x");
	CU_ASSERT_PTR_NOT_NULL(options.call.options[VERB_OPTION_FOLLOW]);
	CU_ASSERT_TRUE(options.json);
	CU_ASSERT_EQUAL(options.timeout_ms, 500);
}

static int
status_of(long http, const char *type, const char *body)
{
	struct client_response answer = { .status = http, .body = (char *)body,
	    .length = strlen(body) };
	struct ctl_options options = { .call.verb = &verbs[VERB_NODES] };
	json_t *document;
	int status;

	snprintf(answer.type, sizeof(answer.type), "%s", type);
	status = act_status(&options, &answer, &document);
	json_decref(document);
	return status;
}

static void
the_status_is_the_first_digit_of_the_reply(void)
{
	static const char json[] = "application/json";

	CU_ASSERT_EQUAL(status_of(200, json,
	    "{\"reply\":{\"number\":1000}}"), CTL_EXIT_DONE);
	CU_ASSERT_EQUAL(status_of(409, json,
	    "{\"reply\":{\"number\":3001}}"), CTL_EXIT_REFUSED);
	CU_ASSERT_EQUAL(status_of(404, json,
	    "{\"reply\":{\"number\":4021}}"), CTL_EXIT_WRONG);
	CU_ASSERT_EQUAL(status_of(503, json,
	    "{\"reply\":{\"number\":5003}}"), CTL_EXIT_UNABLE);
	CU_ASSERT_EQUAL(status_of(200, json,
	    "{\"reply\":{\"number\":-3001}}"), CTL_EXIT_PROTOCOL);
	CU_ASSERT_EQUAL(status_of(200, json,
	    "{\"reply\":{\"number\":99999}}"), CTL_EXIT_PROTOCOL);
}

static void
http_status_used_without_reply_code(void)
{
	CU_ASSERT_EQUAL(status_of(200, "application/octet-stream", "x"),
	    CTL_EXIT_DONE);
	CU_ASSERT_EQUAL(status_of(404, "text/plain", ""), CTL_EXIT_WRONG);
	CU_ASSERT_EQUAL(status_of(500, "application/json", "[]"),
	    CTL_EXIT_UNABLE);
	CU_ASSERT_EQUAL(status_of(302, "text/html", ""), CTL_EXIT_PROTOCOL);
}

static const struct suite_test tests[] = {
	{ "every reply has an exit status", every_reply_has_an_exit_status },
	{ "options may precede or follow the verb",
	    options_may_precede_or_follow_verb },
	{ "the status is the first digit of the reply",
	    the_status_is_the_first_digit_of_the_reply },
	{ "the HTTP status is used without a reply code",
	    http_status_used_without_reply_code },
};

SUITE_MAIN("ctl", tests)
