/*
 * A library for LD_PRELOAD.  It makes stat(2) of the file HUNG_FILE block
 * forever, as it would on an unreachable file server.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int
stat(const char *path, struct stat *status)
{
	const char *hung = getenv("HUNG_FILE");

	while (hung != NULL && strcmp(path, hung) == 0)
		(void)pause();
	return fstatat(AT_FDCWD, path, status, 0);
}
