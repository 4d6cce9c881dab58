#include "lib/str.h"
#include "router/transfer/upload_slots.h"

#include <string.h>

#include "schedule/name.h"

int
upload_slots_init(struct places *places)
{
	memset(places, 0, sizeof(*places));
	return uv_mutex_init(&places->mutex);
}

/* Return the receiver's slot or a free one, or NULL if others hold them all. */
static struct model_place *
find_slot(struct places *places, const char *receiver, uint64_t model,
    bool full, int64_t now_ms)
{
	struct model_place *place = places->places, *last = place + PLACES_MAX,
		     *oldest = place;
	unsigned int taken = 0;

	for (; place < last; place++) {
		if (place->asked_ms < oldest->asked_ms)
			oldest = place;
		if (place->receiver[0] == '\0' || place->model != model ||
		    now_ms - place->asked_ms >= PLACES_KEPT_MS)
			continue;
		if (strcmp(place->receiver, receiver) == 0)
			return place;
		taken++;
	}
	return taken < PLACES_OF_MODEL || full ? oldest : NULL;
}

bool
upload_slots_acquire(struct places *places, const char *receiver,
    const char *model, bool full, int64_t now_ms)
{
	uint64_t number = name_hash_model(model);
	struct model_place *place;

	uv_mutex_lock(&places->mutex);
	place = find_slot(places, receiver, number, full, now_ms);
	if (place != NULL) {
		str_copy(place->receiver, sizeof(place->receiver), receiver);
		place->model = number;
		place->asked_ms = now_ms;
	}
	uv_mutex_unlock(&places->mutex);
	return place != NULL;
}
