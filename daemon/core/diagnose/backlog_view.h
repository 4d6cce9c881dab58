/* Summarizes the requests that occupy or await a backend, for a diagnosis. */
#ifndef DROVER_CORE_BACKLOG_VIEW_H
#define DROVER_CORE_BACKLOG_VIEW_H

#include "core/module.h"

/* The pointers refer to rows of requests, and last until the next sample. */
struct backlog_view {
	/* The oldest request in the server, or NULL. */
	const struct drover_request_row *oldest;
	/* The running times of that request and of the last one to succeed. */
	int64_t		 oldest_s, previous_s;
	/* The number of later requests that have had no output. */
	int64_t		 waiting;
	/* The caller who has sent most of them, or "", and how many. */
	const char	*sender;
	int64_t		 sent;
	/* The oldest request or a waiting one came through the router. */
	bool		 has_routed;
};

struct backlog_view backlog_view_of(const struct core_services *core,
	    const struct backend_status *status);
/* Check whether the request's latest attempt was on this backend. */
bool	backlog_view_is_on(const struct drover_request_row *row,
	    const char *node, const struct backend_status *status);

#endif
