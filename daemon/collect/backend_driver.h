/*
 * Drivers for the kinds of model server.  A driver defines which endpoints are
 * polled and how the responses are interpreted.  Each has a file driver_*.c
 * and a row in backend_kinds.def.
 */
#ifndef DROVER_COLLECT_BACKEND_DRIVER_H
#define DROVER_COLLECT_BACKEND_DRIVER_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "collect/canary.h"

struct backend_watch;
struct backend_endpoint;

struct backend_driver {
	/* Requested in order in each round, starting with the probe. */
	const struct backend_endpoint	*endpoints;
	size_t			 endpoint_count;
	/* An extra request does not delay others while a slot is free. */
	bool			 has_slots;
	/* Return true if this 503 body means "loading".  May be NULL. */
	bool	(*is_loading)(const char *body, size_t length);
	/* Convert the results of a round into metric values and models. */
	void	(*conclude)(struct backend_watch *watch);
	/*
	 * The path for canary requests.  canary() builds their body, or returns
	 * -EINVAL if none can be sent now.
	 */
	const char		*canary_path;
	/* The canary path for a server that loads models on demand, or NULL. */
	const char		*canary_path_several;
	int	(*canary)(const struct canary_question *question,
		    json_t **body);
};

#define BACKEND_DRIVER(context, NAME, value, word, driver, ...)		\
	extern const struct backend_driver driver##_driver;
DROVER_BACKEND_KINDS(BACKEND_DRIVER, )
#undef BACKEND_DRIVER

/*
 * Return the driver for a kind.  The driver for UNKNOWN detects the kind and
 * has no canary.
 */
const struct backend_driver *backend_driver(enum drover_backend_kind kind);
/* Return the driver that polls this backend now. */
const struct backend_driver *backend_driver_of(
	    const struct backend_watch *watch);

#endif
