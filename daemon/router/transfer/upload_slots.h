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
#define UPLOAD_SLOTS_PER_MODEL	2
#define UPLOAD_SLOTS_MAX	64
/* A slot expires after this long without a request. */
#define UPLOAD_SLOT_MS	(INT64_C(10) * 60 * 1000)
/* The HTTP status for "no free slot". */
#define UPLOAD_SLOTS_FULL	429
/* The content type of a file that is sent to the only holder of a slot. */
#define UPLOAD_SOLE_TYPE	"application/octet-stream; receivers=1"

struct upload_slot {
	char		receiver[SCHEDULE_NAME_BYTES];
	uint64_t	model;		/* name_hash_model() */
	int64_t		used_ms;
};

struct upload_slots {
	uv_mutex_t		mutex;
	struct upload_slot	upload_slots[UPLOAD_SLOTS_MAX];
};

/*
 * Acquire or renew a slot for a receiver.  "force" ignores the limit.  Returns
 * the number of the model's receivers, or 0 if this one got no slot.
 */
unsigned int upload_slots_acquire(struct upload_slots *upload_slots,
	    const char *receiver, const char *model, bool force,
	    int64_t now_ms);

#endif
