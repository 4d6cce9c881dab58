/*
 * Find the models that have no usable replica (model.unavailable).  The leader
 * does this from the published rows.  The models are grouped by the node or
 * backend that is out of service, so there is one finding for each of those,
 * however many models it has.  Call these functions from the core's loop.
 */
#ifndef DROVER_CORE_AVAILABILITY_H
#define DROVER_CORE_AVAILABILITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/heal/healer.h"
#include "core/faults/reconcile.h"
#include "core/serving/service.h"

#define AVAILABILITY_FINDINGS_MAX	512

/*
 * The leader's model.unavailable, model.mismatch, embedding.* and node.idle
 * findings.  Zero the structure before its first use.
 */
struct availability {
	struct reconcile_finding	findings[AVAILABILITY_FINDINGS_MAX];
	size_t			count;
	const struct table_image *transfers;	/* may be NULL */
	const struct stops	*stops;		/* may be NULL */
	/* The start of each model.unavailable finding, by its target's hash. */
	struct outage_start {
		uint64_t	target;
		int64_t		since_ms;
	}			starts[AVAILABILITY_FINDINGS_MAX];
	size_t			start_count;
	bool			valid;		/* the findings are current */
	int64_t			started_ms;	/* time of the first update */
	int64_t			updated_ms;
	/* Applied log index at the last update. */
	int64_t			applied_index;
	/* These belong to embeddings.c. */
	bool			is_recording;	/* an entry is pending */
	/*
	 * The hash of a name whose change of weights awaits confirmation, and
	 * the start of that wait.
	 */
	uint64_t		following;
	int64_t			following_ms;
};

/* Compute the findings.  If out of memory, they are marked as invalid. */
void	availability_find(struct availability *availability,
	    const struct service *service, const struct cluster_state *state,
	    int64_t now_ms);
/* Add a finding, unless the list is full.  "device" is a model name or "". */
void	availability_add(struct availability *availability,
	    enum fault_class class, const char *node, const char *target,
	    const char *device, const char *text, int64_t now_ms);
/*
 * Add a finding for each model name whose weights differ between backends.
 * Returns 0 or -ENOMEM.  Defined in mismatch.c.
 */
int	availability_find_mismatches(struct availability *availability,
	    const struct service *service, int64_t now_ms);
/* embeddings.c: add the findings of embedding.refused and .changed. */
void	availability_find_embeddings(struct availability *availability,
	    const struct service *service, const struct cluster_state *state,
	    int64_t now_ms);
/* Propose an entry if the weights of an embedding model need recording. */
void	availability_record_embeddings(struct availability *availability,
	    const struct healer *healer, int64_t now_ms);
/* On the leader, recompute the findings if they may have changed. */
void	availability_update(struct availability *availability,
	    const struct healer *healer, int64_t now_ms);
/* Return the findings, or NULL if they are not known. */
const struct reconcile_finding *availability_get_findings(
	    const struct availability *availability, size_t *count);

#endif
