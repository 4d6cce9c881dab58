#include "core/sample/reclaimable.h"
#include "lib/str.h"

#include <pthread.h>
#include <stdatomic.h>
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
} scan;

static void *
scan_store(void *unused)
{
	struct stat store, state;

	scan.next.known = garbage_find(scan.store, false,
	    &scan.next.garbage) == 0;
	scan.next.shared = stat(scan.store, &store) == 0 &&
	    stat(scan.state, &state) == 0 && store.st_dev == state.st_dev;
	atomic_store(&scan.busy, false);
	return unused;
}

static int64_t
scan_interval_ms(const struct reclaimable_disk *disk, int64_t now_ms)
{
	if (disk->full && !scan.full)
		scan.full_ms = now_ms;
	scan.full = disk->full;
	if (disk->full && now_ms - scan.full_ms < RECLAIMABLE_FULL_FOR_MS)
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
	pthread_t thread;

	if (store[0] == '\0')
		return (struct reclaimable_report){ .known = false };
	if (atomic_load(&scan.busy))
		return scan.last;
	scan.last = scan.next;
	if (scan.began && now_ms - scan.began_ms < every_ms)
		return scan.last;
	scan.began = true;
	scan.began_ms = now_ms;
	str_copy(scan.store, sizeof(scan.store), store);
	str_copy(scan.state, sizeof(scan.state), state);
	atomic_store(&scan.busy, true);
	if (pthread_create(&thread, NULL, scan_store, NULL) == 0)
		(void)pthread_detach(thread);
	else
		atomic_store(&scan.busy, false);
	return scan.last;
}
