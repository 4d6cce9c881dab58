/*
 * Metrics of this process's control group.  With cgroup v2 they come from
 * memory.current, memory.events and the pressure files.  With v1 or a hybrid
 * setup they come from the v1 memory controller: usage_in_bytes, failcnt
 * (limit hits) and oom_kill in oom_control.  The high and oom counts are
 * unknown there.
 */
#ifndef DROVER_COLLECT_CGROUP_H
#define DROVER_COLLECT_CGROUP_H

#include "collect/pressure.h"
#include "collect/round.h"
#include "collect/source.h"

struct cgroup_events {
	double	high, max, oom, oom_kill;
};

struct cgroup {
	char			*root;
	char			*membership;	/* /proc/self/cgroup */
	size_t			 membership_length;
	struct collect_source		 usage;
	/* memory.events, or memory.oom_control in v1. */
	struct collect_source		 events;
	/* memory.failcnt, which exists only in v1. */
	struct collect_source		 failures;
	struct pressure		 pressure;
};

void	cgroup_open(struct cgroup *cgroup, const char *root);
void	cgroup_close(struct cgroup *cgroup);
/* Reopen the files if the process has moved to another group. */
void	cgroup_rescan(struct cgroup *cgroup, struct source_buffer *buffer);
void	cgroup_sample(struct cgroup *cgroup, struct collect_round *round);

/*
 * Find the group's path in the text of /proc/self/cgroup, for a v1 controller
 * or, if controller is NULL, for v2.  Returns an empty text if there is none.
 */
struct collect_text cgroup_path(struct collect_text membership,
	    const char *controller);
/* Parse memory.events or memory.oom_control.  Missing fields are NaN. */
void	cgroup_events_parse(struct collect_text text,
	    struct cgroup_events *events);

#endif
