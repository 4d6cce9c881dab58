#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "backend/backend_json.h"
#include "backend/backend_llama.h"
#include "config/backend_kind.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"

int
llama_parse_health(const char *body, size_t length)
{
	json_t *root = backend_json_parse(body, length);
	/* Old versions send "no slot available" or "error" besides "ok". */
	int error = json_get_string(root, "status") != NULL ? 0 : -EBADMSG;

	json_decref(root);
	return error;
}

/*
 * llama-server and vLLM send {"error":{"message":TEXT}}, Ollama sends
 * {"error":TEXT} and SGLang sends {"object":"error","message":TEXT}.
 */
void
llama_parse_error(const char *body, size_t length, char *message, size_t size)
{
	json_t *root = backend_json_parse(body, length);

	backend_json_text(json_object_get(root, "error"), "message", message,
	    size);
	if (message[0] == '\0')
		backend_json_text(root, "error", message, size);
	if (message[0] == '\0')
		backend_json_text(root, "message", message, size);
	json_decref(root);
}

const char *
llama_model_format(const json_t *entry)
{
	const struct backend_traits *traits = backend_traits(
	    backend_kind_of_owner(json_get_text(entry, "owned_by")));

	return traits->gguf ||
	    strcasestr(json_get_text(entry, "id"), "gguf") != NULL ?
	    "gguf" : "";
}

/* Versions before mid-2024 send {"status":"loading model"}. */
bool
llama_is_loading(const char *body, size_t length)
{
	json_t *root = backend_json_parse(body, length);
	char message[64];
	bool loading;

	backend_json_text(root, "status", message, sizeof(message));
	json_decref(root);
	loading = strcasecmp(message, "loading model") == 0;
	llama_parse_error(body, length, message, sizeof(message));
	return loading || strcasecmp(message, "Loading model") == 0;
}

static int64_t
integer(const json_t *object, const char *key, int64_t otherwise)
{
	const json_t *value = json_object_get(object, key);

	return json_is_integer(value) ? json_integer_value(value) : otherwise;
}

/* Versions before late 2024 send state 1 instead of is_processing. */
static bool
slot_busy(const json_t *entry)
{
	const json_t *processing = json_object_get(entry, "is_processing");

	if (json_is_boolean(processing))
		return json_is_true(processing);
	return integer(entry, "state", 0) != 0;
}

/* next_token is an object or, since 2025, an array of one object. */
static double
slot_decoded(const json_t *entry)
{
	const json_t *next = json_object_get(entry, "next_token");
	double decoded;

	if (json_is_array(next))
		next = json_array_get(next, 0);
	decoded = backend_json_amount(next, "n_decoded");
	return isnan(decoded) ? backend_json_amount(entry, "n_decoded") :
	    decoded;
}

static void
parse_slot(struct llama_slot *slot, const json_t *entry)
{
	slot->id = integer(entry, "id", -1);
	slot->task = integer(entry, "id_task", integer(entry, "task_id", -1));
	slot->busy = slot_busy(entry);
	slot->decoded = slot_decoded(entry);
	slot->context = backend_json_amount(entry, "n_ctx");
	slot->used = backend_json_amount(entry, "n_prompt_tokens");
	slot->processed = backend_json_amount(entry,
	    "n_prompt_tokens_processed");
}

int
llama_parse_slots(const char *body, size_t length, struct llama_slots *slots)
{
	json_t *root = backend_json_parse(body, length), *entry;
	int error = json_is_array(root) ? 0 : -EBADMSG;
	size_t i;

	slots->count = 0;
	slots->seen = 0;
	slots->busy = 0;
	json_array_foreach(root, i, entry) {
		if (!json_is_object(entry)) {
			error = -EBADMSG;
			break;
		}
		slots->seen++;
		slots->busy += slot_busy(entry);
		if (slots->count < LLAMA_SLOTS_MAX)
			parse_slot(&slots->slot[slots->count++], entry);
	}
	json_decref(root);
	return error;
}

/* Format a parameter count as Ollama does, for example "8.0B". */
static void
format_parameters(char *text, size_t size, double count)
{
	if (!(count >= 1) || count > 1e15)
		text[0] = '\0';
	else if (count >= 1e9)
		str_fmt(text, size, "%.1fB", count / 1e9);
	else if (count >= 1e6)
		str_fmt(text, size, "%.1fM", count / 1e6);
	else
		str_fmt(text, size, "%.1fK", count / 1e3);
}

enum drover_model_state
llama_model_state(const json_t *entry)
{
	const char *value = json_get_string(json_object_get(entry, "status"),
	    "value");

	/* A server that reports no status has loaded the models it lists. */
	if (value == NULL || strcmp(value, "loaded") == 0)
		return DROVER_MODEL_STATE_LOADED;
	return strcmp(value, "loading") == 0 ? DROVER_MODEL_STATE_LOADING :
	    DROVER_MODEL_STATE_STORED;
}

/*
 * llama-server names a model that has no alias by its path, and accepts any
 * name in requests.  The router also uses this parser for the model lists of
 * other servers, which need the whole id even if it is a path.
 */
