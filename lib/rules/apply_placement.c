/* Rules for placements, which set a model's replica count and locations. */
#include <stdio.h>

#include "lib/str.h"
#include "rules/applying.h"

#define IDLE_MS	600000

/* Format the audit text, e.g. "2 to 5 replicas, on gpu, idle timeout 600 s". */
static void
describe_placement(const struct applying *applying,
    const struct row_placement *placement, char text[1025])
{
	str_setf(text, 1025, applying_words(applying,
	    "%lld to %lld copies%s%s, idle for %lld s",
	    "%lld to %lld replicas%s%s, idle timeout %lld s"),
	    (long long)placement->least, (long long)placement->most,
	    placement->labels[0] != '\0' ? ", on " : "", placement->labels,
	    (long long)placement->idle_ms / 1000);
}

static int
check_placement(struct applying *applying, const struct row_placement *before)
{
	const struct entry *entry = applying->entry;
	int64_t min = entry_number(entry, ARGUMENT_LEAST, 0);
	int64_t max = entry_number(entry, ARGUMENT_MOST, 0);
	size_t length = strlen(entry_text(entry, ARGUMENT_TEXT));

	if (max < min)
		return refuse(applying, REPLY_BAD_FIELD, "copies", max, min);
	if (length >= sizeof(before->labels))
		return refuse(applying, REPLY_BAD_FIELD, "labels, bytes",
		    (int64_t)length, (int64_t)sizeof(before->labels) - 1);
	return before != NULL ? REPLY_OK :
	    check_room(applying, ROW_TABLE_PLACEMENT, RULES_PLACEMENTS_MAX);
}

/* The labels and the idle time keep their values if the entry omits them. */
int
apply_placement_put(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_placement *before = state_placement(applying->state,
	    entry->targets[0]);
	struct row_placement placement = { .idle_ms = IDLE_MS };
	char old[1025] = "", new[1025];
	int reply = check_placement(applying, before);

	if (reply != REPLY_OK)
		return reply;
	if (before != NULL)
		placement = *before;
	put_text(placement.model, entry->targets[0]);
	placement.least = entry_number(entry, ARGUMENT_LEAST, 0);
	placement.most = entry_number(entry, ARGUMENT_MOST, 0);
	placement.idle_ms = entry_number(entry, ARGUMENT_WAIT_MS,
	    placement.idle_ms);
	if (entry_argument(entry, ARGUMENT_TEXT) != NULL)
		put_text(placement.labels, entry_text(entry, ARGUMENT_TEXT));
	if (before != NULL &&
	    row_equal(ROW_TABLE_PLACEMENT, before, &placement))
		return REPLY_UNCHANGED;
	put_text(placement.who, entry->caller.name);
	put_text(placement.reason, entry_text(entry, ARGUMENT_REASON));
	placement.wall_ms = entry->wall_ms;
	if (before != NULL)
		describe_placement(applying, before, old);
	describe_placement(applying, &placement, new);
	applying_put(applying, ROW_TABLE_PLACEMENT, &placement);
	applying_auditf(applying, old, new, "model/%s", placement.model);
	return REPLY_OK;
}

int
apply_placement_remove(struct applying *applying)
{
	const char *name = applying->entry->targets[0];
	const struct row_placement *placement = state_placement(
	    applying->state, name);
	char old[1025];

	if (placement == NULL)
		return refuse(applying, REPLY_NO_PLACEMENT, name, 0, 0);
	describe_placement(applying, placement, old);
	applying_delete(applying, ROW_TABLE_PLACEMENT, placement);
	applying_auditf(applying, old, "", "model/%s", name);
	return REPLY_OK;
}
