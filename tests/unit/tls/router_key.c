/* Check the router's identity, and the replacement of a key that it held. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <openssl/ssl.h>

#include "../scratch.h"
#include "../suite.h"
#include "nodes.h"
#include "pair.h"
#include "tls/pairing.h"

static const struct identity n1 = { "prod", "n1", 5, "", "", false };
static const struct identity n2 = { "prod", "n2", 9, "", "", false };
static const struct identity n2_router = { "prod", "n2", 9, "", "", true };

static char root[SCRATCH_BYTES], detail[TLS_DETAIL_BYTES];
static char member[SCRATCH_BYTES + 8], guest[SCRATCH_BYTES + 8];
/* The key that the core and the router of n2 shared at first. */
static char held[IDENTITY_FINGERPRINT_BYTES];

static bool
is_held_key(void *context, const struct identity *identity)
{
	(void)context;
	return identity_has_key(identity, held);
}

static const struct tls_known pins = { is_held_key, NULL };

static struct identity
read_guest(void)
{
	struct tls_peer node;

	CU_ASSERT_EQUAL_FATAL(authority_node(guest, &node, detail), 0);
	return node.identity;
}

/* Create n1 and n2, and replace the key of n2's core. */
static void
begin(void)
{
	char core[PEM_BYTES], router[PEM_BYTES], certificate[PEM_BYTES];
	struct identity before;

	scratch_make(root, "drover-router-key");
	snprintf(member, sizeof(member), "%s/member", root);
	snprintf(guest, sizeof(guest), "%s/guest", root);
	nodes_authority(member, "prod");
	nodes_add(member, member, &n1, NODES_LIFE_S);
	nodes_add(guest, member, &n2, NODES_LIFE_S);
	before = read_guest();
	memcpy(held, before.key, sizeof(held));
	/* An unanswered renewal must not supply the new key. */
	CU_ASSERT_EQUAL(authority_request(guest, core, detail), 0);
	CU_ASSERT_EQUAL_FATAL(authority_request_successor(guest, core, router,
	    detail), 0);
	CU_ASSERT_EQUAL(authority_sign(member, router, &n2_router, NODES_LIFE_S,
	    certificate, detail), 0);
	CU_ASSERT_EQUAL(authority_install_router(guest, certificate, NULL,
	    detail), 0);
	/* After a crash at this point, the key still counts as shared. */
	CU_ASSERT_EQUAL(read_guest().router_key[0], '\0');
	CU_ASSERT_EQUAL(authority_sign(member, core, &n2, NODES_LIFE_S,
	    certificate, detail), 0);
	CU_ASSERT_EQUAL(authority_renewed(guest, certificate, NULL, detail), 0);
}

/* Returns true if both ends accept.  Frees the contexts. */
static bool
connects(SSL_CTX *server, SSL_CTX *client, struct tls_peer *seen)
{
	struct pair pair;
	bool accepted;

	CU_ASSERT_TRUE_FATAL(server != NULL && client != NULL);
	CU_ASSERT_TRUE(tls_context_know(server, &pins));
	pair_open(&pair, server, client);
	accepted = pair.server.error == 0 && pair.client.error == 0;
	(void)tls_peer(pair.server.tls, seen);
	pair_close(&pair);
	SSL_CTX_free(server);
	SSL_CTX_free(client);
	return accepted;
}

static void
only_routers_accept_a_router(void)
{
	struct tls_peer seen;

	begin();
	CU_ASSERT_TRUE(connects(tls_router_context(member, detail),
	    tls_router_context(guest, detail), &seen));
	CU_ASSERT_TRUE(seen.identity.is_router);
	CU_ASSERT_TRUE(identity_is_same_node(&seen.identity, &n2));
	CU_ASSERT_STRING_EQUAL(seen.identity.key, held);
	/* The key is even pinned here, as on a node that was off. */
	CU_ASSERT_FALSE(connects(nodes_context(member),
	    tls_router_context(guest, detail), &seen));
	CU_ASSERT_FALSE(connects(tls_router_context(guest, detail),
	    nodes_context(member), &seen));
	scratch_remove(root);
}

