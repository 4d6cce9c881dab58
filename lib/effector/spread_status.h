/*
 * The reason why a group is not serving, as one line in
 * RUNTIME/spread.BACKEND. drover-spread writes it, and the core shows it as
 * the backend's message.
 */
#ifndef DROVER_EFFECTOR_SPREAD_STATUS_H
#define DROVER_EFFECTOR_SPREAD_STATUS_H

#include <stdbool.h>

#define SPREAD_STATUS_BYTES	96

/* Set the status, or clear it with "".  Returns 0 or a negative errno. */
int	spread_status_write(const char *runtime, const char *backend,
	    const char *text);
/* Read the status. Returns false, leaving "text" unchanged, if it is unset. */
bool	spread_status_read(const char *runtime, const char *backend,
	    char text[SPREAD_STATUS_BYTES]);

#endif
