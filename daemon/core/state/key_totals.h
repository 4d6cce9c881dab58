/* The cluster-wide token totals that routers compare with a key's budgets. */
#ifndef DROVER_CORE_KEY_TOTALS_H
#define DROVER_CORE_KEY_TOTALS_H

#include <stdint.h>

#include <jansson.h>

#include "core/publish/table_image.h"

/*
 * Set day_tokens, month_tokens and counted in the row of each key that has a
 * budget.  totals is the result of usage_db_totals() for that day.
 */
void	key_totals_fill(struct table_image *keys, const json_t *totals,
	    int64_t day);

#endif