static void
joining_node_refuses_a_router(void)
{
	char fingerprint[IDENTITY_FINGERPRINT_BYTES];
	struct tls_peer seen;
	SSL_CTX *router;

	begin();
	CU_ASSERT_EQUAL(authority_fingerprint(member, fingerprint, detail), 0);
	CU_ASSERT_TRUE(connects(nodes_context(guest),
	    tls_join_context(fingerprint, detail), &seen));
	/* This server would accept the joining node. */
	router = tls_router_context(guest, detail);
	SSL_CTX_set_alpn_select_cb(router, NULL, NULL);
	SSL_CTX_set_verify(router, SSL_VERIFY_NONE, NULL);
	CU_ASSERT_FALSE(connects(router, tls_join_context(fingerprint, detail),
	    &seen));
	scratch_remove(root);
}

static void
new_key_succeeds_the_pinned_one(void)
{
	struct tls_peer seen;
	SSL_CTX *client;

	begin();
	/* The member no longer has the CA that signed the new certificate. */
	CU_ASSERT_EQUAL(authority_renew(member, "prod", 0, detail), 0);
	client = nodes_context(guest);
	SSL_CTX_set_verify(client, SSL_VERIFY_NONE, NULL);
	CU_ASSERT_TRUE(connects(nodes_context(member), client, &seen));
	CU_ASSERT_STRING_NOT_EQUAL(seen.identity.key, held);
	CU_ASSERT_STRING_EQUAL(seen.identity.router_key, held);
	CU_ASSERT_FALSE(identity_has_key(&n2, ""));
	scratch_remove(root);
}

static void
pairing_needs_the_routers_signature(void)
{
	STACK_OF(X509) *chain = sk_X509_new_null();
	struct identity core, other = n1;
	EVP_PKEY *router, *stranger;
	X509 *pairing;

	begin();
	core = read_guest();
	router = pairing_load_key(guest, &core);
	pairing = pairing_create(router, &core);
	CU_ASSERT_EQUAL_FATAL(sk_X509_push(chain, pairing), 1);
	pairing_read(chain, &core);
	CU_ASSERT_STRING_EQUAL(core.router_key, held);
	memset(other.key, 'a', sizeof(other.key) - 1);
	pairing_read(chain, &other);
	CU_ASSERT_STRING_EQUAL(other.router_key, "");
	CU_ASSERT_EQUAL(files_key(member, CA_KEY, &stranger, detail), 0);
	CU_ASSERT_TRUE(X509_sign(pairing, stranger, EVP_sha256()) > 0);
	pairing_read(chain, &core);
	CU_ASSERT_STRING_EQUAL(core.router_key, "");
	/* A file that is left from an earlier membership does not count. */
	core.number++;
	CU_ASSERT_PTR_NULL(pairing_load_key(guest, &core));
	sk_X509_pop_free(chain, X509_free);
	EVP_PKEY_free(router);
	EVP_PKEY_free(stranger);
	scratch_remove(root);
}

static void
certificates_are_not_interchangeable(void)
{
	char request[PEM_BYTES], certificate[PEM_BYTES];

	begin();
	CU_ASSERT_EQUAL(authority_request_router(guest, request, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    certificate, detail), 0);
	CU_ASSERT_EQUAL(authority_install_router(guest, certificate, NULL,
	    detail), -EKEYREJECTED);
	CU_ASSERT_EQUAL(authority_request(guest, request, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2_router,
	    NODES_LIFE_S, certificate, detail), 0);
	CU_ASSERT_EQUAL(authority_renewed(guest, certificate, NULL, detail),
	    -EKEYREJECTED);
	/* A renewal must not give a new key to a router that shares one. */
	CU_ASSERT_EQUAL(authority_request_router(member, request, detail), 0);
	CU_ASSERT_STRING_EQUAL(request, "");
	scratch_remove(root);
}

static const struct suite_test tests[] = {
	{ "only routers accept a router", only_routers_accept_a_router },
	{ "a joining node refuses a router", joining_node_refuses_a_router },
	{ "the new key succeeds the pinned one",
	    new_key_succeeds_the_pinned_one },
	{ "a pairing needs the router's signature",
	    pairing_needs_the_routers_signature },
	{ "the certificates are not interchangeable",
	    certificates_are_not_interchangeable },
};

SUITE_MAIN("tls-router-key", tests)
