/*
 * Sample router data for the cluster in fixture.h: models and requests in
 * every state, and names with terminal escape sequences.
 */
#ifndef DROVER_TESTS_UI_FIXTURE_SERVED_H
#define DROVER_TESTS_UI_FIXTURE_SERVED_H

#include "fixture.h"

typedef void	fixture_put(void *context, enum drover_core_table table,
		    uint32_t slot, const void *row);

/* Call put for each row of the tables from route to worker. */
void	fixture_served(int64_t now_ns, fixture_put *put, void *context);

#endif
