/*
 * Turns an operator's request into a plan.  The plan has the same steps as an
 * automatic repair, and the request counts as its approval.
 */
#ifndef DROVER_CORE_HEALER_ASK_H
#define DROVER_CORE_HEALER_ASK_H

#include <stdbool.h>

#include <jansson.h>

#include "core/heal/healer.h"

/* Storage for the entry's texts, in addition to those in the healer. */
struct healer_request {
	struct row_plan	plan;		/* the target of the plan */
	char		subject[129];	/* subject of a refusal */
};

/* Return true if the entry requests a plan. */
bool	healer_is_request(const struct entry *entry);
/*
 * Add the plan to the entry, whose strings stay valid until the healer next
 * runs.  Returns REPLY_OK, REPLY_UNCHANGED or the code of a refusal.
 */
enum reply healer_plan_request(struct healer *healer, struct entry *entry,
	    struct healer_request *asked);
/*
 * After healer_plan_request(), return the steps and model slots; NULL if out of
 * memory.
 */
json_t	*healer_list_steps(const struct healer *healer);

#endif
