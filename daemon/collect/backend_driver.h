/*
 * A kind of model server, as the watch knows it: what it is asked, and what
 * that says.  One file each, driver_*.c, and a row in backend_driver.c; what
 * others must know of it stands in config/backend_kind.c.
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
	enum drover_backend_kind kind;
	/* Asked one after the other in each round, the probe first. */
	const struct backend_endpoint	*endpoints;
	size_t			 endpoint_count;
	/* One more request costs the others nothing while a slot is free. */
	bool			 has_slots;
	/* Says this body of an answer 503 that it loads?  May be NULL. */
	bool	(*is_loading)(const char *body, size_t length);
	/* Turns what a round has learned into values and models. */
	void	(*conclude)(struct backend_watch *watch);
	/* The body of a canary, posted to that path.  -EINVAL: not now. */
	const char		*canary_path;
	/* The same, of one that would load a model for it; or NULL. */
	const char		*canary_path_several;
	int	(*canary)(const struct canary_question *question,
		    json_t **body);
};

extern const struct backend_driver ollama_driver, llama_driver, vllm_driver,
    sglang_driver, openai_driver, llama_swap_driver;

/* Of UNKNOWN: it asks which kind it is, and has no canary. */
const struct backend_driver *backend_driver(enum drover_backend_kind kind);
/* Return the driver that polls this backend now. */
const struct backend_driver *backend_driver_of(
	    const struct backend_watch *watch);

#endif
