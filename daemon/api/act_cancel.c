/* Finds the inference request that an operator wants to cancel. */
#include <string.h>

#include <drover/rows.h>

#include "api/act.h"
#include "api/server.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/request_id.h"

struct request_search {
	const struct cluster_state *state;
	const char	*id;
	char		 node[ENTRY_NAME_MAX + 1];	/* of an active match */
	int64_t		 started_ns;	/* of the latest active match */
	/* A node that has the request, but is too old to cancel it. */
	const struct row_node *old_node;
	bool		 is_active, is_on_several, has_ended, may_be_split;
	bool		 is_direct;
	/* The table omits requests of a busy router, and of a replaced one. */
	double		 unlisted;
};

/* A part is listed as ID.N, where a long ID is cut to make space for N. */
static bool
may_be_part(const char *listed, const char *id)
{
	size_t length = strnlen(id, REQUEST_ID_STEM_MAX);

	return strncmp(listed, id, length) == 0 && listed[length] == '.';
}

static void
add_match(struct request_search *search, const json_t *row)
{
	const char *name = json_get_text(row, "node");
	const struct row_node *node = state_node(search->state, name);

	search->is_on_several |= search->is_active &&
	    strcmp(search->node, name) != 0;
	search->is_active |=
	    str_copy(search->node, sizeof(search->node), name) == 0;
	search->started_ns = MAX(search->started_ns,
	    (int64_t)json_get_integer(row, "started"));
	/* The feature level says nothing about nodes that are not members. */
	if (node != NULL && strverscmp(node->version, "0.13") < 0)
		search->old_node = node;
}

static void
check_row(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL);
	const char *state = json_get_text(row, "state");
	bool is_active = strcmp(state, "waiting") == 0 ||
	    strcmp(state, "running") == 0;
	struct request_search *search = context;
	bool matches = strcmp(json_get_text(row, "id"), search->id) == 0;

	(void)slot;
	(void)generation;
	/* No router has a direct request; see request_is_direct(). */
	if (is_active && !json_is_number(json_object_get(row, "attempts"))) {
		search->is_direct |= matches;
		json_decref(row);
		return;
	}
	/* Only the rows of the queue and route tables have these numbers. */
	search->unlisted += json_number_value(json_object_get(row, "waiting")) +
	    json_number_value(json_object_get(row, "in_flight")) - is_active;
	search->has_ended |= matches && !is_active;
	search->may_be_split |= is_active &&
	    may_be_part(json_get_text(row, "id"), search->id);
	if (matches && is_active)
		add_match(search, row);
	json_decref(row);
}

static bool
is_of_request(const struct drover_column *column)
{
	return str_lists_word("attempts id node started state", column->name,
	    strlen(column->name));
}

static bool
is_of_queue(const struct drover_column *column)
{
	return strcmp(column->name, "waiting") == 0;
}

static bool
is_of_route(const struct drover_column *column)
{
	return strcmp(column->name, "in_flight") == 0;
}

enum reply
act_find_request(struct api_action *action, char detail[FIELDS_DETAIL_BYTES])
{
	struct request_search search = { .id = action->exchange->match.name,
		.state = exchange_state(action->exchange) };
	struct api_view *view = &action->exchange->api->view;

	if (!request_id_is_valid(search.id))
		return REPLY_NO_REQUEST;
	if (search.state == NULL || view_refresh(view) != 0 ||
	    view_each(view, "request", is_of_request, check_row, &search) != 0)
		return REPLY_STARTING;
	if (search.old_node != NULL) {
		str_fmt(detail, FIELDS_DETAIL_BYTES, "%s runs drover %s; "
		    "upgrade it to 0.13 or later to cancel its requests",
		    search.old_node->name, search.old_node->version);
		return REPLY_LEVEL_TOO_LOW;
	}
	(void)entry_add_text(&action->entry, ARGUMENT_DEVICE, search.id);
	if (search.is_active)
		(void)entry_add_number(&action->entry, ARGUMENT_ID,
		    search.started_ns);
	if (search.is_active && !search.is_on_several) {
		str_set(action->names[0], sizeof(action->names[0]),
		    search.node);
		(void)entry_add_text(&action->entry, ARGUMENT_NODE,
		    action->names[0]);
	}
	/* The retry of a cancellation must get the result of the original. */
	if (search.is_active || state_request(search.state,
	    action->entry.caller.name, action->entry.request) != NULL)
		return REPLY_OK;
	if (search.is_direct) {
		str_fmt(detail, FIELDS_DETAIL_BYTES, "%s is a direct request, "
		    "which only its client can cancel", search.id);
		return REPLY_NO_REQUEST;
	}
	(void)view_each(view, "queue", is_of_queue, check_row, &search);
	(void)view_each(view, "route", is_of_route, check_row, &search);
	action->is_unverified = search.may_be_split || search.unlisted > 0;
	if (action->is_unverified)
		return REPLY_OK;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "%s %s", search.id,
	    search.has_ended ? "has already ended" :
	    "is not waiting or running");
	return REPLY_NO_REQUEST;
}
