/*
 * To be preloaded: whoever looks at the file HUNG_FILE waits for ever, as for
 * a file server that is gone.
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
