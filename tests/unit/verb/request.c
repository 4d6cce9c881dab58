/* Check the translation of command lines into API requests. */
#include "request.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/util.h"
#include "query_period.h"
#include "tests/unit/suite.h"
#include "when.h"

#define WORDS_MAX	40

static char complaint[VERB_DIAGNOSTIC_BYTES];

/* A parsed command line.  Spaces separate words, and '_' is a literal space. */
struct line {
	char		 bytes[512];
	char		*words[WORDS_MAX + 1];
	int		 count;
	struct verb_call call;
};

static int
read_line(struct line *line, const char *text, const struct verb_own *own)
{
	char *save = NULL, *word, *c;
	int first;

	snprintf(line->bytes, sizeof(line->bytes), "program %s", text);
	line->count = 0;
	for (word = strtok_r(line->bytes, " ", &save);
	    word != NULL && line->count < WORDS_MAX;
	    word = strtok_r(NULL, " ", &save)) {
		for (c = word; *c != '\0'; c++)
			if (*c == '_')
				*c = ' ';
		line->words[line->count++] = word;
	}
	line->words[line->count] = NULL;
	complaint[0] = '\0';
	first = verb_read_options(&line->call, line->count, line->words, own,
	    complaint);
	return first < 0 ? first : verb_read_words(&line->call,
	    line->count - first, line->words + first, complaint);
}

static void
expect(const char *text, const char *method, const char *target,
    const char *body)
{
	struct verb_request request;
	struct line line;
	char *made;

	CU_ASSERT_EQUAL(read_line(&line, text, NULL), 0);
	CU_ASSERT_STRING_EQUAL(complaint, "");
	if (complaint[0] != '\0' || line.call.verb == NULL)
		return;
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint), 0);
	CU_ASSERT_STRING_EQUAL(complaint, "");
	if (complaint[0] != '\0')
		return;
	CU_ASSERT_STRING_EQUAL(request.method, method);
	CU_ASSERT_STRING_EQUAL(request.target, target);
	made = request.body == NULL ? NULL :
	    json_dumps(request.body, JSON_COMPACT | JSON_SORT_KEYS);
	CU_ASSERT_STRING_EQUAL(made == NULL ? "" : made, body);
	free(made);
	verb_request_release(&request);
}

