/*
 * Decides whether a discovered server may receive routed requests, from the
 * user who owns its listening socket; see drover-owners(7).
 */
#ifndef DROVER_CORE_SAMPLE_TRUST_H
#define DROVER_CORE_SAMPLE_TRUST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "collect/clients.h"
#include "effector/note.h"

/* Zero it before trust_start(). */
struct trust {
	const char	*state_directory;
	bool		 is_unsaved;	/* trusted-users was not created */
	/* The inodes of the sockets that were listening during the upgrade. */
	uint64_t	*inherited;
	size_t		 inherited_count, inherited_capacity;
};

/* The decision for one server, which outlasts its socket.  Zero it first. */
struct server_trust {
	bool		is_checked;
	bool		is_stranger;
	bool		is_published;	/* see port_user.h */
	uint32_t	user;
	char		name[33];	/* of the user, or else the ID */
	uint64_t	listener;	/* the inode, or 0 to decide again */
	int64_t		due_ms;		/* when to reconsider a stranger */
};

/*
 * Detect the first start after an upgrade from a release that trusted everyone.
 * Call this before usage.db is opened.  The path must remain valid.
 */
void	trust_start(struct trust *trust, const char *state_directory);
void	trust_stop(struct trust *trust);
/* Update a server after clients_count().  "listed" is backend.trusted_users. */
void	trust_update(const struct trust *trust, struct server_trust *server,
	    const struct client_count *count, const char *listed);
/* Complete the server's row, and pass its user to the router. */
void	trust_publish(struct server_trust *server,
	    struct drover_backend_row *row, const char *runtime_directory);
void	trust_add_note(const struct server_trust *server,
	    struct note_list *list);

#endif
