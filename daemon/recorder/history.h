/*
 * The recorder's time series.  At startup, missing data is replayed from the
 * flight log; after that, each new sample is added as it arrives.  Errors are
 * reported to the core.
 */
#ifndef DROVER_RECORDER_HISTORY_H
#define DROVER_RECORDER_HISTORY_H

#include "config/config.h"
#include "store/flight_image.h"

struct history;

/*
 * Open the series in the state directory.  The callback is called with
 * each file error, and with 0 when writing succeeds again.  Returns NULL if
 * series are disabled or cannot be opened; the latter is logged.
 */
struct history *history_open(const struct config *config,
	    const char *state_directory,
	    void (*told)(void *context, int error, const char *text),
	    void *context);
void	history_close(struct history *history);
/* These functions accept a NULL history. */
void	history_feed(struct history *history, const struct flight_image *image);
int	history_flush(struct history *history);

#endif
