#include "router/transfer/state.h"

#include <string.h>

#include "lib/str.h"
#include "replica/name.h"

unsigned int
upload_slots_acquire(struct upload_slots *upload_slots, const char *receiver,
    const char *model, bool force, int64_t now_ms)
{
	struct upload_slot *slots = upload_slots->upload_slots, *slot;
	struct upload_slot *oldest = slots, *own = NULL;
	uint64_t number = name_hash_model(model);
	unsigned int others = 0;

	uv_mutex_lock(&upload_slots->mutex);
	for (slot = slots; slot < slots + UPLOAD_SLOTS_MAX; slot++) {
		if (slot->used_ms < oldest->used_ms)
			oldest = slot;
		if (slot->receiver[0] == '\0' || slot->model != number ||
		    now_ms - slot->used_ms >= UPLOAD_SLOT_MS)
			continue;
		if (strcmp(slot->receiver, receiver) == 0)
			own = slot;
		else
			others++;
	}
	if (own == NULL && (others < UPLOAD_SLOTS_PER_MODEL || force))
		own = oldest;
	if (own != NULL) {
		str_set(own->receiver, sizeof(own->receiver), receiver);
		own->model = number;
		own->used_ms = now_ms;
	}
	uv_mutex_unlock(&upload_slots->mutex);
	return own == NULL ? 0 : others + 1;
}
