/*
 * Builds the input for plan/placement.h from the published rows and the shared
 * state.  The result points into both of them and into the service, so free it
 * before any of these changes.  Does no I/O.
 */
#ifndef DROVER_CORE_SURVEY_H
#define DROVER_CORE_SURVEY_H

#include "core/serving/service.h"
#include "plan/placement.h"

/* A move that was previously proposed for a model on a backend. */
struct survey_move {
	enum placement_kind	 kind;
	const char		*target;
	const char		*model;
};

struct survey_source {
	const struct service		*service;
	const struct cluster_state	*shared;
	int64_t				 cluster_ms;
	const struct table_image	*models;
	const struct table_image	*devices;
	const struct table_image	*routes;
	const struct table_image	*queues;
	const struct survey_move	*moves;
	size_t				 move_count;
};

/*
 * The input for placement.  Site i is backend i of the service.  Model i is
 * placement i of the shared state, under the name that the backends use for
 * it.  The models' histories are not filled in.
 */
struct survey {
	struct placement_case	 asked;
	struct placement_node	*nodes;
	struct placement_site	*sites;
	struct placement_model	*models;
	struct placement_copy	*copies;
};

/* Build the survey.  Returns 0 or -ENOMEM.  Always call survey_free(). */
int	survey_make(struct survey *survey, const struct survey_source *source);
void	survey_free(struct survey *survey);

#endif
