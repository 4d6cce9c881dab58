#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/faults/reconcile.h"
#include "core/faults/reconcile_parts.h"
#include "core/publish/wording.h"
#include "core/serving/stops.h"
#include "detect/predict/learned/predictor.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "process/log.h"
#include "rules/priority.h"

struct reconciler *
reconcile_new(const char *node, const struct reconcile_calls *calls)
{
	struct reconciler *watch = calloc(1, sizeof(*watch));

	if (watch == NULL)
		return NULL;
	watch->node = node;
	watch->begun_ms = -1;
	if (calls != NULL)
		watch->calls = *calls;
	return watch;
}

void
reconcile_free(struct reconciler *watch)
{
	if (watch == NULL)
		return;
	while (watch->count > 0)
		findings_free(&watch->nodes[--watch->count].findings);
	free(watch->nodes);
	free(watch);
}

const struct reconcile_finding *
reconcile_find_finding(const struct reconcile_finding *findings, size_t count,
    int64_t class, const char *object, const char *device)
{
	const struct finding_standing *standing;
	size_t i;

	for (i = 0; i < count; i++) {
		standing = &findings[i].standing;
		if ((int64_t)standing->class == class &&
		    strcmp(standing->place.object, object) == 0 &&
		    strcmp(standing->place.device, device) == 0)
			return &findings[i];
	}
	return NULL;
}

/* Return the index of the node, or the index at which to insert it. */
static size_t
find_index(const struct reconciler *watch, const char *node)
{
	size_t first = 0, last = watch->count, middle;

	while (first < last) {
		middle = first + (last - first) / 2;
		if (strcmp(watch->nodes[middle].node, node) < 0)
			first = middle + 1;
		else
			last = middle;
	}
	return first;
}

struct reconcile_node *
reconcile_find_node(const struct reconciler *watch, const char *node)
{
	size_t at = find_index(watch, node);

	return at < watch->count && strcmp(watch->nodes[at].node, node) ==
	    0 ? &watch->nodes[at] : NULL;
}

static struct reconcile_node *
add_node(struct reconciler *watch, const char *node)
{
	size_t at = find_index(watch, node);
	struct reconcile_node *one;

	if (vec_reserve(&watch->nodes, &watch->capacity, watch->count + 1) != 0)
		return NULL;
	one = &watch->nodes[at];
	memmove(one + 1, one, (watch->count++ - at) * sizeof(*one));
	memset(one, 0, sizeof(*one));
	memcpy(one->node, node, strlen(node) + 1);
	one->met_ms = -1;
	return one;
}

int
reconcile_store_report(struct reconciler *watch, const char *node,
    const void *bytes, size_t length, int64_t now_ms)
{
	struct reconcile_node *one = reconcile_find_node(watch, node);
	struct findings findings;
	bool whole;
	int error;

	if (strlen(node) >= sizeof(one->node))
		return -EPROTO;
	error = findings_read(&findings, node, bytes, length, now_ms, &whole);
	if (error != 0)
		return error;
	/* A partial report says that nothing has changed. */
	if (!whole) {
		if (one == NULL || one->findings.run != findings.run ||
		    one->findings.revision != findings.revision)
			return -ESTALE;
		one->taken_ms = now_ms;
		return 0;
	}
	if (one == NULL)
		one = add_node(watch, node);
	if (one == NULL) {
		findings_free(&findings);
		return -ENOMEM;
	}
	/* Reset the state if the node's detectors have restarted. */
	if (one->findings.run != findings.run) {
		one->met_ms = -1;
		one->reported = 0;
	}
	findings_free(&one->findings);
	one->findings = findings;
	one->taken_ms = now_ms;
	return 0;
}

void
reconcile_forget_node(struct reconciler *watch, const char *node)
{
	struct reconcile_node *one = reconcile_find_node(watch, node);

	if (one == NULL)
		return;
	findings_free(&one->findings);
	watch->count--;
	memmove(one, one + 1, (size_t)(&watch->nodes[watch->count] - one) *
	    sizeof(*one));
}

bool
reconcile_is_reporting(const struct reconcile_node *one, int64_t now_ms)
{
	return one != NULL && now_ms - one->taken_ms <= one->findings.gap_ms;
}

const struct finding_standing *
reconcile_get_finding(const struct reconciler *watch,
    const struct row_fault *fault)
{
	const struct reconcile_node *one = reconcile_find_node(watch,
	    fault->node);

	return one == NULL ? NULL : findings_find(&one->findings, fault->class,
	    fault->target, fault->device);
}

bool
reconcile_is_recovering(const struct reconciler *watch,
    const struct row_fault *fault)
{
	const struct finding_standing *standing = reconcile_get_finding(watch,
	    fault);

	return standing != NULL && standing->recovering;
}

bool
reconcile_is_unverified(const struct reconciler *watch,
    const struct row_fault *fault)
{
	const struct reconcile_node *one = reconcile_find_node(watch,
	    fault->node);
	const struct finding_unverified *ended;

	for (size_t i = 0; one != NULL && i < one->findings.unverified_count;
	    i++) {
		ended = &one->findings.unverified[i];
		if ((int64_t)ended->class == fault->class &&
		    strcmp(ended->place.object, fault->target) == 0 &&
		    strcmp(ended->place.device, fault->device) == 0)
			return true;
	}
	return false;
}

bool
reconcile_has_finding(const struct reconciler *watch, int64_t class,
    const char *node, const char *target)
{
	const struct reconcile_node *one = reconcile_find_node(watch, node);

	return one != NULL &&
	    findings_find(&one->findings, class, target, "") != NULL;
}

