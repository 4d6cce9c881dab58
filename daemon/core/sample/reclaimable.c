#include "core/sample/reclaimable.h"
#include "lib/str.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>

static void *
scan_store(void *context)
{
	struct reclaimable_scan *scan = context;
	struct stat store, state;

	scan->next.known = garbage_find(scan->store, false,
	    &scan->next.garbage) == 0;
	scan->next.shared = stat(scan->store, &store) == 0 &&
	    stat(scan->state, &state) == 0 && store.st_dev == state.st_dev;
	atomic_store(&scan->busy, false);
	return NULL;
}

static int64_t
scan_interval_ms(struct reclaimable_scan *scan,
    const struct reclaimable_disk *disk, int64_t now_ms)
{
	if (disk->full && !scan->full)
		scan->full_ms = now_ms;
	scan->full = disk->full;
	if (disk->full && now_ms - scan->full_ms < RECLAIMABLE_FULL_FOR_MS)
		return RECLAIMABLE_FULL_MS;
	return disk->free_percent < RECLAIMABLE_SOON_FREE ?
	    RECLAIMABLE_SOON_MS :
	    RECLAIMABLE_SCAN_MS;
}

struct reclaimable_report
reclaimable_poll(struct reclaimable_scan *scan, const char *store,
    const char *state, const struct reclaimable_disk *disk, int64_t now_ms)
{
	int64_t every_ms = scan_interval_ms(scan, disk, now_ms);
	pthread_t thread;

	if (store[0] == '\0')
		return (struct reclaimable_report){ .known = false };
	if (atomic_load(&scan->busy))
		return scan->last;
	scan->last = scan->next;
	if (scan->started && now_ms - scan->started_ms < every_ms)
		return scan->last;
	scan->started = true;
	scan->started_ms = now_ms;
	str_copy(scan->store, sizeof(scan->store), store);
	str_copy(scan->state, sizeof(scan->state), state);
	atomic_store(&scan->busy, true);
	if (pthread_create(&thread, NULL, scan_store, scan) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&scan->busy, false);
	return scan->last;
}
