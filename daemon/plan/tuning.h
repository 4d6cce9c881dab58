/*
 * Which value of which knob a backend tries next.  Does no I/O.
 *
 * First what a peer has kept; then a step of each knob, up before down.  Not
 * what was tried there in vain.
 */
#ifndef DROVER_PLAN_TUNING_H
#define DROVER_PLAN_TUNING_H

#include <stdbool.h>
#include <stddef.h>

#include "config/knob.h"

/* A trial that has ended, of the backend or of a peer. */
struct tuning_past {
	struct knob_setting	setting;
	bool			own;
	bool			kept;
};

struct tuning_case {
	bool				 tuned[KNOBS];
	struct knob_values		 values;	/* that it has */
	long				 processors;
	long				 slots;		/* 0: not told */
	bool				 queued;	/* in a router */
	double				 in_flight;	/* there, on average */
	const struct tuning_past	*past;		/* the newest first */
	size_t				 past_count;
};

enum tuning_reason {
	TUNING_NOTHING,		/* is left to try */
	TUNING_OF_PEER,
	TUNING_STEP
};

enum tuning_reason tuning_next(const struct tuning_case *asked,
	    struct knob_setting *next);

#endif
