/*
 * Resolve --since and --until in the client, because the API reads times in UTC
 * and does not know the user's time zone.
 */
#ifndef DROVER_CONSOLE_CLIENT_QUERY_PERIOD_H
#define DROVER_CONSOLE_CLIENT_QUERY_PERIOD_H

#include <stdbool.h>
#include <stdint.h>

#include "request.h"

/*
 * Append the call's period, if it has one, to the target's query.  An invalid
 * time is sent unchanged.  Returns 0 or an error of verb_query().
 */
int	query_period_add(char target[VERB_TARGET_BYTES],
	    const struct verb_call *call, int64_t now_ns);
/* Check whether the period has a time of day, or a distance such as "2h". */
bool	query_period_splits_day(const struct verb_call *call);

#endif
