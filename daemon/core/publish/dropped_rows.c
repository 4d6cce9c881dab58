#include "core/publish/publish.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

static_assert(DROVER_TABLES <= 32, "the mask needs one bit per table");

static void
report_table(const struct event_sink *sink, uint32_t table, uint32_t count)
{
	char object[48];

	snprintf(object, sizeof(object), "table/%.40s",
	    segment_core_schema.tables[table].name);
	if (count > 0)
		event_emit(sink, EVENT_TABLE_FULL, object, "%" PRIu32
		    " rows do not fit in core.seg and are omitted", count);
	else
		event_emit(sink, EVENT_TABLE_RELIEVED, object,
		    "all rows fit in core.seg again");
}

void
dropped_rows_check(struct dropped_rows *left_out,
    const struct publisher *publisher,
    const struct table_image *own, const struct event_sink *sink)
{
	uint32_t table, count, bit;

	for (table = 0; table < DROVER_TABLES; table++) {
		count = own[table].left_out + publisher_left_out(publisher,
		    table);
		bit = UINT32_C(1) << table;
		if ((count > 0) == ((left_out->told & bit) != 0))
			continue;
		left_out->told ^= bit;
		report_table(sink, table, count);
	}
}
