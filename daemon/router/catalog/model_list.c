#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backend/backend_json.h"
#include "backend/backend_llama.h"
#include "backend/backend_ollama.h"
#include "backend/converted_name.h"
#include "config/backend_kind.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "replica/model_name.h"
#include "router/catalog/catalog.h"
#include "router/catalog/model_list.h"
#include "schedule/schedule.h"
#include "text/utc.h"

/* Clients assume that there is a digest, and display its first digits. */
#define DIGEST_UNKNOWN							\
	"00000000000000000000000000000000"				\
	"00000000000000000000000000000000"

/* The last year that fits in a 64-bit count of nanoseconds. */
#define NEVER_EXPIRES	"2262-01-01T00:00:00Z"
#define TIME_MAX_S	1e11

static const struct {
	const char	*path;
	const char	*entries;	/* member with the array */
	const char	*name;		/* member with the name */
	const char	*order;		/* sort key, newest first */
} lists[] = {
	[MERGE_TAGS] = { "/api/tags", "models", "name", "modified_at" },
	[MERGE_PS] = { "/api/ps", "models", "name", "expires_at" },
	[MERGE_MODELS] = { "/v1/models", "data", "id", "created" },
};

const char *
model_list_path(enum merge_list list, unsigned int kind)
{
	return lists[kind == SCHEDULE_OLLAMA ? list : MERGE_MODELS].path;
}

static const char *
entry_name(enum merge_list list, const json_t *entry)
{
	return json_get_text(entry, lists[list].name);
}

static json_t *
ollama_entry(const char *listed, const struct backend_model *model,
    const json_t *source)
{
	char name[SCHEDULE_MODEL_BYTES + 8], when[UTC_BYTES];
	double created = backend_json_amount(source, "created");
	const char *last = strrchr(listed, '/');

	/* Ollama always includes the tag in a name. */
	if (str_build(name, sizeof(name), "%s%s", listed,
	    strchr(last != NULL ? last : listed, ':') != NULL ? "" :
	    ":latest") != 0)
		return NULL;
	utc_text(when, created < TIME_MAX_S ? (int64_t)created : 0);
	return json_pack("{s:s, s:s, s:s, s:I, s:s, s:{s:s, s:s, s:s, s:[],"
	    " s:s, s:s}}", "name", name, "model", name, "modified_at", when,
	    "size", (json_int_t)(model->size_bytes < 1e18 ?
	    model->size_bytes : 0), "digest", DIGEST_UNKNOWN, "details",
	    "parent_model", "", "format", llama_model_format(source), "family",
	    "", "families", "parameter_size", model->parameters,
	    "quantization_level", model->quantization);
}

static void
add_entry(json_t *entries, enum merge_list list, const char *name,
    const struct backend_model *model, json_t *source)
{
	json_t *entry = list == MERGE_MODELS ? json_copy(source) :
	    ollama_entry(name, model, source);

	if (list == MERGE_MODELS)
		json_object_set_new(entry, "id", json_string(name));
	json_array_append_new(entries, entry);
}

/* List each model under its full name and under each of its aliases. */
static json_t *
read_llama(enum merge_list list, const json_t *data)
{
	json_t *entries = json_array(), *source;
	struct backend_model model;
	char alias[MODEL_ID_BYTES];
	const char *aliases;
	size_t i;

	json_array_foreach(data, i, source) {
		llama_parse_model(&model, source);
		if (model.name[0] == '\0')
			continue;
		add_entry(entries, list, model_name_is_shortened(model.name) ?
		    model.id : model.name, &model, source);
		for (aliases = model.aliases;
		    backend_model_next_alias(&aliases, alias);)
			add_entry(entries, list, alias, &model, source);
	}
	return entries;
}

