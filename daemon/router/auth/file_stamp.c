#include "router/auth/file_stamp.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/protected.h"

#define REREAD_MS	60000

/* The supervisor can copy such a file, but its changes are not visible. */
static uint64_t
stamp_of_hidden_file(void)
{
	if (getenv(PROTECTED_ENVIRONMENT) == NULL)
		return FILE_STAMP_MISSING;
	return 2 * (uint64_t)(clock_ms(CLOCK_MONOTONIC) / REREAD_MS) + 1;
}

/* The modification time is not enough, because a copy can preserve it. */
uint64_t
file_stamp_examine(const char *path, bool *hidden)
{
	struct stat status;
	uint64_t hash;

	*hidden = false;
	if (stat(path, &status) != 0) {
		*hidden = errno == EACCES;
		return *hidden ? stamp_of_hidden_file() : FILE_STAMP_MISSING;
	}
	hash = hash_mix(hash_mix(status.st_ino) ^ (uint64_t)status.st_size);
	hash = hash_mix(hash ^ (uint64_t)status.st_ctim.tv_sec);
	return hash_mix(hash ^ (uint64_t)status.st_ctim.tv_nsec) | 1;
}

uint64_t
file_stamp(const char *path)
{
	bool hidden;

	return file_stamp_examine(path, &hidden);
}
