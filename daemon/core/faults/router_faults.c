#include "core/faults/router_faults.h"

#include <string.h>

#include "config/backend_kind.h"
#include "core/faults/faults_parts.h"
#include "core/faults/incidents.h"
#include "core/publish/row_text.h"
#include "core/serving/service.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "replica/name.h"

/* Failures must outlast their explanation by this time. */
#define AFTERMATH_MS	policy_time(15000)
/* If canaries prove nothing, clients get this long to test a repair. */
#define RETEST_MS	policy_time(30000)
/* A death is recognized within this time after it has failed a request. */
#define DEATH_MS	10000
/* A death explains only the failures that follow it within this time. */
#define DEATH_EFFECT_MS	60000
/* At most this many routers report the same peer. */
#define WITNESSES_MAX	3

/* What a fault must concern in order to explain the failures of a replica. */
enum explanation {
	EXPLAINS_NOTHING,
	EXPLAINS_TARGET,	/* the replica's backend or node */
	EXPLAINS_DEATHS,	/* its backend, if deaths fit the errors */
	EXPLAINS_MODEL,		/* the replica itself */
	EXPLAINS_HOST,		/* the replica's host, which has no droverd */
	EXPLAINS_PATH		/* the path to the replica's node */
};

static const enum explanation explanations[] = {
	[FAULT_BACKEND_CRASH] = EXPLAINS_TARGET,
	[FAULT_BACKEND_STUCK] = EXPLAINS_TARGET,
	[FAULT_BACKEND_BADOUTPUT] = EXPLAINS_TARGET,
	[FAULT_BACKEND_KEY] = EXPLAINS_TARGET,
	[FAULT_BACKEND_EMPTY] = EXPLAINS_TARGET,
	[FAULT_NODE_DOWN] = EXPLAINS_TARGET,
	[FAULT_NODE_ISOLATED] = EXPLAINS_TARGET,
	[FAULT_MODEL_UNAVAILABLE] = EXPLAINS_TARGET,
	[FAULT_FILES_LIMIT] = EXPLAINS_TARGET,
	[FAULT_BACKEND_UNSTABLE] = EXPLAINS_DEATHS,
	[FAULT_MODEL_FAILING] = EXPLAINS_MODEL,
	[FAULT_MODEL_DAMAGED] = EXPLAINS_MODEL,
	[FAULT_MODEL_MISSING] = EXPLAINS_MODEL,
	[FAULT_REQUESTS_FAILING] = EXPLAINS_HOST,
	[FAULT_PEER_UNREACHABLE] = EXPLAINS_PATH,
	[FAULT_NET_MTU] = EXPLAINS_PATH,
};

/* A lesser fault notifies nobody by default.  A silenced one is known. */
static enum fault_class
get_open_class(const struct drover_fault_row *fault)
{
	const struct fault_kind *kind;

	if (fault->ended != 0 || fault->state == DROVER_FAULT_STATE_SUSPECTED ||
	    fault->severity < DROVER_SEVERITY_MAJOR)
		return FAULT_NONE;
	kind = fault_kind_by_name(fault->class);
	return kind == NULL ? FAULT_NONE : kind->number;
}

/* Compare exactly, because the names of nodes may differ only in case. */
static bool
has_device(const struct drover_fault_row *fault, const char *device)
{
	char brief[MODEL_BRIEF_BYTES];

	model_name_abbreviate(brief, device);
	return model_name_identical(fault->device, brief);
}

/* backend.unstable lasts for an hour, so it must not hide other failures. */
static bool
deaths_explain_failures(const struct router_faults_view *view,
    const struct drover_fault_row *fault, const struct finding_row *row,
    const char *node)
{
	/* Other nodes do not publish the times of their deaths. */
	if (strcmp(node, view->node) == 0 && (view->death_ms == 0 ||
	    row->last - view->death_ms > DEATH_EFFECT_MS))
		return false;
	/* Only requests.failing can offer to restore a changed setting. */
	if (row->class == FAULT_REQUESTS_FAILING &&
	    fault->change[0] != '\0')
		return false;
	if ((row->flags & (FINDING_AMBIGUOUS | FINDING_TIMEOUTS)) != 0)
		return (row->flags & FINDING_AMBIGUOUS) != 0;
	if (row->error.name[0] != '\0')
		return incidents_deaths_explain(fault, row->error.name);
	/* The responses were interrupted without an error from the server. */
	return row->status < 300 && (row->error.quotation[0] == '\0' ||
	    (row->flags & FINDING_OWN_ERROR) != 0);
}

