/*
 * What the series ask of librrd.  A program is linked with one of two that do
 * it: series_rrd.c calls the library, recorder/rrd_process.c has another
 * process call it.
 */
#ifndef DROVER_STORE_SERIES_RRD_H
#define DROVER_STORE_SERIES_RRD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SERIES_COMPLAINT_BYTES	256

enum series_rrd_verb {
	SERIES_RRD_CREATE,
	SERIES_RRD_TUNE,
	SERIES_RRD_UPDATE
};

struct series_rrd_call {
	enum series_rrd_verb	  verb;
	const char		 *path;
	const char		**words;	/* as rrdtool(1) takes them */
	size_t			  count;
	unsigned int		  step_s;	/* these two: to create */
	int64_t			  start_s;
};

/* False: it failed, perhaps half way, and complaint says why in a line. */
bool	series_rrd(const struct series_rrd_call *call,
	    char complaint[SERIES_COMPLAINT_BYTES]);

#endif
