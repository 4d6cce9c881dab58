#include <arpa/inet.h>
#include <errno.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/api/peer.h"
#include "lib/str.h"

/* Check the groups that the peer had when it connected, without a lookup. */
static bool
is_member(int descriptor, const struct peer *peer, gid_t group)
{
	socklen_t length = 0;
	bool found = false;
	gid_t *groups;

	if (group == (gid_t)-1)
		return false;
	if (peer->gid == group)
		return true;
	/* The first call fails with ERANGE, and stores the required size. */
	(void)getsockopt(descriptor, SOL_SOCKET, SO_PEERGROUPS, NULL, &length);
	if (length == 0 || (groups = malloc(length)) == NULL)
		return false;
	if (getsockopt(descriptor, SOL_SOCKET, SO_PEERGROUPS, groups,
	    &length) == 0)
		for (size_t i = 0; i < length / sizeof(groups[0]); i++)
			found |= groups[i] == group;
	free(groups);
	return found;
}

/* Read only /etc/passwd, because a directory service could block the loop. */
void
peer_name(struct peer *peer)
{
	const struct passwd *found;
	FILE *file;

	if (peer->via != VIA_LOCAL || peer->name[0] != '\0')
		return;
	file = fopen("/etc/passwd", "re");
	str_setf(peer->name, sizeof(peer->name), "uid-%lu",
	    (unsigned long)peer->uid);
	if (file == NULL)
		return;
	while ((found = fgetpwent(file)) != NULL) {
		if (found->pw_uid != peer->uid)
			continue;
		/* A part of the name could be that of another account. */
		if (strlen(found->pw_name) < sizeof(peer->name))
			str_set(peer->name, sizeof(peer->name), found->pw_name);
		break;
	}
	fclose(file);
}

int
peer_identify(struct peer *peer, int descriptor, gid_t group)
{
	struct ucred credentials;
	socklen_t length = sizeof(credentials);

	memset(peer, 0, sizeof(*peer));
	if (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &credentials,
	    &length) != 0)
		return -errno;
	peer->uid = credentials.uid;
	peer->gid = credentials.gid;
	peer->pid = credentials.pid;
	peer->via = VIA_LOCAL;
	str_fmt(peer->origin, sizeof(peer->origin), "uid %lu",
	    (unsigned long)peer->uid);
	peer->role = ROLE_NONE;
	if (peer->uid == 0 || peer->uid == geteuid())
		peer->role = ROLE_ADMIN;
	else if (is_member(descriptor, peer, group))
		peer->role = ROLE_OPERATOR;
	return 0;
}

void
peer_of_address(struct peer *peer, const struct sockaddr *address)
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)address;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)address;

	memset(peer, 0, sizeof(*peer));
	peer->uid = (uid_t)-1;
	peer->gid = (gid_t)-1;
	peer->via = VIA_TOKEN;
	peer->role = ROLE_NONE;
	if (address->sa_family == AF_INET) {
		peer->address[10] = peer->address[11] = 0xff;
		memcpy(peer->address + 12, &v4->sin_addr, 4);
	} else {
		memcpy(peer->address, &v6->sin6_addr, PEER_ADDRESS_BYTES);
	}
	if (IN6_IS_ADDR_V4MAPPED((struct in6_addr *)peer->address))
		inet_ntop(AF_INET, peer->address + 12, peer->origin,
		    sizeof(peer->origin));
	else
		inet_ntop(AF_INET6, peer->address, peer->origin,
		    sizeof(peer->origin));
}

void
peer_of_text(struct peer *peer, const char *address)
{
	struct sockaddr_in6 six = { .sin6_family = AF_INET6 };
	struct sockaddr_in four = { .sin_family = AF_INET };

	if (inet_pton(AF_INET, address, &four.sin_addr) == 1)
		peer_of_address(peer, (struct sockaddr *)&four);
	else {
		(void)inet_pton(AF_INET6, address, &six.sin6_addr);
		peer_of_address(peer, (struct sockaddr *)&six);
	}
}

struct entry_caller
peer_caller(const struct peer *peer)
{
	return (struct entry_caller){ .name = peer->name,
		.origin = peer->origin, .role = (uint8_t)peer->role,
		.via = (uint8_t)peer->via };
}