static void
parse_model_name(struct backend_model *model, const json_t *entry)
{
	char id[1024], owner[16];

	backend_model_set_name(model, entry, "id");
	backend_json_text(entry, "id", id, sizeof(id));
	backend_json_text(entry, "owned_by", owner, sizeof(owner));
	if (id[0] == '/' && strrchr(id, '/')[1] != '\0' &&
	    strlen(strrchr(id, '/') + 1) < sizeof(model->id) &&
	    (strcmp(owner, "llamacpp") == 0 ||
	    (owner[0] == '\0' && json_object_get(entry, "meta") != NULL))) {
		str_set(model->id, sizeof(model->id), strrchr(id, '/') + 1);
		model_name_shorten(model->name, model->id);
	}
}

void
llama_parse_model(struct backend_model *model, const json_t *entry)
{
	const json_t *meta = json_object_get(entry, "meta");

	backend_model_init(model, llama_model_state(entry));
	parse_model_name(model, entry);
	model->size_bytes = backend_json_amount(meta, "size");
	format_parameters(model->parameters, sizeof(model->parameters),
	    backend_json_amount(meta, "n_params"));
	if (model->state == DROVER_MODEL_STATE_LOADED)
		model->context_tokens = meta != NULL ?
		    backend_json_amount(meta, "n_ctx") :
		    backend_json_amount(entry, "max_model_len");
}

int
llama_parse_models(const char *body, size_t length, struct model_list *models)
{
	json_t *root = backend_json_parse(body, length);
	int error = model_list_read(models, json_object_get(root, "data"),
	    llama_parse_model);

	json_decref(root);
	return error;
}

static void
parse_capability(struct llama_props *props, const json_t *object,
    const char *member, unsigned int capability)
{
	const json_t *value = json_object_get(object, member);

	props->supports |= json_is_true(value) ? capability : 0;
	props->unsupported |= json_is_false(value) ? capability : 0;
}

/* Older servers report only the template, and none reports reasoning. */
static void
parse_template(struct llama_props *props, const char *template)
{
	static const char *const markup[] = { "think", "thought", "reason",
		"channel" };
	bool may_think = template[0] == '\0';

	if (strstr(template, "tools") != NULL)
		props->supports |= MODEL_TOOLS & ~props->unsupported;
	/* These are the options that Ollama's "think" is translated to. */
	if (strstr(template, "enable_thinking") != NULL ||
	    strstr(template, "reasoning_effort") != NULL)
		props->supports |= MODEL_THINKING;
	for (size_t i = 0; i < ARRAY_SIZE(markup); i++)
		may_think |= strcasestr(template, markup[i]) != NULL;
	props->unsupported |= may_think ? 0 : MODEL_THINKING;
}

int
llama_parse_props(const char *body, size_t length, struct llama_props *props)
{
	json_t *root = backend_json_parse(body, length);
	const json_t *settings = json_object_get(root,
	    "default_generation_settings");
	int error = json_is_object(root) ? 0 : -EBADMSG;
	char role[16];

	backend_json_text(root, "build_info", props->version,
	    sizeof(props->version));
	backend_json_text(root, "model_path", props->file, sizeof(props->file));
	props->slots_total = backend_json_amount(root, "total_slots");
	props->context_tokens = backend_json_amount(settings, "n_ctx");
	props->supports = 0;
	props->unsupported = MODEL_DIMENSIONS;
	parse_capability(props, json_object_get(root, "modalities"), "vision",
	    MODEL_VISION);
	parse_capability(props, json_object_get(root, "chat_template_caps"),
	    "supports_tool_calls", MODEL_TOOLS);
	parse_capability(props, json_object_get(root, "chat_template_caps"),
	    "supports_tools", MODEL_TOOLS);
	parse_template(props, json_get_text(root, "chat_template"));
	props->unsupported &= ~props->supports;
	props->instance = props->file[0] == '\0' ? 0 : (uint32_t)(hash_mix(
	    hash_string(hash_string(HASH_START, props->file),
	    json_get_text(root, "media_marker"))) >> 36);
	props->models_max = integer(root, "max_instances", 0);
	backend_json_text(root, "role", role, sizeof(role));
	props->several = strcmp(role, "router") == 0;
	props->can_sleep = json_is_boolean(json_object_get(root,
	    "is_sleeping"));
	props->sleeping = json_get_flag(root, "is_sleeping");
	json_decref(root);
	return error;
}

int
llama_parse_metrics(const char *body, size_t length,
    struct server_metrics *metrics)
{
	static const struct metric_name names[] = {
		METRIC_NAME("llamacpp:tokens_predicted_total",
		    tokens_predicted_total),
		METRIC_NAME("llamacpp:prompt_tokens_total",
		    prompt_tokens_total),
		METRIC_NAME("llamacpp:requests_processing",
		    requests_processing),
		METRIC_NAME("llamacpp:requests_deferred", requests_deferred),
		METRIC_NAME("llamacpp:kv_cache_usage_ratio",
		    kv_cache_usage_ratio),
		METRIC_NAME("llamacpp:n_decode_total", steps),
	};

	return server_metrics_parse(body, length, names,
	    ARRAY_SIZE(names), metrics);
}
