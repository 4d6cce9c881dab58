/* What a preview says that an act would change, in words. */
#ifndef DROVER_ANSWER_EFFECT_H
#define DROVER_ANSWER_EFFECT_H

#include <jansson.h>

#define EFFECT_BYTES	1024

/* One of "effects" as a line, "config/a.b: 1s -> 2s"; returns line. */
const char *effect_line(const json_t *effect, char line[EFFECT_BYTES]);

#endif
