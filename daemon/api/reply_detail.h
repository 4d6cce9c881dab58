/* Explains the result of an operator action in words. */
#ifndef DROVER_API_REPLY_DETAIL_H
#define DROVER_API_REPLY_DETAIL_H

#include <stddef.h>

#include "rules/apply.h"

/*
 * Write the text that follows the reply's own, such as "hold: 64 exist, and the
 * limit is 64".  It is empty if there is nothing to add.
 */
void	reply_detail(const struct rules_result *result, char *text,
	    size_t size);

#endif
