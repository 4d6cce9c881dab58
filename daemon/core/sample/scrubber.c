#include "core/sample/scrubber.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#define NICE	19

/*
 * This is static because a hung step may outlive its caller.  While a step
 * runs, scrub, order and made belong to its thread.
 */
static struct {
	struct scrub		*scrub;
	struct scrub_order	 order;
	struct scrub_report	 made;
	struct scrub_report	 shown;
	atomic_bool		 runs;
} scrubber;

static void *
run_step(void *unused)
{
	(void)setpriority(PRIO_PROCESS, (id_t)gettid(), NICE);
	scrub_step(scrubber.scrub, &scrubber.order, &scrubber.made);
	atomic_store(&scrubber.runs, false);
	return unused;
}

static void
start_step(const struct config *config, bool busy, int64_t now_ms)
{
	pthread_t thread;

	scrubber.order = (struct scrub_order){ .now_ms = now_ms,
		.interval_ms = (int64_t)config->scrub.interval_ms,
		.bytes = (int64_t)(config->scrub.bandwidth_bytes *
		    config->collect.interval_ms / 1000 /
		    (busy ? SCRUBBER_BUSY_SHARE : 1)) };
	atomic_store(&scrubber.runs, true);
	if (pthread_create(&thread, NULL, run_step, NULL) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&scrubber.runs, false);
}

/* A step is also due if the interval has changed or the clock was set back. */
static bool
is_due(const struct config *config, int64_t now_ms)
{
	return now_ms >= scrubber.shown.due_ms ||
	    now_ms < scrubber.order.now_ms ||
	    (int64_t)config->scrub.interval_ms != scrubber.order.interval_ms;
}

const struct scrub_report *
scrubber_poll(const struct config *config, const char *state_directory,
    bool busy, int64_t now_ms)
{
	static const struct scrub_report nothing;
	char file[PATH_MAX];

	if (config->scrub.interval_ms == 0)
		return &nothing;
	if (atomic_load(&scrubber.runs))
		return &scrubber.shown;
	scrubber.shown = scrubber.made;
	if (scrubber.scrub == NULL) {
		snprintf(file, sizeof(file), "%s/" SCRUBBER_FILE,
		    state_directory);
		scrubber.scrub = scrub_new(config->collect.model_store, file);
	}
	if (scrubber.scrub != NULL && is_due(config, now_ms))
		start_step(config, busy, now_ms);
	return &scrubber.shown;
}
