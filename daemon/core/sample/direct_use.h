/*
 * Decides whether clients use a backend without the router.  Does no I/O.  All
 * times are UNIX times in nanoseconds.
 */
#ifndef DROVER_CORE_SAMPLE_DIRECT_USE_H
#define DROVER_CORE_SAMPLE_DIRECT_USE_H

#include <stdbool.h>
#include <stdint.h>

#include "net/address.h"

struct direct_sample {
	int64_t		 now_ns;
	/* The address of a direct client that has a request open, or "". */
	const char	*client;
	/* A model's expiry time has just advanced, and not for a canary. */
	bool		 has_renewal;
	/* drover itself has just used the backend, or is using it. */
	bool		 has_own_use;
	bool		 has_canary;	/* a canary has just ended */
	bool		 has_log;	/* its log or its port is read */
};

/* The state for one backend.  Zero it before use. */
struct direct_use {
	/* These describe the current period of direct use, if there is one. */
	struct {
		int64_t		since_ns, seen_ns;	/* 0 if there is none */
		char		clients[128];
		unsigned int	canaries, requests, errors;
		unsigned int	unnamed;	/* served by an unknown model */
		bool		is_logged;	/* it has a direct request */
	}		period;
	int64_t		sampled_ns, own_ns, canary_ns;
	/* When the expiry time advanced without a known cause, or 0. */
	int64_t		suspected_ns;
	/* The client that was last seen with an open request, and when. */
	char		client[ADDRESS_BYTES];
	int64_t		client_ns;
	bool		is_intercepted;	/* set by the caller */
};

void	direct_use_update(struct direct_use *use,
	    const struct direct_sample *sample);
/* End the current period, unless the backend was used directly since then. */
void	direct_use_expire(struct direct_use *use, int64_t before_ns);
/* Count a direct request from a log or a port.  The client may be "". */
void	direct_use_count(struct direct_use *use, int64_t now_ns,
	    const char *client, bool is_error);

#endif
