#include "replica/verdict.h"

#include <assert.h>
#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/target.h"
#include "shm/finding_table.h"

#define REASON(NAME, purposes, text)					\
	_Static_assert(!(VERDICT_##NAME & VERDICT_UNPROVEN) ||		\
	    !((purposes) & ~(FOR_SCREEN | FOR_SURVIVOR)), #NAME		\
	    " must not start a plan, move traffic or waive a guard");	\
	_Static_assert(!((purposes) & FOR_SCREEN) ||			\
	    ((purposes) & FOR_SURVIVOR), #NAME " must rule out a survivor"); \
	_Static_assert(!(VERDICT_##NAME & VERDICT_BROKEN) ||		\
	    !(~(purposes) & (FOR_LOSS | FOR_DRAIN_LOSS)), #NAME		\
	    " would let two replicas block each other's repair");
#include "replica/reasons.def"
#undef REASON
_Static_assert(VERDICT_BITS <= 32, "a reason must fit in an enumerator");

#define EACH(row, source, table)					\
	for (size_t row##_at = 0; ((row) = next_row(source,		\
	    &(source)->table, &row##_at)) != NULL;)

/* What the tables have shown of a backend, in its member "seen". */
enum {
	SEEN_WORKING	= 1 << 0,	/* a route that is not hung */
	SEEN_RECORD	= 1 << 1	/* the evidence of a record */
};

static const struct {
	unsigned int	 purposes;
	const char	*text;
} reasons[VERDICT_BITS] = {
#define REASON(NAME, purposes, text)	{ purposes, text },
#include "replica/reasons.def"
#undef REASON
};

static const struct fault_rule {
	const char	*class;
	uint32_t	 confirmed, suspected;
	bool		 names_model;
} fault_rules[] = {
	{ "backend.crash", VERDICT_CRASHED, 0, false },
	{ "backend.stuck", VERDICT_STUCK, VERDICT_MAYBE_STUCK, false },
	{ "backend.badoutput", VERDICT_GARBLED, VERDICT_MAYBE_GARBLED, false },
	{ "backend.empty", VERDICT_EMPTY, 0, false },
	{ "model.failing", VERDICT_FAILING, 0, true },
	/* The files have been read before such a fault is suspected. */
	{ "model.damaged", VERDICT_DAMAGED, VERDICT_DAMAGED, true },
};

static const void *
next_row(const struct verdict_source *source, const struct replica_table *table,
    size_t *at)
{
	const void *row = NULL;

	while (row == NULL && *at < table->count) {
		row = (const char *)table->elements +
		    (*at)++ * table->element_bytes;
		if (source->get_row != NULL)
			row = source->get_row(row);
	}
	return row;
}

static struct replica_backend *
edit_backend(struct replica_index *index, const struct replica_backend *backend)
{
	return backend == NULL ? NULL :
	    &index->backends[backend - index->backends];
}

static struct replica_entry *
edit_replica(struct replica_index *index, const struct replica_entry *replica)
{
	return &index->entries[replica - index->entries];
}

uint32_t
verdict_of_node(const struct drover_node_row *node,
    const struct verdict_source *source)
{
	static const uint32_t states[] = {
		[DROVER_NODE_STATE_SUSPECT] = VERDICT_NODE_SUSPECT,
		[DROVER_NODE_STATE_DOWN] = VERDICT_NODE_DOWN,
		[DROVER_NODE_STATE_QUARANTINE] = VERDICT_NODE_QUARANTINED,
		[DROVER_NODE_STATE_AWAY] = VERDICT_NODE_AWAY,
		[DROVER_NODE_STATE_ASLEEP] = VERDICT_NODE_AWAY };
	uint32_t verdict;
	unsigned int drain;

	if (node == NULL)
		return VERDICT_NODE_UNKNOWN;
	verdict = node->state < ARRAY_SIZE(states) ? states[node->state] : 0;
	drain = node->drain;
	if (source->get_drain != NULL)
		drain = source->get_drain(source->state, node->name);
	else if (node->state == DROVER_NODE_STATE_DRAIN &&
	    drain == DROVER_NODE_DRAIN_NONE)
		return VERDICT_DRAINED;
	if (drain == DROVER_NODE_DRAIN_NONE)
		return verdict;
	return verdict | (drain == DROVER_NODE_DRAIN_WAITING ?
	    VERDICT_DRAINING : VERDICT_DRAINED);
}

static uint32_t
judge_parts(const struct replica_index *index,
    const struct verdict_source *source, const char *members)
{
	char name[GROUP_NAME_BYTES];
	uint32_t all = 0, verdict;

	while (members[0] != '\0' && group_next(&members, name))
		all |= verdict_of_node(replica_index_node(index, name), source);
	verdict = all & (VERDICT_NODE_SUSPECT | VERDICT_NODE_AWAY |
	    VERDICT_DRAINING);
	if (all & VERDICT_DRAINED)
		verdict |= VERDICT_PART_DRAINED;
	if (all & (VERDICT_NODE_DOWN | VERDICT_NODE_QUARANTINED |
	    VERDICT_NODE_UNKNOWN))
		verdict |= VERDICT_PART_DOWN;
	return verdict;
}

static uint32_t
judge_state(enum drover_backend_state state)
{
	switch (state) {
	case DROVER_BACKEND_STATE_UP:
		return 0;
	case DROVER_BACKEND_STATE_DOWN:
		return VERDICT_DOWN;
	case DROVER_BACKEND_STATE_SILENT:
		return VERDICT_SILENT;
	case DROVER_BACKEND_STATE_ERROR:
		return VERDICT_ERROR;
	case DROVER_BACKEND_STATE_LOADING:
		return VERDICT_STARTING;
	default:
		return backend_state_sleeps(state) ? VERDICT_ASLEEP :
		    VERDICT_UNPOLLED;
	}
}

static void
judge_rows(struct replica_index *index, const struct verdict_source *source)
{
	struct replica_backend *backend = index->backends;
	struct replica_entry *replica = index->entries;

	for (size_t i = 0; i < index->backend_count; i++, backend++) {
		backend->verdict = verdict_of_node(backend->node, source) |
		    judge_parts(index, source, backend->row->spread) |
		    judge_state(backend->row->state);
		if (backend->row->quarantined && source->get_drain == NULL)
			backend->verdict |= VERDICT_QUARANTINED;
		if (backend->row->untrusted)
			backend->verdict |= (uint32_t)VERDICT_UNTRUSTED;
		backend->partial = backend->seen = 0;
		backend->hang = NULL;
	}
	for (size_t i = 0; i < index->entry_count; i++, replica++) {
		replica->verdict = replica->backend != NULL ? 0 :
		    verdict_of_node(replica->node, source) | VERDICT_UNPOLLED;
		if (replica->row->state == DROVER_MODEL_STATE_UNKNOWN &&
		    !replica_may_be_loaded(replica))
			replica->verdict |= VERDICT_UNLISTED;
	}
}

static void
mark_model(struct replica_index *index, const struct replica_backend *backend,
    const char *model, uint32_t verdict)
{
	REPLICA_EACH_ON_BACKEND(replica, backend)
		if (model_name_same(model, replica->row->name) ||
		    model_name_denotes(model, replica->row->name))
			edit_replica(index, replica)->verdict |= verdict;
}

static void
add_route(struct replica_index *index, const struct drover_route_row *route)
{
	struct replica_backend *backend = edit_backend(index,
	    replica_index_backend(index, route->node, route->backend));
	uint32_t verdict = 0;

	if (route->health == DROVER_HEALTH_HUNG)
		verdict |= VERDICT_HUNG;
	if (route->nonsense != 0)
		verdict |= VERDICT_MAYBE_GARBLED;
	if (route->breaker == DROVER_BREAKER_OPEN)
		verdict |= VERDICT_BREAKER_OPEN;
	if (backend != NULL) {
		backend->partial |= verdict & VERDICT_HUNG;
		if (route->health == DROVER_HEALTH_OK)
			backend->seen |= SEEN_WORKING;
	}
	if (verdict == 0)
		return;
	/* The backend's row may be missing. */
	REPLICA_EACH_OF_MODEL(replica, index, route->model)
		if (strcmp(replica->row->node, route->node) == 0 &&
		    strcmp(replica->row->backend, route->backend) == 0)
			edit_replica(index, replica)->verdict |= verdict;
}

static void
add_record(struct replica_index *index, const struct drover_offload_row *row)
{
	struct replica_backend *backend = edit_backend(index,
	    replica_index_backend(index, row->node, row->backend));

	if (backend == NULL || isnan(row->failures))
		return;
	backend->seen |= SEEN_RECORD;
	if (row->unattributed >= VERDICT_FAILURES)
		backend->verdict |= VERDICT_DOUBTED;
	if (row->failures >= VERDICT_FAILURES)
		mark_model(index, backend, row->model, row->canary_passed ?
		    VERDICT_DOUBTED : VERDICT_FAILING_BY_LOG);
}

static const struct fault_rule *
find_rule(const char *class)
{
	for (size_t i = 0; i < ARRAY_SIZE(fault_rules); i++)
		if (strcmp(fault_rules[i].class, class) == 0)
			return &fault_rules[i];
	return NULL;
}

/*
 * A hang or bad output is a fault of the backend, and only the routes show
 * which models have it.  Returns false if it may affect all of them.
 */
static bool
limit_to_models(struct replica_index *index,
    const struct replica_backend *backend, uint32_t verdict)
{
	bool found = false;

	if (verdict & (VERDICT_STUCK | VERDICT_MAYBE_STUCK))
		return (backend->seen & SEEN_WORKING) != 0;
	if (!(verdict & VERDICT_GARBLED))
		return false;
	REPLICA_EACH_ON_BACKEND(replica, backend)
		if (replica->verdict & VERDICT_MAYBE_GARBLED) {
			edit_replica(index, replica)->verdict |= verdict;
			found = true;
		}
	return found;
}

void
verdict_add_fault(struct replica_index *index,
    const struct replica_backend *backend, const char *class,
    enum drover_fault_state state, const char *device)
{
	const struct fault_rule *rule = find_rule(class);
	uint32_t verdict;

	if (rule == NULL || state == DROVER_FAULT_STATE_RESOLVED ||
	    state == DROVER_FAULT_STATE_CLOSED ||
	    state == DROVER_FAULT_STATE_CLEARED)
		return;
	verdict = state == DROVER_FAULT_STATE_SUSPECTED ? rule->suspected :
	    rule->confirmed;
	if (verdict == rule->confirmed && state != DROVER_FAULT_STATE_VERIFYING)
		verdict |= VERDICT_UNREPAIRED;
	if (rule->names_model)
		mark_model(index, backend, device, verdict);
	else if (limit_to_models(index, backend, verdict))
		edit_backend(index, backend)->partial |= verdict;
	else
		edit_backend(index, backend)->verdict |= verdict;
}

void
verdict_add_quarantine(struct replica_index *index,
    const struct replica_backend *backend)
{
	edit_backend(index, backend)->verdict |= VERDICT_QUARANTINED;
}

/*
 * Older nodes and flight logs lack the evidence of the records.  Their failed
 * direct requests appear only as a fault of the node, whose device is a model
 * or a backend.
 */
static void
derive_record(struct replica_index *index, struct replica_backend *backend,
    const char *target, const struct drover_fault_row *fault)
{
	const char *named = finding_get_backend(fault->device);

	if ((backend->seen & SEEN_RECORD) != 0 ||
	    fault->state == DROVER_FAULT_STATE_SUSPECTED)
		return;
	if (named == NULL)
		mark_model(index, backend, fault->device, VERDICT_DOUBTED);
	else if (strcmp(named, target) == 0)
		backend->verdict |= VERDICT_DOUBTED;
}

static void
add_fault_row(struct replica_index *index, const struct verdict_source *source,
    const struct drover_fault_row *fault)
{
	bool is_of_node = strcmp(fault->class, "requests.failing") == 0;
	struct replica_backend *backend = index->backends;
	char target[TARGET_BYTES];

	if (fault->ended != 0 || (!is_of_node &&
	    (source->get_drain != NULL || find_rule(fault->class) == NULL)))
		return;
	for (size_t i = 0; i < index->backend_count; i++, backend++) {
		if (fault->node[0] != '\0' &&
		    strcmp(fault->node, backend->row->node) != 0)
			continue;
		source->format_target(target, backend->row->node,
		    backend->row->name);
		if (is_of_node) {
			derive_record(index, backend, target, fault);
		} else if (strcmp(target, fault->target) == 0) {
			verdict_add_fault(index, backend, fault->class,
			    fault->state, fault->device);
			if (verdict_of_class(fault->class) == VERDICT_STUCK)
				backend->hang = fault;
		}
	}
}

void
verdict_judge(struct replica_index *index, const struct verdict_source *source)
{
	const struct drover_offload_row *offload;
	const struct drover_route_row *route;
	const struct drover_fault_row *fault;

	judge_rows(index, source);
	EACH(route, source, routes)
		add_route(index, route);
	EACH(offload, source, offloads)
		add_record(index, offload);
	EACH(fault, source, faults)
		add_fault_row(index, source, fault);
}

uint32_t
verdict_of(const struct replica_entry *replica)
{
	uint32_t verdict = replica->verdict;

	if (replica->backend != NULL) {
		verdict |= replica->backend->verdict;
		/* Repairing another model would restart this one too. */
		if (replica->backend->partial &
		    (VERDICT_HANGS | VERDICT_MAYBE_STUCK))
			verdict |= VERDICT_MAYBE_STUCK;
		if (replica->backend->partial & VERDICT_GARBLED)
			verdict |= VERDICT_MAYBE_GARBLED;
	}
	if ((verdict & VERDICT_DAMAGED) &&
	    replica->row->state != DROVER_MODEL_STATE_LOADED)
		verdict |= VERDICT_UNLOADABLE;
	return verdict;
}

uint32_t
verdict_of_server(const struct replica_backend *backend)
{
	assert(!(backend->verdict & (VERDICT_HUNG | VERDICT_FAILING |
	    VERDICT_DAMAGED | VERDICT_FAILING_BY_LOG)));
	return backend->verdict;
}

uint32_t
verdict_of_backend(const struct replica_backend *backend)
{
	assert(!(backend->partial & ~(VERDICT_HANGS | VERDICT_MAYBE_STUCK |
	    VERDICT_GARBLED | VERDICT_UNREPAIRED)));
	return verdict_of_server(backend) | backend->partial;
}

uint32_t
verdict_of_class(const char *class)
{
	const struct fault_rule *rule = find_rule(class);

	return rule == NULL ? 0 : rule->confirmed;
}

uint32_t
verdict_find_obstacle(uint32_t verdict, enum verdict_purpose purpose)
{
	/* While a repair is being verified, requests may already succeed. */
	if (purpose == FOR_SCREEN && !(verdict & VERDICT_UNREPAIRED))
		verdict &= ~VERDICT_FAILS;
	for (size_t bit = 0; (uint64_t)verdict >> bit != 0; bit++)
		if ((verdict >> bit & 1) && (reasons[bit].purposes & purpose))
			return UINT32_C(1) << bit;
	return 0;
}

bool
verdict_allows(uint32_t verdict, enum verdict_purpose purpose)
{
	return verdict_find_obstacle(verdict, purpose) == 0;
}

const char *
verdict_describe(uint32_t reason)
{
	assert(reason != 0 && (reason & (reason - 1)) == 0);
	return reasons[__builtin_ctz(reason)].text;
}

static bool
is_for(const char *model, const char *name)
{
	return model[0] == '\0' || model_name_same(model, name);
}

/* Check whether a request whose model is unknown can be expected to finish. */
static bool
may_finish(const struct replica_backend *backend, const char *model,
    bool skips_hung)
{
	uint32_t skipped = skips_hung ? VERDICT_HUNG : 0;

	if (model[0] == '\0' && !(backend->partial & skipped))
		return true;
	REPLICA_EACH_ON_BACKEND(replica, backend)
		if (replica->row->state != DROVER_MODEL_STATE_STORED &&
		    is_for(model, replica->row->name) &&
		    !(replica->verdict & skipped))
			return true;
	return false;
}

/*
 * Only the server knows of the requests that bypass the router, and only the
 * router knows the models of its own.
 */
double
verdict_count_awaited(const struct replica_backend *backend,
    const struct verdict_source *source, const char *model, bool skips_hung)
{
	const struct drover_route_row *route;
	double routed = 0, count = 0;

	if (skips_hung &&
	    (backend->verdict & (VERDICT_STUCK | VERDICT_MAYBE_STUCK)))
		return 0;
	EACH(route, source, routes) {
		if (!(route->in_flight > 0) ||
		    strcmp(route->backend, backend->row->name) != 0 ||
		    strcmp(route->node, backend->row->node) != 0)
			continue;
		routed += route->in_flight;
		if (is_for(model, route->model) &&
		    !(skips_hung && route->health == DROVER_HEALTH_HUNG))
			count += route->in_flight;
	}
	if (may_finish(backend, model, skips_hung))
		count += fmax(backend->row->in_flight - routed, 0);
	return count;
}
