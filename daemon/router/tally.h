/*
 * Measures each model's traffic as the clients of this router experience it.
 * Requests that another router forwarded are left to that router.  Does no
 * I/O.  Main thread only.
 */
#ifndef DROVER_ROUTER_TALLY_H
#define DROVER_ROUTER_TALLY_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/rows.h>

#include "schedule/histogram.h"

#define TALLY_STEPS	10	/* rates cover this many updates */
#define TALLY_ENDED	4096

struct tally_counts {
	double	requests, errors, tokens;
};

struct tally_model {
	uint64_t		key;
	char			name[96];
	int64_t			used_ms;
	struct tally_counts	ended;
	double			running;	/* tokens of running requests */
	struct tally_counts	past[TALLY_STEPS + 1];
	struct histogram	ttft;
	bool			filled;	/* published since the last step */
};

/* Must be zeroed before first use.  The owner frees "models". */
struct tally {
	struct tally_model	*models;
	size_t			 count, capacity;
	size_t			 step;		/* newest entry of past_ms */
	int64_t			 past_ms[TALLY_STEPS + 1];
	/*
	 * Arrival times of finished long requests, to avoid counting them
	 * twice.
	 */
	int64_t			 ended[TALLY_ENDED];
};

void	tally_ended(struct tally *tally,
	    const struct drover_request_row *request, int64_t now_ms);
/* Count a running request's tokens.  Call this before every tally_step(). */
void	tally_running(struct tally *tally,
	    const struct drover_request_row *request, int64_t now_ms);
/* Advance the rates.  Call this once a second. */
void	tally_step(struct tally *tally, int64_t now_ms);
/* Set the traffic columns of a row whose model is already set. */
void	tally_fill(struct tally *tally, struct drover_queue_row *row);

#endif
