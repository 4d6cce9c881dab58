/*
 * A loopback registry from which the local Ollama pulls one model that other
 * nodes have.  It stores nothing: each range of a blob is fetched over the
 * cluster's TLS from a peer that has the model, or from another peer if that
 * fails.  Nobody else can use it, because the model's name contains a random
 * token.  The data that passes through is also offered to further nodes; see
 * spool.h.
 */
#ifndef DROVER_ROUTER_TRANSFER_REGISTRY_H
#define DROVER_ROUTER_TRANSFER_REGISTRY_H

#include <stddef.h>

#include "router/transfer/peer_select.h"

struct buf;
struct registry;
struct worker;

struct registry_options {
	const struct backend_ref	*target; /* the Ollama that pulls */
	const char		*model;
	const char		*manifest;
	size_t			 manifest_bytes;
	const struct source_peers	*peers;	/* at least one */
};

/*
 * Start a registry, copying the options.  Returns -EBADMSG for an invalid
 * manifest.
 */
int	registry_start(struct registry **registry, struct worker *worker,
	    const struct registry_options *options);
void	registry_stop(struct registry *registry);
/* Return the model name that Ollama must pull. */
const char *registry_name(const struct registry *registry);

/* Append the query string for a peer's /api/v1/store endpoints. */
void	registry_add_model(struct buf *lines, const struct source_peer *peer);

#endif
