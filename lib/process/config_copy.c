#include "process/config_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"

#define SEALS	(F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE)

int
config_copy_create(const char *text, size_t length)
{
	int fd = memfd_create("configuration", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int error;

	if (fd == -1)
		return -errno;
	error = file_write_all(fd, text, length);
	if (error == 0 && fcntl(fd, F_ADD_SEALS, SEALS) != 0)
		error = -errno;
	if (error == 0)
		return fd;
	close(fd);
	return error;
}

bool
config_copy_is_sealed(int fd)
{
	int seals = fcntl(fd, F_GET_SEALS);

	return seals != -1 && (seals & SEALS) == SEALS;
}

char *
config_copy_receive(const struct child_options *options, size_t *length)
{
	int fd = CHILD_SOCKETS_FD +
	    (int)(options->client_sockets + options->peer_sockets);
	struct stat status;
	char *text = NULL;

	/* Without droverd, the descriptor may be closed or have another use. */
	if (!config_copy_is_sealed(fd))
		return NULL;
	if (fstat(fd, &status) == 0) {
		*length = (size_t)status.st_size;
		text = calloc(1, *length + 1);
	}
	/* All children share the file offset, so it must not be used. */
	if (text != NULL && pread(fd, text, *length, 0) != (ssize_t)*length) {
		free(text);
		text = NULL;
	}
	close(fd);
	return text;
}
