#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "checkup/checkup.h"
#include "lib/str.h"

/* The space to require if there is no segment whose size could be used. */
#define SEGMENT_BYTES	(4 << 20)
#define SPARE_INODES	4

bool
checkup_runtime_full(const char *directory, char text[CHECKUP_TEXT_BYTES])
{
	uint64_t needed = SEGMENT_BYTES;
	char path[PATH_MAX];
	struct statvfs disk;
	struct stat status;

	/* A file system without a size limit reports no blocks. */
	if (statvfs(directory, &disk) != 0 || disk.f_blocks == 0)
		return false;
	str_setf(path, sizeof(path), "%s/core.seg", directory);
	if (stat(path, &status) == 0)
		needed = (uint64_t)status.st_size;
	if ((uint64_t)disk.f_bavail * disk.f_frsize < needed)
		str_fmt(text, CHECKUP_TEXT_BYTES, "the file system of the "
		    "runtime directory %s is full; droverd needs %llu MiB "
		    "of free space to start a process", CLIP(directory, 1024),
		    (unsigned long long)(needed + (1 << 20) - 1) >> 20);
	else if (disk.f_files > 0 && disk.f_favail < SPARE_INODES)
		str_fmt(text, CHECKUP_TEXT_BYTES, "the file system of the "
		    "runtime directory %s is full; it has no free inodes",
		    CLIP(directory, 1024));
	else
		return false;
	return true;
}

bool
checkup_unwritable(const char *state, char text[CHECKUP_TEXT_BYTES])
{
	if (faccessat(AT_FDCWD, state, W_OK, AT_EACCESS) == 0)
		return false;
	str_fmt(text, CHECKUP_TEXT_BYTES, "cannot write to the state "
	    "directory %s: %s", CLIP(state, 1024), strerror(errno));
	return true;
}

bool
checkup_foreign_file(const char *state, uid_t owner,
    char text[CHECKUP_TEXT_BYTES])
{
	char pattern[PATH_MAX];
	struct stat status;
	bool foreign = false;
	glob_t found;
	size_t i;

	str_setf(pattern, sizeof(pattern), "%s/{state.db*,usage.db*,"
	    "api.key,{cluster,flight,rrd}{,/*},cluster/log/*}", state);
	(void)glob(pattern, GLOB_BRACE, NULL, &found);
	for (i = 0; !foreign && i < found.gl_pathc; i++) {
		foreign = stat(found.gl_pathv[i], &status) == 0 &&
		    status.st_uid != owner;
		if (foreign)
			str_fmt(text, CHECKUP_TEXT_BYTES, "%s belongs "
			    "to another user", CLIP(found.gl_pathv[i], 1200));
	}
	globfree(&found);
	return foreign;
}

/* The driver creates this directory even if its library is missing. */
bool
checkup_has_nvidia(const char *sysfs)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/module/nvidia",
	    sysfs[0] != '\0' ? sysfs : "/sys");
	return access(path, F_OK) == 0;
}

static unsigned long
get_files_limit(void)
{
	struct rlimit limit = { 0 };

	(void)getrlimit(RLIMIT_NOFILE, &limit);
	return (unsigned long)limit.rlim_cur;
}

/* A new descriptor gets the lowest free number, so all below it are in use. */
bool
checkup_files_exhausted(void)
{
	int fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);

	if (fd == -1)
		return errno != EBADF;
	close(fd);
	return (unsigned long)fd >= get_files_limit() / 10 * 9;
}

void
checkup_files_text(const char *process, char text[CHECKUP_TEXT_BYTES])
{
	str_fmt(text, CHECKUP_TEXT_BYTES, "the %s has too many open files "
	    "for its limit of %lu; raise LimitNOFILE or \"ulimit -Hn\" and "
	    "restart droverd", process, get_files_limit());
}