static bool
fault_explains(const struct router_faults_view *view,
    const struct drover_fault_row *fault, const struct finding_row *row,
    const char *node, const char *target, const char *model)
{
	size_t class = get_open_class(fault);

	switch (class < ARRAY_SIZE(explanations) ? explanations[class] :
	    EXPLAINS_NOTHING) {
	case EXPLAINS_TARGET:
		return strcmp(fault->target, target) == 0 ||
		    strcmp(fault->target, node) == 0;
	case EXPLAINS_DEATHS:
		return strcmp(fault->target, target) == 0 &&
		    deaths_explain_failures(view, fault, row, node);
	case EXPLAINS_MODEL:
		return strcmp(fault->target, target) == 0 &&
		    (finding_get_backend(model) != NULL ||
		    model_name_denotes(fault->device, model));
	case EXPLAINS_HOST:
		return str_has_prefix(fault->device, FINDING_HOST) &&
		    strcmp(fault->device + strlen(FINDING_HOST), node) == 0;
	case EXPLAINS_PATH:
		return str_has_prefix(fault->device, FINDING_PEER) &&
		    strcmp(fault->device + strlen(FINDING_PEER), node) == 0;
	default:
		return false;
	}
}

static bool
replica_has_fault(const struct router_faults_view *view,
    const struct replica_index *index, const struct finding_row *row,
    const char *node, const char *backend, const char *model)
{
	const struct replica_backend *head = replica_index_backend(index, node,
	    backend);
	const struct drover_fault_row *fault;
	char target[TARGET_BYTES];

	target_in_segment(target, node, backend);
	TABLE_IMAGE_EACH(fault, view->faults) {
		/* A group also depends on the nodes of its workers. */
		bool is_of_worker = head != NULL &&
		    group_has(head->row->spread, fault->target);

		if (fault_explains(view, fault, row, node,
		    is_of_worker ? fault->target : target, model))
			return true;
	}
	return false;
}

static bool
is_in_service(const struct replica_entry *replica)
{
	return !(verdict_of(replica) & (VERDICT_INTENDED | VERDICT_NODE_DOWN |
	    VERDICT_DOWN | VERDICT_UNPOLLED));
}

/* A fault of one replica does not explain why the others fail too. */
static bool
is_explained(const struct router_faults_view *view,
    const struct replica_index *index, const struct finding_row *row)
{
	bool found = replica_has_fault(view, index, row, row->node,
	    row->backend, row->device);

	REPLICA_EACH_OF_MODEL(replica, index, row->device) {
		if (replica_has_fault(view, index, row, replica->row->node,
		    replica->row->backend, replica->row->name))
			found = true;
		else if (is_in_service(replica))
			return false;
	}
	return found;
}

static bool
is_damaged(const struct router_faults_view *view, const struct finding_row *row)
{
	const struct drover_fault_row *fault;
	char target[TARGET_BYTES];

	target_in_segment(target, row->node, row->backend);
	TABLE_IMAGE_EACH(fault, view->faults)
		if (get_open_class(fault) == FAULT_MODEL_DAMAGED &&
		    strcmp(fault->target, target) == 0 &&
		    model_name_denotes(fault->device, row->device))
			return true;
	return false;
}

static struct explained_model
recall_model(const struct router_faults *state, const struct finding_row *row,
    int64_t now_ms)
{
	/* A note shares its key with the requests.rejected it may become. */
	uint64_t key = name_hash_model(row->device) +
	    (row->class == FAULT_REQUESTS_FAILING);
	size_t i;

	for (i = 0; i < state->count; i++)
		if (state->models[i].key == key &&
		    (!state->models[i].has_ended ||
		    (row->flags & FINDING_UNTESTED) != 0))
			return state->models[i];
	return (struct explained_model){ .key = key,
		.at_ms = state->started_ms, .since_ms = now_ms };
}

