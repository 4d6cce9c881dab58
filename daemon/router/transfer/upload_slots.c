#include "lib/str.h"
#include "router/transfer/upload_slots.h"

#include <string.h>

#include "schedule/name.h"

/* Return the receiver's slot or a free one, or NULL if others hold them all. */
static struct upload_slot *
find_slot(struct upload_slots *upload_slots, const char *receiver,
    uint64_t model, bool force, int64_t now_ms)
{
	struct upload_slot *slot = upload_slots->upload_slots,
	    *last = slot + UPLOAD_SLOTS_MAX,
		     *oldest = slot;
	unsigned int taken = 0;

	for (; slot < last; slot++) {
		if (slot->used_ms < oldest->used_ms)
			oldest = slot;
		if (slot->receiver[0] == '\0' || slot->model != model ||
		    now_ms - slot->used_ms >= UPLOAD_SLOT_MS)
			continue;
		if (strcmp(slot->receiver, receiver) == 0)
			return slot;
		taken++;
	}
	return taken < UPLOAD_SLOTS_PER_MODEL || force ? oldest : NULL;
}

bool
upload_slots_acquire(struct upload_slots *upload_slots, const char *receiver,
    const char *model, bool force, int64_t now_ms)
{
	uint64_t number = name_hash_model(model);
	struct upload_slot *slot;

	uv_mutex_lock(&upload_slots->mutex);
	slot = find_slot(upload_slots, receiver, number, force, now_ms);
	if (slot != NULL) {
		str_copy(slot->receiver, sizeof(slot->receiver), receiver);
		slot->model = number;
		slot->used_ms = now_ms;
	}
	uv_mutex_unlock(&upload_slots->mutex);
	return slot != NULL;
}
