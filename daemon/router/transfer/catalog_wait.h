/*
 * Wait until the local core has seen a model appear on, or disappear from, a
 * set of backends.  A client that gets its response after this wait can use
 * the model at once, because the scheduler knows it.
 */
#ifndef DROVER_ROUTER_TRANSFER_CATALOG_WAIT_H
#define DROVER_ROUTER_TRANSFER_CATALOG_WAIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/catalog/catalog.h"

struct catalog_wait;
struct worker;

/*
 * Call done() once, from the loop, when the model is present on all targets (or
 * absent, as requested) or when the timeout expires.  Returns NULL if out of
 * memory.
 */
struct catalog_wait *catalog_wait_start(struct worker *worker,
	    const char *model, bool present,
	    const struct backend_ref *targets, size_t count,
	    void (*done)(void *context), void *context);
/* Cancel the wait, without calling done(). */
void	catalog_wait_stop(struct catalog_wait *catalog_wait);

#endif
