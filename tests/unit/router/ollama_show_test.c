/* Test the response to POST /api/show for a model of a llama-server. */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "../suite.h"
#include "router/catalog/model_list.h"
#include "schedule/schedule.h"
#include "translate/ollama.h"

#define MODELS	"{\"data\":[{\"id\":\"/srv/tiny.gguf\",\"meta\":{"	\
	"\"n_ctx\":4096,\"n_ctx_train\":16384,\"n_embd\":64,"		\
	"\"n_params\":1500000000}}]}"

static json_t *
show(const char *models, const char *props, bool embeds)
{
	const struct show_facts told = { .props = props,
		.props_bytes = strlen(props), .embeds = embeds };
	json_t *entries = model_list_parse(MERGE_MODELS, SCHEDULE_LLAMA_SERVER,
	    models, strlen(models));
	char *text = translate_show(model_list_find(MERGE_MODELS, entries,
	    "tiny.gguf"), &told);
	json_t *answer = json_loads(text, 0, NULL);

	json_decref(entries);
	CU_ASSERT_PTR_NOT_NULL(answer);
	free(text);
	return answer;
}

static void
check(json_t *answer, const char *name, const char *wanted)
{
	json_t *value = json_loads(wanted, JSON_DECODE_ANY, NULL);

	CU_ASSERT_TRUE(json_equal(json_object_get(answer, name), value));
	json_decref(value);
}

static void
server_properties_reported(void)
{
	json_t *answer = show(MODELS, "{\"chat_template\":"
	    "\"{% if enable_thinking %}\",\"modalities\":{\"vision\":true},"
	    "\"chat_template_caps\":{\"supports_tools\":true}}", true);

	check(answer, "capabilities", "[\"completion\",\"embedding\","
	    "\"tools\",\"vision\",\"thinking\"]");
	check(answer, "model_info", "{\"general.architecture\":\"unknown\","
	    "\"general.parameter_count\":1500000000,"
	    "\"unknown.context_length\":4096,"
	    "\"unknown.embedding_length\":64}");
	check(answer, "parameters", "\"num_ctx                        4096\"");
	check(json_object_get(answer, "details"), "parameter_size",
	    "\"1.5B\"");
	json_decref(answer);
}

/* Some clients fail if the architecture is missing, so it is always set. */
static void
missing_properties_get_defaults(void)
{
	json_t *answer = show("", "", false);

	check(answer, "capabilities", "[\"completion\",\"tools\"]");
	check(answer, "model_info",
	    "{\"general.architecture\":\"unknown\"}");
	check(answer, "parameters", "\"\"");
	json_decref(answer);
}

/* Old servers report the context elsewhere and lack template capabilities. */
static void
reads_old_servers(void)
{
	json_t *answer = show("{\"data\":[{\"id\":\"tiny.gguf\",\"meta\":"
	    "{\"n_ctx_train\":16384}}]}", "{\"default_generation_settings\":"
	    "{\"n_ctx\":512},\"chat_template\":\"{% if tools %}\"}", false);

	check(answer, "capabilities", "[\"completion\",\"tools\"]");
	check(answer, "model_info", "{\"general.architecture\":\"unknown\","
	    "\"unknown.context_length\":512}");
	json_decref(answer);
}

static const struct suite_test tests[] = {
	{ "server properties are reported", server_properties_reported },
	{ "missing properties get defaults", missing_properties_get_defaults },
	{ "reads old servers", reads_old_servers },
};

SUITE_MAIN("router translate show", tests)
