/*
 * Finds the peers that will send a model to a local Ollama.  Each node serves
 * only a few receivers at a time (upload_slots.h), and those serve others
 * while they are still receiving (spool.h).  The search repeats until a slot
 * is free.
 */
#ifndef DROVER_ROUTER_TRANSFER_SOURCES_H
#define DROVER_ROUTER_TRANSFER_SOURCES_H

#include <stdbool.h>
#include <stddef.h>

#include "router/transfer/peer_select.h"

struct source_search;
struct worker;

/* Valid until found() returns. */
struct sources {
	/* Empty if there is no source. */
	const struct source_peers	*peers;
	char				*manifest; /* freed by found() */
	size_t				 manifest_bytes;
	const char			*why;	/* why there is none, or "" */
};
typedef void	sources_found(void *context, const struct sources *sources);

struct search_options {
	bool	whole;		/* accept only complete replicas */
	bool	repair;		/* the target lacks some of its files */
};

/*
 * Start a search, which calls found() once, from the loop.  Returns NULL if
 * the target has the model and needs no repair, since a repeated pull asks for
 * a newer version.
 */
struct source_search *sources_search(struct worker *worker,
	    const struct backend_ref *target, const char *model,
	    struct search_options options, sources_found *found, void *context);
void	sources_stop(struct source_search *search);

#endif
