/*
 * Tuning, drover-tuning(7).  The node of a backend knows its knobs, and finds
 * tune.trial where a value is worth a trial.  The leader measures the backend
 * beside its peers from then on, has a plan made when it knows how it does, and
 * gives the verdict.  Only the windows are kept here: a leader that has none of
 * before the change has it undone.
 */
#ifndef DROVER_CORE_TUNER_H
#define DROVER_CORE_TUNER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/heal/faults.h"
#include "core/publish/events.h"
#include "core/publish/table_image.h"
#include "rules/plan.h"
#include "rules/row.h"

struct healer;
struct tuner;

/* Beside the rows of the healer; they stay the caller's. */
struct tuner_tables {
	const struct table_image	*routes, *queues;
	const struct table_image	*faults, *plans, *holds;
};

/* NULL: no memory; all calls but tuner_settle() take that. */
struct tuner *tuner_new(const struct healer *healer,
	    const struct tuner_tables *tables, const struct event_sink *sink);
void	tuner_free(struct tuner *tuner);

/* Once for each sample that faults have had, among which it finds its own. */
void	tuner_look(struct tuner *tuner, struct faults *faults);
/* Gives the routes of this node, just named, the knobs of the routers. */
void	tuner_routing(const struct tuner *tuner, struct table_image *routes);
/* Is it known how that backend does, so that a trial can begin? */
bool	tuner_is_ready(const struct tuner *tuner, const char *target);
/* Of a trial that has acted; PLAN_VERDICT_NONE: not yet. */
enum plan_verdict tuner_verdict(const struct tuner *tuner,
	    const struct row_plan *plan, char why[257]);
/* The step backend.settle, as carry_out of struct healer_calls. */
int	tuner_settle(const struct tuner *tuner, const struct row_step *step,
	    char text[257]);

#endif
