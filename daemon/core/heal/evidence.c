#include "core/heal/step_route.h"

#include <string.h>

#include <drover/rows.h>

#include "core/serving/service.h"
#include "rules/target.h"

/* If only some models are hung, requests for the others still count. */
static void
omit_hung_requests(struct precondition_evidence *evidence,
    const struct evidence_source *source)
{
	struct replica_index index = { .entries = NULL };
	const struct replica_backend *backend;

	(void)service_index_rows(&index, source->rows);
	backend = replica_index_backend(&index, source->node,
	    evidence->backend);
	if (backend != NULL)
		evidence->in_flight = service_count_awaited(backend,
		    source->rows->routes, "", true);
	replica_index_free(&index);
}

/* Return the number of routed requests for models that are not hung. */
static double
count_unaffected(const struct evidence_source *source, const char *backend)
{
	const struct drover_route_row *route;
	double count = 0;

	TABLE_IMAGE_EACH(route, source->rows->routes)
		if (route->in_flight > 0 &&
		    strcmp(route->node, source->node) == 0 &&
		    strcmp(route->backend, backend) == 0 &&
		    !faults_model_is_hung(source->faults, backend,
		    route->model))
			count += route->in_flight;
	return count;
}

void
evidence_collect(struct precondition_evidence *evidence,
    const struct evidence_source *source, const char *target, const char *model)
{
	const struct backend_status *status = source->backends;
	bool is_backend = strchr(target, '/') != NULL;
	char own[TARGET_BYTES];
	bool down = false;
	size_t i;

	*evidence = (struct precondition_evidence){
	    .doubt = "there is no proof that the backend hangs" };
	for (i = 0; i < source->backend_count; i++, status++) {
		target_of_backend(own, source->node, status->name);
		if (is_backend && strcmp(own, target) != 0)
			continue;
		evidence->backend = is_backend ? status->name : NULL;
		evidence->in_flight += status->value[BACKEND_METRIC_in_flight];
		down = status->state == DROVER_BACKEND_STATE_DOWN;
		evidence->url = status->url;
		evidence->owner_state = status->owner_state;
		evidence->owner_is_stale = down && status->owner_is_stale;
	}
	if (evidence->backend == NULL || source->faults == NULL)
		return;
	evidence->stalled = faults_model_is_hung(source->faults,
	    evidence->backend, model);
	if (!faults_prove_hang(source->faults, evidence->backend, model,
	    evidence->doubt, sizeof(evidence->doubt)))
		return;
	evidence->proven = true;
	if (down)
		evidence->in_flight = 0;
	else if (faults_model_is_hung(source->faults, evidence->backend, ""))
		evidence->in_flight = count_unaffected(source,
		    evidence->backend);
	else
		omit_hung_requests(evidence, source);
}
