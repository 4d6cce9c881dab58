/*
 * Export the rows of a segment in the OpenMetrics 1.0 or Prometheus text
 * format.  Each numeric column becomes a metric family in base units, with the
 * unit as a suffix of its name.  Both formats contain the same samples.
 */
#ifndef DROVER_TEXT_OPENMETRICS_H
#define DROVER_TEXT_OPENMETRICS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <drover/segment.h>

enum openmetrics_format {
	OPENMETRICS_1,
	/*
	 * Prometheus format 0.0.4, the only one that node_exporter's textfile
	 * collector reads.  It has no units, and represents state sets and info
	 * metrics as gauges.
	 */
	OPENMETRICS_PROMETHEUS
};

struct openmetrics_family {
	/* Family name, without the _total suffix. */
	char		name[160];
	const char	*unit;		/* empty if there is no unit */
	double		scale;		/* converts a value to the base unit */
};

/* A selection of columns and rows from one table. */
struct openmetrics_table {
	const struct drover_table	*table;
	const struct drover_column	*columns;
	uint32_t			 count;
	const void			**rows;
	uint32_t			 row_count;
	/* The device of a fault, for example, can be a client's address. */
	bool				 hides_addresses;
};

/* Print the rows, after removing those that ended over an hour ago. */
void	openmetrics_rows(FILE *stream, enum openmetrics_format format,
	    const struct drover_segment *segment,
	    struct openmetrics_table *table);
/*
 * Print the state of the segment's writer, so that stale values can be
 * detected. silent_seconds is the time since the last heartbeat, or NaN if
 * unknown.
 */
void	openmetrics_writer(FILE *stream, enum openmetrics_format format,
	    enum drover_liveness state, uint64_t version,
	    double silent_seconds);
/* Print the end marker, if the format has one. */
void	openmetrics_end(FILE *stream, enum openmetrics_format format);
/*
 * Return true if the segment's tables may be exported.  They are omitted once
 * the writer has stopped, because a scraper would record them as new samples.
 */
bool	openmetrics_is_current(enum drover_liveness state);

/*
 * Return false for tables that should not be exported: those that never change,
 * those whose short-lived rows would each create a new series, and those that
 * are private to droverd.
 */
bool	openmetrics_lasts(const char *table);

/* Determine the family name, unit and scale of a numeric column. */
void	openmetrics_family(struct openmetrics_family *family,
	    const char *table, const struct drover_column *column);
/* Escape text for a label value or a help text, truncating it to fit. */
void	openmetrics_escape(char *to, size_t size, const char *text);

#endif
