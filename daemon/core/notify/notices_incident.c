/*
 * Decides whether a fault is left to the notification of its cause, or to that
 * of another fault with the same server and cause, open or recent.
 */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "core/notify/notices_parts.h"
#include "core/publish/wording.h"
#include "errors/known_error.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/correlate.h"
#include "rules/plan_work.h"
#include "shm/finding_table.h"

/* The other faults of an incident get this long to end after the first. */
#define AFTERMATH_MS	policy_time(30000)
#define RELATED_MAX	4

static bool
concerns_hardware(const struct row_fault *fault)
{
	return fault->class == FAULT_NODE_MEM ||
	    fault->class == FAULT_NODE_OVERHEAT || str_has_prefix(
	    fault_kind_find((unsigned int)fault->class)->name, "gpu.");
}

/* Return true if the fault's diagnosis contradicts its presumed cause. */
static bool
has_own_incident(const struct notices_now *now, const struct row_fault *fault,
    const struct row_fault *root)
{
	const struct drover_fault_row *row = wording_find_row(now->published,
	    fault->id), *other = wording_find_row(now->published, root->id);

	return row != NULL && other != NULL && row->cause == root->id &&
	    row->explanation[0] != '\0' && row->incident != other->incident;
}

static bool
fails_clients(const struct row_fault *fault)
{
#define FAULT(...)
#define FAULT_DISPLAY(NAME, TRAIT)					\
	if (fault->class == FAULT_##NAME &&				\
	    strcmp(#TRAIT, "FAILS_REQUESTS") == 0)			\
		return true;
#include <drover/tables/faults.def>
#undef FAULT
	return fault->class == FAULT_MODEL_UNAVAILABLE;
}

/*
 * Check whether clients fail although the report of another fault does not say
 * so.  That report lists the related faults that were open when it was due.
 */
static bool
adds_failures(const struct notices_now *now, const struct row_fault *fault,
    const struct row_fault *other)
{
	return fails_clients(fault) && !fails_clients(other) &&
	    (other->flaps > 0 ||
	    fault->open_ms > other->open_ms + (int64_t)now->entry->delay_ms);
}

/* Check whether the report of a cause would omit what its effect needs. */
static bool
exceeds_cause(const struct notices_now *now, const struct row_fault *fault,
    const struct row_fault *root)
{
	const struct row_plan *plan = notices_waiting_plan(now->state, fault);

	if (has_own_incident(now, fault, root) ||
	    (plan != NULL && plan != notices_waiting_plan(now->state, root)))
		return true;
	/* An unavailable model raises the urgency of its cause instead. */
	if (fault->class == FAULT_MODEL_UNAVAILABLE)
		return false;
	if (fault->severity > root->severity || adds_failures(now, fault, root))
		return true;
	/* Hardware can be silenced for weeks while its servers are in use. */
	return notices_is_filtered(now, root) &&
	    (concerns_hardware(root) || !notices_is_silenced(now, root));
}

bool
notices_defers_to_cause(const struct notices_now *now,
    const struct row_fault *fault)
{
	const struct row_fault *root = correlate_cause(now->state, fault);

	if (root == NULL)
		return correlate_is_symptom(now->state, fault, now->now_ms);
	if (fault->class == FAULT_MODEL_UNAVAILABLE &&
	    !notices_match(now->entry, root) && !notices_is_silenced(now, root))
		return false;
	/* An absent node's evidence is stale, and its plans cannot run. */
	return fault_group_family(root->class) == FAULT_FAMILY_ABSENCE ||
	    !exceeds_cause(now, fault, root);
}

/* An effect loses its link to a cause that ends, but needs time to end too. */
void
notices_remember_cause(const struct notices_now *now,
    const struct row_fault *fault, struct notices_told *told)
{
	const struct row_fault *root = correlate_cause(now->state, fault);

	if (root != NULL && strcmp(root->target, fault->target) == 0 &&
	    fault_group_family(root->class) == FAULT_FAMILY_SERVER &&
	    notices_defers_to_cause(now, fault))
		told->left_to = root->id;
}

static bool
are_related(const struct drover_fault_row *a, const struct drover_fault_row *b)
{
	return a != b && a->incident != 0 && a->incident == b->incident &&
	    b->ended == 0;
}

static bool
have_same_server(const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	const char *one = a->server;
	const char *other = b->server;

	/* A router's fault may name no server. */
	if (one[0] == '\0' && a->explanation[0] == '\0' && a->group == 0 &&
	    strcmp(a->target, b->node) == 0)
		return true;
	return strcmp(one[0] != '\0' ? one : a->target,
	    other[0] != '\0' ? other : b->target) == 0;
}

/* Check whether "b" has a diagnosis, or is the same fault of the same disk. */
static bool
is_explained_by(const struct drover_fault_row *a,
    const struct drover_fault_row *b)
{
	return b->explanation[0] != '\0' || (a->explanation[0] == '\0' &&
	    strcmp(a->class, b->class) == 0 &&
	    str_has_prefix(a->device, "filesystem/"));
}

/* Of two faults that are both unreported, check whether "a" goes first. */
static bool
precedes(const struct notices_now *now, const struct row_fault *a,
    const struct row_fault *b, int64_t lead)
{
	bool has_plan = notices_waiting_plan(now->state, a) != NULL;

	if (a->severity != b->severity)
		return a->severity > b->severity;
	if (has_plan != (notices_waiting_plan(now->state, b) != NULL))
		return has_plan;
	return a->id == lead || (b->id != lead && a->id < b->id);
}

/*
 * Check for evidence that a working server refuses the requests, or that their
 * client gives up.  Any other failure may be a new outage.
 */
static bool
is_refusal_or_timeout(const struct drover_fault_row *row)
{
	const struct known_error *error = known_error_find(row->known_error);
	enum diagnosis_cause cause = diagnosis_find(row->diagnosis);

	if (str_has_prefix(row->device, FINDING_STATUS "4"))
		return true;
	if (error != NULL)
		return (error->traits & ERROR_OF_REQUEST) != 0;
	return cause == DIAGNOSIS_TIMEOUT || cause == DIAGNOSIS_OVERLOAD;
}

uint64_t
notices_hash_refusal(const struct notices_now *now,
    const struct row_fault *fault)
{
	const struct drover_fault_row *row;
	uint64_t hash = hash_add(HASH_START, (uint64_t)fault->severity);
	const char *at;

	if (fault->class != FAULT_REQUESTS_REJECTED ||
	    (row = wording_find_row(now->published, fault->id)) == NULL)
		return 0;
	if (!is_refusal_or_timeout(row))
		return 0;
	hash = hash_string(hash, row->device);
	hash = hash_string(hash, row->server[0] != '\0' ? row->server :
	    row->target);
	hash = hash_string(hash_string(hash, row->diagnosis),
	    row->known_error);
	if (row->known_error[0] != '\0')
		return hash | 1;
	/* If the error has no text, only the advice shows its status. */
	hash = hash_string(hash, row->advice);
	/* The numbers in an error differ from one request to the next. */
	for (at = row->quotation; *at != '\0'; at++)
		if (isalpha((unsigned char)*at))
			hash = hash_add(hash, (unsigned char)*at);
	return hash | 1;
}

bool
notices_is_repeated(const struct notices *notices,
    const struct notices_now *now, const struct row_fault *fault)
{
	uint64_t hash = notices_hash_refusal(now, fault);

	for (size_t i = 0; hash != 0 && i < NOTICES_REFUSALS; i++)
		if (notices->refusals[i].hash == hash &&
		    now->now_ms - notices->refusals[i].reported_ms < DAY_MS)
			return true;
	return false;
}

/* Check whether the notification of "other" says all that the fault's would. */
static bool
is_covered_by(struct notices *notices, const struct notices_now *now,
    const struct row_fault *fault, const struct drover_fault_row *other)
{
	const struct row_plan *plan = notices_waiting_plan(now->state, fault);
	const struct row_plan *failed = notices_failed_repair(now->state,
	    fault);
	const struct row_fault *cover = state_fault(now->state, other->id);
	const struct notices_told *told = notices_find(notices, other->id);

	if (cover == NULL || cover->end_ms != 0 || told == NULL ||
	    told->covered || fault_kind_is_boot(cover->class) ||
	    fault_kind_is_nodeless(cover->class))
		return false;
	/* A cause has a remedy of its own, which its effect does not name. */
	if (other->cause == fault->id || adds_failures(now, fault, cover))
		return false;
	/* A prediction's notification does not cover the actual fault. */
	if (cover->class != fault->class &&
	    correlate_actual_class(cover->class) == fault->class)
		return false;
	/* An operator who silences a reported fault knows of its incident. */
	if (notices_is_suppressed(now, cover) &&
	    !(notices_is_firing(told) && notices_is_silenced(now, cover)))
		return false;
	if (failed != NULL && plan_has_failed(failed))
		return false;
	if (!notices_is_firing(told))
		return cover->flaps == 0 &&
		    !notices_is_repeated(notices, now, cover) &&
		    precedes(now, cover, fault, other->incident);
	if (plan != NULL && plan != notices_waiting_plan(now->state, cover))
		return false;
	/* The records of a former leader have no severity and no cause. */
	if (told->incident == 0)
		return cover->severity >= fault->severity;
	return (int64_t)told->severity >= fault->severity &&
	    told->cause == diagnosis_find(other->diagnosis);
}

/* Check whether a reported fault that covered this one has only just ended. */
static bool
is_aftermath(struct notices *notices, const struct notices_now *now,
    const struct row_fault *fault, int64_t cover)
{
	const struct row_fault *former = state_fault(now->state, cover);
	const struct notices_told *told = notices_find(notices, cover);

	return former != NULL && former->end_ms != 0 && told != NULL &&
	    (told->reported_ms != 0 || told->tried) &&
	    (former->severity >= fault->severity ||
	    correlate_can_cause(former, fault)) &&
	    now->now_ms - former->end_ms < AFTERMATH_MS;
}

bool
notices_incident_covers(struct notices *notices, const struct notices_now *now,
    const struct row_fault *fault, struct notices_told *told)
{
	const struct drover_fault_row *other, *row = wording_find_row(
	    now->published, fault->id);
	bool is_covered = false, is_ending;

	if (row == NULL || !now->entry->group)
		return false;
	is_ending = is_aftermath(notices, now, fault, told->left_to);
	TABLE_IMAGE_EACH(other, now->published)
		if (are_related(row, other) && is_explained_by(row, other) &&
		    have_same_server(row, other) &&
		    is_covered_by(notices, now, fault, other)) {
			bool is_reported = notices_is_firing(
			    notices_find(notices, other->id));

			is_covered = true;
			/* Remember the fault that was reported, if any. */
			if (is_reported || !is_ending)
				told->left_to = other->id;
			if (is_reported)
				break;
		}
	return is_covered || is_ending;
}

const char *
notices_incident_list(const struct notices_now *now, int64_t fault,
    char text[FAULT_TEXT_BYTES])
{
	const struct drover_fault_row *other, *row = wording_find_row(
	    now->published, fault);
	size_t count = 0;

	text[0] = '\0';
	if (row == NULL)
		return text;
	TABLE_IMAGE_EACH(other, now->published)
		if (are_related(row, other) && ++count <= RELATED_MAX)
			str_add(text, FAULT_TEXT_BYTES, "%s%s (F%" PRId64 ")",
			    count > 1 ? "; " : "", FAULT_HEADLINE(other),
			    other->id);
	if (count > RELATED_MAX)
		str_add(text, FAULT_TEXT_BYTES, "; and %zu more",
		    count - RELATED_MAX);
	return text;
}
