#include "router/report/truncations.h"

#include "lib/str.h"
#include "replica/model_name.h"
#include "router/report/own_checks.h"

/* Return the model's entry, or else the one that is least recent. */
static struct truncated_model *
find_entry(struct truncations *truncations, const char *name)
{
	struct truncated_model *model, *oldest = truncations->models;

	for (size_t i = 0; i < TRUNCATIONS_MAX; i++) {
		model = &truncations->models[i];
		if (model->name[0] != '\0' &&
		    model_name_same(model->name, name))
			return model;
		if (model->last_ms < oldest->last_ms)
			oldest = model;
	}
	model_name_shorten(oldest->name, name);
	return oldest;
}

void
truncations_record(struct truncations *truncations,
    const struct journal_entry *entry, int64_t now_ms)
{
	struct truncated_model *model = find_entry(truncations,
	    entry->row.model);

	str_set(model->node, sizeof(model->node), entry->row.backend_node);
	str_set(model->backend, sizeof(model->backend), entry->row.backend);
	model->last = entry->truncation;
	model->last_ms = now_ms;
}

void
truncations_report(const struct truncations *truncations,
    struct finding_list *list, int64_t now_ms)
{
	const struct truncated_model *model = truncations->models;

	for (; model < truncations->models + TRUNCATIONS_MAX; model++)
		if (model->name[0] != '\0' &&
		    now_ms - model->last_ms < TRUNCATIONS_QUIET_MS)
			(void)finding_list_add(list, FAULT_PROMPT_TRUNCATED,
			    model->name, "%s/%s truncates prompts for "
			    "%s to fit its %u-token context; raise %s",
			    CLIP(model->node, 16), CLIP(model->backend, 16),
			    CLIP(model->name, 32), model->last.context,
			    model->last.requested ?
			    "num_ctx in the requests" :
			    "OLLAMA_CONTEXT_LENGTH or num_ctx");
}
