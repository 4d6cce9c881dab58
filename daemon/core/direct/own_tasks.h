/*
 * Separates drover's requests from the direct ones among the tasks of a
 * llama-server, whose log names no client.  Does no I/O.  All times are UNIX
 * times in nanoseconds.
 */
#ifndef DROVER_CORE_DIRECT_OWN_TASKS_H
#define DROVER_CORE_DIRECT_OWN_TASKS_H

#include "serverlog/log_wire.h"

#define OWN_TASKS_SECONDS	10
#define OWN_TASKS_ROUTED_MAX	128

struct own_tasks_sample {
	int64_t	now_ns;
	int64_t	canary_ns;	/* the end of the latest canary, or 0 */
	double	ended;		/* the router's count of finished requests */
	bool	is_routing;	/* a routed request is in flight */
	bool	has_plan;	/* the effector may be sending requests */
	/* The start of the oldest running request for a completion, or 0. */
	int64_t	batch_ns;
	/* Some of the routed requests that have ended recently. */
	struct own_task {
		int64_t	ended_ns;
		double	tokens;
		/* Its start if it can have had several prompts, or else 0. */
		int64_t	batch_ns;
	}	routed[OWN_TASKS_ROUTED_MAX];
	size_t	routed_count;
};

/* The state for one backend.  Zero it before use. */
struct own_tasks {
	/* The routed requests of each second whose task has not been seen. */
	double	unmatched[OWN_TASKS_SECONDS];
	double	ended;
	int64_t	second, routed_ns, plan_ns, matched_canary_ns;
	/* A ring with the ends of the routed requests that have a task. */
	int64_t	matched_ns[OWN_TASKS_ROUTED_MAX];
	size_t	matched_count;
};

/*
 * Remove drover's requests from the entries, and reduce *count.  Returns how
 * many entries at the start are direct.  The others must be passed again.
 */
size_t	own_tasks_remove(struct own_tasks *own,
	    const struct own_tasks_sample *sample,
	    struct log_entry *entries, size_t *count);

#endif
