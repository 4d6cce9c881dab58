/*
 * Encode the steps of a plan as one canonical line.  The line is carried in log
 * entries, and is part of the hash that approvals are bound to.
 *
 * Steps are separated by ";".  Each has these fields, separated by one space:
 * n, phase, operation, node, target, argument, timeout, tries, after, undo_of.
 * Numbers are decimal, operations are given by name, and "-" is an empty text.
 * Space, "%", ";" and a lone "-" are percent-encoded with uppercase digits.
 * "after" is a bit mask of prerequisite steps, which must have lower numbers,
 * so cycles are impossible.  "undo_of" is 1 plus the number of the step to
 * undo, or 0.
 */
#ifndef DROVER_RULES_PLAN_TEXT_H
#define DROVER_RULES_PLAN_TEXT_H

#include <stddef.h>

#include "rules/digest.h"
#include "rules/plan.h"
#include "rules/row.h"

#define PLAN_TEXT_MAX	8192
#define PLAN_TRIES_MAX	9	/* per step */

/*
 * Parse a line into steps in the waiting state, with other fields zeroed.
 * Returns 0, or -EPROTO if the line is invalid or not in canonical form.
 */
int	plan_text_read(const char *text, struct row_step
	    steps[PLAN_STEPS_MAX], size_t *count);
/* Format steps as a line.  Returns 0, or -ENOSPC if text is too small. */
int	plan_text_write(const struct row_step *steps, size_t count,
	    char *text, size_t size);
/* Compute the SHA-256 of the strategy, fault, target, device and steps. */
int	plan_hash(const struct row_plan *plan, const struct row_step *steps,
	    size_t count, char hash[DIGEST_TEXT]);

#endif
