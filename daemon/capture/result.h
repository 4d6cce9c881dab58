/*
 * Decides what an exchange shows: its result, its figures, and its error
 * without the client's data.  Each function completes a copy of the exchange's
 * record.  Does no I/O.
 */
#ifndef DROVER_CAPTURE_RESULT_H
#define DROVER_CAPTURE_RESULT_H

#include "capture/exchange.h"

void	result_describe_running(struct request_report *record,
	    const struct exchange *exchange);
/* Set ended_ns first.  Returns false if the request is in no list or count. */
bool	result_describe_ended(struct request_report *record,
	    const struct exchange *exchange, enum exchange_ending ending);

#endif
