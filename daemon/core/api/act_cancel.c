/* Finds the inference request that an operator wants to cancel. */
#include <string.h>

#include <drover/rows.h>

#include "core/api/act.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/request_json.h"
#include "store/request_list.h"
#include "text/request_id.h"
#include "text/request_routine.h"

struct request_search {
	const struct cluster_state *state;
	const char	*id;
	char		 node[ENTRY_NAME_MAX + 1];	/* of an active match */
	int64_t		 started_ns;	/* of the latest active match */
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
add_match(struct request_search *search, const struct drover_request_row *row)
{
	search->is_on_several |= search->is_active &&
	    strcmp(search->node, row->node) != 0;
	search->is_active |=
	    str_copy(search->node, sizeof(search->node), row->node) == 0;
	search->started_ns = MAX(search->started_ns, row->started);
}

static void
check_request(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	json_t *object = json_loadb(text->bytes, text->length, 0, NULL);
	struct request_search *search = context;
	struct drover_request_row row;
	bool matches;

	(void)slot;
	(void)generation;
	(void)request_json_read(&row, object);
	json_decref(object);
	matches = strcmp(row.id, search->id) == 0;
	if (request_is_over(&row)) {
		search->has_ended |= matches;
	} else if (request_is_direct(&row)) {
		search->is_direct |= matches;
	} else {
		search->unlisted--;
		search->may_be_split |= may_be_part(row.id, search->id);
		if (matches)
			add_match(search, &row);
	}
}

/* Add the active requests in a row of the queue table or the route table. */
static void
count_active(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL);
	struct request_search *search = context;

	(void)slot;
	(void)generation;
	search->unlisted += json_number_value(json_object_get(row, "waiting")) +
	    json_number_value(json_object_get(row, "in_flight"));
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
	    view_each(view, "request", is_of_request, check_request,
	    &search) != 0)
		return REPLY_STARTING;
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
	(void)view_each(view, "queue", is_of_queue, count_active, &search);
	(void)view_each(view, "route", is_of_route, count_active, &search);
	action->is_unverified = search.may_be_split || search.unlisted > 0;
	if (action->is_unverified)
		return REPLY_OK;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "%s %s", search.id,
	    search.has_ended ? "has already ended" :
	    "is not waiting or running");
	return REPLY_NO_REQUEST;
}
