/*
 * The table "progress" of router.seg, which tells the core when each model of
 * a local backend last sent a response byte, and how its requests ended.  It
 * follows the tables of core.seg, and has a row only for routes that have been
 * used.  It is not a public interface.
 */
#ifndef DROVER_SHM_PROGRESS_TABLE_H
#define DROVER_SHM_PROGRESS_TABLE_H

#include <stdint.h>

#include <drover/rows.h>

#include "shm/error_facts.h"

#define PROGRESS_TABLE_NAME	"progress"
#define PROGRESS_ROWS_MAX	1000

/* The core reads rows in place, so new columns must be appended. */
struct progress_row {
	struct drover_row_header	header;
	char				model[96];
	char				backend[64];
	int64_t				last;		/* UNIX time, ns */
	int64_t				abandoned;	/* 1 or 0 */
	/* The server's error if every request fails, else empty. */
	char				error[160];
	/* See schedule/evidence.h.  The times are UNIX times in ns. */
	int64_t				served, failed;
	int64_t				failures;
	int64_t				timed_out;	/* 1 or 0 */
	int64_t				gpu_layers;
	/* The failures that the router attributes to the backend. */
	int64_t				blamed;
	double				speed;	/* tokens per second, or 0 */
	char				error_name[ERROR_FACTS_NAME_BYTES];
	/* The last error of the server that was passed on to a client. */
	struct error_facts		last_error;
};

#endif
