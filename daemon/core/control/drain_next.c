#include "core/control/drain_next.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/control/healing.h"
#include "core/serving/serving.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/drains.h"
#include "rules/kind.h"

/* Zones to try per check.  Each attempt examines all models. */
#define TRIES_MAX	8

static void
proposal_done(void *context, const struct rules_result *result)
{
	struct drain_next *next = context;

	next->proposed = false;
	if (!reply_is_done(result->reply))
		log_debug("%s: %d %s", next->core->name, result->reply,
		    reply_find(result->reply)->text);
}

static void
propose_entry(struct drain_next *next, struct entry *entry)
{
	const struct core_services *core = next->core;
	char request[ENTRY_NAME_MAX + 1];

	str_setf(request, sizeof(request), "drain.%" PRId64 ".%d",
	    shared_applied(core->shared), (int)getpid());
	entry->request = request;
	next->proposed = true;
	shared_propose_own(core->shared, core->name, entry, proposal_done,
	    next);
}

/*
 * Propose draining a zone if it is ready.  If the zone holds the last replica
 * of a model, propose nothing, because a refusal every second would flood the
 * audit log.  Returns true if the next zone may be tried, which is the case
 * while a model is being moved off this one.
 */
static bool
try_zone(struct drain_next *next, const struct cluster_state *state,
    const struct row_node *first)
{
	const struct core_services *core = next->core;
	struct entry entry = { .kind = ENTRY_DRAIN_NEXT };
	struct serving serving = core->healing->healer.rows;
	struct serving_model *models = NULL;
	bool last = false, moves = false;
	int count, i;

	serving.shared = state;
	entry.target_count = (uint8_t)drains_next(state, first, entry.targets,
	    ENTRY_TARGETS_MAX);
	count = placer_preview_drain(core->healing->placer,
	    &core->healing->healer, &serving,
	    entry.targets, entry.target_count, &models);
	for (i = 0; i < count; i++) {
		last |= serving_is_last(&models[i]);
		moves |= models[i].moves;
	}
	if (count >= 0 && !last && !moves) {
		serving_facts(models, (size_t)count, &entry);
		/* The entry is encoded before this returns. */
		propose_entry(next, &entry);
	}
	free(models);
	return moves && !last;
}

static void
drain_next_poll(void *state)
{
	struct drain_next *next = state;
	const struct core_services *core = next->core;
	const struct cluster_state *shared = shared_current(core->shared);
	const struct row_node *first = NULL;
	int tries = 0;

	if (shared == NULL || next->proposed || !shared_leads(core->shared))
		return;
	do
		first = drains_first(shared, first);
	while (first != NULL && try_zone(next, shared, first) &&
	    ++tries < TRIES_MAX);
}

const struct core_module drain_next_module = {
	.tick = drain_next_poll,
};
