/* The step backend.settle, which lets running responses finish. */
#ifndef DROVER_CORE_SETTLE_H
#define DROVER_CORE_SETTLE_H

#include "core/heal/healer.h"

/*
 * Check the requests of the step's backend, or only those for the model in its
 * argument.  Returns -1 while the step must wait, or else its STEP_CODE and a
 * description in text.  Call this on the leader.
 */
int	settle_check(const struct healer *healer, const struct row_step *step,
	    char text[257]);

#endif
