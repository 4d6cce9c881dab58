/* The cluster-wide token totals that routers compare with a key's budgets. */
#ifndef DROVER_CORE_KEY_TOTALS_H
#define DROVER_CORE_KEY_TOTALS_H

#include <stdint.h>

#include "core/publish/table_image.h"

/*
 * Set day_tokens, month_tokens and counted in the row of each key that has a
 * budget, for the UTC day and month of the UNIX time now_ns.
 */
void	key_totals_fill(struct table_image *keys,
	    const struct table_image *usage, int64_t now_ns);

#endif
