#include "core/heal/impact.h"

#include <string.h>

#include <drover/rows.h>

#include "core/serving/copies.h"
#include "core/serving/serving.h"
#include "core/serving/service.h"
#include "lib/util.h"
#include "rules/plan_work.h"
#include "schedule/model_name.h"

/*
 * Return true if another live plan pulls or removes the same model on the
 * target, or on any backend if "target" is NULL.  Only earlier removals and
 * pulls that have started count, so that two plans never wait for each other.
 */
static bool
has_twin(const struct cluster_state *model, const struct row_plan *plan,
    const char *target)
{
	const struct row_plan *other;

	MODEL_EACH(other, model, PLAN) {
		if (other->strategy != plan->strategy ||
		    other->id == plan->id || !plan_is_live(other->state) ||
		    (target != NULL && strcmp(other->target, target) != 0) ||
		    !model_name_same(other->device, plan->device))
			continue;
		if (plan->strategy == STRATEGY_MODEL_PULL ?
		    model_step(model, other->id, 0)->attempt > 0 :
		    plan->id == 0 || other->id < plan->id)
			return true;
	}
	return false;
}

struct stored_loss
stored_measure(const struct healer *healer, const struct cluster_state *model,
    const struct row_plan *plan)
{
	const struct row_placement *wanted = wanted_find(model, plan->device);
	const struct service *service = healer_get_service(healer, model);
	struct stored_loss loss = {
		.wanted = copies_target(healer->config, plan->device) };
	const struct service_backend *backend;
	const struct drover_model_row *row;
	const struct drover_queue_row *queue;
	char target[TARGET_BYTES];
	size_t i;

	if (wanted != NULL)
		loss.wanted = MAX(loss.wanted, (unsigned int)wanted->least);
	REPLICA_EACH_OF_MODEL(replica, &service->replicas, plan->device) {
		row = replica->row;
		loss.used |= row->state != DROVER_MODEL_STATE_STORED;
		target_of_backend(target, row->node, row->backend);
		backend = serving_lasting_backend(service, replica);
		if (strcmp(target, plan->target) == 0)
			loss.bytes = row->size;
		else if (backend != NULL && backend->healthy &&
		    !has_twin(model, plan, target))
			loss.remaining++;
	}
	for (i = 0; healer->queues != NULL && i < healer->queues->slots; i++) {
		queue = (const void *)healer->queues->rows[i].row;
		loss.used |= queue != NULL && (queue->request_rate > 0 ||
		    queue->waiting > 0 || queue->in_flight > 0) &&
		    model_name_same(queue->model, plan->device);
	}
	return loss;
}

bool
stored_pull_waits(const struct healer *healer,
    const struct cluster_state *model, const struct row_plan *plan)
{
	return plan->strategy == STRATEGY_MODEL_PULL && plan_is_asked(plan) &&
	    model_step(model, plan->id, 0)->attempt == 0 &&
	    has_twin(model, plan, NULL) &&
	    stored_measure(healer, model, plan).remaining == 0;
}
