#include <string.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "view/nodes.h"

/* Totals over all nodes that send requests to a peer. */
struct total {
	double	models;		/* maximum seen by any node */
	double	in_flight, limit, requests, failures;
};

const struct drover_peer_row *
peer_row_find(const struct ui_data *data, const char *name)
{
	ROW_EACH(row, data, peer)
		if (strcmp(row->name, name) == 0)
			return row;
	return NULL;
}

const struct drover_peer_row *
peer_next(const struct ui_data *data, const struct drover_peer_row *row)
{
	while ((row = data_next(data, DROVER_TABLE_PEER, row)) != NULL)
		if (peer_row_find(data, row->name) == row)
			return row;
	return NULL;
}

const struct drover_peer_row *
peer_worst(const struct ui_data *data, const struct drover_peer_row *peer)
{
	const struct drover_peer_row *worst = peer;

	ROW_EACH(row, data, peer) {
		if (strcmp(row->name, peer->name) != 0)
			continue;
		worst = row;
		if (row->state != DROVER_BACKEND_STATE_UP)
			break;
	}
	return worst;
}

static struct total
compute_totals(const struct ui_data *data, const char *name)
{
	struct total total = { 0 };

	ROW_EACH_WITH_DOWN(row, data, peer) {
		if (strcmp(row->name, name) != 0)
			continue;
		total.requests += row->requests;
		total.failures += row->failures;
		if (serving_is_away(&data->serving, row->node))
			continue;
		if (row->models > total.models)
			total.models = row->models;
		/* These values are NaN if the router has exited. */
		total.in_flight += row->in_flight > 0 ? row->in_flight : 0;
		total.limit += row->limit > 0 ? row->limit : 0;
	}
	return total;
}

void
peer_draw(const struct ui_data *data, const struct drover_peer_row *peer,
    struct grid *grid, int y)
{
	const struct drover_peer_row *worst = peer_worst(data, peer);
	struct total total = compute_totals(data, peer->name);
	int x = 2;

	x += 1 + grid_print(grid, y, x, ROLE_TEXT, "@%s", CLIP(peer->name, 20));
	x += 2 + sign_draw(sign_of(SIGN_BACKEND_STATE, worst->state), grid, y,
	    x, grid->width - x);
	x += 2 + grid_print(grid, y, x, ROLE_TEXT, "%s model%s",
	    FORMAT_SHORT(total.models, UNIT_count),
	    total.models == 1 ? "" : "s");
	x += 2 + grid_print(grid, y, x, ROLE_TEXT, "busy %.0f of %.0f",
	    total.in_flight, total.limit);
	x += 2 + grid_print(grid, y, x, ROLE_TEXT, "sent %s",
	    FORMAT_SHORT(total.requests, UNIT_count));
	if (total.failures > 0)
		x += 2 + grid_print(grid, y, x, ROLE_TEXT, "failed %s",
		    FORMAT_SHORT(total.failures, UNIT_count));
	if (worst->state != DROVER_BACKEND_STATE_UP)
		grid_rest(grid, y, x, ROLE_TEXT, worst->message);
}

void
peer_detail_draw(const struct ui_data *data,
    const struct drover_peer_row *peer, struct grid *grid, int y, int rows)
{
	const struct drover_peer_row *row = NULL;
	int end = y + rows;

	if (rows < 2)
		return;
	grid_rule(grid, y++, peer->name);
	grid_print(grid, y++, 0, ROLE_DIM, "peer cluster at %s", peer->url);
	while (y < end && (row = data_next_with_down(data, DROVER_TABLE_PEER,
	    row)) != NULL)
		if (strcmp(row->name, peer->name) == 0)
			grid_print(grid, y++, 0, ROLE_TEXT, "%s: %s", row->node,
			    serving_is_away(&data->serving, row->node) ?
			    "this node is down" :
			    row->state == DROVER_BACKEND_STATE_UP ?
			    "its router is responding" : row->message);
}
