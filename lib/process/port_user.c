#include "process/port_user.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/str.h"

#define LINK	"%s/user.%s"

int
port_user_write(const char *runtime, const char *backend, uint32_t user)
{
	char link[PATH_MAX], number[16];

	if (port_user_read(runtime, backend) == user)
		return 0;
	str_setf(link, sizeof(link), LINK, runtime, backend);
	str_setf(number, sizeof(number), "%u", user);
	(void)unlink(link);
	return user == 0 || symlink(number, link) == 0 ? 0 : -errno;
}

uint32_t
port_user_read(const char *runtime, const char *backend)
{
	char link[PATH_MAX], number[16] = "";

	str_setf(link, sizeof(link), LINK, runtime, backend);
	return readlink(link, number, sizeof(number) - 1) > 0 ?
	    (uint32_t)strtoul(number, NULL, 10) : 0;
}
