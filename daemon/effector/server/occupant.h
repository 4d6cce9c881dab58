#ifndef DROVER_EFFECTOR_OCCUPANT_H
#define DROVER_EFFECTOR_OCCUPANT_H

#include <stdbool.h>

/* Return true if the droverd that runs this step listens on the address. */
bool	occupant_is_router(const char *listen);

#endif