/* Return when the replica's last canary ended if it succeeded, or 0. */
static int64_t
get_canary_ms(const struct replica_index *index, const struct finding_row *row,
    int64_t now_ms)
{
	const struct replica_backend *backend = replica_index_backend(index,
	    row->node, row->backend);

	if (backend == NULL || backend->node == NULL ||
	    backend->row->canary != DROVER_CANARY_GOOD)
		return 0;
	return now_ms -
	    (backend->node->sampled - backend->row->canary_ended) / NS_PER_MS;
}

/*
 * Check whether the backend's canaries can test the model that has failed.
 * They use only loaded models, and a log may not say which model it was.
 */
static bool
can_test_model(const struct replica_index *index, const struct finding_row *row)
{
	const struct replica_backend *backend = replica_index_backend(index,
	    row->node, row->backend);
	const struct replica_entry *replica;
	size_t count = 0;

	if (backend == NULL)
		return false;
	replica = replica_find(backend, row->device);
	if (replica != NULL)
		return replica->row->state == DROVER_MODEL_STATE_LOADED;
	REPLICA_EACH_ON_BACKEND(one, backend)
		count++;
	return count <= 1;
}

/*
 * A person may give up while the fault of a restart is still open.  A logged
 * outage therefore needs no later failure, unless a canary has succeeded since,
 * or the model's damaged files have been replaced.
 */
static bool
outlasts_explanation(const struct explained_model *model,
    const struct replica_index *index, const struct finding_row *row,
    int64_t now_ms)
{
	if ((row->flags & FINDING_LOGGED) == 0 ||
	    row->class != FAULT_REQUESTS_FAILING)
		return row->last >= model->at_ms + AFTERMATH_MS;
	return row->last > model->at_ms ||
	    (now_ms - model->at_ms >= RETEST_MS && !model->was_damaged &&
	    get_canary_ms(index, row, now_ms) < row->last);
}

/* New failures may be due to a death that has not been recognized yet. */
static bool
awaits_death(const struct explained_model *model,
    const struct router_faults_view *view, int64_t now_ms)
{
	return view->death_ms != 0 &&
	    now_ms - MAX(model->since_ms, model->at_ms) < DEATH_MS;
}

static enum drover_fault_state
get_fault_state(const struct router_faults_view *view,
    const struct finding_row *row, const char *node)
{
	const struct drover_fault_row *fault;

	TABLE_IMAGE_EACH(fault, view->faults)
		if (get_open_class(fault) == FAULT_REQUESTS_FAILING &&
		    strcmp(fault->target, node) == 0 &&
		    has_device(fault, row->device))
			return (enum drover_fault_state)fault->state;
	return DROVER_FAULT_STATE_CLOSED;
}

static size_t
count_witnesses(const struct router_faults_view *view,
    const struct finding_row *row, const char *node)
{
	const struct drover_fault_row *fault;
	size_t count = 0;

	TABLE_IMAGE_EACH(fault, view->faults)
		count += get_open_class(fault) == row->class &&
		    has_device(fault, row->device) &&
		    strcmp(fault->node, node) != 0;
	return count;
}

static struct finding_standing *
find_finding(const struct faults *faults, const struct finding_row *row)
{
	struct finding_place place;

	findings_set_place(&place, faults->node, row->device);
	return findings_find(&faults->findings, row->class, place.object,
	    place.device);
}

static void
end_unverified(struct faults *faults, const struct finding_row *row)
{
	struct finding_place place;

	findings_set_place(&place, faults->node, row->device);
	recovery_add_unverified(faults, (enum fault_class)row->class, &place);
}

/*
 * Check whether a plan for this fault has made the replica pass a canary.  The
 * router cannot see that, and without clients it would see nothing else.
 * Another model's canary verifies nothing, and must not cut the plan short.
 */
