/* Names of the severities of faults and events. */
#ifndef DROVER_TEXT_SEVERITY_H
#define DROVER_TEXT_SEVERITY_H

#include <stdint.h>

/* Return the name of a severity, such as "major", or "?" if it is invalid. */
const char *severity_word(int64_t severity);

#endif
