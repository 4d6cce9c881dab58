/*
 * One decision on several plans: an approval, a rejection or a rollback.  Each
 * plan gets the same log entry as for a request of its own, so the rules check
 * and audit it separately.  See drover-api(7).
 */
#ifndef DROVER_API_DECISION_H
#define DROVER_API_DECISION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "core/api/api.h"
#include "core/api/exchange.h"
#include "core/api/rights.h"

struct decision;

struct decision_plan {
	struct decision		*decision;
	int64_t			 id;
	/* The hash that the caller reviewed, or NULL if none was given. */
	const char		*hash;
	/* The caller knows that an approval runs this failed plan again. */
	bool			 retry;
	struct rules_result	 result;
	json_t			*preview; /* the provider's preview, or NULL */
};

struct decision {
	struct api_exchange	*exchange;
	json_t			*object;	/* request body */
	uint16_t		 kind;		/* of the entries */
	struct fields		 fields;
	const char		*reason;	/* NULL if none was given */
	int64_t			 group;		/* 0 if plans were listed */
	size_t			 omitted;	/* plans beyond the limit */
	size_t			 unplanned;	/* faults that await a plan */
	size_t			 pending;	/* proposals without a result */
	size_t			 count;
	struct decision_plan	 plans[API_DECISION_PLANS_MAX];
};

/*
 * Respond with the result of each plan, or with the preview (decision_json.c).
 * The caller still has to free the decision.
 */
void	decision_respond(const struct decision *decision);
/* Return the reply code that sums up the results of the plans. */
enum reply decision_reply(const struct decision *decision);

#endif
