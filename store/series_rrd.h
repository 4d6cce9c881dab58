/*
 * The librrd operations that the series need.  A program links one of two
 * implementations: series_rrd.c calls librrd directly, and
 * recorder/rrd_process.c delegates to a helper process.
 */
#ifndef DROVER_STORE_SERIES_RRD_H
#define DROVER_STORE_SERIES_RRD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SERIES_DIAGNOSTIC_BYTES	256

enum series_rrd_verb {
	SERIES_RRD_CREATE,
	SERIES_RRD_TUNE,
	SERIES_RRD_UPDATE
};

struct series_rrd_call {
	enum series_rrd_verb	  verb;
	const char		 *path;
	const char		**words; /* arguments in rrdtool(1) syntax */
	size_t			  count;
	/* step_s and start_s are used only to create a file. */
	unsigned int		  step_s;
	int64_t			  start_s;
};

/*
 * Run an operation.  On failure, returns false and stores a one-line message
 * in diagnostic.  A failed operation may have been partly applied.
 */
bool	series_rrd(const struct series_rrd_call *call,
	    char diagnostic[SERIES_DIAGNOSTIC_BYTES]);

#endif