static const struct { const char *line, *method, *target, *body; }
    requests[] = {
	{ "nodes", "GET", "/api/v1/nodes", "" },
	{ "fault F20", "GET", "/api/v1/faults/20", "" },
	{ "fault f20", "GET", "/api/v1/faults/20", "" },
	{ "fault right F20", "DELETE", "/api/v1/bars/20", "{}" },
	{ "plan P49", "GET", "/api/v1/plans/49", "" },
	{ "plan release P49 -r x", "POST", "/api/v1/plans/49/release",
	    "{\"reason\":\"x\"}" },
	{ "rollback r116 -r x", "POST", "/api/v1/plans/rollback",
	    "{\"reason\":\"x\",\"rollout\":116}" },
	{ "why P49", "GET", "/api/v1/plans/49/why", "" },
	{ "why F20", "GET", "/api/v1/plans/f20/why", "" },
	{ "simulate --plan P49", "GET", "/api/v1/simulate?plan=49", "" },
	{ "audit --object F20", "GET", "/api/v1/audit?object=fault%2F20", "" },
	/* Names and other IDs may look like plan or fault IDs. */
	{ "node P49", "GET", "/api/v1/nodes/P49", "" },
	{ "notes --object F20", "GET", "/api/v1/notes?object=F20", "" },
	{ "account revoke f20", "DELETE", "/api/v1/tokens/f20", "{}" },
	{ "-n n1 models", "GET", "/api/v1/models?node=n1", "" },
	{ "node a/b", "GET", "/api/v1/nodes/a%2Fb", "" },
	{ "drain n1 -r new_disk", "POST", "/api/v1/nodes/n1/drain",
	    "{\"reason\":\"new disk\"}" },
	{ "drain n1 n2 n3 -r new_disk --deadline 10m --replace",
	    "POST", "/api/v1/nodes/n1/drain",
	    "{\"also\":[\"n2\",\"n3\"],\"deadline_seconds\":600,"
	    "\"reason\":\"new disk\",\"replace\":true}" },
	{ "drain n1 --force n1 --request 7 -r why", "POST",
	    "/api/v1/nodes/n1/drain",
	    "{\"reason\":\"why\",\"request\":\"7\","
	    "\"typed\":\"n1\"}" },
	{ "drain -p n1", "POST", "/api/v1/nodes/n1/drain",
	    "{\"preview\":true,\"reason\":\"preview\"}" },
	{ "drain n1 -wy -r why", "POST", "/api/v1/nodes/n1/drain",
	    "{\"reason\":\"why\"}" },
	{ "undrain n1", "POST", "/api/v1/nodes/n1/undrain", "{}" },
	{ "undrain n1 n2", "POST", "/api/v1/nodes/n1/undrain",
	    "{\"also\":[\"n2\"]}" },
	{ "hold cluster --for 1h30m -r cooling --kind veto", "POST",
	    "/api/v1/holds", "{\"for_seconds\":5400,"
	    "\"kind\":\"veto\",\"reason\":\"cooling\","
	    "\"scope\":\"cluster\"}" },
	{ "hold n1 --for 1500ms -r why", "POST", "/api/v1/holds",
	    "{\"for_seconds\":1.5,\"reason\":\"why\","
	    "\"scope\":\"n1\"}" },
	{ "key put a --models b,c --models d_e", "PUT", "/api/v1/keys/a",
	    "{\"models\":\"b c d e\"}" },
	{ "key put a --models=", "PUT", "/api/v1/keys/a", "{\"models\":\"\"}" },
	{ "key put a --request 1790000000", "PUT", "/api/v1/keys/a",
	    "{\"request\":\"1790000000\"}" },
	{ "usage --by key --by day", "GET", "/api/v1/usage?by=key%2Cday", "" },
	/* A value may start with a dash, and an option may be abbreviated. */
	{ "release 1 --rea=--preview", "DELETE", "/api/v1/holds/1",
	    "{\"reason\":\"--preview\"}" },
	{ "release 1 -r --force_failed", "DELETE", "/api/v1/holds/1",
	    "{\"reason\":\"--force failed\"}" },
	{ "-r -5C release -- 1", "DELETE", "/api/v1/holds/1",
	    "{\"reason\":\"-5C\"}" },
	{ "holds", "GET", "/api/v1/holds", "" },
	{ "release 17", "DELETE", "/api/v1/holds/17", "{}" },
	{ "release 17 -r done", "DELETE", "/api/v1/holds/17",
	    "{\"reason\":\"done\"}" },
	{ "note n1 fan is_loud", "POST", "/api/v1/notes",
	    "{\"object\":\"n1\",\"text\":\"fan is loud\"}" },
	{ "note n1 fan", "POST", "/api/v1/notes",
	    "{\"object\":\"n1\",\"text\":\"fan\"}" },
	{ "notes --object n1", "GET", "/api/v1/notes?object=n1",
	    "" },
	{ "unnote 3", "DELETE", "/api/v1/notes/3", "{}" },
	{ "audit --actor anna --before 9 --after 2", "GET",
	    "/api/v1/audit?actor=anna&after=2&before=9", "" },
	{ "cluster", "GET", "/api/v1/cluster/status", "" },
	{ "cluster init farm", "POST", "/api/v1/cluster/init",
	    "{\"name\":\"farm\"}" },
	{ "cluster token", "POST", "/api/v1/cluster/invitations",
	    "{}" },
	{ "cluster token --expires 10m --uses 3 --plain", "POST",
	    "/api/v1/cluster/invitations",
	    "{\"expires_seconds\":600,\"plain\":true,\"uses\":3}" },
	{ "cluster tokens", "GET", "/api/v1/cluster/invitations",
	    "" },
	{ "cluster remove n1 n2", "DELETE", "/api/v1/nodes/n1",
	    "{\"also\":[\"n2\"]}" },
	{ "cluster role n1 plain", "PUT", "/api/v1/nodes/n1/seat",
	    "{\"seat\":\"plain\"}" },
	{ "cluster transfer", "POST", "/api/v1/cluster/transfer",
	    "{}" },
	{ "cluster transfer n2", "POST", "/api/v1/cluster/transfer",
	    "{\"node\":\"n2\"}" },
	{ "config set log.level debug -r why", "PUT",
	    "/api/v1/config/log.level",
	    "{\"reason\":\"why\",\"value\":\"debug\"}" },
	{ "config unset log.level", "DELETE",
	    "/api/v1/config/log.level", "{}" },
	{ "settings", "GET", "/api/v1/settings", "" },
	{ "config reload --confirm-within 60s", "POST",
	    "/api/v1/config/reload", "{\"confirm_seconds\":60}" },
	{ "config reload -p", "POST", "/api/v1/config/reload",
	    "{\"preview\":true}" },
	{ "config confirm", "POST", "/api/v1/config/confirm", "{}" },
	{ "config rollback", "POST", "/api/v1/config/rollback",
	    "{}" },
	{ "accounts", "GET", "/api/v1/accounts", "" },
	{ "account put bo operator --full-name Bo_B", "PUT",
	    "/api/v1/accounts/bo",
	    "{\"full_name\":\"Bo B\",\"role\":\"operator\"}" },
	{ "account remove bo -r left", "DELETE",
	    "/api/v1/accounts/bo", "{\"reason\":\"left\"}" },
	{ "account token bo --expires 7d", "POST",
	    "/api/v1/accounts/bo/tokens",
	    "{\"expires_seconds\":604800}" },
	{ "account revoke 5ab", "DELETE", "/api/v1/tokens/5ab",
	    "{}" },
};

