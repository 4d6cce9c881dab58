#include "episode.h"

#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "traits.h"

/* States that are further apart do not show when a fault returned. */
#define GAP_NS	(15 * NS_PER_S)

static struct episode *
find_latest(struct episode *list, int64_t id)
{
	while (list != NULL && list->last.id != id)
		list = list->older;
	return list;
}

/*
 * A recurrence is counted when it is confirmed.  If a confirmed episode has a
 * lower count, the fault cleared and returned between two recorded states.
 */
static bool
has_recurred(const struct episode *episode, const struct drover_fault_row *row)
{
	return (episode->last.ended != 0 && row->ended == 0) ||
	    (episode->confirmed && (row->flaps > episode->last.flaps ||
	    row->state == DROVER_FAULT_STATE_SUSPECTED));
}

struct episode *
episode_record(struct episode **list, const struct drover_fault_row *row,
    int64_t now_ns)
{
	struct episode *latest = find_latest(*list, row->id), *episode = latest;

	if (latest == NULL || has_recurred(latest, row)) {
		episode = malloc(sizeof(*episode));
		if (episode == NULL)
			return NULL;
		*episode = (struct episode){ .older = *list, .first = *row,
			.start_ns = row->since };
		*list = episode;
		if (latest != NULL || row->flaps > 0) {
			episode->start_ns = row->ended != 0 ? row->ended :
			    now_ns;
			episode->start_unknown = latest == NULL ||
			    row->ended != 0 ||
			    now_ns - latest->seen_ns > GAP_NS;
		}
	}
	episode->last = *row;
	episode->seen_ns = now_ns;
	/* A suspicion that is dropped is cleared without being confirmed. */
	if (row->state != DROVER_FAULT_STATE_SUSPECTED && (episode != latest ||
	    (row->state != DROVER_FAULT_STATE_CLEARED &&
	    row->state != DROVER_FAULT_STATE_CLOSED)))
		episode->confirmed = true;
	return episode;
}

/*
 * All faults of an absent node wait for it, including those that it reports on
 * its return.  Only the loss of its models follows from the absence.
 */
static bool
can_explain(const struct drover_fault_row *root,
    const struct drover_fault_row *fault)
{
	if (!traits_class_is_absence(root->class))
		return true;
	return traits_class_has(fault->class, CLASS_OUTAGE) &&
	    strcmp(fault->target, root->target) == 0;
}

void
episode_link(struct episode *list, int64_t now_ns)
{
	for (struct episode *each = list; each != NULL; each = each->older) {
		const struct episode *root;

		if (each->seen_ns != now_ns || each->last.ended != 0 ||
		    each->last.cause == 0 || each->cause != 0 ||
		    (root = find_latest(list, each->last.cause)) == NULL ||
		    !can_explain(&root->last, &each->last))
			continue;
		if (root->start_ns <= (each->start_unknown ?
		    each->last.since : each->start_ns))
			each->cause = root->last.id;
		else
			each->related = root->last.id;
	}
}

void
episode_free(struct episode *list)
{
	while (list != NULL) {
		struct episode *older = list->older;

		free(list);
		list = older;
	}
}
