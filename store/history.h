/*
 * Read the history of a metric as a fixed number of columns, for graphs,
 * tables and exports.  Short ranges come from the flight log at one-second
 * resolution, and longer ones from the most suitable RRD archive.
 */
#ifndef DROVER_STORE_HISTORY_H
#define DROVER_STORE_HISTORY_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#define HISTORY_COLUMNS_MAX	4096
/* Longest range that is read from the flight log. */
#define HISTORY_FLIGHT_S	1200
#define HISTORY_FLUSH_MS	500
/* Part of the name of an unpacked incident, which has only a flight log. */
#define HISTORY_INCIDENT	"/drover-incident."

struct history_query {
	const char	*directory;	/* contains flight/ and rrd/ */
	const char	*node;
	/* "node", a device name, "backend/NAME" or "model/NAME". */
	const char	*object;
	const char	*metric;
	int64_t		 start_s;	/* UNIX time of the first column */
	int64_t		 column_s;
	int		 columns;
};

/* Unknown values are NaN. */
struct history_column {
	double	min;
	double	mean;
	double	max;
};

struct history_curve {
	struct history_column	*columns;
	int			 count;
	int64_t			 start_s;
	int64_t			 column_s;
	int64_t			 step_s;	/* resolution of the source */
	bool			 flight; /* the source was the flight log */
};

/*
 * Fill in a curve, which the caller must free with history_free().  Returns 0,
 * -ENOENT if there is no data in the range, or -EINVAL for an unknown metric or
 * invalid query.
 */
int	history_read(const struct history_query *query,
	    struct history_curve *curve);
/* Like history_read(), but leave all values unknown. */
int	history_init(const struct history_query *query,
	    struct history_curve *curve);
/* Return true if the range may include rows that the recorder still holds. */
bool	history_needs_flush(const struct history_query *query);
void	history_free(struct history_curve *curve);

#endif
