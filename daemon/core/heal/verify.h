/*
 * Whether a plan that has acted helped: what was wrong is gone, and stays
 * gone for a while; the backend answers, and a canary generates where one
 * can be sent.  Does no I/O: times and facts come in, a verdict goes out.
 *
 * What only sets apart, or has another node serve, is not expected to mend:
 * that it does no harm for a while is enough.
 *
 * No plan has helped while the requests of clients keep failing.
 *
 * A backend that answered after the plan had acted, and has ended since, will
 * not come back by it: that is no help, before its time is over.
 *
 * It made things worse when another fault that is major opened on the same
 * node since it began.  A cause that clears because nobody looks any more
 * is no help: what was not looked at does not count as time.
 */
#ifndef DROVER_CORE_VERIFY_H
#define DROVER_CORE_VERIFY_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/time_scale.h"
#include "rules/model.h"
#include "rules/plan.h"

/* It must hold for so long. */
#define VERIFY_DWELL_MS		policy_time(5000)
/* No help after so long, and as long again as the strategy takes. */
#define VERIFY_LIMIT_MS		60000
#define VERIFY_WATCH_MS		policy_time(15000)
/* While a server says that it reads its model it is let do so. */
#define VERIFY_LOAD_MS		1800000

/* Clients suffer if more than this share of their requests fails. */
#define VERIFY_FAILED_PERCENT	5
/* This many failures after an isolation show that it did harm. */
#define VERIFY_FAILED_WORSE	3

/* Requests of clients for the models that a plan affects. */
struct verify_clients {
	int64_t	sources;	/* counters in the sums */
	int64_t	requests;
	int64_t	failed;
};

struct verify {
	struct verify_clients counters;	/* at the previous check */
	struct verify_clients window;	/* since good_ms */
	struct verify_clients total;	/* since the plan acted */
	bool	failing;	/* and no window has shown a recovery since */
	int64_t	plan;		/* that is watched; 0: none */
	int64_t	good_ms;	/* since when it holds; -1: it does not */
	int64_t	gone_ms;	/* since when it has ended; -1: it has not */
	bool	answered;	/* after it acted */
	int64_t	looked_ms;
	int64_t	loads_ms;	/* cluster time when it last read a model */
};

/* What is seen just now. */
struct verify_facts {
	struct verify_clients clients;
	int64_t	now_ms;		/* CLOCK_BOOTTIME */
	int64_t	cluster_ms;
	int64_t	gap_ms;		/* further apart nothing lasts */
	int64_t	watch_ms;	/* after it acted; only "worse" is sooner */
	bool	stands;		/* the finding */
	bool	answers;	/* the target, or it is no backend */
	bool	gone;		/* it is a backend, and nothing listens there */
	bool	proven;		/* it answered before the last step ended */
	bool	loads;		/* it does, and says that it reads a model */
	bool	canaries;	/* good ones since it acted, or none is sent */
	bool	told;		/* and the router has seen one, or a token */
};

/* PLAN_VERDICT_NONE: not yet.  why is one line for people. */
enum plan_verdict verify_look(struct verify *verify,
	    const struct cluster_state *model, const struct row_plan *plan,
	    const struct verify_facts *facts, char why[257]);

#endif
