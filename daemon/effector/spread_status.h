/*
 * Why a group does not serve: one line in RUNTIME/spread.BACKEND, which
 * drover-spread writes, and the core shows as the message of the backend.
 */
#ifndef DROVER_EFFECTOR_SPREAD_STATUS_H
#define DROVER_EFFECTOR_SPREAD_STATUS_H

#include <stdbool.h>

#define SPREAD_STATUS_BYTES	96

/* "": nothing is in the way.  A negative errno. */
int	spread_status_write(const char *runtime, const char *backend,
	    const char *text);
/* False: nothing is in the way, and text is as it was. */
bool	spread_status_read(const char *runtime, const char *backend,
	    char text[SPREAD_STATUS_BYTES]);

#endif
