/* OpenMetrics and Prometheus output (droverstat -o and -p). */
#include <stdlib.h>

#include "openmetrics.h"
#include "droverstat.h"

void
output_metrics(FILE *stream, enum openmetrics_format format,
    const struct stat_source *source, const struct stat_selection *selection)
{
	struct drover_snapshot snapshot;
	uint32_t i;

	if (drover_snapshot_begin(source->image, &snapshot) != 0)
		return;
	openmetrics_writer(stream, format, source->liveness,
	    source->info.version, source->silent_seconds);
	for (i = 0; openmetrics_is_current(source->liveness) &&
	    i < selection->count; i++) {
		const struct selection_table *selected = &selection->tables[i];
		struct openmetrics_table table = { .table = &selected->table,
			.columns = selected->columns,
			.count = selected->count };

		table.rows = selection_rows(selected, &snapshot,
		    &table.row_count);
		openmetrics_rows(stream, format, snapshot.segment, &table);
		free(table.rows);
	}
	openmetrics_end(stream, format);
}
