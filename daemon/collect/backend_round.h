/*
 * A round of questions to a backend: which comes next, and what its answers
 * make of the backend's state.  backend.c says when one begins; it is over
 * when the endpoint of the watch is NULL.
 */
#ifndef DROVER_COLLECT_BACKEND_ROUND_H
#define DROVER_COLLECT_BACKEND_ROUND_H

#include "collect/backend_watch.h"

/* It asks that endpoint alone; NULL: all that are wanted. */
void	backend_round_begin(struct backend_watch *watch,
	    const struct backend_endpoint *endpoint);
/* The one question of this turn, to a server at rest; NULL: there is none. */
const struct backend_endpoint *backend_round_at_rest(
	    struct backend_watch *watch);
/* What became of the question that is out. */
void	backend_round_take(struct backend_watch *watch,
	    const struct http_result *result);
/* As late of struct http_events; context is the watch. */
void	backend_round_late(void *context);

#endif
