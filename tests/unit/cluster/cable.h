/*
 * A Raft transport (raft/uv.h) for tests.  It connects servers on one event
 * loop through socket pairs, which a test can cut.
 */
#ifndef DROVER_TESTS_CABLE_H
#define DROVER_TESTS_CABLE_H

#include <raft/uv.h>
#include <uv.h>

#define CABLES	8

struct cable {
	struct raft_uv_transport transport;
	const char		*address;	/* as known to the peers */
	raft_id			 id;
	raft_uv_accept_cb	 accept;	/* NULL if not listening */
};

void	cables_begin(uv_loop_t *loop);
/* The loop must run once more after this call. */
void	cables_end(void);
/*
 * Create one of at most CABLES transports.  Both arguments must stay valid
 * until cables_end().
 */
void	cable_make(struct cable *cable, const char *address);
/* Close the connections between two servers and refuse new ones. */
void	cable_cut(const struct cable *one, const struct cable *other);
void	cables_mend(void);
/* Close all connections of a server, so that its peers see it disconnect. */
void	cable_unplug(const struct cable *cable);

#endif