static void
command_lines_become_requests(void)
{
	size_t i;

	for (i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
		expect(requests[i].line, requests[i].method, requests[i].target,
		    requests[i].body);
}

static void
errors_reported_in_one_line(void)
{
	static const struct { const char *line, *complaint; } some[] = {
		{ "", "no verb was given" },
		{ "dance", "dance: no such verb" },
		{ "node", "node: too few arguments; expected name" },
		{ "drain",
		    "drain: too few arguments; expected name [name ...]" },
		{ "note n1",
		    "note: too few arguments; expected object text ..." },
		{ "config set a",
		    "config set: too few arguments; expected name value" },
		{ "nodes n1", "nodes takes no argument" },
		{ "--jason nodes", "--jason: no such option" },
		{ "hold n1 --for", "--for: option requires an argument" },
		{ "stauts", "stauts: no such verb; did you mean status?" },
		{ "pull a", "pull: no such verb; did you mean model pull?" },
		{ "get nodes", "get: no such verb; did you mean nodes?" },
		{ "node drain n1", "node: too many arguments; expected name; "
		    "did you mean drain?" },
		{ "--dry-run drain n1",
		    "--dry-run: no such option; did you mean --preview?" },
		{ "nodes --previw", "--previw: no such option" },
		{ "drain n1 --req=1",
		    "--req: no such option; did you mean --request?" },
		{ "drain n1 -reason x",
		    "-reason: no such option; did you mean --reason?" },
		{ "drain n1 -reason=x",
		    "-reason=x: no such option; did you mean --reason=x?" },
		{ "drain n1 -xy", "-x: no such option" },
		{ "-\xc3\xa9", "-\xc3\xa9: no such option" },
		{ "drain n1 -y\xe2\x82\xacx", "-\xe2\x82\xac: no such option" },
		{ "nodes -\xc3", "-\xef\xbf\xbd: no such option" },
		{ "drain n1 --yes=no", "--yes: option takes no argument" },
		{ "rollout all --model a", "--models cannot be used with "
		    "rollout; did you mean --check-model?" },
		{ "key put a --request 60", "--request takes an ID for "
		    "retries, such as r60; did you mean --requests 60?" },
		{ "key put a --no-hosted --hosted",
		    "--hosted and --no-hosted cannot be combined" },
		{ "simulate --plan 1 --inject a@b",
		    "--plan and --inject cannot be combined" },
		{ "models -n n1 -n n2",
		    "--node was given twice, but takes only one value" },
		{ "-f nodes", "--follow/-f cannot be used with nodes" },
		{ "nodes -r why", "--reason/-r cannot be used with nodes" },
		{ "undrain n1 --force n1",
		    "--force cannot be used with undrain" },
		{ "hold n1 --for 10", "--for \"10\" has no unit; "
		    "expected a duration such as 90s, 10m, 2h or 7d" },
		{ "hold n1 --for -5s", "--for \"-5s\" is negative; "
		    "expected a duration such as 90s, 10m, 2h or 7d" },
		{ "hold n1 --for 0s", "--for \"0s\" must be greater than zero; "
		    "expected a duration such as 90s, 10m, 2h or 7d" },
		{ "hold n1 --for 5x", "--for \"5x\" has an unknown unit; "
		    "expected a duration such as 90s, 10m, 2h or 7d" },
		{ "approve F20", "approve does not accept the fault F20: "
		    "expected a plan ID" },
		{ "fault wrong p49", "fault wrong does not accept the plan "
		    "p49: expected a fault ID" },
		{ "release P49", "release does not accept the plan P49: "
		    "expected a hold ID" },
		{ "simulate --plan F20", "--plan does not accept the fault "
		    "F20: expected a plan ID" },
		{ "audit -l x", "-l \"x\" is not a whole number" },
		{ "events -s -1", "-s \"-1\" is not a whole number or a time; "
		    "expected a sequence number, " WHEN_ALLOWED },
	};
	struct line line;
	size_t i;

	for (i = 0; i < sizeof(some) / sizeof(some[0]); i++) {
		CU_ASSERT_EQUAL(read_line(&line, some[i].line, NULL),
		    -EINVAL);
		CU_ASSERT_STRING_EQUAL(complaint, some[i].complaint);
	}
}

static void
no_option_swallows_a_preview(void)
{
	static const char *const previews[] = { "--preview", "--prev",
		"--previw", "--dry-run", "-p", "-yp" };
	struct line line;
	char text[128];

	for (size_t i = 0; i < VERB_OPTIONS; i++) {
		if (verb_options[i].argument[0] == '\0')
			continue;
		for (size_t j = 0; j < ARRAY_SIZE(previews); j++) {
			snprintf(text, sizeof(text), "key put a --%s %s",
			    verb_options[i].name, previews[j]);
			CU_ASSERT_EQUAL(read_line(&line, text, NULL), -EINVAL);
			CU_ASSERT_PTR_NOT_NULL(strstr(complaint,
			    "requires an argument"));
		}
	}
	setenv("POSIXLY_CORRECT", "1", 1);
	expect("note n1 hot --preview", "POST", "/api/v1/notes",
	    "{\"object\":\"n1\",\"preview\":true,\"text\":\"hot\"}");
	unsetenv("POSIXLY_CORRECT");
}

static enum verb_option
missing(const char *text)
{
	struct line line;

	CU_ASSERT_EQUAL_FATAL(read_line(&line, text, NULL), 0);
	return verb_missing(&line.call);
}

static void
missing_options_detected_before_sending(void)
{
	struct verb_request request;
	struct line line;

	CU_ASSERT_EQUAL(missing("drain n1"), VERB_OPTION_REASON);
	CU_ASSERT_EQUAL(missing("drain -p n1"), VERB_OPTIONS);
	CU_ASSERT_EQUAL(missing("undrain n1"), VERB_OPTIONS);
	CU_ASSERT_EQUAL(missing("hold n1 -r why"), VERB_OPTION_FOR);
	CU_ASSERT_EQUAL(missing("hold n1 --for 1h"), VERB_OPTION_REASON);
	CU_ASSERT_EQUAL(missing("account token bo"), VERB_OPTION_EXPIRES);
	CU_ASSERT_EQUAL(missing("nodes"), VERB_OPTIONS);
	CU_ASSERT_EQUAL(read_line(&line, "hold n1 -r why", NULL), 0);
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint),
	    -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint,
	    "hold: --for span is missing"));
	CU_ASSERT_EQUAL(read_line(&line, "drain n1", NULL), 0);
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint),
	    -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint,
	    "drain: -r text is missing: reason"));
}

