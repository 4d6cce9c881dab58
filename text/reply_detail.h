/* Describe the result of an operator action for display. */
#ifndef DROVER_TEXT_REPLY_DETAIL_H
#define DROVER_TEXT_REPLY_DETAIL_H

#include <stddef.h>

/* Return the text of a reply code, or "" if the code is unknown. */
const char *reply_text(long long reply);
/*
 * Format the details that are printed after reply_text(), such as "hold: 64
 * exist, and the limit is 64".  The result is empty if there are none.
 */
void	reply_detail(long long reply, const char *subject, long long have,
	    long long need, char *text, size_t size);
/* Describe what would happen if an action violated a limit of its preview. */
const char *reply_limit_effect(const char *limit);

#endif
