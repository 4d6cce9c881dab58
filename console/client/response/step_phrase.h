/* Describe the steps of a plan in words, for droverctl and the console. */
#ifndef DROVER_ANSWER_STEP_PHRASE_H
#define DROVER_ANSWER_STEP_PHRASE_H

#include <drover/rows.h>

#define STEP_PHRASE_BYTES	384

/*
 * Describe a step of a plan with the given strategy, and return the text, which
 * is not sanitized.  "method" says how a backend is restarted, or is "".
 */
const char *step_phrase_format(const char *strategy,
	    const struct drover_step_row *step, const char *method,
	    char text[STEP_PHRASE_BYTES]);

#endif
