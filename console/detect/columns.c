#include "layout.h"

#include <errno.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/words.h"

/* How a column's cell differs from the one in the previous row. */
struct column_changes {
	uint64_t	previous;	/* hash of the cell */
	double		first, last;
	size_t		changes, at_same_time, rises, restarts;
};

bool
columns_skip(const struct table_layout *layout, const struct csv_record *record)
{
	const char *marker = csv_cell(record, layout->time + 1);

	return record->cells[0][0] == '#' ||
	    str_has_prefix(marker, "LINUX-RESTART") ||
	    layout_is_header(layout, record);
}

static bool
is_label_name(const char *name)
{
	static const char *const names[] = { "index", "gpu", "cpu", "uuid",
	    "gpu_uuid", "pci.bus_id", "gpu_bus_id", "name", "gpu_name", "iface",
	    "dev", "device", "filesystem", "mountpoint", "host", "hostname",
	    "# hostname", "instance", "node", "job", "metric", "series",
	    "__name__" };

	return WORDS_HAVE_NOCASE(names, name);
}

static void
note_cell(struct table_column *column, struct column_changes *seen,
    const char *cell, char mark, bool first_row, bool same_time)
{
	uint64_t hash = hash_string(HASH_START, cell);
	double value, unit = cell_number(cell, mark, &value);

	seen->changes += !first_row && hash != seen->previous;
	seen->at_same_time += same_time && hash != seen->previous;
	seen->previous = hash;
	if (unit == 0 || cell_is_address(cell))
		return;
	if (column->unit == 0) {
		column->unit = unit;
		seen->first = seen->last = value;
	}
	seen->rises += value > seen->last;
	seen->restarts += value < seen->last && value == seen->first;
	seen->last = value;
}

void
columns_classify(struct table_column columns[CSV_CELLS_MAX + 1],
    const struct table_layout *layout, struct csv_record *record)
{
	struct column_changes seen[CSV_CELLS_MAX + 1] = { 0 };
	struct csv_place place = layout->rows;
	int64_t time_ms, previous_ms = -1;
	size_t rows = 0;
	bool named = false;

	while (csv_next(&place, record)) {
		if (columns_skip(layout, record) ||
		    layout_time(layout, record, &time_ms) == -EINVAL)
			continue;
		for (size_t i = 0; i < record->count; i++)
			note_cell(&columns[i], &seen[i], record->cells[i],
			    layout->mark, rows == 0, time_ms == previous_ms);
		previous_ms = time_ms;
		rows++;
	}
	/*
	 * A numeric column named "cpu" is usually a metric.  It is a label only
	 * if it counts up and starts again, as device numbers do.
	 */
	for (size_t i = 0; i < layout->columns; i++) {
		columns[i].label =
		    is_label_name(csv_cell(&layout->header, i)) &&
		    (columns[i].unit == 0 ? seen[i].changes > 0 :
		    seen[i].restarts > 1 &&
		    (seen[i].rises + seen[i].restarts + 1) * 20 >= rows * 19);
		named = named || columns[i].label;
	}
	for (size_t i = 0; i < layout->columns && !named; i++)
		columns[i].label = columns[i].unit == 0 &&
		    seen[i].at_same_time * 64 > rows;
}
