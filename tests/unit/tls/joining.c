/*
 * Check TLS sessions of a joining node, which has no certificate yet and
 * trusts the cluster only by its CA fingerprint.
 */
#include <errno.h>
#include <stdio.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "../scratch.h"
#include "../suite.h"
#include "nodes.h"
#include "pair.h"

static const struct identity n1 = { "prod", "n1", 5, "", "", false };

static char root[SCRATCH_BYTES], member[SCRATCH_BYTES + 8];
static char fingerprint[IDENTITY_FINGERPRINT_BYTES];

static void
scene_open(void)
{
	char detail[TLS_DETAIL_BYTES];

	scratch_make(root, "drover-joining");
	snprintf(member, sizeof(member), "%s/member", root);
	nodes_authority(member, "prod");
	nodes_add(member, member, &n1, NODES_LIFE_S);
	CU_ASSERT_EQUAL(authority_fingerprint(member, fingerprint, detail),
	    0);
}

static void
greet(struct pair *pair, SSL_CTX *server)
{
	char detail[TLS_DETAIL_BYTES];
	SSL_CTX *client = tls_join_context(fingerprint, detail);

	CU_ASSERT_PTR_NOT_NULL_FATAL(client);
	pair_open(pair, server, client);
	SSL_CTX_free(server);
	SSL_CTX_free(client);
}

static void
joining_node_needs_no_certificate(void)
{
	struct tls_peer peer;
	struct pair pair;

	scene_open();
	greet(&pair, nodes_context(member));
	CU_ASSERT_TRUE(tls_is_joining(pair.server.tls));
	CU_ASSERT_EQUAL(tls_peer(pair.server.tls, &peer), -ENOENT);
	CU_ASSERT_EQUAL(tls_peer(pair.client.tls, &peer), 0);
	CU_ASSERT_STRING_EQUAL(peer.identity.node, "n1");
	pair_say(&pair, &pair.client, "let me in");
	CU_ASSERT_STRING_EQUAL(pair.server.heard, "let me in");
	pair_close(&pair);
	scratch_remove(root);
}

/* Check that the client aborts the handshake for this reason. */
static void
is_not_believed(SSL_CTX *server, const char *why)
{
	struct pair pair;

	greet(&pair, server);
	CU_ASSERT_EQUAL(pair.client.error, -EPROTO);
	CU_ASSERT_STRING_EQUAL(tls_why(pair.client.tls), why);
	CU_ASSERT_FALSE(tls_is_ready(pair.server.tls));
	pair_close(&pair);
}

static void
another_ca_not_trusted(void)
{
	char foreign[SCRATCH_BYTES + 8];

	scene_open();
	snprintf(foreign, sizeof(foreign), "%s/foreign", root);
	nodes_authority(foreign, "prod");
	nodes_add(foreign, foreign, &n1, NODES_LIFE_S);
	is_not_believed(nodes_context(foreign),
	    "peer certificate is not for a node of this cluster");
	scratch_remove(root);
}

/* ca.crt is public, so presenting it in the chain proves nothing. */
static void
ca_that_did_not_sign_not_trusted(void)
{
	char foreign[SCRATCH_BYTES + 8], text[PEM_BYTES];
	char detail[TLS_DETAIL_BYTES];
	X509 *authority;
	SSL_CTX *server;

	scene_open();
	snprintf(foreign, sizeof(foreign), "%s/foreign", root);
	nodes_authority(foreign, "prod");
	nodes_add(foreign, foreign, &n1, NODES_LIFE_S);
	CU_ASSERT_EQUAL(authority_certificate(member, text, detail), 0);
	CU_ASSERT_EQUAL_FATAL(pem_certificate(text, &authority), 0);
	server = nodes_context(foreign);
	SSL_CTX_clear_chain_certs(server);
	CU_ASSERT_EQUAL(SSL_CTX_add0_chain_cert(server, authority), 1);
	is_not_believed(server, "unable to get local issuer certificate");
	scratch_remove(root);
}

static void
expired_member_not_trusted(void)
{
	scene_open();
	nodes_add(member, member, &n1, -60);
	is_not_believed(nodes_context(member), "certificate has expired");
	scratch_remove(root);
}

static const struct suite_test tests[] = {
	{ "a joining node needs no certificate",
	    joining_node_needs_no_certificate },
	{ "another CA is not trusted", another_ca_not_trusted },
	{ "a CA that did not sign is not trusted",
	    ca_that_did_not_sign_not_trusted },
	{ "an expired member is not trusted", expired_member_not_trusted },
};

SUITE_MAIN("tls-joining", tests)
