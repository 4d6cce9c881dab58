#include "collect/held.h"

#include <netinet/tcp.h>

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/vec.h"

void
held_free(struct held *held)
{
	free(held->seen);
	free(held->inodes);
	memset(held, 0, sizeof(*held));
}

static void
take_client(void *context, const struct socket_seen *seen)
{
	struct held *held = context;

	if (vec_reserve(&held->seen, &held->room, held->count + 1) != 0)
		held->error = -ENOMEM;
	else
		held->seen[held->count++] = *seen;
}

static int
add_inode(struct held *held, uint64_t inode)
{
	if (vec_reserve(&held->inodes, &held->inode_room,
	    held->inode_count + 1) != 0)
		return -ENOMEM;
	held->inodes[held->inode_count++] = inode;
	return 0;
}

static int
read_inodes(struct held *held, int pid)
{
	char path[32], target[64];
	struct dirent *entry;
	uint64_t inode;
	DIR *directory;
	ssize_t length;
	int error = 0;

	held->inode_count = 0;
	snprintf(path, sizeof(path), "/proc/%d/fd", pid);
	directory = opendir(path);
	if (directory == NULL)
		return -errno;
	while (error == 0 && (entry = readdir(directory)) != NULL) {
		length = readlinkat(dirfd(directory), entry->d_name, target,
		    sizeof(target) - 1);
		if (length <= 0)
			continue;
		target[length] = '\0';
		if (sscanf(target, "socket:[%" SCNu64 "]", &inode) == 1)
			error = add_inode(held, inode);
	}
	closedir(directory);
	return error;
}

static int
compare_inodes(const void *left, const void *right)
{
	const uint64_t *a = left, *b = right;

	return (*a > *b) - (*a < *b);
}

static int
compare_ports(const void *left, const void *right)
{
	const struct socket_seen *a = left, *b = right;

	return (a->local.port > b->local.port) -
	    (a->local.port < b->local.port);
}

static bool
is_inode_held(const struct held *held, uint64_t inode)
{
	return held->inode_count > 0 && bsearch(&inode, held->inodes,
	    held->inode_count, sizeof(*held->inodes), compare_inodes) != NULL;
}

/* Keep the connections of "user" or, if that is 0, those of the process. */
static void
keep_held(struct held *held, uid_t user)
{
	size_t i, count = 0;

	if (held->inode_count > 1)
		qsort(held->inodes, held->inode_count, sizeof(*held->inodes),
		    compare_inodes);
	for (i = 0; i < held->count; i++)
		if (user != 0 ? held->seen[i].uid == user :
		    is_inode_held(held, held->seen[i].inode))
			held->seen[count++] = held->seen[i];
	held->count = count;
	if (count > 1)
		qsort(held->seen, count, sizeof(*held->seen), compare_ports);
}

/* Return the user of a process, or 0 if it is unknown or root. */
static uid_t
user_of(int pid)
{
	struct stat status;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d", pid);
	return stat(path, &status) == 0 ? status.st_uid : 0;
}

int
held_find(struct held *held, struct socket_diag *diag, int pid,
    const uint16_t *ports, size_t count)
{
	uid_t user = 0;
	int error;

	held->count = 0;
	held->error = 0;
	error = socket_diag_dump(diag, 1U << TCP_ESTABLISHED,
	    SOCKET_DIAG_REMOTE, ports, count, take_client, held);
	if (error == 0)
		error = held->error;
	if (error == 0 && held->count > 0)
		error = read_inodes(held, pid);
	/* Assume that a dedicated user runs nothing else. */
	if (error == -EACCES && (user = user_of(pid)) != 0)
		error = 0;
	if (error != 0)
		held->count = 0;
	else if (held->count > 0)
		keep_held(held, user);
	return error;
}

/* Connections to different servers may share a client port. */
bool
held_has(const struct held *held, const struct socket_end *client,
    const struct socket_end *server)
{
	size_t first = 0, last = held->count, middle;

	while (first < last) {
		middle = first + (last - first) / 2;
		if (held->seen[middle].local.port < client->port)
			first = middle + 1;
		else
			last = middle;
	}
	for (; first < held->count &&
	    held->seen[first].local.port == client->port; first++)
		if (socket_end_is(&held->seen[first].local, client) &&
		    socket_end_is(&held->seen[first].remote, server))
			return true;
	return false;
}