static void
each_verb_knows_required_options(void)
{
	CU_ASSERT_TRUE(verb_needs(&verbs[VERB_ACCOUNT_TOKEN],
	    VERB_OPTION_EXPIRES));
	CU_ASSERT_FALSE(verb_needs(&verbs[VERB_CLUSTER_TOKEN],
	    VERB_OPTION_EXPIRES));
	CU_ASSERT_TRUE(verb_needs(&verbs[VERB_HOLD], VERB_OPTION_REASON));
	CU_ASSERT_FALSE(verb_needs(&verbs[VERB_APPROVE], VERB_OPTION_HASH));
	CU_ASSERT_FALSE(verb_needs(&verbs[VERB_NODES], VERB_OPTION_NODE));
}

/* An option handler for a program that adds two options of its own. */
static char own_taken[64];

static int
take_own(void *context, int code, const char *value,
    char why[VERB_DIAGNOSTIC_BYTES])
{
	char *taken = context;

	if (code == 256 && strcmp(value, "bad") == 0) {
		snprintf(why, VERB_DIAGNOSTIC_BYTES, "colour bad");
		return -EINVAL;
	}
	snprintf(taken, 64, "%d %s", code, value == NULL ? "" : value);
	return 0;
}

static void
a_program_has_options_of_its_own(void)
{
	static const struct option options[] = {
		{ "json", no_argument, NULL, 'j' },
		{ "colour", required_argument, NULL, 256 },
		{ NULL, 0, NULL, 0 }
	};
	struct verb_own own = { options, take_own, own_taken };
	struct line line;

	CU_ASSERT_EQUAL(read_line(&line, "nodes -j", &own), 0);
	CU_ASSERT_STRING_EQUAL(own_taken, "106 ");
	CU_ASSERT_EQUAL(read_line(&line, "--colour red nodes", &own), 0);
	CU_ASSERT_STRING_EQUAL(own_taken, "256 red");
	CU_ASSERT_EQUAL(read_line(&line, "--colour bad nodes", &own),
	    -EINVAL);
	CU_ASSERT_STRING_EQUAL(complaint, "colour bad");
	CU_ASSERT_EQUAL(read_line(&line, "nodes -j", NULL), -EINVAL);
}

