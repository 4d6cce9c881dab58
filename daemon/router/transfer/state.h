/* The state of model transfers, which all workers share. */
#ifndef DROVER_ROUTER_TRANSFER_STATE_H
#define DROVER_ROUTER_TRANSFER_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "router/transfer/bandwidth.h"
#include "router/transfer/digests.h"
#include "router/transfer/spool.h"
#include "router/transfer/transfers.h"
#include "router/transfer/upload_slots.h"

struct transfer_state {
	/* Each of these starts zeroed, and has its own lock. */
	struct transfers	 transfers;
	struct upload_slots	 upload_slots;
	struct bandwidth	 bandwidth;
	struct digests		 digests;
	struct spools		 spools;

	/* First worker only. */
	uint64_t		 cleanup_ms;	/* last temporary name check */
	uint64_t		 begun_ms;	/* first scan for downloads */
	uint64_t		 downloads_ms;	/* next scan */
	/* The last scan found recorded pulls. */
	bool			 downloads;
};

/* Creates the state, and deletes leftover temporary names. */
extern const struct router_module transfer_module;

#endif
