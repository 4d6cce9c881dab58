#include "collect/holder.h"

#include <netinet/tcp.h>

#include <ctype.h>
#include <dirent.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "collect/process_table.h"
#include "lib/file.h"
#include "lib/util.h"

int
holder_holds(int pid, uint64_t inode)
{
	char link[48];

	snprintf(link, sizeof(link), "socket:[%" PRIu64 "]", inode);
	return process_has_open(pid, (const char *const[]){ link, NULL });
}

int
holder_of_socket(uint64_t inode)
{
	DIR *directory = opendir("/proc");
	struct dirent *entry;
	int pid = 0;

	if (directory == NULL)
		return 0;
	while (pid == 0 && (entry = readdir(directory)) != NULL)
		if (isdigit((unsigned char)entry->d_name[0]) &&
		    holder_holds(atoi(entry->d_name), inode) == 1)
			pid = atoi(entry->d_name);
	closedir(directory);
	return pid;
}

struct found_listener {
	struct socket_end	 end;
	struct socket_seen	*best;
	int			 fit;
};

static void
keep_best_listener(void *context, const struct socket_seen *seen)
{
	struct found_listener *listener = context;
	int fit = socket_end_fit(&seen->local, &listener->end);

	if (fit <= listener->fit)
		return;
	*listener->best = *seen;
	listener->fit = fit;
}

bool
holder_find_listener(const struct sockaddr_storage *address,
    struct socket_seen *seen)
{
	struct found_listener listener = { .best = seen };
	struct socket_diag diag;
	int error;

	if (!socket_end_of(&listener.end, address) ||
	    socket_diag_open(&diag) != 0)
		return false;
	error = socket_diag_is_here(&diag, address) ?
	    socket_diag_dump(&diag, 1U << TCP_LISTEN, SOCKET_DIAG_LOCAL,
	    &listener.end.port, 1, keep_best_listener, &listener) : -1;
	socket_diag_close(&diag);
	return error == 0 && listener.fit > 0;
}

void
holder_name(int pid, char name[HOLDER_NAME_BYTES])
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	(void)file_read_line(path, name, HOLDER_NAME_BYTES);
}

bool
holder_is_proxy(int pid)
{
	static const char *const names[] = { "docker-proxy", "haproxy",
		"nginx", "rootlessport", "socat", "ssh", "sshd",
		"sshd-session", "systemd" };
	char name[HOLDER_NAME_BYTES];
	size_t i;

	holder_name(pid, name);
	for (i = 0; i < ARRAY_SIZE(names); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return false;
}