static void
words_after_two_dashes_arguments(void)
{
	expect("node -- -x", "GET", "/api/v1/nodes/-x", "");
}

static void
names_are_encoded_into_one_segment(void)
{
	char target[VERB_TARGET_BYTES], name[VERB_TARGET_BYTES];

	CU_ASSERT_EQUAL(verb_target(&verbs[VERB_NODE], "a/b?c d\r\n\xc3\xa9",
	    target), 0);
	CU_ASSERT_STRING_EQUAL(target,
	    "/api/v1/nodes/a%2Fb%3Fc%20d%0D%0A%C3%A9");
	CU_ASSERT_EQUAL(verb_target(&verbs[VERB_MODELS], NULL, target), 0);
	CU_ASSERT_EQUAL(verb_query(target, "node", "n&1"), 0);
	CU_ASSERT_EQUAL(verb_query(target, "limit", "3"), 0);
	CU_ASSERT_STRING_EQUAL(target, "/api/v1/models?node=n%261&limit=3");
	memset(name, '%', sizeof(name) - 1);
	name[sizeof(name) - 1] = '\0';
	CU_ASSERT_EQUAL(verb_target(&verbs[VERB_NODE], name, target),
	    -ENAMETOOLONG);
	memset(name, 'a', sizeof(name) - 1);
	name[sizeof(name) - 20] = '\0';
	CU_ASSERT_EQUAL(verb_target(&verbs[VERB_DRAIN], name, target),
	    -ENAMETOOLONG);
}

static void
long_value_is_named_with_its_limit(void)
{
	char value[VERB_TARGET_BYTES] = "";
	struct verb_request request;
	struct line line;

	memset(value, 'a', sizeof(value) - 1);
	CU_ASSERT_EQUAL_FATAL(read_line(&line, "key put a", NULL), 0);
	line.call.arguments = (char *[]){ value };
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint), -EINVAL);
	CU_ASSERT_STRING_EQUAL(complaint, "key put: the argument \"name\" is "
	    "too long: the API accepts at most 255 bytes");
	CU_ASSERT_EQUAL_FATAL(read_line(&line, "usage --by key", NULL), 0);
	line.call.options[VERB_OPTION_BY] = value;
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint), -EINVAL);
	CU_ASSERT_STRING_EQUAL(complaint, "usage: --by is too long: the "
	    "request's URL can have at most 2047 bytes");
}

