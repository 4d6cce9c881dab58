#include "core/state/key_totals.h"

#include <string.h>

#include <drover/rows.h>

#include "schedule/map.h"
#include "schedule/name.h"
#include "text/utc.h"

static void
add_usage(const struct map *keys, const struct drover_usage_row *usage)
{
	uint64_t hash = name_hash(usage->key, strlen(usage->key));
	struct drover_key_row *key;
	size_t cursor = 0;

	while ((key = map_next(keys, hash, &cursor)) != NULL) {
		if (strcmp(key->name, usage->key) != 0)
			continue;
		if (utc_day_end(usage->charged) == utc_day_end(key->counted))
			key->day_tokens += usage->day_tokens;
		if (utc_month_end(usage->charged) ==
		    utc_month_end(key->counted))
			key->month_tokens += usage->month_tokens;
	}
}

void
key_totals_fill(struct table_image *keys, const struct table_image *usage,
    int64_t now_ns)
{
	struct drover_key_row *key;
	struct map budgeted = { 0 };
	size_t slot;

	for (slot = 0; slot < keys->slots; slot++) {
		key = (void *)keys->rows[slot].row;
		if (key == NULL ||
		    !(key->day_limit > 0 || key->month_limit > 0))
			continue;
		key->day_tokens = key->month_tokens = 0;
		/* This is constant for a day, so an idle key's row is too. */
		key->counted = utc_day_end(now_ns) - 1;
		(void)map_add(&budgeted,
		    name_hash(key->name, strlen(key->name)), key);
	}
	for (slot = 0; budgeted.used > 0 && slot < usage->slots; slot++)
		if (usage->rows[slot].row != NULL)
			add_usage(&budgeted, (void *)usage->rows[slot].row);
	map_free(&budgeted);
}
