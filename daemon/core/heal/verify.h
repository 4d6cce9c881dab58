/*
 * Decides whether a plan that has acted has helped.  The fault must clear and
 * stay clear for a while, the backend must respond, and a canary must succeed
 * if one can be sent.  The fault of a replica clears only by the rule in
 * core/faults/recovery.h.  If nothing can test the replica, the plan succeeds
 * as "not verified", because there is no reason to undo it.  Does no I/O.
 *
 * A plan that only isolates its target or fails over to another node is not
 * expected to repair anything; it only has to do no harm for a while.
 *
 * No plan has helped while client requests keep failing.
 *
 * If a backend responded after the plan acted and has since exited, the plan
 * is judged ineffective without waiting for the time limit.  So is a plan whose
 * backend worked and has since hung or exited; this is called a relapse.
 *
 * A plan has made things worse if another major fault began after it started,
 * and its steps can have caused that fault.  A fault that clears only because
 * monitoring stopped is no success, so unmonitored time does not count.
 */
#ifndef DROVER_CORE_VERIFY_H
#define DROVER_CORE_VERIFY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/heal/refill.h"
#include "lib/time_scale.h"
#include "rules/cluster_state.h"
#include "rules/plan.h"

/* How long the target must stay healthy. */
#define VERIFY_DWELL_MS		policy_time(5000)
/* The time limit for a verdict, in addition to the strategy's own duration. */
#define VERIFY_LIMIT_MS		60000
#define VERIFY_WATCH_MS		policy_time(15000)
/* Maximum extension of the limit while a server loads its model. */
#define VERIFY_LOAD_MS		1800000

/* Clients count as affected if more than this share of their requests fails. */
#define VERIFY_FAILED_PERCENT	5
/* This many failures after isolating a target mean that the plan did harm. */
#define VERIFY_FAILED_WORSE	3

/* Requests of clients for the models that a plan affects. */
struct verify_clients {
	int64_t	sources;	/* number of counters in the sums */
	int64_t	requests;
	int64_t	failed;
};

struct verify {
	struct verify_clients counters;	/* totals at the previous check */
	struct verify_clients window;	/* requests since good_ms */
	struct verify_clients total;	/* requests since the plan acted */
	/* Client requests have failed and have not yet recovered. */
	bool	failing;
	int64_t	plan;		/* the plan being verified; 0 if none */
	int64_t	good_ms; /* when the target became healthy; -1 if it is not */
	int64_t	gone_ms; /* when the backend exited; -1 if it is running */
	bool	answered; /* the backend has responded since the plan acted */
	bool	worked;	/* it has also generated output */
	bool	was_clear; /* it had no crash or hang at an earlier check */
	bool	relapsed;  /* the verdict is due to a relapse */
	int64_t	mute_ms; /* when it stopped responding; -1 if it responds */
	int64_t	checked_ms;
	/* Cluster time to which the start of the time limit was deferred. */
	int64_t	deferred_ms;
	struct refill refill;	/* for disk.clean */
};

struct table_image;

/* Evidence of a relapse.  It is all false unless the plan repairs a server. */
struct verify_outage {
	bool	worked;		/* output was seen after the repair */
	bool	is_clear;	/* the node reports no crash or hang */
	bool	hangs;		/* it reports the symptom of a hang */
	bool	is_new;		/* a symptom began after the plan acted */
	bool	is_mute;	/* there is a symptom, and a probe has failed */
};

/* The current observations. */
struct verify_facts {
	struct verify_outage outage;
	const struct table_image *replicas;	/* model rows, or NULL */
	struct verify_clients clients;
	int64_t	now_ms;		/* CLOCK_BOOTTIME */
	int64_t	cluster_ms;
	/* A longer gap between checks restarts the verification. */
	int64_t	gap_ms;
	int64_t	watch_ms;	/* minimum wait for any verdict but "worse" */
	bool	stands;		/* the finding is still active */
	bool	unchecked;	/* new detectors may yet find it again */
	bool	unverified;	/* it has ended without a valid response */
	bool	answers;	/* the target responds, or is not a backend */
	bool	gone;		/* nothing listens at the backend's address */
	/* The backend responded before the plan's last step ended. */
	bool	proven;
	bool	loads; /* the backend reports that it is loading a model */
	/* The backend is known to generate tokens, or cannot be tested. */
	bool	canaries;
	/* A canary or a request has produced output since the plan acted. */
	bool	reported;
	/* Nothing can send the backend a request that would show this. */
	bool	untestable;
	/*
	 * The result needs no time to prove itself: an operator's pull has
	 * arrived, or the plan has only waited for the finding to end.
	 */
	bool	delivered;
};

/*
 * Return the verdict and store a one-line reason in "why".  Returns
 * PLAN_VERDICT_NONE if the verdict is still pending.
 */
enum plan_verdict verify_judge_plan(struct verify *verify,
	    const struct cluster_state *state, const struct row_plan *plan,
	    const struct verify_facts *facts, char why[257]);

#endif
