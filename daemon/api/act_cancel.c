/* Finds the inference request that an operator wants to cancel. */
#include <string.h>

#include <drover/rows.h>

#include "api/act.h"
#include "api/server.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define ID_CHARACTERS	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz" \
			"0123456789._:/+=-"

struct request_search {
	const char	*id;
	char		 node[ENTRY_NAME_MAX + 1];	/* of an active match */
	bool		 is_active, is_on_several, has_ended;
	/* The table omits requests of a busy router, and of a replaced one. */
	double		 unlisted;
};

static void
check_row(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL);
	const char *state = json_get_text(row, "state");
	const char *node = json_get_text(row, "node");
	bool is_active = strcmp(state, "waiting") == 0 ||
	    strcmp(state, "running") == 0;
	struct request_search *search = context;
	bool matches = strcmp(json_get_text(row, "id"), search->id) == 0;

	(void)slot;
	(void)generation;
	/* Only the rows of the queue and route tables have these numbers. */
	search->unlisted += json_number_value(json_object_get(row, "waiting")) +
	    json_number_value(json_object_get(row, "in_flight")) - is_active;
	search->has_ended |= matches && !is_active;
	if (matches && is_active) {
		search->is_on_several |= search->is_active &&
		    strcmp(search->node, node) != 0;
		search->is_active |=
		    str_copy(search->node, sizeof(search->node), node) == 0;
	}
	json_decref(row);
}

static bool
is_of_request(const struct drover_column *column)
{
	return str_lists_word("id node state", column->name,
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
	struct request_search search = { .id = action->exchange->match.name };
	struct api_view *view = &action->exchange->api->view;
	size_t length = strspn(search.id, ID_CHARACTERS);

	if (length == 0 || search.id[length] != '\0' ||
	    length >= sizeof((struct drover_request_row){ 0 }.id))
		return REPLY_NO_REQUEST;
	if (view_refresh(view) != 0 ||
	    view_each(view, "request", is_of_request, check_row, &search) != 0)
		return REPLY_STARTING;
	(void)entry_add_text(&action->entry, ARGUMENT_DEVICE, search.id);
	if (search.is_active && !search.is_on_several) {
		str_set(action->names[0], sizeof(action->names[0]),
		    search.node);
		(void)entry_add_text(&action->entry, ARGUMENT_NODE,
		    action->names[0]);
	}
	/* The retry of a cancellation must get the result of the original. */
	if (search.is_active || state_request(exchange_state(action->exchange),
	    action->entry.caller.name, action->entry.request) != NULL)
		return REPLY_OK;
	(void)view_each(view, "queue", is_of_queue, check_row, &search);
	(void)view_each(view, "route", is_of_route, check_row, &search);
	action->is_unverified = !search.has_ended && search.unlisted > 0;
	if (action->is_unverified)
		return REPLY_OK;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "%s %s", search.id,
	    search.has_ended ? "has already ended" :
	    "is not waiting or running");
	return REPLY_NO_REQUEST;
}
