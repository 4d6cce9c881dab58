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

#include <jansson.h>

#include "router/transfer/sources.h"

#define REGISTRY_ERROR_BYTES	128

struct buf;
struct registry;
struct worker;

struct registry_options {
	const struct backend_ref	*target; /* the Ollama that pulls */
	const char		*model;
	const char		*manifest;
	size_t			 manifest_bytes;
	json_t			*sizes;		/* blob sizes by digest */
	/* Receives each source's error; see registry_describe_error(). */
	char			*error;
};

/*
 * Start a registry, with at least one peer.  The memory to which the options
 * point must stay valid until registry_stop(), which accepts NULL.
 */
int	registry_start(struct registry **registry, struct worker *worker,
	    const struct registry_options *options,
	    const struct source_peers *peers);
void	registry_stop(struct registry *registry);
/* Return the model name that Ollama must pull. */
const char *registry_name(const struct registry *registry);

/* Append the query string for a peer's /api/v1/store endpoints. */
void	registry_add_model(struct buf *lines, const struct source_peer *peer);
/* Describe the error response of a source. */
void	registry_describe_error(char why[REGISTRY_ERROR_BYTES],
	    const struct source_peer *source, const char *body, size_t length);

#endif
