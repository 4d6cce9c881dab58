/*
 * Compute a plan's risk, from 0 to 100 points, and the approval that it needs;
 * see docs/dev/healing.md 3.6.  Factors are integers in thousandths.
 *
 * The risk depends on the capacity that the plan itself removes, not on the
 * capacity that remains.  Restarting a backend that is down removes none.
 */
#ifndef DROVER_RULES_RISK_H
#define DROVER_RULES_RISK_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/plan.h"

/* A strategy is considered new for a class until it has this many trials. */
#define RISK_NOVEL_TRIALS	5

struct risk_case {
	int64_t	base;		/* the strategy's base risk, in points */
	bool	node;		/* disrupts the whole node */
	int64_t	slots_lost;	/* ready slots that the plan removes */
	int64_t	slots_needed;
	int64_t	tried;		/* trials of the strategy for this class */
	bool	predicted;	/* the fault has not occurred yet */
	bool	undo;		/* the plan can be undone */
	bool	voter;
	bool	is_leader;
	int64_t	lower_ppm;	/* 90% lower bound of the success rate */
};

/*
 * The base risk in points, the factors applied to it in thousandths, and the
 * resulting risk.
 */
struct risk {
	int64_t	base;
	int64_t	scope;
	int64_t	state;
	int64_t	novelty;
	int64_t	trust;
	int64_t	points;		/* 0 to 100 */
};

struct risk risk_of(const struct risk_case *input);

/* The degree of automation for a fault class. */
enum policy_stage {
	POLICY_OBSERVE,		/* only report what would be done */
	POLICY_PROPOSE,		/* operators approve plans */
	POLICY_VETO,		/* low-risk plans start after a veto period */
	/* Like POLICY_VETO, but the lowest-risk plans start at once. */
	POLICY_AUTO
};

struct policy {
	const char		*name;
	enum policy_stage	 stage;
	/* Risk limits in points, inclusive. */
	int64_t			 auto_below;
	int64_t			 veto_below;
	int64_t			 two_from;
	int64_t			 veto_wait_ms;
	const char		*allow; /* allowed strategies; "" for all */
};

/*
 * Choose the approval mode.  If the confidence in the fault is below 90%, every
 * plan with a nonzero risk needs an operator's approval.
 */
enum plan_mode mode_of(const struct policy *policy, int64_t risk,
	    int64_t confidence_ppm);
/* Return whether the policy's allow list permits the strategy. */
bool	policy_allows(const struct policy *policy, const char *strategy);

#endif
