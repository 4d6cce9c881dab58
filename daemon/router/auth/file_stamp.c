#include "router/auth/file_stamp.h"

#include <sys/stat.h>

#include "lib/hash.h"

/* The modification time is not enough, because a copy can preserve it. */
uint64_t
file_stamp(const char *path)
{
	struct stat status;
	uint64_t hash;

	if (stat(path, &status) != 0)
		return FILE_STAMP_MISSING;
	hash = hash_mix(hash_mix(status.st_ino) ^ (uint64_t)status.st_size);
	hash = hash_mix(hash ^ (uint64_t)status.st_ctim.tv_sec);
	return hash_mix(hash ^ (uint64_t)status.st_ctim.tv_nsec) | 1;
}
