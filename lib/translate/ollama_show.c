/*
 * Builds Ollama's response to POST /api/show from what a llama-server reports.
 * Does no I/O.
 */

#include <jansson.h>

#include "backend/backend_json.h"
#include "backend/backend_llama.h"
#include "lib/json_get.h"
#include "protocol/json_output.h"
#include "translate/ollama.h"

/*
 * Keys in model_info start with the architecture, which llama-server does not
 * report.  Clients read "general.architecture" and use it as the prefix.
 */
#define ARCHITECTURE	"unknown"

static json_int_t
number_of(const json_t *object, const char *name)
{
	double amount = backend_json_amount(object, name);

	return amount > 0 && amount < 1e18 ? (json_int_t)amount : 0;
}

/*
 * Return the context available to one request, which may be less than the
 * trained size.
 */
static json_int_t
context_of(const json_t *entry, const json_t *props)
{
	const json_t *meta = json_object_get(entry, "meta");
	json_int_t trained = number_of(meta, "n_ctx_train");
	json_int_t given = number_of(meta, "n_ctx");

	/* vLLM and SGLang */
	if (given == 0)
		given = number_of(entry, "max_model_len");
	if (given == 0)
		given = number_of(json_object_get(props,
		    "default_generation_settings"), "n_ctx");
	return given == 0 || (trained > 0 && trained < given) ? trained : given;
}

static void
add_number(json_t *to, const char *name, json_int_t number)
{
	if (number > 0)
		json_object_set_new(to, name, json_integer(number));
}

static json_t *
info_of(const json_t *entry, const json_t *props)
{
	const json_t *meta = json_object_get(entry, "meta");
	json_t *info = json_pack("{s:s}", "general.architecture", ARCHITECTURE);

	add_number(info, "general.parameter_count", number_of(meta,
	    "n_params"));
	add_number(info, ARCHITECTURE ".context_length", context_of(entry,
	    props));
	add_number(info, ARCHITECTURE ".embedding_length", number_of(meta,
	    "n_embd"));
	add_number(info, ARCHITECTURE ".vocab_size", number_of(meta,
	    "n_vocab"));
	return info;
}

/*
 * Clients send no tools unless they are listed, so list them for a server that
 * does not say.  It rejects them itself if necessary.
 */
static json_t *
capabilities_of(const struct show_facts *facts)
{
	json_t *capabilities = json_pack("[s]", "completion");
	struct llama_props props;
	unsigned int supports;

	(void)llama_parse_props(facts->props, facts->props_bytes, &props);
	supports = (facts->supports & ~props.unsupported) | props.supports |
	    (MODEL_TOOLS & ~(facts->unsupported | props.unsupported));
	if (facts->embeds || (supports & MODEL_EMBEDDING) != 0)
		json_array_append_new(capabilities, json_string("embedding"));
	if ((supports & MODEL_TOOLS) != 0)
		json_array_append_new(capabilities, json_string("tools"));
	if ((supports & MODEL_VISION) != 0)
		json_array_append_new(capabilities, json_string("vision"));
	if ((supports & MODEL_THINKING) != 0)
		json_array_append_new(capabilities, json_string("thinking"));
	return capabilities;
}

/* Format the parameters as in a Modelfile. */
static json_t *
parameters_of(json_int_t context)
{
	return context == 0 ? json_string("") : json_sprintf("%-30s %lld",
	    "num_ctx", (long long)context);
}

static json_t *
details_of(const json_t *entry)
{
	struct backend_model model;

	llama_parse_model(&model, entry);
	return json_pack("{s:s, s:s, s:s, s:[], s:s, s:s}", "parent_model",
	    "", "format", llama_model_format(entry), "family", "", "families",
	    "parameter_size", model.parameters, "quantization_level",
	    "unknown");
}

char *
translate_show(const json_t *entry, const struct show_facts *facts)
{
	json_t *props = backend_json_parse(facts->props, facts->props_bytes);
	json_t *response = json_pack("{s:o, s:s, s:o, s:o, s:o}", "parameters",
	    parameters_of(context_of(entry, props)), "template",
	    json_get_text(props, "chat_template"), "details", details_of(entry),
	    "model_info", info_of(entry, props), "capabilities",
	    capabilities_of(facts));

	json_decref(props);
	return json_output_text(response);
}