json_t *
model_list_parse(enum merge_list list, unsigned int kind, const char *body,
    size_t length)
{
	json_t *root = backend_json_parse(body, length), *entries;

	entries = json_object_get(root, kind == SCHEDULE_OLLAMA ?
	    lists[list].entries : "data");
	/* Ollama writes null for an empty list. */
	if (json_is_null(entries))
		entries = json_array();
	else if (!json_is_array(entries))
		entries = NULL;
	else if (kind == SCHEDULE_OLLAMA)
		json_incref(entries);
	else
		entries = read_llama(list, entries);
	json_decref(root);
	return entries;
}

static json_t *
describe_loaded(const struct catalog_loaded *loaded)
{
	struct backend_model model = { .size_bytes = loaded->size_bytes };
	json_t *entry, *source = json_pack("{s:s, s:s*}", "id", loaded->id,
	    "owned_by", backend_traits(loaded->server)->owner);

	str_set(model.parameters, sizeof(model.parameters), loaded->parameters);
	str_set(model.quantization, sizeof(model.quantization),
	    loaded->quantization);
	entry = ollama_entry(loaded->id, &model, source);
	json_decref(source);
	json_object_del(entry, "modified_at");
	if (json_get_integer(entry, "size") == 0)
		json_object_del(entry, "size");
	/* Clients display an expiry centuries away as "forever". */
	json_object_set_new(entry, "expires_at", json_string(NEVER_EXPIRES));
	if (loaded->context_tokens > 0 && loaded->context_tokens < INT32_MAX)
		json_object_set_new(entry, "context_length",
		    json_integer((json_int_t)loaded->context_tokens));
	return entry;
}

json_t *
model_list_of_catalog(enum merge_list list, const struct catalog *catalog)
{
	json_t *entries = json_array(), *source = json_pack("{s:s, s:I, s:s}",
	    "object", "model", "created", (json_int_t)time(NULL),
	    "owned_by", "drover");
	const struct catalog_model *one = catalog->models;
	struct backend_model model = { .name = "" };
	size_t i;

	for (i = 0; list == MERGE_PS && i < catalog->loaded_count; i++)
		json_array_append_new(entries,
		    describe_loaded(&catalog->loaded[i]));
	for (i = 0; list != MERGE_PS && i < catalog->model_count; i++) {
		model.size_bytes = one[i].size_bytes;
		if (catalog->backends[one[i].backend].asleep &&
		    one[i].transfer[0] == '\0')
			add_entry(entries, list, one[i].name, &model, source);
	}
	json_decref(source);
	return entries;
}

json_t *
model_list_find(enum merge_list list, const json_t *entries, const char *model)
{
	json_t *entry;
	size_t i;

	json_array_foreach(entries, i, entry)
		if (model_name_same(entry_name(list, entry), model))
			return entry;
	return NULL;
}

struct placed_model {
	json_t	*entry;
	double	 order;
	size_t	 place;
};

static int
compare_placed(const void *one, const void *other)
{
	const struct placed_model *a = one, *b = other;

	if (a->order != b->order)
		return a->order > b->order ? -1 : 1;
	return a->place < b->place ? -1 : 1;
}

static double
entry_order(enum merge_list list, const json_t *entry)
{
	const json_t *value = json_object_get(entry, lists[list].order);

	/* A time of 0 also means "never expires". */
	if (json_is_string(value)) {
		double time = (double)utc_read(json_string_value(value));

		return time == 0 && list == MERGE_PS ? INFINITY : time;
	}
	return json_number_value(value);
}

/* Return a key that is equal for all spellings of a model name. */
static const char *
name_key(char key[SCHEDULE_MODEL_BYTES], const char *name)
{
	char shortened[MODEL_NAME_BYTES], *letter;
	size_t length = model_name_key(&name, shortened);

	str_setf(key, SCHEDULE_MODEL_BYTES, "%.*s", (int)length, name);
	for (letter = key; *letter != '\0'; letter++)
		if (*letter >= 'A' && *letter <= 'Z')
			*letter += 'a' - 'A';
	return key;
}

