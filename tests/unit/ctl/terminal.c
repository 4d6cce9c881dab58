/* Check the tables that droverctl prints on a terminal. */
#include <locale.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "answer.h"
#include "server_help.h"
#include "summary.h"
#include "tests/unit/suite.h"
#include "text.h"
#include "when.h"

#define REQUESTS	"{\"requests\":["				\
	"{\"id\":\"n1-d6b3a57bf0001\",\"state\":\"done\",\"status\":200,"\
	"\"model\":\"qwen3:14b\",\"backend\":\"ollama\","		\
	"\"backend_node\":\"n1\",\"key\":\"192.168.1.23\",\"ttft\":412,"\
	"\"duration\":15909,\"tokens\":602,\"why\":\"direct request\"},"\
	"{\"id\":\"n1-d6b3a57bf0002\",\"state\":\"refused\",\"status\":400," \
	"\"model\":\"gemma3\",\"backend\":\"ollama\","			\
	"\"backend_node\":\"n1\",\"key\":\"127.0.0.1\",\"duration\":30,"\
	"\"why\":\"the prompt has 20111 tokens, but the context holds only " \
	"8192\"}]}"

static char output[8192];

/* Return what a terminal of this width receives, until the next call. */
static const char *
print_on_terminal(int width, enum verb_id verb, const char *json)
{
	json_t *response = json_loads(json, 0, NULL);
	struct winsize size = { .ws_col = (unsigned short)width };
	struct termios raw = { .c_iflag = 0 };
	size_t length = 0;
	int master, slave;
	ssize_t count;
	FILE *stream;

	CU_ASSERT_PTR_NOT_NULL_FATAL(response);
	cfmakeraw(&raw);
	CU_ASSERT_EQUAL_FATAL(openpty(&master, &slave, NULL, &raw, &size), 0);
	stream = fdopen(slave, "w");
	if (verb == VERB_STATUS)
		summary_print_status(stream, response, width);
	else
		CU_ASSERT(answer_print(verb, stream, response));
	fclose(stream);
	while ((count = read(master, output + length,
	    sizeof(output) - 1 - length)) > 0)
		length += (size_t)count;
	output[length] = '\0';
	close(master);
	json_decref(response);
	return output;
}

static void
check_text(const char *text, const char *expected)
{
	if (strcmp(text, expected) != 0)
		fprintf(stderr, "printed:\n%s", text);
	CU_ASSERT_STRING_EQUAL(text, expected);
}

static void
id_yields_to_reason(void)
{
	check_text(print_on_terminal(80, VERB_REQUESTS, REQUESTS),
	    "state    model      client        first    took  tokens\n"
	    "done     qwen3:14b  192.168.1.23  412ms  15.91s     602\n"
	    "refused  gemma3     127.0.0.1         -    30ms       -\n"
	    "    the prompt has 20111 tokens, but the context holds only 8192\n"
	    "(all: backend ollama, node n1; no room for: id, HTTP)\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(print_on_terminal(100, VERB_REQUESTS,
	    REQUESTS), "-  the prompt has 20111 tokens, but the\n   "));
	CU_ASSERT_PTR_NOT_NULL(strstr(print_on_terminal(160, VERB_REQUESTS,
	    REQUESTS), "\nn1-d6b3a57bf0002  refused   400  gemma3 "));
}

static void
every_width_fits_and_keeps_the_reason(void)
{
	char *line, *rest;

	for (int width = 30; width <= 160; width++) {
		(void)print_on_terminal(width, VERB_REQUESTS, REQUESTS);
		CU_ASSERT_PTR_NOT_NULL(strstr(output, "20111"));
		CU_ASSERT_PTR_NOT_NULL(strstr(output, "8192\n"));
		for (rest = output; (line = strsep(&rest, "\n")) != NULL;)
			CU_ASSERT(text_columns(line, false) <= width);
	}
}

static void
plan_summary_omits_routing(void)
{
	CU_ASSERT_PTR_NOT_NULL(strstr(print_on_terminal(80, VERB_PLAN,
	    "{\"plans\":[{\"id\":7,\"state\":\"proposed\","
	    "\"strategy\":\"backend.restart\",\"target\":\"n1/a\"}],"
	    "\"steps\":[{\"operation\":\"quarantine\",\"target\":\"n1/a\"},"
	    "{\"operation\":\"backend.restart\",\"target\":\"n1/a\"}]}"),
	    "action: restart n1/a"));
}

static void
cost_outlasts_latency(void)
{
#define MONTH	"{\"month\":\"2026-11\",\"requests\":5,\"errors\":0,"	\
	"\"prompt_tokens\":9,\"output_tokens\":9,\"ttft_ms\":9.5,"	\
	"\"duration_ms\":99.5,\"estimated_wh\":590.0,\"gpu_ms\":900,"	\
	"\"estimated_cost\":0.177,\"abandoned\":0,\"cached\":0}"
	(void)print_on_terminal(80, VERB_USAGE, "{\"by\":[\"month\"],"
	    "\"usage\":[" MONTH "],\"total\":" MONTH "}");
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "out  est. Wh  est. cost"));
}

static void
figures_have_units(void)
{
	check_text(print_on_terminal(80, VERB_NODES, "{\"nodes\":[{\"name\":"
	    "\"n1\",\"state\":\"up\",\"severity\":\"info\",\"cpu_busy\":12.3,"
	    "\"gpu_busy\":null,\"tokens\":62}]}"),
	    "NODE  state  CPU  tokens/s\n"
	    "n1    up     12%        62\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(print_on_terminal(80, VERB_USAGE,
	    "{\"by\":[\"key\"],\"usage\":[{\"key\":\"a\",\"ttft_ms\":1500}]}"),
	    "KEY  first token\na          1.50s\n"));
}

