/*
 * Continues a waiting drain with the next zone (see rules/drains.h), once the
 * models that have a placement have moved off that zone.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/core.h"
#include "core/serving/serving.h"
#include "process/log.h"
#include "rules/drains.h"

/* Zones to try per check.  Each attempt examines all models. */
#define TRIES_MAX	8

static void
proposal_done(void *context, const struct rules_result *result)
{
	struct core *core = context;

	core->drain_next = false;
	if (!reply_is_done(result->reply))
		log_debug("%s: %d %s", core->name, result->reply,
		    reply_find(result->reply)->text);
}

static void
propose_entry(struct core *core, struct entry *entry)
{
	char request[ENTRY_NAME_MAX + 1];

	snprintf(request, sizeof(request), "drain.%" PRId64 ".%d",
	    shared_applied(&core->shared), (int)getpid());
	entry->request = request;
	core->drain_next = true;
	shared_propose_own(&core->shared, core->name, entry, proposal_done,
	    core);
}

/*
 * Propose draining a zone if it is ready.  If the zone holds the last replica
 * of a model, propose nothing, because a refusal every second would flood the
 * audit log.  Returns true if the next zone may be tried, which is the case
 * while a model is being moved off this one.
 */
static bool
try_zone(struct core *core, const struct cluster_state *model,
    const struct row_node *first)
{
	struct entry entry = { .kind = ENTRY_DRAIN_NEXT };
	struct serving serving = core->healer.rows;
	struct serving_model *models = NULL;
	bool last = false, moves = false;
	int count, i;

	serving.shared = model;
	entry.target_count = (uint8_t)drains_next(model, first, entry.targets,
	    ENTRY_TARGETS_MAX);
	count = placer_preview_drain(core->placer, &core->healer, &serving,
	    entry.targets, entry.target_count, &models);
	for (i = 0; i < count; i++) {
		last |= serving_is_last(&models[i]);
		moves |= models[i].moves;
	}
	if (count >= 0 && !last && !moves) {
		serving_facts(models, (size_t)count, &entry);
		/* The entry is encoded before this returns. */
		propose_entry(core, &entry);
	}
	free(models);
	return moves && !last;
}

void
drain_next_poll(struct core *core)
{
	const struct cluster_state *model = shared_current(&core->shared);
	const struct row_node *first = NULL;
	int tries = 0;

	if (model == NULL || core->drain_next || !shared_leads(&core->shared))
		return;
	do
		first = drains_first(model, first);
	while (first != NULL && try_zone(core, model, first) &&
	    ++tries < TRIES_MAX);
}
