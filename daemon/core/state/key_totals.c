#include "core/state/key_totals.h"

#include <math.h>

#include <drover/rows.h>

#include "text/utc.h"

/*
 * Keep the larger of the local total and the row's.  A non-member's database
 * has only its own requests, but its rows are copied from a Raft member and
 * hold the cluster's totals.
 */
void
key_totals_fill(struct table_image *keys, const json_t *totals, int64_t day)
{
	/* Use the end of the day, so that idle rows do not change. */
	int64_t counted = (day + 1) * UTC_DAY_NS - 1;
	struct drover_key_row *key;
	const json_t *own;

	TABLE_IMAGE_EACH(key, keys) {
		if (!(key->day_limit > 0 || key->month_limit > 0))
			continue;
		own = json_object_get(totals, key->name);
		key->day_tokens = fmax(key->counted == counted ?
		    key->day_tokens : 0,
		    json_number_value(json_array_get(own, 0)));
		key->month_tokens = fmax(utc_month_end(key->counted) ==
		    utc_month_end(counted) ? key->month_tokens : 0,
		    json_number_value(json_array_get(own, 1)));
		key->counted = counted;
	}
}
