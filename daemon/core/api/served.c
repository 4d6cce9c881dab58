/* Resources with router data: routes, queues, requests and transfers. */
#include <stdio.h>
#include <string.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

/*
 * Append the list of queued requests.  Only those of the local router are
 * known, because routers do not report them to other nodes.
 */
static int
add_waiting(struct api_exchange *exchange, const char *node,
    struct json_writer *rows)
{
	char own[ENTRY_NAME_MAX + 1];
	int count = 0;

	trace_own_node(exchange, own);
	json_writer_text(rows, "],\"waiting\":[");
	if (node[0] == '\0' || strcmp(node, own) == 0)
		count = view_rows_where(&exchange->api->view, "request",
		    "state", "waiting", NULL, rows);
	json_writer_text(rows, "]");
	return count;
}

void
resource_queues(struct api_exchange *exchange)
{
	char node[ROUTE_NAME_BYTES];
	struct json_writer rows = { 0 };
	int count;

	if (!resource_asked_node(exchange, node))
		return;
	json_writer_text(&rows, ",\"queues\":[");
	count = view_rows(&exchange->api->view, "queue",
	    node[0] != '\0' ? node : NULL, &rows);
	if (count >= 0)
		count = add_waiting(exchange, node, &rows);
	resource_rows(exchange, json_object(), &rows, count);
}

/*
 * Append a member with the rows whose column matches the requested name.
 * Returns their number or a negative errno.
 */
static int
add_named(struct api_exchange *exchange, struct json_writer *rows,
    const char *member, const char *table, const char *column,
    bool (*same)(const char *, const char *))
{
	int count;

	json_writer_text(rows, ",");
	json_writer_string(rows, member);
	json_writer_text(rows, ":[");
	count = view_rows_where(&exchange->api->view, table, column,
	    exchange->match.name, same, rows);
	json_writer_text(rows, "]");
	return count;
}

void
resource_route(struct api_exchange *exchange)
{
	static const struct { const char *member, *table, *column; } parts[] =
	{
		{ "models", "model", "name" },
		{ "routes", "route", "model" },
		{ "queues", "queue", "model" },
		{ "requests", "request", "model" },
	};
	struct json_writer rows = { 0 };
	int found = 0, count = 0;
	size_t i;

	if (!resource_have_view(exchange))
		return;
	for (i = 0; count >= 0 && i < ARRAY_SIZE(parts); i++) {
		count = add_named(exchange, &rows, parts[i].member,
		    parts[i].table, parts[i].column, model_name_same);
		found += count > 0;
	}
	if (count >= 0 && found == 0) {
		json_writer_free(&rows);
		exchange_refuse(exchange, REPLY_NO_MODEL, exchange->match.name);
		return;
	}
	resource_rows(exchange, json_object(), &rows, count);
}

/*
 * Respond with the requested row, or return false if there is none.  The rows
 * with that ID in a related table are added, unless its name is NULL.
 */
static bool
answer_id(struct api_exchange *exchange, const char *member, const char *table,
    const char *related_member, const char *related_table)
{
	struct json_writer rows = { 0 };
	int found;

	if (!resource_have_view(exchange))
		return true;
	found = add_named(exchange, &rows, member, table, "id", NULL);
	if (found == 0) {
		json_writer_free(&rows);
		return false;
	}
	if (found > 0 && related_table != NULL)
		found = add_named(exchange, &rows, related_member,
		    related_table, "id", NULL);
	if (found >= 0 && strcmp(table, "request") == 0)
		found = add_named(exchange, &rows, "progress",
		    "request_progress", "id", NULL);
	resource_rows(exchange, json_object(), &rows, found);
	return true;
}

void
resource_transfer(struct api_exchange *exchange)
{
	if (!answer_id(exchange, "transfers", "transfer", NULL, NULL))
		exchange_refuse(exchange, REPLY_NO_TRANSFER,
		    exchange->match.name);
}

/*
 * Find the node that received a request.  The request ID starts with that
 * node's name, and only its access log has the request.  Returns false if it
 * is this node or is unknown.
 */
static bool
came_elsewhere(struct api_exchange *exchange, char node[ROUTE_NAME_BYTES])
{
	const char *id = exchange->match.name, *end = strrchr(id, '-');
	char own[ENTRY_NAME_MAX + 1];
	struct json_writer rows = { 0 };
	int found;

	if (end == NULL)
		return false;
	str_setf(node, ROUTE_NAME_BYTES, "%.*s", (int)(end - id), id);
	trace_own_node(exchange, own);
	found = view_rows(&exchange->api->view, "node", node, &rows);
	json_writer_free(&rows);
	return found > 0 && strcmp(node, own) != 0;
}

void
resource_request(struct api_exchange *exchange)
{
	char node[ROUTE_NAME_BYTES], detail[ROUTE_NAME_BYTES + 64];

	/* A background pull outlives the request that started it. */
	if (answer_id(exchange, "requests", "request", "transfers", "transfer"))
		return;
	if (!came_elsewhere(exchange, node))
		trace_find(exchange);
	else if (!pass_to(exchange, node, REPLY_NO_REQUEST, "the node that "
	    "received it has its records, but is unreachable from here")) {
		str_fmt(detail, sizeof(detail), "it is in the request history "
		    "or access log of %s; query that node", node);
		exchange_refuse(exchange, REPLY_NO_REQUEST, detail);
	}
}
