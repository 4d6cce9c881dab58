/*
 * Pairs requests with a runner's tasks, of which neither names the other.  A
 * pair is made only if it is forced; see "Pairing" in docs/dev/server-logs.md.
 * The items of one call are all running or have all ended.  Does no I/O.
 */
#ifndef DROVER_CORE_DIRECT_PAIRING_H
#define DROVER_CORE_DIRECT_PAIRING_H

#include "collect/backend.h"
#include "serverlog/log_wire.h"

/* A request from any source, or a task. */
struct pair_item {
	struct log_entry	 entry;
	uint32_t		 weights;	/* its model's blob, or 0 */
	/* It is known to have a partner, and all that can fit it are listed. */
	bool			 needs_partner, is_settled;
	/* It has a partner already, or must get none. */
	bool			 is_excluded;
	struct pair_item	*partner;	/* set by pairing_solve() */

	/* The rest belongs to request_join.c. */
	struct log_position	 before;	/* the position before it */
	int64_t			 read_ms, asked_ms;
	double			 probes;	/* the count at that time */
	bool			 was_listed, is_paired, is_done;
	/* A runner has exited as it ended, or its task has logged no end. */
	bool			 has_exit, is_cut;
	bool			 is_unseen;	/* by the port's reader */
	bool			 is_taskless;	/* no task has fitted so far */
};

/* No runner produces a first token sooner, whereas an unload is this quick. */
#define PAIRING_TOKEN_MS	3

struct pairing {
	struct pair_item	*items;
	size_t			 count, capacity;
	/* Two sources can date one moment this far apart. */
	int64_t			 slack_ns;
};

#define PAIRING_EACH(item, pairing)					\
	for ((item) = (pairing)->items; (item) != NULL &&		\
	    (item) < (pairing)->items + (pairing)->count; (item)++)

/* What is known of an item that has no partner. */
struct pair_survey {
	/* The items that fit it, and the set of their results as bits. */
	size_t		 count;
	unsigned int	 results;
	/* What all of them have in common, or else "", NULL and NaN. */
	const char	*model, *client;
	const struct known_error *error;
	double		 load_ms;
	/* The latest pairing_get_completion_ns() of them. */
	int64_t		 completed_ns;
	/* One of them is drover's own request, or was read from the port. */
	bool		 has_metered;
	/* Its group has as many tasks as requests, so it has a partner. */
	bool		 has_partner;
	/* Its group is complete, but lacks a request or a likely task. */
	bool		 is_uneven;
	/* Its group has more requests with status 200 than tasks. */
	bool		 lacks_task;
};

static inline bool
pair_is_task(const struct pair_item *item)
{
	return item->entry.record.kind == REPORT_OF_TASK;
}

/* Return the time at which a request or a task has started. */
int64_t	pairing_get_start_ns(const struct request_report *report);
/* Return the time at which a task completed an answer, or else INT64_MAX. */
int64_t	pairing_get_completion_ns(const struct pair_item *item);
/* Call this once an item has its model. */
void	pairing_set_weights(struct pair_item *item,
	    const struct backend_status *status);
/* Models with the same weights can share a runner, which has one name. */
bool	pairing_shares_runner(const struct pair_item *one,
	    const struct pair_item *other);
/* Set the partners of the forced pairs, and exclude them. */
void	pairing_solve(struct pairing *pairing);
struct pair_survey pairing_survey(const struct pairing *pairing,
	    const struct pair_item *item);

#endif
