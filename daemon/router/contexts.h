/*
 * The certificates of the router: that of router.certificate for clients,
 * and that of the cluster for the routers of other nodes.  They are made
 * again when a file has changed; connections that stand go on.
 */
#ifndef DROVER_ROUTER_CONTEXTS_H
#define DROVER_ROUTER_CONTEXTS_H

#include <stdint.h>

#include <openssl/types.h>
#include <uv.h>

#include "tls/context.h"

struct router;

struct router_contexts {
	uv_mutex_t	 mutex;
	SSL_CTX *_Atomic clients;	/* NULL: plain HTTP */
	SSL_CTX *_Atomic peers;		/* NULL: in no cluster */
	/* Of their files, when they were made. */
	uint64_t	 clients_made, peers_made;
	struct tls_known known;		/* who the peers are */
};

void	contexts_init(struct router *router);
/* Looks for files that have changed. */
void	contexts_look(struct router *router);
/* Another configuration counts, which may list other files. */
void	contexts_change(struct router *router);
/* With a reference of its own; NULL: there is none. */
SSL_CTX	*contexts_take(struct router_contexts *contexts,
	    SSL_CTX *_Atomic const *context);

#endif
