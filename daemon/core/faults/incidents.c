/*
 * A fault joins the fault that caused it, or else one with the same diagnosis
 * on its server, or else its group.  The tests use values that remain when a
 * fault ends, so that the report finds the same incidents as the overview did.
 */
#include "core/faults/incidents.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "detect/fault.h"
#include "detect/health/diagnosis.h"
#include "errors/known_error.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "replica/model_name.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/fault_group.h"
#include "shm/finding_table.h"
#include "text/fault_text.h"
#include "text/text.h"

/* An effect that outlasts its cause by more than this had another one. */
#define AFTERMATH_MS	policy_time(120000)

struct incident_member {
	struct drover_fault_row		*row;
	const struct row_fault		*fault;
	int64_t				 start_ms;	/* cluster time */
	enum fault_family		 family;
	/* The class that the fault predicts, or else its own. */
	int64_t				 actual_class;
	/* This is DIAGNOSIS_NONE unless a cause was found. */
	enum diagnosis_cause		 cause;
	/* These are hashes, or 0 for an empty text. */
	uint64_t			 node, server;
	uint64_t			 summary, error, quotation, change;
	bool				 is_settled, is_on_shared_disk;
	struct incident_member		*parent;
	/* In a lead, the member whose diagnosis the others must agree with. */
	const struct incident_member	*diagnosed;
};

typedef bool	member_test(const struct incident_member *lead,
		    const struct incident_member *member);

static uint64_t
hash_part(const char *text)
{
	return text[0] == '\0' ? 0 : text_hash(TEXT_HASH_START, text);
}

static bool
are_equal(uint64_t one, uint64_t other)
{
	return one != 0 && one == other;
}

static bool
are_different(uint64_t one, uint64_t other)
{
	return one != 0 && other != 0 && one != other;
}

bool
incidents_deaths_explain(const struct drover_fault_row *unstable,
    const char *name)
{
	const struct known_error *error = known_error_find(name);

	for (size_t i = 0; error != NULL && error->patterns[i].text != NULL;
	    i++)
		if (error->patterns[i].effect == ERROR_EFFECT_CRASH ||
		    error->patterns[i].effect == ERROR_EFFECT_GONE)
			return true;
	return name[0] != '\0' &&
	    strcmp(name, unstable->known_error) == 0;
}

static struct incident_member
make_member(struct drover_fault_row *row, const struct row_fault *fault)
{
	return (struct incident_member){ .row = row, .fault = fault,
		.start_ms = fault_start_ms(fault),
		.family = fault_group_family(fault->class),
		.actual_class = correlate_actual_class(fault->class),
		.cause = row->explanation[0] == '\0' ? DIAGNOSIS_NONE :
		    diagnosis_find(row->diagnosis),
		.node = hash_part(row->node),
		.server = hash_part(row->server[0] != '\0' ? row->server :
		    row->target),
		.summary = hash_part(FAULT_CLAUSE(row)),
		.error = hash_part(row->known_error),
		.quotation = hash_part(row->quotation),
		.change = hash_part(row->change) };
}

/* A full disk that holds both the models and the state has two faults. */
static bool
is_on_shared_disk(const struct table_image *nodes,
    const struct row_fault *fault)
{
	const struct drover_node_row *node;

	if ((fault->class != FAULT_DISK_FULL &&
	    fault->class != FAULT_PREDICTED_DISK_FULL) ||
	    (strcmp(fault->device, "filesystem/models") != 0 &&
	    strcmp(fault->device, "filesystem/state") != 0))
		return false;
	TABLE_IMAGE_EACH(node, nodes)
		if (strcmp(node->name, fault->node) == 0)
			return node->store_shared;
	return false;
}

static bool
is_active(const struct incident_member *member)
{
	return member->fault->end_ms == 0;
}

static bool
is_forecast(const struct incident_member *member)
{
	return member->actual_class != member->fault->class;
}

/* Check that two faults overlap, and that an active one gets an active lead. */
static bool
coincide(const struct incident_member *lead,
    const struct incident_member *member)
{
	if (is_active(member))
		return is_active(lead);
	return lead->start_ms <= member->fault->end_ms &&
	    (is_active(lead) || member->start_ms <= lead->fault->end_ms);
}

static bool
may_share_model(const struct incident_member *a,
    const struct incident_member *b)
{
	return a->fault->device[0] == '\0' || b->fault->device[0] == '\0' ||
	    finding_get_backend(a->fault->device) != NULL ||
	    finding_get_backend(b->fault->device) != NULL ||
	    model_name_same(a->fault->device, b->fault->device);
}

