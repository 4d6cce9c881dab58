/* Check mutual TLS between nodes, and that other peers are rejected. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "../scratch.h"
#include "../suite.h"
#include "nodes.h"
#include "pair.h"
#include "tls/certificate.h"

static const struct identity n1 = { "prod", "n1", 5, "", "", false };
static const struct identity n2 = { "prod", "n2", 9, "", "", false };

/* Directories of node n1, a connecting node and a foreign cluster. */
struct scene {
	char	root[SCRATCH_BYTES];
	char	member[SCRATCH_BYTES + 8];
	char	guest[SCRATCH_BYTES + 8];
	char	foreign[SCRATCH_BYTES + 8];
};

static void
scene_open(struct scene *scene)
{
	scratch_make(scene->root, "drover-links");
	snprintf(scene->member, sizeof(scene->member), "%s/member",
	    scene->root);
	snprintf(scene->guest, sizeof(scene->guest), "%s/guest",
	    scene->root);
	snprintf(scene->foreign, sizeof(scene->foreign), "%s/foreign",
	    scene->root);
	nodes_authority(scene->member, "prod");
	nodes_add(scene->member, scene->member, &n1, NODES_LIFE_S);
}

/* Run a handshake between n1 and a client.  Frees the client's context. */
static void
greet(const struct scene *scene, struct pair *pair, SSL_CTX *client)
{
	SSL_CTX *server = nodes_context(scene->member);

	pair_open(pair, server, client);
	SSL_CTX_free(server);
	SSL_CTX_free(client);
}

/* Check that n1 rejects the client for this reason. */
static void
is_refused(const struct scene *scene, SSL_CTX *client, const char *why)
{
	struct pair pair;

	greet(scene, &pair, client);
	CU_ASSERT_EQUAL(pair.server.error, -EPROTO);
	CU_ASSERT_STRING_EQUAL(tls_why(pair.server.tls), why);
	/*
	 * The client gets an alert, although its side of the handshake
	 * finished.
	 */
	CU_ASSERT_EQUAL(pair.client.error, -EPROTO);
	pair_close(&pair);
}

static void
two_nodes_authenticate_each_other(void)
{
	struct tls_peer peer;
	struct scene scene;
	struct pair pair;

	scene_open(&scene);
	nodes_add(scene.guest, scene.member, &n2, NODES_LIFE_S);
	greet(&scene, &pair, nodes_context(scene.guest));
	pair_say(&pair, &pair.client, "it is me");
	CU_ASSERT_STRING_EQUAL(pair.server.heard, "it is me");
	CU_ASSERT_FALSE(tls_is_joining(pair.server.tls));
	CU_ASSERT_EQUAL(tls_peer(pair.server.tls, &peer), 0);
	CU_ASSERT_STRING_EQUAL(peer.identity.cluster, "prod");
	CU_ASSERT_STRING_EQUAL(peer.identity.node, "n2");
	CU_ASSERT_EQUAL(peer.identity.number, 9);
	CU_ASSERT_TRUE(peer.expires_s > time(NULL) + NODES_LIFE_S - 60);
	CU_ASSERT_TRUE(peer.expires_s <= time(NULL) + NODES_LIFE_S);
	CU_ASSERT_EQUAL(tls_peer(pair.client.tls, &peer), 0);
	CU_ASSERT_STRING_EQUAL(peer.identity.node, "n1");
	CU_ASSERT_EQUAL(peer.identity.number, 5);
	pair_close(&pair);
	scratch_remove(scene.root);
}

static void
peer_without_certificate_rejected(void)
{
	SSL_CTX *client = SSL_CTX_new(TLS_client_method());
	struct scene scene;

	scene_open(&scene);
	SSL_CTX_set_alpn_protos(client,
	    (const unsigned char *)"\x08" "drover/1", 9);
	is_refused(&scene, client, "peer did not return a certificate");
	/* A client that offers no ALPN protocol is rejected too. */
	is_refused(&scene, SSL_CTX_new(TLS_client_method()),
	    "peer did not return a certificate");
	scratch_remove(scene.root);
}

/* Return a client context that has a certificate but verifies nothing. */
static SSL_CTX *
credulous(const char *directory)
{
	SSL_CTX *context = nodes_context(directory);

	SSL_CTX_set_verify(context, SSL_VERIFY_NONE, NULL);
	return context;
}

static void
another_ca_with_same_name_rejected(void)
{
	struct scene scene;
	struct pair pair;

	scene_open(&scene);
	nodes_authority(scene.foreign, "prod");
	nodes_add(scene.foreign, scene.foreign, &n2, NODES_LIFE_S);
	is_refused(&scene, credulous(scene.foreign),
	    "self-signed certificate in certificate chain");
	/* The foreign node must not accept n1 either. */
	greet(&scene, &pair, nodes_context(scene.foreign));
	CU_ASSERT_EQUAL(pair.client.error, -EPROTO);
	CU_ASSERT_FALSE(tls_is_ready(pair.client.tls));
	pair_close(&pair);
	scratch_remove(scene.root);
}

static void
a_certificate_that_expired_is_refused(void)
{
	struct scene scene;

	scene_open(&scene);
	nodes_add(scene.guest, scene.member, &n2, -60);
	is_refused(&scene, nodes_context(scene.guest),
	    "certificate has expired");
	scratch_remove(scene.root);
}