bool
reconcile_has_restarted(const struct reconciler *watch, const char *node,
    int64_t since_ms)
{
	const struct reconcile_node *one = reconcile_find_node(watch, node);

	return one != NULL && one->findings.begun_ms > since_ms;
}

/*
 * Only changes to the wording of a major fault, or to the reason why a model is
 * on the CPU, are logged at once; the rest waits for the periodic refresh.
 * Members read new measurements from the nodes' reports, except for the listed
 * classes, which only the leader evaluates.
 */
bool
reconcile_text_is_stale(const struct finding_standing *standing,
    const struct row_fault *fault, int64_t cluster_ms)
{
	char stored[FAULT_TEXT_BYTES];

	if ((fault_kind_find(standing->class)->severity <
	    DROVER_SEVERITY_MAJOR && !findings_is_rated(standing->class)) ||
	    standing->text[0] == '\0' ||
	    cluster_ms - fault->last_ms < RECONCILE_TEXT_MS)
		return false;
	wording_get_symptom(stored, NULL, fault);
	return reconcile_is_listed(standing->class) ?
	    strcmp(stored, standing->text) != 0 :
	    !wording_is_same(stored, standing->text);
}

/* A missing row means nothing until the leader has registered itself. */
bool
reconcile_node_is_removed(const struct reconciler *watch,
    const struct cluster_state *state, const char *node)
{
	return state_node(state, node) == NULL &&
	    state_node(state, watch->node) != NULL;
}

bool
reconcile_node_is_down(const struct cluster_state *state, const char *node)
{
	const struct row_node *row = state_node(state, node);

	return row != NULL && row->state == NODE_DOWN;
}

bool
reconcile_is_listed(int64_t class)
{
	return class == FAULT_MODEL_UNAVAILABLE ||
	    class == FAULT_MODEL_MISMATCH || class == FAULT_NODE_IDLE ||
	    class == FAULT_EMBEDDING_REFUSED ||
	    class == FAULT_EMBEDDING_CHANGED || fault_kind_is_nodeless(class) ||
	    fault_kind_is_placement(class);
}

const struct reconcile_finding *
reconcile_get_findings(const struct reconciler *watch, int64_t class,
    size_t *count)
{
	const struct reconcile_finding *(*get)(void *, size_t *) =
	    fault_kind_is_placement(class) ? watch->calls.placed :
	    watch->calls.unavailable;

	*count = 0;
	return get == NULL ? NULL : get(watch->calls.context, count);
}

int64_t
reconcile_get_severity(const struct reconciler *watch,
    const struct finding_standing *standing)
{
	const struct fault_kind *kind = fault_kind_find(standing->class);
	int64_t room_milli = -1;

	if (standing->is_expected)
		return DROVER_SEVERITY_INFO;
	if (findings_is_rated(standing->class))
		return standing->is_major ? DROVER_SEVERITY_MAJOR :
		    DROVER_SEVERITY_MINOR;
	/* Spare capacity does not help, because the plan needs an operator. */
	if (foresight_is_urgent(standing->class, standing->value_milli,
	    standing->threshold_milli, standing->confidence_ppm))
		return DROVER_SEVERITY_MAJOR;
	/*
	 * For these classes, the remaining capacity for the target's other
	 * models is irrelevant.
	 */
	if (watch->calls.room_milli != NULL &&
	    !fault_kind_is_boot(standing->class) &&
	    !fault_kind_is_nodeless(standing->class) &&
	    standing->class != FAULT_BACKEND_EMPTY &&
	    standing->class != FAULT_BACKEND_EXPOSED &&
	    standing->class != FAULT_CLIENTS_REFUSED &&
	    standing->class != FAULT_BACKEND_OOM &&
	    standing->class != FAULT_BACKEND_UNSTABLE &&
	    standing->class != FAULT_BACKEND_UNUSUAL &&
	    standing->class != FAULT_EMBEDDING_CHANGED &&
	    standing->class != FAULT_EMBEDDING_REFUSED &&
	    standing->class != FAULT_MODEL_FAILING &&
	    standing->class != FAULT_MODEL_MISMATCH &&
	    standing->class != FAULT_MODEL_UNAVAILABLE &&
	    standing->class != FAULT_TUNE_TRIAL)
		room_milli = watch->calls.room_milli(watch->calls.context,
		    standing->class, standing->place.object);
	/* A deliberate stop may take the last replica while nobody needs it. */
	if (room_milli == 0 && (standing->class == FAULT_BACKEND_CRASH ||
	    standing->class == FAULT_NODE_DOWN) && stops_get_kind(
	    watch->calls.stops, standing->place.object) == STOP_HARMLESS)
		return kind->severity;
	return severity_of(kind->severity, room_milli,
	    fault_kind_is_predicted(standing->class));
}

/* Propose the reconciler's entries, one at a time, and record the results. */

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
		one->reported = watch->number;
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
	const struct cluster_state *state = shared_readable(shared, NULL, NULL);
	char request[ENTRY_NAME_MAX + 1];
	struct entry entry;

	if (now_ms != watch->now_ms)
		watch->burst = 0;
	watch->now_ms = now_ms;
	if (state == NULL || watch->busy || !shared_leads(shared) ||
	    !reconcile_build_entry(watch, state, shared_time_ms(shared), now_ms,
	    &entry))
		return;
	str_setf(request, sizeof(request), "fault.%" PRId64 ".%d.%" PRIu64,
	    shared_applied(shared), (int)getpid(), ++watch->proposals);
	if (entry.request == NULL)
		entry.request = request;
	entry.measured_index = shared_applied(shared);
	entry.measured_ms = shared_time_ms(shared);
	watch->burst++;
	watch->busy = true;
	shared_propose(shared, &entry, proposal_done, watch);
}