static bool
ends_with_plan(struct explained_model *model, struct faults *faults,
    const struct router_faults_view *view, const struct replica_index *index,
    const struct finding_row *row, int64_t now_ms)
{
	enum drover_fault_state state = get_fault_state(view, row,
	    faults->node);
	int64_t canary_ms = get_canary_ms(index, row, now_ms);
	bool is_tested = can_test_model(index, row);

	if ((row->flags & FINDING_SELECTIVE) != 0 ||
	    (canary_ms > model->since_ms && canary_ms < row->last))
		model->needs_client = true;
	if (canary_ms > row->last && model->repaired_ms != row->last &&
	    (state == DROVER_FAULT_STATE_VERIFYING ||
	    (state == DROVER_FAULT_STATE_HEALING && is_tested))) {
		model->needs_client |= !is_tested;
		model->repaired_ms = row->last;
		model->passed_ms = now_ms;
	}
	if (model->repaired_ms == 0 || model->repaired_ms != row->last)
		return false;
	if (!model->needs_client)
		return true;
	if (now_ms - model->passed_ms < RETEST_MS)
		return false;
	end_unverified(faults, row);
	return true;
}

/* Check whether an outage's end is proven without a request of its kind. */
static bool
is_verified(const struct explained_model *model, const struct finding_row *row)
{
	return !model->needs_client && (model->repaired_ms == row->last ||
	    (row->flags & FINDING_RESPONDS) != 0);
}

static bool
lists_outage(const struct finding_list *list, const char *model)
{
	const struct finding_row *row;

	for (row = list->rows; row < list->rows + list->count; row++)
		if (row->class == FAULT_REQUESTS_FAILING &&
		    (row->flags & FINDING_UNTESTED) == 0 &&
		    model_name_same(row->device, model))
			return true;
	return false;
}

static void
confirm_row(struct faults *faults, const struct finding_row *row)
{
	struct finding_standing *finding;

	faults_confirm(faults, (enum fault_class)row->class, NULL, row->device,
	    row->text);
	finding = find_finding(faults, row);
	if (finding != NULL && findings_is_rated(finding->class))
		findings_set_major(&faults->findings, finding,
		    (row->flags & FINDING_MAJOR) != 0);
}

void
router_faults_confirm(struct router_faults *state, struct faults *faults,
    const struct finding_list *list, const struct router_faults_view *view,
    int64_t now_ms)
{
	const struct finding_row *row;
	struct explained_model *model;
	struct replica_index index = { .entries = NULL };
	struct router_faults before;
	bool is_new;

	if (state->started_ms == 0)
		state->started_ms = now_ms;
	before = *state;
	state->count = 0;
	for (row = list->rows; row < list->rows + list->count; row++) {
		switch (row->class) {
		case FAULT_NONE:
		case FAULT_REQUESTS_FAILING:
		case FAULT_REQUESTS_REJECTED:
			model = &state->models[state->count++];
			*model = recall_model(&before, row, now_ms);
			if ((row->flags & FINDING_UNTESTED) != 0) {
				model->has_ended = true;
				if (!is_verified(model, row))
					end_unverified(faults, row);
				continue;
			}
			/* A healthy node never needs the index. */
			if (index.entries == NULL)
				(void)service_index_rows(&index,
				    &(struct serving){ .nodes = view->nodes,
				    .backends = view->backends,
				    .models = view->models });
			if (is_explained(view, &index, row) ||
			    (row->class != FAULT_REQUESTS_FAILING &&
			    lists_outage(list, row->device))) {
				model->at_ms = now_ms;
				model->was_damaged = is_damaged(view, row);
			}
			if (row->class == FAULT_NONE)
				continue;
			if (row->class == FAULT_REQUESTS_FAILING &&
			    ends_with_plan(model, faults, view, &index, row,
			    now_ms))
				continue;
			is_new = outlasts_explanation(model, &index, row,
			    now_ms) && !awaits_death(model, view, now_ms);
			break;
		case FAULT_PEER_UNREACHABLE:
		case FAULT_NET_MTU:
			is_new = count_witnesses(view, row, faults->node) <
			    WITNESSES_MAX;
			break;
		case FAULT_FILES_LIMIT:
		case FAULT_LISTEN_FAILED:
		case FAULT_PROCESS_DOWN:
		case FAULT_PROMPT_TRUNCATED:
		case FAULT_MODEL_RELOADING:
			is_new = true;
			break;
		default:
			/* The router must not be able to start a repair. */
			continue;
		}
		/* A later explanation must not look like a recovery. */
		if (is_new || find_finding(faults, row) != NULL)
			confirm_row(faults, row);
	}
	replica_index_free(&index);
}
