#include "core/sample/reclaimable.h"
#include "lib/str.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>

static void *
scan_store(void *context)
{
	struct reclaimable_scan *scan = context;
	struct store_reader *reader = &scan->reader;
	struct stat blobs, state;
	struct statvfs space;

	scan->next.known = store_reader_garbage(reader,
	    &scan->next.garbage) == 0;
	scan->next.shared = store_reader_stat(reader, "", &blobs) == 0 &&
	    stat(scan->state, &state) == 0 && blobs.st_dev == state.st_dev;
	scan->next.read_only = store_reader_space(reader, &space) == 0 &&
	    (space.f_flag & ST_RDONLY) != 0;
	store_reader_close(reader);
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
reclaimable_poll(struct reclaimable_scan *scan,
    const struct store_reader *store, const char *state,
    const struct reclaimable_disk *disk, int64_t now_ms)
{
	int64_t every_ms = scan_interval_ms(scan, disk, now_ms);
	bool same = strcmp(scan->reader.store.path, store->store.path) == 0;
	const struct reclaimable_report unknown = { .known = false };
	pthread_t thread;

	if (store->store.path[0] == '\0')
		return unknown;
	if (atomic_load(&scan->busy))
		return same ? scan->last : unknown;
	scan->last = same ? scan->next : unknown;
	if (same && now_ms - scan->started_ms < every_ms)
		return scan->last;
	if (str_copy(scan->state, sizeof(scan->state), state) != 0)
		return unknown;
	scan->started_ms = now_ms;
	scan->reader = *store;
	atomic_store(&scan->busy, true);
	if (pthread_create(&thread, NULL, scan_store, scan) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&scan->busy, false);
	return scan->last;
}
