/*
 * From a fault to a plan: which strategy, in which steps, at what risk, by
 * whose leave, and why.  Does no I/O: the same case gives the same plan, live,
 * in droverctl simulate and in the tests; what is drawn is drawn from the seed.
 *
 * Of the strategies that may treat the fault the one is taken that is
 * expected to cost the least until it is healed: cost / success.  The
 * success is drawn from what was learned where the risk is small, so that
 * what is unlikely is tried now and then, and is the mean elsewhere (the
 * rule "ts-low" of healing.md 3.9).  After one that failed no gentler one
 * is taken.
 */
#ifndef DROVER_PLAN_PLANNER_H
#define DROVER_PLAN_PLANNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "lib/time_scale.h"
#include "rules/entry.h"
#include "rules/model.h"
#include "rules/plan_text.h"
#include "rules/risk.h"
#include "rules/strategy.h"

#define PLANNER_MODELS_MAX	8
#define PLANNER_ARMS_MAX	8
#define PLANNER_OFFERS_MAX	32
#define PLANNER_WHY_MAX		4096
/* A strategy that somebody said no to is not proposed again for so long. */
#define PLANNER_REJECTED_MS	600000
/* The wait after a withdrawn plan; it doubles up to PLANNER_REJECTED_MS. */
#define PLANNER_WITHDRAWN_MS	policy_time(10000)
/* In so many of 100 cases that it may treat by itself it learns: it takes
   any that may, drawn evenly, so that what is learned is not biased. */
#define PLANNER_HOLDOUT_PERCENT	5
/* Tries of one fault within an hour; then a person is needed. */
#define PLANNER_TRIES_MAX	3
/* To read models of which the size is not known, and the slowest disk, a
   second. */
#define PLANNER_LOAD_MS		300000
#define PLANNER_LOAD_BYTES	50000000

/* A backend on another node, in service, that has one of its models. */
struct planner_offer {
	const char	*node;
	const char	*target;	/* "n2/ollama" */
	const char	*model;
	bool		 ready;		/* in its memory, and it generates */
	int64_t		 free_slots;
};

/* What its node tells of a backend; 0 where it does not. */
struct planner_backend {
	enum drover_backend_kind	 kind;
	enum drover_backend_state	 state;
	enum drover_repair		 repair;
	int64_t				 bytes;	/* of the models in memory */
	/* The model that the fault is about is not on its disk. */
	bool				 lacks_model;
};

/* What is known of the place of the fault. */
struct planner_case {
	const struct cluster_state	*model;
	const struct row_fault	*fault;
	int64_t			 now_ms;	/* cluster time */
	const char		*seed;		/* of the cluster */
	struct policy		 policy;
	/* Settings that bar its remedies, in the order of strategy_for(). */
	const char		*bars[PLANNER_ARMS_MAX];
	/* Models that the target has in memory, or had before the fault; those
	   of all its backends where it is a node. */
	const char		*models[PLANNER_MODELS_MAX];
	size_t			 model_count;
	struct planner_offer	 offers[PLANNER_OFFERS_MAX];
	size_t			 offer_count;
	struct planner_backend	 backend;	/* the target, if it is one */
	const char		*store;		/* of models; "": none */
	/* Nothing is gained by cleaning it, as far as its node tells. */
	bool			 store_clean;
	int64_t			 target_slots;	/* ready ones */
	int64_t			 ready_slots;	/* of all that serve it too */
	int64_t			 needed_slots;
	bool			 voter;
	bool			 leads;		/* a cluster of several */
	/* A person was called: what was tried, or refused, stays so however
	   long ago that was. */
	bool			 again;
	int64_t			 tries;	/* of a step; 0: as it is usual */
	/* In the place of the arms of the model, where fixed is set; those that
	   are not among them are as before any was tried. */
	const struct row_arm	*arms;
	size_t			 arm_count;
	bool			 fixed;
	bool			 steady;	/* nothing is drawn to learn */
	/* What an operator asks for; STRATEGY_NONE: the best one. */
	enum strategy_number	 wanted;
};

/* A strategy that was looked at. */
struct planner_arm {
	const struct strategy	*strategy;
	struct row_arm		 arm;
	const char		*barred;	/* why not; NULL: it may */
	double			 success;	/* drawn, or the mean */
	double			 score;		/* slot-seconds to heal */
	struct risk		 risk;
};

struct planner_plan {
	struct planner_arm	 arms[PLANNER_ARMS_MAX];
	size_t			 arm_count;
	size_t			 chosen;
	struct row_step		 steps[PLAN_STEPS_MAX];
	size_t			 step_count;
	enum plan_mode		 mode;
	int64_t			 risk;
	int64_t			 cost_slot_s;
	int64_t			 gain_slot_s;
	int64_t			 priority_milli;
	bool			 explores;	/* of the holdout */
	/* Without a plan, the fault stays open and is not escalated. */
	bool			 waits;
	char			 text[PLAN_TEXT_MAX + 1];
	char			 reason[513];
	char			 why[PLANNER_WHY_MAX + 1];
};

/*
 * 0 with a plan; -ENOENT: nothing is left to try, reason says so: a person
 * is needed; -ENOMEM.
 */
int	planner_make(const struct planner_case *asked,
	    struct planner_plan *plan);
/* The entry that proposes it; its texts stay those of the plan. */
int	planner_entry(const struct planner_case *asked,
	    const struct planner_plan *plan, struct entry *entry);
/* What the fault is worth just now, thousandths of a point. */
int64_t	planner_priority(const struct planner_case *asked);
/* Return whether a class describes normal operation, which needs no plan. */
bool	planner_ignores(int64_t class);
/*
 * Return whether a fault is open, not held, and not covered by any plan.  The
 * caller checks whether it must wait for its cause.
 */
bool	planner_wants(const struct cluster_state *model,
	    const struct row_fault *fault);
/* The same of one that a person was called for, as nothing could be done. */
bool	planner_wants_again(const struct cluster_state *model,
	    const struct row_fault *fault, int64_t now_ms);

#endif
