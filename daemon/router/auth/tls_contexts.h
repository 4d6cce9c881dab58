/*
 * The router's TLS contexts: one with router.certificate for clients, and one
 * with the cluster certificate for peers.  They are rebuilt when a file
 * changes, without affecting established connections.
 */
#ifndef DROVER_ROUTER_AUTH_TLS_CONTEXTS_H
#define DROVER_ROUTER_AUTH_TLS_CONTEXTS_H

#include <stdbool.h>
#include <stdint.h>

#include <openssl/types.h>
#include <uv.h>

#include "tls/context.h"

struct config;

struct router_contexts {
	uv_mutex_t	 mutex;
	SSL_CTX *_Atomic clients;	/* NULL for plain HTTP */
	SSL_CTX *_Atomic peers;		/* NULL if not in a cluster */
	/* Fingerprints of the files from which the contexts were built. */
	uint64_t	 clients_fingerprint, peers_fingerprint;
	/* The last load failed, perhaps for a transient reason. */
	bool		 clients_failed, peers_failed;
	struct tls_known known;		/* recognizes peers */
	const char	*state_directory;
};

/* state_directory is not copied. */
void	contexts_init(struct router_contexts *contexts,
	    const struct config *config, const char *state_directory,
	    struct tls_known known);
/* Rebuild the contexts whose files have changed or failed to load. */
void	tls_contexts_poll(struct router_contexts *contexts,
	    const struct config *config);
/* Apply a new configuration, which may name different files. */
void	contexts_change(struct router_contexts *contexts,
	    const struct config *config);
/* Return a new reference to a context, or NULL if there is none. */
SSL_CTX	*contexts_acquire(struct router_contexts *contexts,
	    SSL_CTX *_Atomic const *context);

#endif
