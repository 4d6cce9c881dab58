/* Validates and lists model aliases; see drover-aliases(7). */
#include <stdio.h>
#include <string.h>

#include "core/api/act.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "rules/kind.h"

/* Find an alias by any spelling of its name. */
static const struct row_alias *
find_alias(const struct cluster_state *state, const char *name)
{
	const struct row_alias *alias;

	STATE_EACH(alias, state, ALIAS)
		if (model_name_same(alias->name, name))
			return alias;
	return NULL;
}

/* Return true if the name is an alias that does not list itself as a model. */
static bool
is_only_alias(const struct cluster_state *state, const char *name)
{
	const struct row_alias *alias = find_alias(state, name);
	struct alias_list list;

	return alias != NULL &&
	    alias_list_parse(&list, alias->models) == NULL &&
	    !alias_list_has(&list, name);
}

enum reply
act_check_alias(struct api_action *action, char detail[FIELDS_DETAIL_BYTES])
{
	const struct cluster_state *state = exchange_state(action->exchange);
	struct entry *entry = &action->entry;
	const struct row_alias *alias = find_alias(state, entry->targets[0]);
	struct alias_list list;
	const char *why, *name;
	size_t i;

	if (alias != NULL) {
		str_set(action->names[0], sizeof(action->names[0]),
		    alias->name);
		entry->targets[0] = action->names[0];
	}
	if (entry->kind == ENTRY_ALIAS_REMOVE)
		return REPLY_OK;
	why = alias_hosted_part(entry->targets[0]) != NULL ?
	    "the name of an alias cannot start with hosted:" :
	    alias_list_parse(&list, entry_text(entry, ARGUMENT_TEXT));
	if (why != NULL) {
		str_clip(detail, FIELDS_DETAIL_BYTES, why);
		return REPLY_BAD_FIELD;
	}
	for (i = 0; i < list.count; i++) {
		name = alias_list_name(&list, i);
		if (model_name_same(name, entry->targets[0]) ||
		    !is_only_alias(state, name))
			continue;
		str_fmt(detail, FIELDS_DETAIL_BYTES, "%s is an alias; "
		    "list its models instead", CLIP(name, 64));
		return REPLY_BAD_FIELD;
	}
	alias_list_format(&list, action->models);
	entry_replace_text(entry, ARGUMENT_TEXT, action->models);
	return REPLY_OK;
}

/* Format the key of a model, or of a hosted backend, in a set of names. */
static const char *
format_key(char key[20], const char *name, bool hosted)
{
	str_setf(key, 20, "%d%llx", hosted, (unsigned long long)(hosted ?
	    name_hash(name, strcspn(name, "/")) : name_hash_model(name)));
	return key;
}

static bool
is_needed_column(const struct drover_column *column)
{
	return strcmp(column->name, "name") == 0 ||
	    strcmp(column->name, "hosted") == 0;
}

/*
 * Add a model or a hosted backend to the set.  Only backend rows have the
 * column "hosted".
 */
static void
add_name(void *names, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL);
	const char *name = json_get_string(row, "name");
	const char *hosted = json_get_string(row, "hosted");
	char key[20];

	(void)slot;
	(void)generation;
	if (name != NULL && (hosted == NULL || strcmp(hosted, "yes") == 0))
		json_object_set_new(names,
		    format_key(key, name, hosted != NULL), json_true());
	json_decref(row);
}

/* Return the set of all models and hosted backends. */
static json_t *
load_names(struct api_view *view)
{
	json_t *names = json_object();

	if (view_refresh(view) == 0 &&
	    view_each(view, "model", is_needed_column, add_name, names) == 0)
		(void)view_each(view, "backend", is_needed_column, add_name,
		    names);
	return names;
}

/* Return the models of a list that are not in the set, separated by spaces. */
static json_t *
find_missing(const json_t *names, const char *models)
{
	char missing[ALIAS_LIST_BYTES + 1] = "", key[20];
	const char *name, *hosted;
	struct alias_list list;
	size_t i;

	(void)alias_list_parse(&list, models);
	for (i = 0; i < list.count; i++) {
		name = alias_list_name(&list, i);
		hosted = alias_hosted_part(name);
		if (json_object_get(names, format_key(key,
		    hosted != NULL ? hosted : name, hosted != NULL)) == NULL)
			str_add(missing, sizeof(missing), "%s%s",
			    missing[0] != '\0' ? " " : "", name);
	}
	return json_string(missing);
}

void
act_report_alias(const struct api_action *action, json_t *body)
{
	json_t *names = load_names(&action->exchange->api->view);

	json_object_set_new(body, "missing",
	    find_missing(names, action->models));
	json_decref(names);
}

json_t *
resource_alias_rows(struct api_exchange *exchange,
    const struct cluster_state *state)
{
	json_t *names = load_names(&exchange->api->view), *rows = json_array();
	const struct row_alias *alias;

	STATE_EACH(alias, state, ALIAS)
		json_array_append_new(rows, json_pack(
		    "{s:s, s:s, s:o, s:o, s:s, s:s, s:I}", "name", alias->name,
		    "models", alias->models, "queue_limit",
		    alias->queue_limit < 0 ? json_null() :
		    json_integer(alias->queue_limit),
		    "missing", find_missing(names, alias->models),
		    "who", alias->who, "reason", alias->reason,
		    "wall_ms", (json_int_t)alias->wall_ms));
	json_decref(names);
	return rows;
}
