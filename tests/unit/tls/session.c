/* Check data transfer, shutdown and buffer reuse in in-memory TLS sessions. */
#include <errno.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/ssl.h>

#include "../scratch.h"
#include "../suite.h"
#include "pair.h"
#include "tls/certificate.h"
#include "tls/context.h"
#include "tls/tls.h"

static char directory[SCRATCH_BYTES];

static SSL_CTX *
own_context(void)
{
	char certificate[CERTIFICATE_PATH_BYTES];
	char key[CERTIFICATE_PATH_BYTES], detail[TLS_DETAIL_BYTES] = "";
	SSL_CTX *context = NULL;

	if (certificate_own(directory, "n1", certificate, key, detail) == 0)
		context = tls_context(certificate, key, detail);
	CU_ASSERT_STRING_EQUAL(detail, "");
	CU_ASSERT_PTR_NOT_NULL_FATAL(context);
	return context;
}

static void
open_pair(struct pair *pair)
{
	SSL_CTX *server, *client = SSL_CTX_new(TLS_client_method());

	scratch_make(directory, "drover-tls");
	server = own_context();
	pair_open(pair, server, client);
	/* The sessions hold their own references. */
	SSL_CTX_free(server);
	SSL_CTX_free(client);
	scratch_remove(directory);
}

static void
data_passes_in_both_directions(void)
{
	struct pair pair;

	open_pair(&pair);
	CU_ASSERT_TRUE(tls_is_ready(pair.server.tls));
	CU_ASSERT_TRUE(tls_is_ready(pair.client.tls));
	pair_say(&pair, &pair.client, "how are you?");
	pair_say(&pair, &pair.server, "as ever");
	CU_ASSERT_STRING_EQUAL(pair.server.heard, "how are you?");
	CU_ASSERT_STRING_EQUAL(pair.client.heard, "as ever");
	pair_close(&pair);
}

static void
shutdown_reported_to_peer(void)
{
	struct pair pair;

	open_pair(&pair);
	tls_end(pair.client.tls);
	pair_run(&pair);
	CU_ASSERT_EQUAL(pair.server.error, -EPIPE);
	pair_close(&pair);
}

static void
peer_without_node_certificate_has_no_identity(void)
{
	struct tls_peer peer;
	struct pair pair;

	open_pair(&pair);
	CU_ASSERT_EQUAL(tls_peer(pair.server.tls, &peer), -ENOENT);
	/* The server's certificate names a host, not a node. */
	CU_ASSERT_EQUAL(tls_peer(pair.client.tls, &peer), -EINVAL);
	pair_close(&pair);
}

/*
 * This test must run first, because the allocator has to be installed before
 * any other OpenSSL call.  The later tests then use it too.
 */
static void
record_buffer_reused(void)
{
	void *record, *handshake;

	tls_memory_keep();
	record = OPENSSL_malloc(TLS_RECORD_BYTES + 400);
	OPENSSL_free(record);
	handshake = OPENSSL_malloc(TLS_RECORD_BYTES / 3 * 4);
	CU_ASSERT_PTR_EQUAL(handshake, record);
	OPENSSL_free(handshake);
}

static const struct suite_test tests[] = {
	{ "a record buffer is reused", record_buffer_reused },
	{ "data passes in both directions", data_passes_in_both_directions },
	{ "a shutdown is reported to the peer", shutdown_reported_to_peer },
	{ "a peer without a node certificate has no identity",
	    peer_without_node_certificate_has_no_identity },
};

SUITE_MAIN("tls-session", tests)
