/* Check how droverctl formats API responses as tables and text. */
#include "answer.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>

#include "field.h"
#include "list.h"
#include "perform.h"
#include "tests/unit/suite.h"

#define REPLACEMENT	"\xef\xbf\xbd"

static char *output;

/*
 * Print a JSON value and return the text, which is valid until the next call.
 */
static const char *
printed(void (*print)(FILE *, const json_t *), const char *text)
{
	json_t *value = json_loads(text, JSON_DECODE_ANY, NULL);
	size_t length = 0;
	FILE *stream;

	CU_ASSERT_PTR_NOT_NULL(value);
	free(output);
	stream = open_memstream(&output, &length);
	print(stream, value);
	fclose(stream);
	json_decref(value);
	return output;
}

static void
models(FILE *stream, const json_t *rows)
{
	show_table(stream, "model", rows);
}

static void
backends(FILE *stream, const json_t *answer)
{
	(void)answer_print(VERB_BACKENDS, stream, answer);
}

static void
odd_server_version_is_marked(void)
{
	const char *text = printed(backends, "{\"backends\":["
	    "{\"kind\":\"ollama\",\"version\":\"0.9.1\"},"
	    "{\"kind\":\"ollama\",\"version\":\"0.8.0\"},"
	    "{\"kind\":\"vllm\",\"version\":\"0.7.0\"},"
	    "{\"kind\":\"ollama\",\"version\":\"0.9.1\"}]}");

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "!0.8.0"));
	CU_ASSERT_PTR_EQUAL(strchr(text, '!'), strrchr(text, '!'));
}

static void
processes(FILE *stream, const json_t *rows)
{
	show_table(stream, "process", rows);
}

static void
node(FILE *stream, const json_t *row)
{
	show_row(stream, "node", row);
}

static void
rows_are_aligned_and_rounded(void)
{
	CU_ASSERT_STRING_EQUAL(printed(models,
	    "[{\"name\":\"llama3:8b\",\"state\":\"loaded\",\"size\":4e9,"
	    "\"context\":8192,\"backend\":\"gpt\",\"new\":1},"
	    "{\"name\":\"\u6771\",\"state\":\"stored\",\"size\":null,"
	    "\"backend\":\"\"}]"),
	    "MODEL      backend  state   size  context\n"
	    "llama3:8b  gpt      loaded  3.7G     8192\n"
	    "\u6771         -        stored     -        -\n");
}

static void
absent_columns_are_left_out(void)
{
	CU_ASSERT_STRING_EQUAL(printed(processes,
	    "[{\"name\":\"core\",\"pid\":123456,\"message\":\"\","
	    "\"started\":1763683200000000000,\"cpu\":0}]"),
	    "PROCESS     pid  started               cpu\n"
	    "core     123456  2025-11-21T00:00:00Z  0.0\n");
}

static void
empty_table_has_heading(void)
{
	CU_ASSERT_STRING_EQUAL(printed(processes, "[]"),
	    "PROCESS  node  state  pid  started  restarts  cpu  memory  "
	    "message\n");
}

static void
single_row_shows_values_and_units(void)
{
	CU_ASSERT_STRING_EQUAL(printed(node,
	    "{\"name\":\"n1\",\"cpu_busy\":12.345678,\"load1\":null,"
	    "\"cpus\":2,\"unheard_of\":7}"),
	    "  name                     n1\n"
	    "  cpu_busy                 12.3 percent\n"
	    "  load1                    -\n"
	    "  cpus                     2\n"
	    "  unheard_of               7\n");
}

static void
nested_members_use_dotted_names(void)
{
	CU_ASSERT_STRING_EQUAL(printed(show_object,
	    "{\"api\":1,\"caller\":{\"uid\":0,\"role\":\"admin\"},"
	    "\"ok\":true,\"list\":[1,2]}"),
	    "api                        1\n"
	    "caller.uid                 0\n"
	    "caller.role                admin\n"
	    "ok                         yes\n"
	    "list                       2 entries\n");
}

static void
hostile_text_sanitized(void)
{
	CU_ASSERT_STRING_EQUAL(printed(show_object,
	    "{\"a\\u001b\":\"b\\u009b\\nc\\u202e\"}"),
	    "a" REPLACEMENT "                         b" REPLACEMENT
	    REPLACEMENT "c" REPLACEMENT "\n");
	CU_ASSERT_PTR_NULL(strchr(printed(show_event,
	    "{\"time\":\"\\u001b\",\"object\":\"\\u001b\"}"), '\033'));
}

static void
unexpected_responses_handled_safely(void)
{
	static const char *const odd[] = { "null", "[]", "{}", "7",
		"{\"tables\":7,\"writer\":{\"pid\":[]}}",
		"{\"tables\":{\"node\":[7,null,[],{\"name\":{}}]}}",
		"{\"node\":[],\"devices\":{},\"models\":[[[]]]}" };
	size_t i;

	for (i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
		printed(show_status, odd[i]);
		printed(show_node, odd[i]);
		printed(show_object, odd[i]);
		printed(show_event, odd[i]);
		printed(models, odd[i]);
	}
	CU_PASS("it is still here");
}

