/* Messages that explain why a guard blocks a plan.  Thread-safe. */
#ifndef DROVER_TEXT_GUARD_TEXT_H
#define DROVER_TEXT_GUARD_TEXT_H

#include <stdint.h>

#define GUARD_TEXT_BYTES	96

/*
 * Describe the actual (have) and required (need) values that a guard reported.
 * "guard" is the guard's identifier, its name or both: "G2", "budget" or "G2
 * budget".  Returns the text buffer.
 */
const char *guard_text(const char *guard, int64_t have, int64_t need,
	    char text[GUARD_TEXT_BYTES]);

#endif
