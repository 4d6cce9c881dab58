/*
 * Divide recorded faults into episodes.  A fault that recurs keeps its ID and
 * its first start time, so its row alone would suggest one long outage.
 */
#ifndef DROVER_CTL_EPISODE_H
#define DROVER_CTL_EPISODE_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>

struct episode {
	struct episode		*older;
	struct drover_fault_row	 first;		/* the row as first recorded */
	struct drover_fault_row	 last;
	int64_t			 start_ns;	/* when it was detected */
	int64_t			 seen_ns;	/* time of "last" */
	bool			 start_unknown;	/* start_ns is only a bound */
	bool			 confirmed;
	bool			 drill;		/* for the caller to set */
	/* Recorded dependencies that did, and did not, come first; or 0. */
	int64_t			 cause, related;
};

/*
 * Add a row of the state at now_ns to a list, which starts as NULL and has the
 * newest episode first.  Returns the row's episode, or NULL if out of memory.
 */
struct episode *episode_record(struct episode **list,
	    const struct drover_fault_row *row, int64_t now_ns);
/* Assign the causes, once all rows of the state at now_ns have been added. */
void	episode_link(struct episode *list, int64_t now_ns);
void	episode_free(struct episode *list);

#endif
