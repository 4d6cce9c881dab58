/* Describes the cause of a slow request. */
#ifndef DROVER_TEXT_DELAY_TEXT_H
#define DROVER_TEXT_DELAY_TEXT_H

#include <stdbool.h>

#include <drover/enums.h>

#define DELAY_TEXT_BYTES	256
/* One more than the highest value of enum drover_delay. */
#define DELAY_COUNT_ONE(...)	+ 1
#define DELAY_CAUSES	(0 DROVER_DICTIONARY_DELAY(DELAY_COUNT_ONE))

extern const char *const delay_words[DELAY_CAUSES];

/*
 * Write one sentence that says where a request's time went, or that no backend
 * could serve it.  The arguments come from the request's row.
 */
void	delay_text(char text[DELAY_TEXT_BYTES], unsigned int cause, double ms,
	    double total_ms, bool active, const char *model,
	    const char *detail, const char *why);

#endif