static bool
has_note(const char *members)
{
	char json[256];

	snprintf(json, sizeof(json), "{\"by\":[\"client\"],\"usage\":[{"
	    "\"client\":\"a\",\"requests\":10,\"prompt_tokens\":180000,"
	    "\"cached_percent\":12.9%s}]}", members);
	return strstr(print_on_terminal(80, VERB_USAGE, json), "sends") != NULL;
}

static void
only_long_uncached_prompts_are_noted(void)
{
	CU_ASSERT(has_note(""));
	CU_ASSERT_PTR_NOT_NULL(strstr(print_on_terminal(200, VERB_USAGE,
	    "{\"by\":[\"client\"],\"total\":{\"cached_percent\":55.6},"
	    "\"usage\":[{\"client\":\"a\",\"cached_percent\":55.6}]}"), "56%"));
	CU_ASSERT_FALSE(has_note(",\"cached_percent\":50"));
	CU_ASSERT_FALSE(has_note(",\"requests\":4"));
	CU_ASSERT_FALSE(has_note(",\"requests\":46"));
	CU_ASSERT_FALSE(has_note(",\"unmetered\":1"));
	CU_ASSERT_FALSE(has_note(",\"prompt_tokens\":null"));
}

static void
times_are_local(void)
{
	char json[160];

	setenv("TZ", "JST-9", 1);
	check_text(print_on_terminal(80, VERB_NOTES, "{\"notes\":[{\"id\":7,"
	    "\"wall_ms\":1577826000000,\"text\":\"\\u001b[2J\"}]}"),
	    "NOTE  when JST    text\n"
	    "7     2020-01-01  \xef\xbf\xbd[2J\n");
	snprintf(json, sizeof(json), "{\"notes\":[{\"wall_ms\":%lld}]}",
	    (long long)INT64_MAX);
	CU_ASSERT_STRING_EQUAL(print_on_terminal(80, VERB_NOTES, json), "");
	unsetenv("TZ");
}

static void
status_says_how_to_add_a_server(void)
{
	const char *text = print_on_terminal(80, VERB_STATUS, "{\"tables\":{"
	    "\"node\":[{\"name\":\"n1\",\"state\":\"up\"}],"
	    "\"process\":[{\"name\":\"core\",\"state\":\"up\"}]}}");

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "no model server was found\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "11434"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "droverctl host add"));
	CU_ASSERT_PTR_NULL(strstr(text, "PROCESS"));
	text = print_on_terminal(80, VERB_STATUS, "{\"tables\":{"
	    "\"node\":[{\"name\":\"n1\",\"state\":\"up\"}],"
	    "\"backend\":[{\"name\":\"ollama\",\"state\":\"down\"}],"
	    "\"process\":[{\"name\":\"core\",\"state\":\"hung\"}]}}");
	CU_ASSERT_PTR_NULL(strstr(text, "no model server"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "PROCESS"));
}

static void
addresses_are_recognized(void)
{
	CU_ASSERT(server_help_is_address("localhost"));
	CU_ASSERT(server_help_is_address("192.168.1.20"));
	CU_ASSERT(server_help_is_address("gpu:11434"));
	CU_ASSERT(server_help_is_address("[::1]:11434/v1"));
	CU_ASSERT(server_help_is_address("http://gpu"));
	CU_ASSERT_FALSE(server_help_is_address("incident.tar"));
	CU_ASSERT_FALSE(server_help_is_address("qwen3:14b"));
	CU_ASSERT_FALSE(server_help_is_address("gpu:"));
	CU_ASSERT_FALSE(server_help_is_address("logs/14:30"));
}

static void
future_time_has_its_year(void)
{
	long long until_s = (long long)time(NULL) + 3 * 86400LL;
	char json[128], date[WHEN_BYTES];

	snprintf(json, sizeof(json), "{\"holds\":[{\"until\":%lld000000000}]}",
	    until_s);
	CU_ASSERT_PTR_NOT_NULL(strstr(print_on_terminal(120, VERB_HOLDS, json),
	    when_format_bare(date, when_local, "%F", until_s)));
}

static void
estimates_and_unknown_results_are_marked(void)
{
	CU_ASSERT_STRING_EQUAL(print_on_terminal(80, VERB_REQUESTS,
	    "{\"requests\":[{\"id\":\"a\",\"state\":\"unknown\",\"tokens\":8,"
	    "\"status\":0,\"estimated\":\"yes\"}]}"), "id  state  tokens\n"
	    "a   ended      ~8\n");
}

static const struct suite_test tests[] = {
	{ "estimates and unknown results are marked",
	    estimates_and_unknown_results_are_marked },
	{ "a future time has its year",
	    future_time_has_its_year },
	{ "a plan's summary omits the routing", plan_summary_omits_routing },
	{ "an ID yields to a reason", id_yields_to_reason },
	{ "every width fits and keeps the reason",
	    every_width_fits_and_keeps_the_reason },
	{ "the cost outlasts the latency", cost_outlasts_latency },
	{ "figures have units", figures_have_units },
	{ "only long, uncached prompts are noted",
	    only_long_uncached_prompts_are_noted },
	{ "times are local", times_are_local },
	{ "status says how to add a server", status_says_how_to_add_a_server },
	{ "addresses are recognized", addresses_are_recognized },
};

int
main(int argc, char **argv)
{
	setlocale(LC_CTYPE, "C.UTF-8");
	return suite_run("ctl-terminal", tests,
	    sizeof(tests) / sizeof(tests[0]), argc, argv);
}
