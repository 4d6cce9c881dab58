/*
 * What the detectors of all nodes find, as the members are told it
 * (findings.h), and what the leader makes of it: it is compared with the
 * faults and predictions of the shared state, and where the two differ an
 * entry is proposed, one at a time and the nodes in turn.  So a proposal that
 * got lost, a restart, another leader and a log that began again need no care.
 *
 * After a start the detectors of a node know nothing: a fault that none of
 * them finds is left alone until they have had their time, unless the state
 * of its backend disproves it.  A fault is also left alone while
 * a node does not report, or is down.  That it is down, node.down, is found
 * here, out of its row of the shared state; and so is state.diverged, for it
 * takes more than one to see that.  The leader also checks placement (placer.h)
 * and whether each model has a usable replica (availability.h).
 */
#ifndef DROVER_CORE_WATCH_H
#define DROVER_CORE_WATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/heal/findings.h"
#include "core/state/shared.h"
#include "lib/time_scale.h"

/* Evidence of what stands is dated again this often. */
#define WATCH_REFRESH_MS	60000
/* For detectors to find again what stood before a start. */
#define WATCH_GRACE_MS		policy_time(120000)
/* After a refusal nothing new is told of that node for so long. */
#define WATCH_PAUSE_MS		60000
/* Entries between two samples, at most. */
#define WATCH_BURST_MAX		64

struct watch;

/* What the leader finds of that node, or of something on it. */
struct watch_finding {
	char			node[TARGET_BYTES];
	struct finding_standing	standing;
};

/* NULL: it is not among them. */
const struct watch_finding *watch_finding_find(
	    const struct watch_finding *findings, size_t count, int64_t class,
	    const char *object, const char *device);

struct watch_calls {
	/*
	 * How much is left without the target of a fault, as severity_of()
	 * takes it; NULL: nothing is known.
	 */
	int64_t	(*room_milli)(void *context, int64_t class,
		    const char *target);
	/* Asks for watch_propose() in the next turn of the loop; or NULL. */
	void	(*soon)(void *context);
	/* Has that member of the log another state than the others?  NULL:
	   there are no others. */
	bool	(*diverged)(void *context, const char *node);
	void	*context;
	/* What stands of placement; where it is or gives NULL: not known. */
	const struct watch_finding *(*placed)(void *context, size_t *count);
	/*
	 * Return whether the current state of a backend proves that the fault
	 * is over.  May be NULL.
	 */
	bool	(*disproves)(void *context, const struct row_fault *fault);
	/* Like placed(), for models that have no usable replica. */
	const struct watch_finding *(*unavailable)(void *context,
		    size_t *count);
};

/* node: this one; it stays the caller's.  calls NULL: none.  NULL: no
   memory. */
struct watch *watch_new(const char *node, const struct watch_calls *calls);
void	watch_free(struct watch *watch);

/*
 * What a node reported, on every member, as faults_report() made it.  now_ms
 * is of CLOCK_BOOTTIME, here and below.  -ESTALE: it tells of no change since
 * something that did not arrive; ask that node for all of it, or wait a
 * minute.  -EPROTO: it is no report, or speaks of another node; -ENOMEM.
 */
int	watch_take(struct watch *watch, const char *node, const void *bytes,
	    size_t length, int64_t now_ms);
/* It was removed from the cluster. */
void	watch_forget(struct watch *watch, const char *node);

/* Proposes what is due, if anything, while this node leads. */
void	watch_propose(struct watch *watch, struct shared *shared,
	    int64_t now_ms);

/* Is what the plan is for found, or nobody there to say that it is not? */
bool	watch_stands(const struct watch *watch,
	    const struct cluster_state *model,
	    const struct row_plan *plan, int64_t now_ms);
/* Is it found just now? */
bool	watch_finds(const struct watch *watch,
	    const struct cluster_state *model,
	    const struct row_fault *fault, int64_t now_ms);
/* Is it certain that nothing of it is found any more? */
bool	watch_is_gone(const struct watch *watch,
	    const struct cluster_state *model,
	    const struct row_fault *fault, int64_t now_ms);
/* When a node was last looked at for that class; -1: never yet. */
int64_t	watch_looked_ms(const struct watch *watch, int64_t class,
	    const char *node, int64_t now_ms);

/*
 * What is to be proposed of a model, pure: the next entry, with its request
 * and caller, whose texts are the watch's until something is taken or
 * forgotten.  False: nothing is due.
 */
bool	watch_next(struct watch *watch, const struct cluster_state *model,
	    int64_t cluster_ms, int64_t now_ms, struct entry *entry);
/* What became of that entry, when it was proposed. */
void	watch_told(struct watch *watch, const struct rules_result *result);

#endif
