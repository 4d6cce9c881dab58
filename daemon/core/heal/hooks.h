/*
 * What the leader does differently for the plans of one strategy.  The table is
 * in hooks.c, and the functions are in hooks/ or in the strategy's own file.
 * They are called from the core's loop.  For planning, see struct strategy_ops.
 */
#ifndef DROVER_CORE_HEAL_HOOKS_H
#define DROVER_CORE_HEAL_HOOKS_H

#include "core/heal/healer.h"
#include "core/heal/impact.h"

/* Every hook is optional. */
struct leader_hooks {
	/* Return why the strategy must not be chosen now, or NULL. */
	const char *(*check)(const struct planner_input *input);
	/* Likewise once the input is complete, given the other replicas. */
	const char *(*check_offers)(const struct healer *healer,
		    const struct planner_input *input);
	/* Return why a plan that awaits approval is not needed, or NULL. */
	const char *(*is_unneeded)(struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/* Adjust what the plan takes out of service. */
	void	(*scope)(const struct cluster_state *state,
		    const struct row_plan *plan, struct impact_scope *scope);
	/* Replace impact_measure().  The impact starts out empty. */
	int	(*impact)(struct impact *impact, const struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/* Adjust the impact that was measured for the scope. */
	void	(*amend_impact)(struct impact *impact,
		    const struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/*
	 * Replace or extend the preview's text, which describes the impact on
	 * models.  Returns true if the plan would destroy something.
	 */
	bool	(*describe)(const struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan, char *text, size_t size);
	/* Return why an approved or running plan must stop, or NULL. */
	const char *(*why_stop)(struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/* Return true while the steps of a running plan must not advance. */
	bool	(*must_wait)(const struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/*
	 * Run the plan's BY_CORE steps.  Returns -1 while a step is still
	 * waiting, or else an enum step_code with a result in healer->text.
	 */
	int	(*run_step)(struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan, const struct row_step *step);
	/*
	 * Return true while something that the steps need is missing.  A plan
	 * that has failed meanwhile is proposed again afterwards.
	 */
	bool	(*has_obstacle)(const struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/*
	 * Replace healer_verify_repair(), which the hook may call.  The reason
	 * for the verdict belongs in healer->text.
	 */
	enum plan_verdict (*verify)(struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
	/* Adjust the facts for healer_verify_repair(), for a backend's plan. */
	void	(*amend_facts)(const struct healer *healer,
		    const struct row_plan *plan,
		    const struct drover_backend_row *backend,
		    struct verify_facts *facts);
	/* Propose the plan that follows this one.  Returns true if it did. */
	bool	(*successor)(struct healer *healer,
		    const struct cluster_state *state,
		    const struct row_plan *plan);
};

/* Return the hooks of a strategy.  The result is never NULL. */
const struct leader_hooks *hooks_get(int64_t strategy);

extern const struct leader_hooks hooks_bench, hooks_disk_clean, hooks_drain,
	    hooks_drill_inject, hooks_failover, hooks_limit_lower,
	    hooks_model_pull, hooks_model_remove, hooks_model_repair,
	    hooks_model_unload, hooks_recover, hooks_restart, hooks_rollout,
	    hooks_tune, hooks_watch;

#endif