/* Use the CA key to sign a certificate that authority_sign() would refuse. */
static void
forge(const struct scene *scene, const struct identity *identity)
{
	char path[SCRATCH_BYTES + 32], detail[TLS_DETAIL_BYTES];
	char text[PEM_BYTES];
	X509 *authority, *certificate = X509_new();
	EVP_PKEY *key;

	nodes_add(scene->guest, scene->member, &n2, NODES_LIFE_S);
	CU_ASSERT_EQUAL_FATAL(authority_key(scene->member, text, detail), 0);
	CU_ASSERT_EQUAL_FATAL(pem_key(text, &key), 0);
	CU_ASSERT_EQUAL_FATAL(authority_certificate(scene->member, text,
	    detail), 0);
	CU_ASSERT_EQUAL_FATAL(pem_certificate(text, &authority), 0);
	/* For simplicity, the CA key doubles as the node's key. */
	CU_ASSERT_EQUAL(issue_begin(certificate, key, 60, 60), 1);
	if (identity != NULL)
		CU_ASSERT_EQUAL(identity_write(certificate, identity), 0);
	X509_set_issuer_name(certificate, X509_get_subject_name(authority));
	CU_ASSERT_TRUE(X509_sign(certificate, key, EVP_sha256()) > 0);
	snprintf(path, sizeof(path), "%s/node.pem", scene->guest);
	CU_ASSERT_EQUAL(pem_save(path, key, certificate), 0);
	X509_free(certificate);
	X509_free(authority);
	EVP_PKEY_free(key);
}

static void
a_certificate_of_another_cluster_is_refused(void)
{
	static const struct identity other = { "test", "n2", 9, "", "", false };
	struct scene scene;

	scene_open(&scene);
	forge(&scene, &other);
	is_refused(&scene, nodes_context(scene.guest),
	    "peer certificate is not for a node of this cluster");
	forge(&scene, NULL);
	is_refused(&scene, nodes_context(scene.guest),
	    "peer certificate is not for a node of this cluster");
	scratch_remove(scene.root);
}

static void
non_tls_input_rejected(void)
{
	static const char *const texts[] = { "GET / HTTP/1.1\r\n\r\n",
		"\x16\x03\x01\xff\xff", "\0\0\0\0\0\0\0\0" };
	char plain[TLS_RECORD_BYTES];
	struct scene scene;
	SSL_CTX *server;
	struct tls *tls;
	size_t i;

	scene_open(&scene);
	server = nodes_context(scene.member);
	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		tls = tls_new(server);
		tls_feed(tls, texts[i], i == 0 ? strlen(texts[0]) : 5);
		CU_ASSERT_EQUAL(tls_read(tls, plain, sizeof(plain)),
		    -EPROTO);
		CU_ASSERT_STRING_NOT_EQUAL(tls_why(tls), "");
		tls_free(tls);
	}
	SSL_CTX_free(server);
	scratch_remove(scene.root);
}

static void
old_tls_version_rejected(void)
{
	SSL_CTX *client = SSL_CTX_new(TLS_client_method());
	struct scene scene;

	scene_open(&scene);
	SSL_CTX_set_max_proto_version(client, TLS1_2_VERSION);
	is_refused(&scene, client, "unsupported protocol");
	scratch_remove(scene.root);
}

static void
next_session_uses_renewed_certificate(void)
{
	static const struct identity renewed = { "prod", "n1", 12, "", "",
		false };
	struct pair before, after;
	struct tls_peer peer;
	struct scene scene;

	scene_open(&scene);
	nodes_add(scene.guest, scene.member, &n2, NODES_LIFE_S);
	greet(&scene, &before, nodes_context(scene.guest));
	nodes_add(scene.member, scene.member, &renewed, NODES_LIFE_S);
	greet(&scene, &after, nodes_context(scene.guest));
	pair_say(&before, &before.server, "still here");
	CU_ASSERT_STRING_EQUAL(before.client.heard, "still here");
	CU_ASSERT_EQUAL(tls_peer(before.client.tls, &peer), 0);
	CU_ASSERT_EQUAL(peer.identity.number, 5);
	CU_ASSERT_EQUAL(tls_peer(after.client.tls, &peer), 0);
	CU_ASSERT_EQUAL(peer.identity.number, 12);
	pair_close(&before);
	pair_close(&after);
	scratch_remove(scene.root);
}

static const struct suite_test tests[] = {
	{ "two nodes authenticate each other",
	    two_nodes_authenticate_each_other },
	{ "a peer without a certificate is rejected",
	    peer_without_certificate_rejected },
	{ "another CA with the same name is rejected",
	    another_ca_with_same_name_rejected },
	{ "a certificate that expired is refused",
	    a_certificate_that_expired_is_refused },
	{ "a certificate of another cluster is refused",
	    a_certificate_of_another_cluster_is_refused },
	{ "non-TLS input is rejected", non_tls_input_rejected },
	{ "an old TLS version is rejected", old_tls_version_rejected },
	{ "the next session uses the renewed certificate",
	    next_session_uses_renewed_certificate },
};

SUITE_MAIN("tls-links", tests)
