/*
 * The impact of a plan: the models that lose capacity or become unavailable
 * while it acts.  Guards, previews and simulations all use this measurement.
 * Call these functions from the core's loop.
 */
#ifndef DROVER_CORE_IMPACT_H
#define DROVER_CORE_IMPACT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "core/heal/healer.h"

struct impact_model {
	const char	*name;		/* points into a published model row */
	int64_t		 ready;		/* ready slots in the cluster now */
	int64_t		 lost; /* ready slots that the plan takes away */
	int64_t		 needed;	/* slots that guard G1 requires */
	/* Guard G1 also accepts a replica that is only stored on disk. */
	bool		 any_replica;
	bool		 unavailable;	/* no usable replica remains */
};

struct impact {
	struct impact_model	*models;	/* the worst affected first */
	size_t			 count;
};

/*
 * Measure what the plan would take out of service in the given state.  Returns
 * 0, or -ENOMEM and an empty impact.  The caller frees it with impact_free(),
 * before the rows are published again.
 */
int	impact_measure(struct impact *impact, const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan);
void	impact_free(struct impact *impact);

/* Return the number of ready slots that a model must keep. */
int64_t	impact_slots_needed(int64_t desired);
/* Add the facts for guard G1 to an entry, for as many models as fit. */
void	impact_add_facts(const struct impact *impact, struct entry *entry);
/* Describe the impact in one line.  "size" must be at least 192. */
void	impact_format(const struct impact *impact, char *text, size_t size);
/*
 * Measure a plan and return the member "impact" of drover-api(7), which the
 * caller owns.  Returns NULL if the plan has started or memory is short.
 */
json_t	*impact_preview(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan);

#endif
