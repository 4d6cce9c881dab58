/* A file as rows of numbers, in the order of their times. */
#ifndef DROVER_CONSOLE_DETECT_READINGS_H
#define DROVER_CONSOLE_DETECT_READINGS_H

#include "detect/usual.h"
#include "options.h"

struct readings_row {
	int64_t	time_ms;
	size_t	first;		/* of its values */
};

struct readings {
	const char		*name;		/* of the file */
	size_t			 metric_count;
	struct usual_metric	 metrics[USUAL_METRICS_MAX];
	char			 names[USUAL_METRICS_MAX][USUAL_NAME_MAX + 1];
	size_t			 row_count, row_room;
	struct readings_row	*rows;
	double			*values;	/* NaN: unknown */
};

/*
 * "-" is the standard input.  Returns DETECT_EXIT_DONE, with a metric and a
 * row at least, or another status after a complaint.  Free it either way.
 */
int	readings_read(struct readings *readings, const char *path,
	    const struct detect_options *options);
void	readings_free(struct readings *readings);

#endif
