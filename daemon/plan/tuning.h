/*
 * Choose the next knob and value for a backend to try.  No I/O is done here.
 *
 * Values that a peer has kept come first.  Then each knob is moved by one
 * step, up before down.  Values that have failed on this backend are skipped.
 */
#ifndef DROVER_PLAN_TUNING_H
#define DROVER_PLAN_TUNING_H

#include <stdbool.h>
#include <stddef.h>

#include "config/knob.h"

/* A finished trial on this backend or on a peer. */
struct tuning_past {
	struct knob_setting	setting;
	bool			own;
	bool			kept;
};

struct tuning_case {
	bool				 tuned[KNOBS];
	struct knob_values		 values;	/* current values */
	long				 processors;
	long				 slots;		/* 0 if not reported */
	bool				 queued; /* requests wait in a router */
	double				 in_flight; /* mean, at the backend */
	const struct tuning_past	*past;		/* newest first */
	size_t				 past_count;
};

enum tuning_reason {
	TUNING_NOTHING,		/* nothing is left to try */
	TUNING_OF_PEER,
	TUNING_STEP
};

enum tuning_reason tuning_next(const struct tuning_case *asked,
	    struct knob_setting *next);

#endif
