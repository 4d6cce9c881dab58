/*
 * Identifies the peer of a connection.  On a UNIX socket, the kernel's
 * credentials determine the role:
 *	root or this process's user   admin
 *	member of the socket's group  operator, or the role of the account with
 *	                              that name
 *	anyone else                   none
 *
 * The group counts only if it has access to the socket.  A TLS peer is known
 * only by its address until it presents a token; see rights.h.
 */
#ifndef DROVER_API_PEER_H
#define DROVER_API_PEER_H

#include <sys/types.h>

#include <netinet/in.h>

#include "rules/entry.h"
#include "rules/reply.h"

#define PEER_ADDRESS_BYTES	16

struct peer {
	uid_t		uid;		/* -1 if unknown */
	gid_t		gid;
	pid_t		pid;
	enum role	role;
	enum entry_via	via;
	/* IPv6 or IPv4-mapped address; all zeros for a UNIX socket. */
	unsigned char	address[PEER_ADDRESS_BYTES];
	char		name[65];	/* set by peer_name() */
	char		origin[65];	/* "uid 1000", or an address */
	/*
	 * The node that the user is logged in to, and the user's role there.
	 * They are set only if that node is untrusted or forwards through a
	 * member.  See rights.h, and passed.h for VIA_SYSTEM.
	 */
	char		home[65];
	enum role	home_role;
};

/*
 * Identify a local peer.  "group" is the socket's group, or -1 if that group
 * has no access.
 */
int	peer_identify(struct peer *peer, int descriptor, gid_t group);
/* Initialize a remote peer, which has no role yet. */
void	peer_of_address(struct peer *peer, const struct sockaddr *address);
/* Like peer_of_address(), from a string.  "" means an unknown address. */
void	peer_of_text(struct peer *peer, const char *address);
/* Return the peer as the caller of an entry.  The strings point into peer. */
struct entry_caller peer_caller(const struct peer *peer);
/* Look up a local user's name, or use "uid-N", unless it is already set. */
void	peer_name(struct peer *peer);

#endif
