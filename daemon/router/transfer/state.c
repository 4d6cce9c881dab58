#include "router/transfer/state.h"

#include <errno.h>
#include <stdlib.h>

#include "router/engine/module.h"
#include "router/engine/router.h"
#include "router/transfer/temp_cleanup.h"

static int
init_state(struct router *router)
{
	struct transfer_state *state = calloc(1, sizeof(*state));
	int error;

	if (state == NULL)
		return -ENOMEM;
	router->transfer = state;
	error = transfers_make(&state->transfers);
	if (error == 0)
		error = upload_slots_init(&state->upload_slots);
	if (error == 0)
		error = bandwidth_init(&state->bandwidth);
	if (error == 0)
		error = digests_init(&state->digests);
	return error != 0 ? error : spools_init(&state->spools);
}

const struct router_module transfer_module = {
	.name = "transfer",
	.init = init_state,
	.worker_tick = temp_cleanup_sweep,
};