static void
text_that_is_not_utf_8_is_refused(void)
{
	struct verb_request request;
	struct line line;

	CU_ASSERT_EQUAL(read_line(&line, "undrain n1 -r \xff\xfe", NULL), 0);
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint),
	    -EINVAL);
	CU_ASSERT_STRING_EQUAL(complaint, "reason is not valid UTF-8");
	CU_ASSERT_EQUAL(read_line(&line, "undrain n1 \xff", NULL), 0);
	CU_ASSERT_EQUAL(verb_request(&request, &line.call, complaint),
	    -EINVAL);
}

static void
request_ids_unique(void)
{
	char one[VERB_ID_BYTES], other[VERB_ID_BYTES];

	CU_ASSERT_EQUAL(verb_new_id(one), 0);
	CU_ASSERT_EQUAL(verb_new_id(other), 0);
	CU_ASSERT_EQUAL(strlen(one), VERB_ID_BYTES - 1);
	CU_ASSERT_STRING_NOT_EQUAL(one, other);
}

static void
periods_are_resolved_in_the_local_zone(void)
{
	/* 2026-11-20T23:30:00Z */
	const int64_t now_ns = INT64_C(1795217400) * NS_PER_S;
	static const char *const cases[][3] = {
		{ "CET-1", "requests --since 00:20 --until 00:40",
		    "?since=%401795216800&until=%401795218000" },
		{ "CET-1", "requests --since 2h --until 2026-11-20",
		    "?since=2h&until=%401795215599" },
		{ "CET-1", "usage --since today",
		    "?since=%401795215600&period=hour" },
		{ "IST-5:30", "usage --since yesterday --until yesterday",
		    "?since=%401795113000&until=%401795199399&period=minute" },
		{ "CET-1", "usage --since 2026-10 --until yesterday",
		    "?since=2026-10&until=2026-11-20" },
		{ "CET-1", "usage --since today --by day",
		    "?since=2026-11-20" },
		{ "CET-1", "usage --since 2026-11-21 --by hour",
		    "?since=%401795215600" },
	};
	char target[VERB_TARGET_BYTES];
	struct line line;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		setenv("TZ", cases[i][0], 1);
		tzset();
		target[0] = '\0';
		CU_ASSERT_EQUAL_FATAL(read_line(&line, cases[i][1], NULL), 0);
		CU_ASSERT_EQUAL(query_period_add(target, &line.call, now_ns),
		    0);
		CU_ASSERT_STRING_EQUAL(target, cases[i][2]);
	}
	setenv("TZ", "UTC0", 1);
	tzset();
}

static bool
splits_day(const char *command)
{
	struct line line;

	CU_ASSERT_EQUAL_FATAL(read_line(&line, command, NULL), 0);
	return query_period_splits_day(&line.call);
}

static void
parts_of_a_day_are_recognized(void)
{
	CU_ASSERT(splits_day("usage --since 2m"));
	CU_ASSERT(splits_day("usage --since today --until 00:20"));
	CU_ASSERT_FALSE(splits_day("usage --since 7d --until now"));
	CU_ASSERT_FALSE(splits_day("usage --since 2026-11 --until today"));
}

static const struct suite_test tests[] = {
	{ "periods are resolved in the local zone",
	    periods_are_resolved_in_the_local_zone },
	{ "parts of a day are recognized", parts_of_a_day_are_recognized },
	{ "command lines become requests", command_lines_become_requests },
	{ "no option swallows a preview", no_option_swallows_a_preview },
	{ "errors are reported in one line", errors_reported_in_one_line },
	{ "missing options are detected before sending",
	    missing_options_detected_before_sending },
	{ "each verb knows its required options",
	    each_verb_knows_required_options },
	{ "a program has options of its own",
	    a_program_has_options_of_its_own },
	{ "words after two dashes are arguments",
	    words_after_two_dashes_arguments },
	{ "names are encoded into one segment",
	    names_are_encoded_into_one_segment },
	{ "a long value is named with its limit",
	    long_value_is_named_with_its_limit },
	{ "text that is not UTF-8 is refused",
	    text_that_is_not_utf_8_is_refused },
	{ "request IDs are unique", request_ids_unique },
};

SUITE_MAIN("verb-request", tests)
