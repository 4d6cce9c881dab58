/* Format the changes listed in the preview of an action. */
#ifndef DROVER_ANSWER_EFFECT_H
#define DROVER_ANSWER_EFFECT_H

#include <jansson.h>

#define EFFECT_BYTES	1024

/* Format an entry of "effects" as in "config/a.b: 1s -> 2s". Returns "line". */
const char *effect_line(const json_t *effect, char line[EFFECT_BYTES]);

#endif
