/*
 * Between the parts of the healer: healer.c handles faults and plans,
 * healer_steps.c to their steps.
 */
#ifndef DROVER_CORE_HEALER_PARTS_H
#define DROVER_CORE_HEALER_PARTS_H

#include "core/heal/healer.h"

/* What a guard keeps back is tried again. */
#define HEALER_START_MS	1000
/* What nobody has answered for is sent again. */
#define HEALER_SEND_MS	1000

/*
 * Takes the arms that plans are made with, when learning_interval says so;
 * model NULL: forgets them.
 */
void	healer_learn(struct healer *healer, const struct cluster_state *model);
/* One at a time; its texts stay in place until this returns. */
void	healer_propose(struct healer *healer, struct entry *entry);
/* Is it time for the next try?  Then that is noted. */
bool	healer_is_time(struct healer_try tries[HEALER_STARTS_MAX],
	    int64_t plan, int64_t now_ms, int64_t every_ms);

/* To the effector of the node that is named in it. */
void	healer_say(const struct healer *healer,
	    const struct effector_message *message);
/* The effector is told what its question came to. */
void	healer_answer(struct healer *healer,
	    const struct rules_result *result);
/*
 * What an effector said; and what is to be done about the steps of a plan.
 * True: an entry is on its way.
 */
bool	healer_pass_on(struct healer *healer,
	    const struct cluster_state *model);
bool	healer_see_to_steps(struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan);

#endif
