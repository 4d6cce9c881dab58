/* Describes the cause of a slow or failed request. */
#ifndef DROVER_TEXT_DELAY_TEXT_H
#define DROVER_TEXT_DELAY_TEXT_H

#include <stdbool.h>

#include <drover/rows.h>

#define DELAY_TEXT_BYTES	512
/* One more than the highest value of enum drover_delay. */
#define DELAY_COUNT_ONE(...)	+ 1
#define DELAY_CAUSES	(0 DROVER_DICTIONARY_DELAY(DELAY_COUNT_ONE))

extern const char *const delay_words[DELAY_CAUSES];

/* Summarize how a request ended, unless it succeeded, and any delay. */
void	delay_text(char text[DELAY_TEXT_BYTES],
	    const struct drover_request_row *row);
/* Check whether that summary includes the row's "why". */
bool	delay_text_has_reason(const struct drover_request_row *row);

#endif