void
model_list_date(enum merge_list list, json_t *entries,
    int64_t (*first)(void *context, const char *model, int64_t seconds),
    void *context)
{
	char key[SCHEDULE_MODEL_BYTES], when[UTC_BYTES];
	double told;
	json_t *entry;
	int64_t since;
	size_t i;

	json_array_foreach(entries, i, entry) {
		told = entry_order(list, entry) /
		    (list == MERGE_MODELS ? 1 : (double)NS_PER_S);
		if (!(told > 0 && told < TIME_MAX_S))
			continue;
		since = first(context, name_key(key, entry_name(list, entry)),
		    (int64_t)told);
		json_object_set_new(entry, lists[list].order,
		    list == MERGE_MODELS ? json_integer((json_int_t)since) :
		    json_string(utc_text(when, since)));
	}
}

/* Check that a name is neither a duplicate nor temporary. */
static bool
is_new(json_t *seen, const char *name)
{
	char key[SCHEDULE_MODEL_BYTES];

	if (name_key(key, name)[0] == '\0' || temporary_name_is(name) ||
	    json_object_get(seen, key) != NULL)
		return false;
	json_object_set_new(seen, key, json_true());
	return true;
}

json_t *
model_list_entries(enum merge_list list, json_t *const *given, size_t count)
{
	json_t *seen = json_object(), *result, *entry;
	struct placed_model *placed;
	size_t i, k, total = 0, kept = 0;

	for (i = 0; i < count; i++)
		total += json_array_size(given[i]);
	placed = calloc(total + 1, sizeof(*placed));
	result = placed == NULL ? NULL : json_array();
	for (i = 0; result != NULL && i < count; i++)
		json_array_foreach(given[i], k, entry) {
			if (!is_new(seen, entry_name(list, entry)))
				continue;
			/* A converted copy that is loaded occupies memory. */
			if (list != MERGE_PS &&
			    converted_name_is(entry_name(list, entry)))
				continue;
			placed[kept] = (struct placed_model){ entry,
				entry_order(list, entry), kept };
			kept++;
		}
	if (kept > 0)
		qsort(placed, kept, sizeof(placed[0]), compare_placed);
	for (i = 0; i < kept; i++)
		json_array_append(result, placed[i].entry);
	free(placed);
	json_decref(seen);
	return result;
}

char *
model_list_text(enum merge_list list, json_t *entries, size_t *length)
{
	json_t *root = list == MERGE_MODELS ?
	    json_pack("{s:s, s:O}", "object", "list", "data", entries) :
	    json_pack("{s:O}", "models", entries);
	char *text = json_output_text(root);

	*length = text == NULL ? 0 : strlen(text);
	return text;
}

char *
model_list_mark_unknown(const char *text)
{
	json_t *root = json_loads(text, 0, NULL), *entry;
	json_t *entries = json_object_get(root, lists[MERGE_PS].entries);
	size_t i, length;
	char *marked;

	json_array_foreach(entries, i, entry)
		if (json_object_get(entry, "size_vram") == NULL)
			json_object_set_new(entry, "size_vram",
			    json_integer(json_get_integer(entry, "size") + 1));
	marked = root == NULL ? NULL :
	    model_list_text(MERGE_PS, entries, &length);
	json_decref(root);
	return marked;
}

char *
model_list_select(enum merge_list list, const char *text,
    bool (*is_wanted)(void *context, const char *model), void *context)
{
	json_t *root = json_loads(text, 0, NULL), *kept = json_array(), *entry;
	size_t i, length;
	char *selected;

	json_array_foreach(json_object_get(root, lists[list].entries), i, entry)
		if (is_wanted(context, entry_name(list, entry)))
			json_array_append(kept, entry);
	selected = root == NULL ? NULL : model_list_text(list, kept, &length);
	json_decref(kept);
	json_decref(root);
	return selected;
}