static void
text(FILE *stream, const json_t *string)
{
	show_text(stream, json_string_value(string));
}

static void
text_keeps_its_lines(void)
{
	CU_ASSERT_STRING_EQUAL(printed(text, "\"a: 1\\n\\n  b: 2\""),
	    "a: 1\n\n  b: 2\n");
	CU_ASSERT_STRING_EQUAL(printed(text, "\"a\\tb\\r\\n\""),
	    "a" REPLACEMENT "b" REPLACEMENT "\n");
}

static void
long_line_wraps_between_characters(void)
{
	char json[4200];

	snprintf(json, sizeof(json), "\"%4094s\\u00e9\"", "");
	CU_ASSERT_STRING_EQUAL(printed(text, json) + 4094, "\n\xc3\xa9\n");
}

/* Every column in shown.def must exist. */
static void
every_column_that_is_shown_is_known(void)
{
#define SHOWN(table, column)						\
	if (strcmp(table, "metric") != 0)				\
		CU_ASSERT_PTR_NOT_NULL(field_find(table, column));
#include <drover/tables/shown.def>
#undef SHOWN
}

static void
why_names_plan_and_severity(void)
{
	const char *text = printed(list_why, "{\"last_plan\":11,"
	    "\"input\":{\"rows\":{\"fault\":[{\"severity\":2}]}}}");

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "latest plan is P11\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "severity minor,"));
}

static void
approval_shows_impact_of_cleanup(void)
{
	CU_ASSERT_STRING_EQUAL(printed(report_cleanup,
	    "{\"plans\":[{\"strategy\":\"disk.clean\"}],"
	    "\"impact\":{\"text\":\"frees too little\"}}"),
	    "impact: frees too little\n");
	CU_ASSERT_STRING_EQUAL(printed(report_cleanup,
	    "{\"plans\":[{\"strategy\":\"watch\"}],"
	    "\"impact\":{\"text\":\"none\"}}"), "");
}

static void
forecasts(FILE *stream, const json_t *response)
{
	(void)answer_print(VERB_RISKS, stream, response);
	(void)answer_print(VERB_ACCURACY, stream, response);
}

static void
empty_forecasts_say_what_to_expect(void)
{
	const char *text = printed(forecasts, "{}");

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "2 % per week"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "drover-predictions(7)"));
}

static void
long_text_shown_in_full(void)
{
	char object[1100];

	snprintf(object, sizeof(object), "{\"a\":\"%01021dend\"}", 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(show_object, object), "0end\n"));
}

static void
card_states_only_what_is_known(void)
{
	printed(list_cards, "{\"cards\":[{\"context\":512,\"cut_chats\":2,"
	    "\"context_source\":\"model\","
	    "\"reloads\":[{\"cause\":\"unknown\",\"count\":9}]}]}");
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "512 (the model's maximum)"));
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "at least 2 chats were cut"));
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "9 for an unknown reason"));
	printed(list_cards, "{\"cards\":[{\"memory\":{\"gpu_context\":0},"
	    "\"fit\":{\"text\":\"It may fit.\"}}]}");
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "Next load It may fit.\n"));
	CU_ASSERT_PTR_NULL(strstr(output, "this GPU"));
}

static const struct suite_test tests[] = {
	{ "a card states only what is known", card_states_only_what_is_known },
	{ "a long line wraps between characters",
	    long_line_wraps_between_characters },
	{ "a long text is shown in full", long_text_shown_in_full },
	{ "empty forecasts say what to expect",
	    empty_forecasts_say_what_to_expect },
	{ "an approval shows the impact of a cleanup",
	    approval_shows_impact_of_cleanup },
	{ "why names the plan and the severity",
	    why_names_plan_and_severity },
	{ "rows are aligned and rounded", rows_are_aligned_and_rounded },
	{ "absent columns are left out", absent_columns_are_left_out },
	{ "an empty table has a heading", empty_table_has_heading },
	{ "a single row shows values and units",
	    single_row_shows_values_and_units },
	{ "nested members use dotted names", nested_members_use_dotted_names },
	{ "hostile text is sanitized", hostile_text_sanitized },
	{ "unexpected responses are handled safely",
	    unexpected_responses_handled_safely },
	{ "an odd server version is marked", odd_server_version_is_marked },
	{ "text keeps its lines", text_keeps_its_lines },
	{ "every column that is shown is known",
	    every_column_that_is_shown_is_known },
};

int
main(int argc, char **argv)
{
	int status;

	setlocale(LC_CTYPE, "C.UTF-8");
	status = suite_run("ctl-show", tests,
	    sizeof(tests) / sizeof(tests[0]), argc, argv);
	free(output);
	return status;
}
