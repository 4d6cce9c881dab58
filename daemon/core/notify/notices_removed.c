/*
 * Keeps a copy of each fault whose end a receiver still expects.  A full fault
 * table can remove the row first, and the alert would then stay open.
 */
#include "core/notify/notices_parts.h"

#include <stdlib.h>

#include "rules/apply.h"
#include "rules/fault.h"

/* Bound the memory that a failing receiver can hold. */
#define COPIES_MAX	(2 * RULES_FAULTS_MAX)

/* The end of a group is reported through its remaining members. */
static bool
awaits_end(const struct notices_now *now, const struct notices_told *told)
{
	return (notices_is_firing(told) || told->tried) &&
	    !(notices_are_grouped(now->entry) &&
	    (told->grouped || told->covered));
}

static const struct row_fault *
find_copy(const struct notices *notices, int64_t fault)
{
	return notices->copies == NULL ? NULL :
	    state_fault(notices->copies, fault);
}

/* If memory is short, the next call tries again. */
static void
update_copy(struct notices *notices, const struct row_fault *fault)
{
	const struct row_fault *old = find_copy(notices, fault->id);
	struct row_fault *copy;

	if (old != NULL && old->end_ms == fault->end_ms &&
	    old->severity == fault->severity)
		return;
	if (notices->copies == NULL && (notices->copies = state_new()) == NULL)
		return;
	copy = malloc(sizeof(*copy));
	if (copy == NULL)
		return;
	*copy = *fault;
	/* Only one live fault may have a given class, target and device. */
	copy->state = FAULT_STATE_CLOSED;
	(void)state_put(notices->copies, ROW_TABLE_FAULT, copy);
}

void
notices_prune(struct notices *notices, const struct notices_now *now)
{
	const struct row_fault *fault, *copy;
	const struct notices_told *told;
	size_t kept = 0;
	bool removed;

	for (size_t i = 0; i < notices->count; i++) {
		told = &notices->reported[i];
		fault = state_fault(now->state, told->fault);
		copy = find_copy(notices, told->fault);
		removed = fault == NULL && copy != NULL &&
		    awaits_end(now, told) && kept < COPIES_MAX;
		if (fault != NULL && awaits_end(now, told))
			update_copy(notices, fault);
		else if (copy != NULL && !removed)
			state_delete(notices->copies, ROW_TABLE_FAULT,
			    &(struct row_fault){ .id = told->fault });
		if (fault != NULL || removed ||
		    state_plan(now->state, told->fault) != NULL)
			notices->reported[kept++] = *told;
	}
	notices->count = kept;
}

const struct row_fault *
notices_find_removed(const struct notices *notices,
    const struct notices_now *now)
{
	const struct row_fault *copy, *first = NULL;

	if (notices->copies == NULL)
		return NULL;
	STATE_EACH(copy, notices->copies, FAULT) {
		if (state_fault(now->state, copy->id) != NULL)
			continue;
		/* One that was rejected must not block the others. */
		if (copy->id > notices->failed)
			return copy;
		if (first == NULL)
			first = copy;
	}
	return first;
}
