/* The digest by which the effector checks that a step does what was planned. */
#ifndef DROVER_PLAN_OFFER_H
#define DROVER_PLAN_OFFER_H

#include "rules/plan.h"

/* Prefix a step's operand with the digest of its settings or files. */
void	terms_put_offer(struct row_step *step, int64_t offer);
/* Return the rest of such an operand.  *offer is 0 if it has no digest. */
const char *terms_parse_offer(const char *operand, int64_t *offer);

#endif
