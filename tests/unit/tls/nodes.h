/*
 * Create cluster CAs and node certificates for tests.  Each directory has the
 * layout of STATE/cluster.
 */
#ifndef DROVER_TESTS_TLS_NODES_H
#define DROVER_TESTS_TLS_NODES_H

#include "tls/authority.h"
#include "tls/context.h"

#define NODES_LIFE_S	86400

/* Create a CA, and its directory if necessary. */
void	nodes_authority(const char *directory, const char *cluster);
/*
 * Issue a node certificate into "directory", which is created if necessary and
 * may be the CA's own.  life_s may be negative, by less than an hour.
 */
void	nodes_add(const char *directory, const char *authority,
	    const struct identity *identity, int64_t life_s);
SSL_CTX	*nodes_context(const char *directory);

#endif
