/*
 * Follow events or logs until interrupted. Following continues across restarts
 * of the core, because that is when the output matters most.
 */
#ifndef DROVER_CTL_FOLLOW_H
#define DROVER_CTL_FOLLOW_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "options.h"
#include "session.h"

/*
 * Fetch and print the items after the position in "place", and advance it. If
 * "waiting" is true, the call may block until items arrive. Stores the number
 * of items in *count and returns an exit status.
 */
typedef int	follow_page(struct session *session,
		    const struct ctl_options *options, void *place,
		    bool waiting, size_t *count);

int	follow(struct session *session, const struct ctl_options *options,
	    follow_page *page, void *place);
/* Print an object as one line of JSON. */
void	follow_print(const json_t *object);

#endif
