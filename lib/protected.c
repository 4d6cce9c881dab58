#include "lib/protected.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/str.h"

const char *
protected_path(const char *path, char copy[PATH_MAX])
{
	const char *broker = getenv(PROTECTED_ENVIRONMENT);
	const struct timeval timeout = { .tv_sec = PROTECTED_TIMEOUT_S };
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	ssize_t length = 0;
	int fd;

	if (broker == NULL || access(path, R_OK) == 0 || errno != EACCES ||
	    str_copy(address.sun_path, sizeof(address.sun_path), broker) != 0)
		return path;
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return path;
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout,
	    sizeof(timeout));
	if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
	    send(fd, path, strlen(path), MSG_NOSIGNAL) > 0)
		length = TEMP_FAILURE_RETRY(recv(fd, copy, PATH_MAX, 0));
	close(fd);
	return length > 0 && copy[length - 1] == '\0' ? copy : path;
}
