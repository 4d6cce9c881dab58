/*
 * Enforces a key's limits across routers; see docs/dev/limits.md.  One router,
 * the key's owner, keeps a ledger.  Every router, including the owner, admits
 * requests from a lease, which it renews by sending a report to the owner.
 * Does no I/O and no locking, and takes the time as an argument.
 */
#ifndef DROVER_ROUTER_AUTH_LEASE_H
#define DROVER_ROUTER_AUTH_LEASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The longest time for which a request, or a report, waits for the owner. */
#define LEASE_WAIT_MS		1000
/* How soon a router repeats a report while requests are waiting. */
#define LEASE_RETRY_MS		20

/* The rates come first.  The order is part of the protocol between routers. */
enum lease_limit {
	LEASE_REQUESTS,
	LEASE_TOKENS,
	LEASE_SLOTS,		/* concurrent requests */
	LEASE_LIMITS
};
#define LEASE_RATES	LEASE_SLOTS

/* The levels in a report or a reply are fractions of their limits. */
struct lease_report {
	double	held[LEASE_LIMITS];	/* what the router keeps */
	double	needed[LEASE_LIMITS];	/* for running and waiting requests */
	double	used[LEASE_RATES];	/* since the last report */
	double	levels[LEASE_RATES];	/* the last known, for a new owner */
	bool	strict;			/* the router keeps no reserve */
	bool	active;			/* the key is still in use there */
};

struct lease_reply {
	double	added[LEASE_LIMITS];
	double	levels[LEASE_RATES];
	int	exhausted;		/* a limit, or LEASE_LIMITS if none */
	bool	strict;			/* the router must return its reserve */
};

struct lease_holder;

/* One key on one router.  Zero it, and then call lease_set_limits(). */
struct lease {
	double		 limits[LEASE_LIMITS];	/* 0 means unlimited */

	/* The ledger.  Other routers than the owner keep only the levels. */
	double		 levels[LEASE_RATES];
	int64_t		 refilled_ms;
	int64_t		 scarce_until_ms;
	struct lease_holder *holders;

	/* This router's lease. */
	double		 held[LEASE_LIMITS];
	double		 used[LEASE_RATES];
	double		 reported[LEASE_RATES];	/* used, in the last report */
	unsigned int	 running, waiting;
	unsigned int	 peak;		/* most running since the last report */
	int64_t		 reported_ms;
	int64_t		 confirmed_ms;	/* the last report that got a reply */
	int64_t		 active_until_ms;
	int		 exhausted;
	bool		 open;		/* the owner has an entry for it */
	bool		 reporting;	/* a report awaits its reply */
	bool		 urgent;	/* the next report must not wait */
	bool		 strict;
	bool		 failed;	/* the last report got no reply */
};

enum lease_verdict {
	LEASE_ADMIT,
	LEASE_WAIT,		/* check again after a reply or a delay */
	LEASE_REFUSE,		/* see lease->exhausted */
	LEASE_UNKNOWN		/* the owner is not responding */
};

/* Apply limits.  A level keeps its fraction, and a new limit starts full. */
void	lease_set_limits(struct lease *lease, const double limits[LEASE_LIMITS],
	    int64_t now_ms);
void	lease_free(struct lease *lease);

/*
 * Decide on a request that arrived at since_ms.  *waits must be false at first,
 * and stays true for as long as the request is counted in lease->waiting.
 */
enum lease_verdict lease_check(struct lease *lease, bool *waits,
	    int64_t since_ms, int64_t now_ms);
/* Count a request that is admitted, whatever the verdict was, and its end. */
void	lease_start(struct lease *lease);
void	lease_finish(struct lease *lease, unsigned int tokens);

/* Check whether any further report will be needed. */
bool	lease_is_active(const struct lease *lease);
bool	lease_is_due(const struct lease *lease, int64_t now_ms);
/* Build a report.  lease_apply() must follow, with NULL for no reply. */
void	lease_report(struct lease *lease, struct lease_report *report,
	    int64_t now_ms);
void	lease_apply(struct lease *lease, const struct lease_reply *reply,
	    int64_t now_ms);

/*
 * As the owner, handle the report of the router process with this ID.  Returns
 * false if out of memory.
 */
bool	lease_serve(struct lease *lease, uint64_t id,
	    const struct lease_report *report, struct lease_reply *reply,
	    int64_t now_ms);

#endif