static bool
have_same_diagnosis(const struct incident_member *a,
    const struct incident_member *b)
{
	/* One wrong setting can make a server alternate between errors. */
	if (are_equal(a->change, b->change) &&
	    (a->cause == b->cause || may_share_model(a, b)))
		return true;
	if (a->cause == DIAGNOSIS_NONE || a->cause != b->cause ||
	    are_different(a->error, b->error))
		return false;
	if (are_equal(a->quotation, b->quotation))
		return true;
	/* Two models can have the same kind of error for their own reasons. */
	if (!may_share_model(a, b))
		return a->summary == b->summary &&
		    !are_different(a->quotation, b->quotation);
	return a->summary == b->summary || are_equal(a->error, b->error);
}

/* Check whether the member needs a repair that the root's would not make. */
static bool
has_own_cause(const struct incident_member *root,
    const struct incident_member *member)
{
	if (root->server == member->server && (root->cause == DIAGNOSIS_NONE ||
	    are_equal(root->change, member->change)))
		return false;
	if (are_different(root->error, member->error))
		return true;
	switch (member->cause) {
	case DIAGNOSIS_SPACE:
		return root->fault->class != FAULT_DISK_FULL &&
		    root->cause != member->cause;
	case DIAGNOSIS_SUSPENDED:
	case DIAGNOSIS_THROTTLED:
	case DIAGNOSIS_FILES:
	case DIAGNOSIS_TASKS:
	case DIAGNOSIS_PERMISSION:
	case DIAGNOSIS_PORT:
	case DIAGNOSIS_ADDRESS:
	case DIAGNOSIS_FILTER:
	case DIAGNOSIS_KEY:
		return root->cause != member->cause;
	default:
		return false;
	}
}

/* The column "cause" is cleared when either fault ends. */
static bool
was_caused_by(const struct incident_member *root,
    const struct incident_member *member)
{
	const struct row_fault *a = root->fault, *b = member->fault;

	return root->start_ms <= member->start_ms + CORRELATE_WINDOW_MS &&
	    (is_active(root) || b->end_ms <= a->end_ms + AFTERMATH_MS) &&
	    (root->family == FAULT_FAMILY_ABSENCE ?
	    member->family != FAULT_FAMILY_OTHER : correlate_can_cause(a, b));
}

static bool
is_effect(const struct incident_member *root,
    const struct incident_member *member)
{
	if (root->node != member->node || !coincide(root, member) ||
	    (is_active(member) ? member->row->cause != root->row->id :
	    !was_caused_by(root, member)))
		return false;
	/* The diagnoses of an unreachable node are out of date. */
	return root->family == FAULT_FAMILY_ABSENCE ||
	    !has_own_cause(root, member);
}

/*
 * A router cannot name the server of a model that none has listed.  The fault
 * of a server whose models are unknown is critical.
 */
static bool
lacks_server(const struct incident_member *lead,
    const struct incident_member *member)
{
	return member->fault->class == FAULT_REQUESTS_FAILING &&
	    member->server == lead->node && member->cause == DIAGNOSIS_NONE &&
	    !str_has_prefix(member->fault->device, FINDING_HOST) &&
	    lead->family == FAULT_FAMILY_SERVER &&
	    lead->fault->device[0] == '\0' &&
	    lead->fault->severity == DROVER_SEVERITY_CRITICAL &&
	    lead->start_ms <= member->start_ms;
}

static bool
is_prediction_of(const struct incident_member *lead,
    const struct incident_member *member)
{
	return is_forecast(member) &&
	    member->actual_class == lead->fault->class &&
	    strcmp(lead->fault->target, member->fault->target) == 0 &&
	    (strcmp(lead->fault->device, member->fault->device) == 0 ||
	    (lead->is_on_shared_disk && member->is_on_shared_disk));
}

static bool
is_due_to_deaths(const struct incident_member *deaths,
    const struct incident_member *other)
{
	return deaths->fault->class == FAULT_BACKEND_UNSTABLE &&
	    (other->cause == DIAGNOSIS_EXIT || incidents_deaths_explain(
	    deaths->row, other->row->known_error));
}

/* The device of such a fault has a hash of the client after its status. */
static bool
is_one_clients_mistake(const struct row_fault *fault)
{
	return str_has_prefix(fault->device, FINDING_STATUS) &&
	    strchr(fault->device + strlen(FINDING_STATUS), '/') != NULL;
}

static bool
shares_cause(const struct incident_member *lead,
    const struct incident_member *member)
{
	/* Only the lead of an incident causes an alert. */
	if (is_one_clients_mistake(lead->fault) &&
	    member->row->severity >= DROVER_SEVERITY_MAJOR)
		return false;
	if (is_prediction_of(lead, member))
		return coincide(lead, member);
	if ((lead->server != member->server && !lacks_server(lead, member)) ||
	    !coincide(lead, member))
		return false;
	if (lead->is_on_shared_disk && member->is_on_shared_disk)
		return lead->fault->class == member->fault->class;
	if (member->fault->class == FAULT_BACKEND_OOM)
		return lead->cause == DIAGNOSIS_MEMORY;
	if (is_due_to_deaths(lead, member) || is_due_to_deaths(member, lead))
		return true;
	/* The router may see failures before the server's own fault opens. */
	if (member->fault->class == FAULT_REQUESTS_FAILING &&
	    lead->family == FAULT_FAMILY_SERVER &&
	    may_share_model(lead, member))
		return !has_own_cause(lead, member);
	return have_same_diagnosis(lead, member);
}

