/* Explains the result of an operator action in words. */
#ifndef DROVER_TEXT_REPLY_DETAIL_H
#define DROVER_TEXT_REPLY_DETAIL_H

#include <stddef.h>

/* Return the text of a reply code, or "" if the code is unknown. */
const char *reply_text(long long reply);
/*
 * Write the text that follows the reply's own, such as "hold: 64 exist, and the
 * limit is 64".  It is empty if there is nothing to add.
 */
void	reply_detail(long long reply, const char *subject, long long have,
	    long long need, char *text, size_t size);

#endif
