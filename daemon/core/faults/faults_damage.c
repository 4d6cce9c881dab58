/* Raises model.damaged for models in which the scrub found a damaged file. */
#include "config/backend_kind.h"
#include "core/faults/faults_parts.h"
#include "schedule/model_name.h"

/*
 * A model store does not record its owner, so report the damage for each
 * Ollama backend that has the model.
 */
static void
report_damage(struct faults *faults, const struct backend_status *status,
    const struct scrub_damage *damage)
{
	struct faults_object *looked;
	size_t i;

	for (i = 0; backend_traits(status->kind)->manages_models &&
	    i < status->model_count; i++) {
		if (!model_name_same(status->models[i].name, damage->model))
			continue;
		looked = faults_track_model(faults, status->name,
		    status->models[i].name);
		if (looked != NULL)
			looked->damaged = true;
		faults_set_condition(faults, looked, FAULT_MODEL_DAMAGED,
		    VERDICT_BAD, damage->text);
	}
}

void
faults_check_files(struct faults *faults, const struct faults_input *seen)
{
	size_t i, j;

	for (i = 0; i < faults->looked_count; i++)
		faults->looked[i].damaged = false;
	for (i = 0; seen->scrubbed != NULL && i < seen->scrubbed->count; i++)
		for (j = 0; j < seen->backend_count; j++)
			report_damage(faults, &seen->backends[j],
			    &seen->scrubbed->damage[i]);
	/* Clear the findings of all models that are no longer damaged. */
	for (i = 0; i < faults->looked_count; i++)
		if (faults->looked[i].seen && !faults->looked[i].damaged)
			faults_set_condition(faults, &faults->looked[i],
			    FAULT_MODEL_DAMAGED, VERDICT_GOOD, "");
}
