#include "router/handlers/alias_lists.h"

#include <stdlib.h>
#include <string.h>

#include "lib/json_get.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/protocol/json_output.h"
#include "schedule/map.h"
#include "schedule/name.h"
#include "text/utc.h"

/* Return a minimal entry for a hosted model, if the caller can use it. */
static json_t *
describe_hosted(struct request *request, enum merge_list list, const char *name)
{
	static const char text[] = "{\"data\":[{\"id\":\"hosted\","
	    "\"object\":\"model\",\"created\":0,\"owned_by\":\"hosted\"}]}";
	struct router *router = request->worker->router;
	json_t *entries, *entry;

	if (alias_hosted_part(name) == NULL ||
	    !callers_allow(router->callers, &request->caller, name) ||
	    dispatch_kinds(&router->dispatch, name) == 0)
		return NULL;
	entries = model_list_parse(list, SCHEDULE_LLAMA_SERVER, text,
	    sizeof(text) - 1);
	entry = json_incref(json_array_get(entries, 0));
	json_decref(entries);
	return entry;
}

/* Copy the entry of the alias's first listed model, or return NULL. */
static json_t *
describe_alias(struct request *request, enum merge_list list,
    const struct map *listed, const struct alias *alias)
{
	const char *name, *last = strrchr(alias->name, '/');
	json_t *entry = NULL, *tagged;
	size_t i, cursor;

	for (i = 0; entry == NULL && i < alias->models.count; i++) {
		name = alias_list_name(&alias->models, i);
		cursor = 0;
		entry = json_copy(map_next(listed, name_hash_model(name),
		    &cursor));
		if (entry == NULL)
			entry = describe_hosted(request, list, name);
	}
	if (list == MERGE_MODELS) {
		json_object_set_new(entry, "id", json_string(alias->name));
		return entry;
	}
	tagged = json_sprintf("%s%s", alias->name, strchr(last != NULL ? last :
	    alias->name, ':') != NULL ? "" : ":latest");
	json_object_set(entry, "name", tagged);
	json_object_set_new(entry, "model", tagged);
	return entry;
}

/* Append the aliases. They go last, as clients default to the first model. */
static json_t *
add_aliases(struct request *request, enum merge_list list, const json_t *models)
{
	struct alias_table *table = &request->worker->router->aliases;
	json_t *entries = json_array(), *entry;
	struct map listed = { 0 };
	struct alias alias;
	const char *name;
	size_t i;

	json_array_foreach(models, i, entry) {
		name = json_get_string(entry,
		    list == MERGE_MODELS ? "id" : "name");
		if (name == NULL)
			continue;
		(void)map_add(&listed, name_hash_model(name), entry);
		if (!alias_table_find(table, name, &alias))
			json_array_append(entries, entry);
	}
	for (i = 0; alias_table_at(table, i, &alias); i++)
		json_array_append_new(entries,
		    describe_alias(request, list, &listed, &alias));
	map_free(&listed);
	return entries;
}

/* Add the members that the Anthropic API has in its response to /v1/models. */
static void
add_anthropic_members(json_t *root)
{
	json_t *entries = json_object_get(root, "data"), *entry, *id;
	char when[UTC_BYTES];
	size_t i;

	json_object_set_new(root, "has_more", json_false());
	json_object_set_new(root, "first_id", json_null());
	json_object_set_new(root, "last_id", json_null());
	json_array_foreach(entries, i, entry) {
		id = json_object_get(entry, "id");
		json_object_set_new(entry, "type", json_string("model"));
		json_object_set(entry, "display_name", id);
		json_object_set_new(entry, "created_at", json_string(
		    utc_text(when, json_get_integer(entry, "created"))));
		if (i == 0)
			json_object_set(root, "first_id", id);
		json_object_set(root, "last_id", id);
	}
}

char *
alias_lists_complete(struct request *request, enum merge_list list, char *text)
{
	const char *member = list == MERGE_MODELS ? "data" : "models";
	bool anthropic = list == MERGE_MODELS &&
	    request_header(request, "anthropic-version")[0] != '\0';
	json_t *root;

	if (text == NULL || list == MERGE_PS || (!anthropic &&
	    atomic_load(&request->worker->router->aliases.count) == 0))
		return text;
	root = json_loads(text, 0, NULL);
	free(text);
	json_object_set_new(root, member,
	    add_aliases(request, list, json_object_get(root, member)));
	if (anthropic)
		add_anthropic_members(root);
	return json_output_text(root);
}
