/*
 * Upload slots limit how many nodes receive a model from this one.  If twenty
 * nodes want a model, this node sends it twice and the receivers pass it on.
 * Thread-safe.
 */
#ifndef DROVER_ROUTER_TRANSFER_UPLOAD_SLOTS_H
#define DROVER_ROUTER_TRANSFER_UPLOAD_SLOTS_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "schedule/schedule.h"

/* The maximum number of receivers for one model. */
#define PLACES_OF_MODEL	2
#define PLACES_MAX	64
/* A slot expires after this long without a request. */
#define PLACES_KEPT_MS	(INT64_C(10) * 60 * 1000)
/* The HTTP status for "no free slot". */
#define PLACES_FULL	429

struct model_place {
	char		receiver[SCHEDULE_NAME_BYTES];
	uint64_t	model;		/* name_hash_model() */
	int64_t		asked_ms;
};

struct places {
	uv_mutex_t	mutex;
	struct model_place	places[PLACES_MAX];
};

int	upload_slots_init(struct places *places);
/* Acquire or renew a slot for a receiver.  "force" ignores the limit. */
bool	upload_slots_acquire(struct places *places, const char *receiver,
	    const char *model, bool full, int64_t now_ms);

#endif