/* An overload on one node follows from any kind of outage on another. */
static bool
is_side_effect(const struct incident_member *lead,
    const struct incident_member *member)
{
	return member->family == FAULT_FAMILY_EFFECT &&
	    lead->family != FAULT_FAMILY_EFFECT;
}

/* A group is formed by time and place, which a diagnosis can contradict. */
static bool
agrees_with_group(const struct incident_member *lead,
    const struct incident_member *member)
{
	const struct incident_member *known = lead->diagnosed;

	if (member->row->group == 0 || member->row->group != lead->row->group ||
	    lead->parent != NULL || (is_active(member) && !is_active(lead)))
		return false;
	if (member->cause == DIAGNOSIS_NONE)
		return true;
	if (is_side_effect(lead, member) ||
	    (known == NULL && lead->family != member->family))
		return !has_own_cause(lead, member);
	if (known == NULL)
		return true;
	if (known->server == member->server)
		return have_same_diagnosis(known, member);
	return known->cause == member->cause &&
	    !are_different(known->error, member->error);
}

/* Sort the faults that represent an incident best first. */
static int
compare_members(const void *one, const void *other)
{
	const struct incident_member *a = one, *b = other;
	static const int ranks[] = { [FAULT_FAMILY_ABSENCE] = 0,
		[FAULT_FAMILY_SERVER] = 1, [FAULT_FAMILY_OTHER] = 2,
		[FAULT_FAMILY_EFFECT] = 3 };

	if (is_active(a) != is_active(b))
		return is_active(b) - is_active(a);
	if (a->family != b->family)
		return ranks[a->family] - ranks[b->family];
	if (is_forecast(a) != is_forecast(b))
		return is_forecast(a) - is_forecast(b);
	if (a->row->severity != b->row->severity)
		return b->row->severity - a->row->severity;
	return (a->row->id > b->row->id) - (a->row->id < b->row->id);
}

static struct incident_member *
find_lead(struct incident_member *member)
{
	while (member->parent != NULL)
		member = member->parent;
	return member;
}

/* Attach a member to the first candidate that passes the test. */
static void
join_first(struct incident_member *member, struct incident_member *candidates,
    size_t count, member_test *belongs_to)
{
	if (member->is_settled)
		return;
	for (size_t i = 0; i < count && member->parent == NULL; i++) {
		struct incident_member *other = &candidates[i];

		if (!belongs_to(other, member) || find_lead(other) == member)
			continue;
		member->parent = other;
		if (other->diagnosed == NULL && !is_side_effect(other, member))
			other->diagnosed = member->diagnosed;
	}
}

/* Comparing thousands of closed faults again would take too long. */
static bool
is_settled(const struct cluster_state *state,
    const struct drover_fault_row *row)
{
	const struct row_fault *lead = state_fault(state, row->incident);

	return row->state == DROVER_FAULT_STATE_CLOSED && lead != NULL &&
	    lead->state == FAULT_STATE_CLOSED;
}

int
incidents_assign(struct table_image *faults, const struct table_image *nodes,
    const struct cluster_state *state)
{
	struct incident_member *members = calloc(state_count(state,
	    ROW_TABLE_FAULT) + 1, sizeof(*members));
	const struct row_fault *fault;
	struct drover_fault_row *row;
	size_t count = 0, i;

	if (members == NULL)
		return -ENOMEM;
	TABLE_IMAGE_EACH(row, faults) {
		bool settled = is_settled(state, row);

		if (!settled)
			row->incident = row->id;
		fault = state_fault(state, row->id);
		if (fault == NULL || fault->open_ms == 0)
			continue;
		members[count] = make_member(row, fault);
		members[count].is_on_shared_disk = is_on_shared_disk(nodes,
		    fault);
		members[count++].is_settled = settled;
	}
	qsort(members, count, sizeof(*members), compare_members);
	for (i = 0; i < count; i++)
		if (members[i].cause != DIAGNOSIS_NONE)
			members[i].diagnosed = &members[i];
	for (i = 0; i < count; i++)
		join_first(&members[i], members, count, is_effect);
	for (i = 0; i < count; i++)
		join_first(&members[i], members, i, shares_cause);
	for (i = 0; i < count; i++)
		if (members[i].row->group != 0)
			join_first(&members[i], members, i, agrees_with_group);
	for (i = 0; i < count; i++)
		members[i].row->incident =
		    find_lead(&members[i])->row->incident;
	free(members);
	return 0;
}
