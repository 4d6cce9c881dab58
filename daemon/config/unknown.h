/* Reports unknown configuration keys. */
#ifndef DROVER_CONFIG_UNKNOWN_H
#define DROVER_CONFIG_UNKNOWN_H

#include "config/complain.h"

/*
 * Report an unknown key in section, which is "" for the top level and may be a
 * list name.  The error suggests a similar key, names the right section, or
 * lists the valid keys.
 */
void	complain_unknown(struct complaints *complaints,
	    const struct mark *mark, const char *section, const char *key);

#endif
