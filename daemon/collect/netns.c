#include "collect/netns.h"

#include <netinet/tcp.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/*
 * Other users cannot read /proc/PID/ns/net.  Use an inode number under
 * /proc/PID/net instead, since each namespace has its own files there.
 */
uint64_t
netns_of_process(int pid)
{
	struct stat status;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/net/dev", pid);
	return stat(path, &status) == 0 ? status.st_ino : 0;
}

static FILE *
open_table(int pid, const char *name)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/net/%s", pid, name);
	return fopen(path, "re");
}

/* A line "|-- ADDRESS" is followed by one line for each of its routes. */
bool
netns_has_address(int pid, const char *address)
{
	FILE *stream = open_table(pid, "fib_trie");
	char line[256], leaf[16] = "";
	bool found = false;

	if (stream == NULL)
		return false;
	while (!found && fgets(line, sizeof(line), stream) != NULL)
		if (sscanf(line, " |-- %15s", leaf) != 1)
			found = strstr(line, "/32 host LOCAL") != NULL &&
			    strcmp(leaf, address) == 0;
	fclose(stream);
	return found;
}

static bool
parse_socket(const char *line, struct socket_seen *seen)
{
	unsigned int state;

	memset(seen, 0, sizeof(*seen));
	if (sscanf(line, " %*u: %*[0-9A-F]:%" SCNx16 " %*s %x %*x:%" SCNx32
	    " %*s %*s %" SCNu32 " %*s %" SCNu64, &seen->local.port, &state,
	    &seen->unread, &seen->uid, &seen->inode) != 5)
		return false;
	seen->state = (int)state;
	return true;
}

bool
netns_visit_sockets(int pid, int state, uint16_t port,
    void (*visit)(void *context, const struct socket_seen *seen),
    void *context)
{
	static const char *const tables[] = { "tcp", "tcp6" };
	struct socket_seen seen;
	char line[256];
	FILE *stream;
	size_t i;

	for (i = 0; i < 2; i++) {
		stream = open_table(pid, tables[i]);
		/* The kernel may have no IPv6. */
		if (stream == NULL)
			return i > 0;
		while (fgets(line, sizeof(line), stream) != NULL) {
			if (!parse_socket(line, &seen))
				continue;
			/* Listening sockets come first. */
			if (state == TCP_LISTEN && seen.state != TCP_LISTEN)
				break;
			if (seen.state == state && seen.local.port == port)
				visit(context, &seen);
		}
		fclose(stream);
	}
	return true;
}
