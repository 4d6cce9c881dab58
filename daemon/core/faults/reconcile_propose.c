/* Propose the reconciler's entries, one at a time, and record the results. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "core/faults/reconcile_parts.h"
#include "process/log.h"

/* The lowest feature level at which voters can process findings. */
#define FINDINGS_LEVEL	6

void
reconcile_record_result(struct reconciler *watch,
    const struct rules_result *result)
{
	struct reconcile_node *one = reconcile_find_node(watch, watch->asked);

	/* The outcome is unknown, so the entry will be proposed again. */
	if (result->reply >= 5000)
		return;
	if (watch->is_placed && !reply_is_done(result->reply))
		watch->paused_ms = watch->now_ms + RECONCILE_PAUSE_MS;
	if (one == NULL || watch->is_placed)
		return;
	if (watch->number > 0)
		one->told = watch->number;
	if (watch->down_ms > 0)
		one->down_ms = watch->down_ms;
	if (watch->is_news && !reply_is_done(result->reply))
		one->paused_ms = watch->now_ms + RECONCILE_PAUSE_MS;
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	struct reconciler *watch = context;

	watch->busy = false;
	reconcile_record_result(watch, result);
	if (!reply_is_done(result->reply))
		log_debug("%s: finding rejected: %d %s", watch->asked,
		    result->reply, reply_find(result->reply)->text);
	else if (watch->calls.soon != NULL &&
	    watch->burst < RECONCILE_BURST_MAX)
		watch->calls.soon(watch->calls.context);
}

void
reconcile_propose(struct reconciler *watch, struct shared *shared,
    int64_t now_ms)
{
	const struct cluster_state *model = shared_model(shared, NULL, NULL);
	char request[ENTRY_NAME_MAX + 1];
	struct entry entry;

	if (now_ms != watch->now_ms)
		watch->burst = 0;
	watch->now_ms = now_ms;
	if (model == NULL || watch->busy || !shared_leads(shared) ||
	    model_meta(model)->feature_level < FINDINGS_LEVEL ||
	    !reconcile_build_entry(watch, model, shared_time_ms(shared), now_ms,
	    &entry))
		return;
	snprintf(request, sizeof(request), "fault.%" PRId64 ".%d.%" PRIu64,
	    shared_applied(shared), (int)getpid(), ++watch->proposals);
	if (entry.request == NULL)
		entry.request = request;
	entry.measured_index = shared_applied(shared);
	entry.measured_ms = shared_time_ms(shared);
	watch->burst++;
	watch->busy = true;
	shared_propose(shared, &entry, proposal_done, watch);
}
