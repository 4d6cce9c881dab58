#include "recorder/retention.h"

#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "lib/str.h"
#include "lib/util.h"
#include "store/flight_files.h"

/* The flight log never gets less than this; see store.flight_size. */
#define FLIGHT_BYTES_MIN	((int64_t)16 << 20)
/* An optional file leaves at least this much of the disk free. */
#define FREE_BYTES_MIN		(UINT64_C(1) << 30)

static int64_t other_bytes;

static int
count_file(const char *path, const struct stat *status, int type,
    struct FTW *walk)
{
	if (type != FTW_NS && (walk->level != 2 ||
	    !str_has_suffix(path, ".flight")))
		other_bytes += status->st_blocks * 512;
	return 0;
}

/*
 * Return the part of store.size that the other files leave to the flight log.
 * An eighth stays free, because they can grow until the next check.
 */
static int64_t
flight_space(struct retention *retention, const struct config *config)
{
	int64_t size = (int64_t)config->store.size_bytes;
	char path[PATH_MAX];

	if (size == 0)
		return INT64_MAX;
	str_setf(path, sizeof(path), "%s/.", retention->state_directory);
	other_bytes = 0;
	(void)nftw(path, count_file, 8, FTW_PHYS | FTW_MOUNT);
	retention->other_bytes = other_bytes;
	return size - size / 8 - other_bytes;
}

/* Return store.flight_size, or the automatic limit. */
static uint64_t
flight_size(const struct retention *retention, const struct config *config)
{
	struct flight_files files;
	struct statvfs disk;
	char path[PATH_MAX];
	uint64_t available = 0;

	if (config->store.flight_size_bytes > 0)
		return config->store.flight_size_bytes;
	str_setf(path, sizeof(path), "%s/flight", retention->state_directory);
	if (statvfs(path, &disk) == 0)
		available = (uint64_t)disk.f_bavail * disk.f_frsize;
	if (flight_files_list(&files, path) == 0) {
		for (size_t i = 0; i < files.count; i++)
			available += files.files[i].bytes;
		flight_files_free(&files);
	}
	return flight_log_automatic_bytes(available);
}

static void
limit_flight(const struct retention *retention, const struct config *config,
    int64_t space)
{
	uint64_t bytes = MIN(flight_size(retention, config),
	    (uint64_t)MAX(space, FLIGHT_BYTES_MIN));
	/* A member appears as a non-member until it has opened its log. */
	bool small = config->store.flight_size_bytes == 0 &&
	    retention->non_member_checks >= 2;

	/* Keep files small, so that deleting one drops little of the log. */
	flight_log_limit(retention->flight, &(struct flight_limits){
	    .bytes = bytes, .file_bytes = MIN(bytes / 16, UINT64_C(16) << 20),
	    .target_bytes = small ? FLIGHT_NON_MEMBER_BYTES : 0,
	    .age_ns = (int64_t)config->store.flight_age_ms * NS_PER_MS });
	/* Do not wait for the next file, which a full disk would prevent. */
	flight_log_prune(retention->flight);
}

bool
retention_apply(struct retention *retention, const struct config *config)
{
	int64_t space = flight_space(retention, config);

	limit_flight(retention, config, space);
	return space >= FLIGHT_BYTES_MIN;
}

/* A new series may shrink the flight log to a quarter of store.size. */
bool
retention_reserve(struct retention *retention, const struct config *config,
    uint64_t bytes)
{
	int64_t space = flight_space(retention, config) - (int64_t)bytes;

	if (config->store.size_bytes == 0)
		return true;
	if (space < (int64_t)MIN(config->store.size_bytes / 4,
	    flight_size(retention, config)))
		return false;
	limit_flight(retention, config, space);
	return true;
}

/* The flight log keeps its full size, and a quarter remains for new series. */
bool
retention_can_spare(struct retention *retention, const struct config *config,
    uint64_t bytes)
{
	struct statvfs disk;

	if (statvfs(retention->state_directory, &disk) != 0 ||
	    (uint64_t)disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN + bytes)
		return false;
	return flight_space(retention, config) >= (int64_t)(bytes +
	    flight_size(retention, config) + config->store.size_bytes / 4);
}
