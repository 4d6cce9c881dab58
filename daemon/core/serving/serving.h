/*
 * Determines which models the nodes serve, and what remains when some nodes go
 * out of service.  The results are the facts for the rules and the preview of
 * a drain.  Only the published rows and the shared state are read, and neither
 * is changed.
 */
#ifndef DROVER_CORE_SERVING_H
#define DROVER_CORE_SERVING_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "core/api/api.h"
#include "core/plan/placement.h"
#include "core/serving/service.h"
#include "rules/entry.h"
#include "rules/reply.h"

/*
 * A model that the targets serve.  A replica counts if its backend can serve
 * it, whether it is already loaded or would be loaded on demand.
 */
struct serving_model {
	char		name[97];
	unsigned int	on_targets;	/* replicas on the targets */
	unsigned int	loaded;		/* loaded replicas on the targets */
	unsigned int	elsewhere;	/* replicas on the remaining nodes */
	unsigned int	ready; /* loaded replicas on the remaining nodes */
	/* The model has a placement, and must first be made ready elsewhere. */
	bool		moves;
};

/* Return whether a drain of the targets takes the backend out of service. */
bool	serving_is_taken(const char *const *targets, size_t count,
	    const struct drover_backend_row *backend);

/*
 * List the models that the targets serve, sorted by name.  The caller frees
 * *models with free().  Returns their number, or -ENOMEM.
 */
int	serving_models(const struct serving *serving,
	    const char *const *targets, size_t target_count,
	    struct serving_model **models);
/* Return true if no backend would serve the model after the drain. */
bool	serving_is_last(const struct serving_model *model);
/*
 * Add a COPIES_ELSEWHERE fact for each model, or MOVES_FIRST for a model that
 * must move, until the entry is full.  Models with no other replica come
 * first.  The facts point to the names in models.
 */
void	serving_facts(const struct serving_model *models, size_t count,
	    struct entry *entry);
/* Build the member "preview" of drover-api(7), or return NULL. */
json_t	*serving_preview(const struct serving *serving,
	    const char *const *targets, size_t target_count,
	    const struct serving_model *models, size_t count);

/*
 * names.c: resolves the names that users type for nodes, backends and models.
 * Every form that drover prints is accepted: "n1", "N1", "node/n1",
 * "n1/ollama", "backend/ollama" as in events, and "ollama" if only one node has
 * that backend.
 */
#define NAMES_DETAIL_BYTES	192

/*
 * Resolve a node or backend name, and store its canonical form in "name".  On
 * failure, the input is copied there unchanged, and the reply is REPLY_SEVERAL,
 * REPLY_NO_NODE or REPLY_NO_BACKEND.  "detail" then receives the candidates,
 * the unknown name, or a note that the node has no Ollama.
 */
enum reply names_settle(const struct service *service, const char *given,
	    enum api_named kind, char name[ENTRY_NAME_MAX + 1],
	    char detail[NAMES_DETAIL_BYTES]);
/*
 * Resolve the name of a model that a backend has or that has a placement.
 * Returns REPLY_NO_MODEL for any other name.
 */
enum reply names_settle_model(const struct service *service,
	    const struct cluster_state *shared, const char *given,
	    char name[ENTRY_MODEL_MAX + 1], char detail[NAMES_DETAIL_BYTES]);

/*
 * survey.c: builds the input for plan/placement.h from the published rows and
 * the shared state.  The result points into both of them and into the service,
 * so free it before any of these changes.  Does no I/O.
 */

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
	struct placement_copy	*replicas;
};

/* Build the survey.  Returns 0 or -ENOMEM.  Always call survey_free(). */
int	survey_make(struct survey *survey, const struct survey_source *source);
void	survey_free(struct survey *survey);

#endif
