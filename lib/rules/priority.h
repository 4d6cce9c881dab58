/*
 * Compute fault priorities, in thousandths of a point; see docs/dev/healing.md
 * 3.2.  The priority depends on severity, impact and remaining capacity, and
 * rises with age so that no fault waits forever.
 */
#ifndef DROVER_RULES_PRIORITY_H
#define DROVER_RULES_PRIORITY_H

#include <stdbool.h>
#include <stdint.h>

/* Capacity counts as ample at 150% of the required slots. */
#define PRIORITY_AMPLE_MILLI	1500

struct priority_case {
	int64_t	severity;	/* 0 to 4 */
	int64_t	impact_ppm;	/* share of the service lost */
	int64_t	room_milli;	/* ready slots / required slots */
	int64_t	confidence_ppm;
	int64_t	age_ms;		/* since the fault opened */
};

int64_t	priority_of(const struct priority_case *input);

/*
 * Adjust a class's severity for the capacity that remains without the target.
 * room_milli is in thousandths of the required slots, or -1 if unknown.  The
 * severity rises by one if nothing remains, and falls by one at 150% or more.
 * A predicted fault is at most major.
 */
int64_t	severity_of(int64_t class_severity, int64_t room_milli, bool predicted);

#endif
