#include "core/sample/reclaimable.h"
#include "lib/str.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/stat.h>

/*
 * This is static because a hung scan may outlive its caller.  While busy is
 * set, the paths and "next" belong to the scanning thread.
 */
static struct {
	char			store[1024];
	char			state[1024];
	struct reclaimable_report	next;
	struct reclaimable_report	last;
	atomic_bool		busy;
	int64_t			began_ms;
	int64_t			full_ms;	/* when the disk became full */
	bool			began;
	bool			full;
} waste;

static void *
scan_store(void *unused)
{
	struct stat store, state;

	waste.next.known = garbage_find(waste.store, false,
	    &waste.next.garbage) == 0;
	waste.next.shared = stat(waste.store, &store) == 0 &&
	    stat(waste.state, &state) == 0 && store.st_dev == state.st_dev;
	atomic_store(&waste.busy, false);
	return unused;
}

static void
start_scan(const char *store, const char *state, int64_t now_ms)
{
	pthread_t thread;

	waste.began = true;
	waste.began_ms = now_ms;
	str_copy(waste.store, sizeof(waste.store), store);
	str_copy(waste.state, sizeof(waste.state), state);
	atomic_store(&waste.busy, true);
	if (pthread_create(&thread, NULL, scan_store, NULL) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&waste.busy, false);
}

static int64_t
scan_interval_ms(const struct reclaimable_disk *disk, int64_t now_ms)
{
	if (disk->full && !waste.full)
		waste.full_ms = now_ms;
	waste.full = disk->full;
	if (disk->full && now_ms - waste.full_ms < RECLAIMABLE_FULL_FOR_MS)
		return RECLAIMABLE_FULL_MS;
	return disk->free_percent < RECLAIMABLE_SOON_FREE ?
	    RECLAIMABLE_SOON_MS :
	    RECLAIMABLE_SCAN_MS;
}

struct reclaimable_report
reclaimable_poll(const char *store, const char *state,
    const struct reclaimable_disk *disk, int64_t now_ms)
{
	int64_t every_ms = scan_interval_ms(disk, now_ms);

	if (store[0] == '\0')
		return (struct reclaimable_report){ .known = false };
	if (atomic_load(&waste.busy))
		return waste.last;
	waste.last = waste.next;
	if (!waste.began || now_ms - waste.began_ms >= every_ms)
		start_scan(store, state, now_ms);
	return waste.last;
}
