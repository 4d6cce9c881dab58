#include "core/state/refusals.h"

#include "lib/hash.h"
#include "rules/reply.h"

uint64_t
refusals_subject(const struct entry *entry)
{
	uint64_t hash = hash_add(HASH_START, entry->kind);

	for (size_t i = 0; i < entry->target_count; i++)
		hash = hash_add(hash_string(hash, entry->targets[i]), 0);
	hash = hash_string(hash, entry_text(entry, ARGUMENT_DEVICE));
	hash = hash_add(hash, (uint64_t)entry_number(entry, ARGUMENT_CLASS, 0));
	hash = hash_add(hash, (uint64_t)entry_number(entry, ARGUMENT_STEP, 0));
	return hash_add(hash, (uint64_t)entry_number(entry, ARGUMENT_ID, 0));
}

static bool
is_refusal(int reply)
{
	return !reply_is_done(reply) && reply < REPLY_INTERNAL;
}

/* Return the slot of this refusal, or else a free slot, or else NULL. */
static struct refused_entry *
find_slot(struct refusals *refusals, uint64_t subject, int reply,
    int64_t now_ms)
{
	struct refused_entry *free_slot = NULL;

	for (size_t i = 0; i < REFUSALS_MAX; i++) {
		struct refused_entry *slot = &refusals->list[i];

		if (slot->until_ms <= now_ms)
			free_slot = slot;
		else if (slot->subject == subject && slot->reply == reply)
			return slot;
	}
	return free_slot;
}

void
refusals_record(struct refusals *refusals, uint64_t subject, int reply,
    int64_t now_ms)
{
	struct refused_entry *slot;

	if (is_refusal(reply)) {
		slot = find_slot(refusals, subject, reply, now_ms);
		if (slot != NULL)
			*slot = (struct refused_entry){ .subject = subject,
				.until_ms = now_ms + REFUSALS_KEPT_MS,
				.reply = reply };
	} else if (reply_is_done(reply)) {
		for (size_t i = 0; i < REFUSALS_MAX; i++)
			if (refusals->list[i].subject == subject)
				refusals->list[i].until_ms = 0;
	}
}

bool
refusals_suspect(const struct refusals *refusals, uint64_t subject,
    int64_t now_ms)
{
	bool full = true;

	for (size_t i = 0; i < REFUSALS_MAX; i++) {
		if (refusals->list[i].until_ms <= now_ms)
			full = false;
		else if (refusals->list[i].subject == subject)
			return true;
	}
	return full;
}

bool
refusals_suppress(struct refusals *refusals, uint64_t subject, int reply,
    int64_t now_ms)
{
	struct refused_entry *slot = find_slot(refusals, subject, reply,
	    now_ms);

	if (!is_refusal(reply) || (slot != NULL && slot->until_ms <= now_ms))
		return false;
	if (slot != NULL)
		slot->until_ms = now_ms + REFUSALS_KEPT_MS;
	return true;
}
