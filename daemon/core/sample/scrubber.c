#include "core/sample/scrub.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/hash.h"

#define NICE	19

static void *
run_step(void *context)
{
	struct scrubber *scrubber = context;

	(void)setpriority(PRIO_PROCESS, (id_t)gettid(), NICE);
	scrub_step(scrubber->scrub, &scrubber->order, &scrubber->made);
	atomic_store(&scrubber->runs, false);
	return NULL;
}

void
scrubber_poll(struct scrubber *scrubber, const struct config *config,
    const struct scrubber_input *input)
{
	uint64_t hash = hash_string(HASH_START, input->store);
	int64_t interval_ms = (int64_t)config->scrub.interval_ms;
	pthread_t thread;

	if (interval_ms == 0)
		scrubber->shown.count = 0;
	if (interval_ms == 0 || atomic_load(&scrubber->runs))
		return;
	if (scrubber->scrub == NULL || scrubber->store_hash != hash) {
		scrub_free(scrubber->scrub);
		scrubber->scrub = scrub_new(input->store, input->file);
		scrubber->store_hash = hash;
		scrubber->made = (struct scrub_report){ .due_ms = 0 };
	}
	scrubber->shown = scrubber->made;
	/* A step is also due if the interval changed or the clock went back. */
	if (scrubber->scrub == NULL ||
	    (input->now_ms < scrubber->shown.due_ms &&
	    input->now_ms >= scrubber->order.now_ms &&
	    interval_ms == scrubber->order.interval_ms))
		return;
	scrubber->order = (struct scrub_order){ .now_ms = input->now_ms,
		.interval_ms = interval_ms,
		.bytes = (int64_t)(config->scrub.bandwidth_bytes *
		    config->collect.interval_ms / 1000 /
		    (input->busy ? SCRUBBER_BUSY_SHARE : 1)) };
	atomic_store(&scrubber->runs, true);
	if (pthread_create(&thread, NULL, run_step, scrubber) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&scrubber->runs, false);
}
