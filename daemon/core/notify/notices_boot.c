/*
 * Decides when a receiver hears of a crash of a machine.  The outage is over
 * by the time that its fault opens, so it needs only one notification.
 */
#include <stdlib.h>
#include <string.h>

#include "core/notify/notices_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/absence.h"
#include "text/utc.h"

/* The other machines of a cluster get this long to boot, or to be missed. */
#define GATHER_MS	policy_time(60000)
/* Faults that open this close together are taken for one power cut. */
#define TOGETHER_MS	policy_time(120000)
#define NODES_LISTED	8

enum notice_kind
notices_boot_find_due(const struct notices_now *now,
    const struct row_fault *fault, const struct notices_told *told)
{
	int64_t age_ms = notices_get_age_ms(now, fault);

	if (notices_is_firing(told))
		return now->now_ms - told->reported_ms >= NOTICES_ALERT_MS ?
		    NOTICE_OVER : NOTICE_KINDS;
	/* A new receiver must not get the crashes of earlier days. */
	if (fault->class != FAULT_NODE_CRASH || told->over || age_ms > DAY_MS ||
	    notices_is_filtered(now, fault) || (age_ms < GATHER_MS &&
	    state_count(now->state, ROW_TABLE_NODE) > 1))
		return NOTICE_KINDS;
	/* These receivers ignore the end of an alert that never fired. */
	return now->entry->form == CONFIG_NOTIFY_ALERTMANAGER ||
	    now->entry->form == CONFIG_NOTIFY_PAGERDUTY ? NOTICE_OPEN :
	    NOTICE_OVER;
}

static bool
is_same_outage(const struct row_fault *crash, const struct row_fault *other)
{
	if (absence_was_planned(other))
		return false;
	if (strcmp(crash->node, other->node) != 0)
		return (other->class == FAULT_NODE_CRASH ||
		    absence_is_class(other->class)) &&
		    llabs(crash->first_ms - other->first_ms) <= TOGETHER_MS;
	return absence_is_class(other->class) &&
	    other->first_ms <= crash->first_ms && (other->end_ms == 0 ||
	    other->end_ms >= crash->first_ms - TOGETHER_MS);
}

static bool
has_delivery(struct notices *notices, const struct row_fault *fault)
{
	const struct notices_told *told = notices_find(notices, fault->id);

	return told != NULL && told->reported_ms != 0;
}

static bool
was_reported(struct notices *notices, const struct notices_now *now,
    const struct row_fault *fault)
{
	const struct fault_group *group = now->groups == NULL ? NULL :
	    fault_groups_find(now->groups, fault->id);

	for (size_t i = 0; group != NULL && i < group->count; i++)
		if (has_delivery(notices, group->members[i]))
			return true;
	return has_delivery(notices, fault);
}

void
notices_boot_dismiss(struct notices *notices, const struct notices_now *now,
    const struct row_fault *fault, struct notices_told *told)
{
	const struct row_fault *other;

	if (told->reported_ms != 0)
		return;
	told->over |= notices_is_silenced(now, fault);
	if (notices_boot_find_due(now, fault, told) == NOTICE_KINDS)
		return;
	STATE_EACH(other, now->state, FAULT)
		told->over |= is_same_outage(fault, other) &&
		    was_reported(notices, now, other);
}

void
notices_boot_describe(const struct notices_now *now,
    const struct row_fault *fault, struct fault_notice *notice,
    char text[FAULT_TEXT_BYTES])
{
	const struct row_fault *other;
	size_t count = 0;

	notice->device = "";
	notice->since_ms = utc_read(fault->device) / NS_PER_MS;
	if (notice->kind == NOTICE_OVER)
		notice->end_ms = notice->since_ms +
		    MIN(fault->measured_milli, fault->first_wall_ms);
	STATE_EACH(other, now->state, FAULT)
		if (other->class == FAULT_NODE_CRASH &&
		    is_same_outage(fault, other) && ++count <= NODES_LISTED)
			str_add(text, FAULT_TEXT_BYTES, "%s%s",
			    count == 1 ? "; also down: " : ", ", other->node);
	if (count > NODES_LISTED)
		str_add(text, FAULT_TEXT_BYTES, " and %zu more",
		    count - NODES_LISTED);
}
