/*
 * Check the creation of the cluster CA, and the signing, installation and
 * renewal of node certificates.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#include "../scratch.h"
#include "../suite.h"
#include "nodes.h"

static const struct identity n1 = { "prod", "n1", 5, "", "", false };
static const struct identity n2 = { "prod", "n2", 9, "", "", false };

static char root[SCRATCH_BYTES], member[SCRATCH_BYTES + 8];
static char guest[SCRATCH_BYTES + 8], detail[TLS_DETAIL_BYTES];

static void
scene_open(void)
{
	scratch_make(root, "drover-authority");
	snprintf(member, sizeof(member), "%s/member", root);
	snprintf(guest, sizeof(guest), "%s/guest", root);
	nodes_authority(member, "prod");
	CU_ASSERT_EQUAL_FATAL(mkdir(guest, 0700), 0);
	detail[0] = '\0';
}

static mode_t
mode_of(const char *directory, const char *name)
{
	char path[SCRATCH_BYTES + 32];
	struct stat status;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	return stat(path, &status) == 0 ? status.st_mode & 0777 : 0;
}

static void
ca_created_only_once(void)
{
	char before[PEM_BYTES], after[PEM_BYTES], path[SCRATCH_BYTES + 32];

	scene_open();
	CU_ASSERT_EQUAL(authority_certificate(member, before, detail), 0);
	CU_ASSERT_EQUAL(authority_make(member, "prod", detail), 0);
	CU_ASSERT_EQUAL(authority_make(member, "test", detail), -EEXIST);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "belongs to cluster prod"));
	CU_ASSERT_EQUAL(authority_make(guest, "a/b", detail), -EINVAL);
	CU_ASSERT_EQUAL(authority_certificate(member, after, detail), 0);
	CU_ASSERT_STRING_EQUAL(before, after);
	CU_ASSERT_EQUAL(mode_of(member, "ca.key"), 0600);
	/* After a crash before ca.crt was written, the key is reused. */
	CU_ASSERT_EQUAL(authority_key(member, before, detail), 0);
	snprintf(path, sizeof(path), "%s/ca.crt", member);
	CU_ASSERT_EQUAL(unlink(path), 0);
	CU_ASSERT_EQUAL(authority_make(member, "prod", detail), 0);
	CU_ASSERT_EQUAL(authority_key(member, after, detail), 0);
	CU_ASSERT_STRING_EQUAL(before, after);
	scratch_remove(root);
}

static void
certificate_makes_node_part_of_cluster(void)
{
	struct tls_peer node;

	scene_open();
	CU_ASSERT_EQUAL(authority_node(guest, &node, detail), -ENOENT);
	nodes_add(guest, member, &n2, NODES_LIFE_S);
	CU_ASSERT_EQUAL(authority_node(guest, &node, detail), 0);
	CU_ASSERT_STRING_EQUAL(node.identity.node, "n2");
	CU_ASSERT_EQUAL(node.identity.number, 9);
	CU_ASSERT_EQUAL(mode_of(guest, "node.pem"), 0600);
	/* The node's key is now stored only in node.pem. */
	CU_ASSERT_EQUAL(mode_of(guest, "node.key.new"), 0);
	CU_ASSERT_EQUAL(mode_of(guest, "ca.key"), 0);
	scratch_remove(root);
}

static void
any_pending_request_may_be_signed(void)
{
	char request[PEM_BYTES], again[PEM_BYTES], answer[PEM_BYTES];
	char issuer[PEM_BYTES];
	struct tls_peer node, renewed;

	scene_open();
	CU_ASSERT_EQUAL(authority_request(guest, request, detail), 0);
	CU_ASSERT_EQUAL(authority_request(guest, again, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    answer, detail), 0);
	CU_ASSERT_EQUAL(authority_certificate(member, issuer, detail), 0);
	CU_ASSERT_EQUAL(authority_install(guest, answer, issuer, detail), 0);
	CU_ASSERT_EQUAL(authority_node(guest, &node, detail), 0);
	/*
	 * Renewal keeps the key, because other nodes identify the node by it.
	 */
	CU_ASSERT_EQUAL(authority_request(guest, again, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(member, again, &n2, NODES_LIFE_S,
	    answer, detail), 0);
	CU_ASSERT_EQUAL(authority_install(guest, answer, NULL, detail), 0);
	CU_ASSERT_EQUAL(authority_node(guest, &renewed, detail), 0);
	CU_ASSERT_EQUAL(strlen(node.identity.key), 64);
	CU_ASSERT_STRING_EQUAL(node.identity.key, renewed.identity.key);
	scratch_remove(root);
}

static void
only_certificates_of_cluster_nodes_signed(void)
{
	static const struct identity others[] = {
		{ "test", "n2", 9, "", "", false },
		{ "prod", "n2", 0, "", "", false },
		{ "prod", "n 2", 9, "", "", false } };
	char request[PEM_BYTES], answer[PEM_BYTES];
	size_t i;

	scene_open();
	CU_ASSERT_EQUAL(authority_request(guest, request, detail), 0);
	for (i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CU_ASSERT_EQUAL(authority_sign(member, request, &others[i],
		    NODES_LIFE_S, answer, detail), -EINVAL);
	/* A node without the CA key cannot sign. */
	CU_ASSERT_EQUAL(authority_sign(guest, request, &n2, NODES_LIFE_S,
	    answer, detail), -ENOENT);
	scratch_remove(root);
}

static void
request_with(EVP_PKEY *key, EVP_PKEY *signer, char text[PEM_BYTES])
{
	X509_REQ *request = X509_REQ_new();

	CU_ASSERT_EQUAL(X509_REQ_set_pubkey(request, key), 1);
	CU_ASSERT_TRUE(X509_REQ_sign(request, signer, EVP_sha256()) > 0);
	CU_ASSERT_EQUAL(pem_request_text(request, text), 0);
	X509_REQ_free(request);
}

static void
request_must_prove_possession_of_key(void)
{
	EVP_PKEY *key = EVP_EC_gen("P-256"), *other = EVP_EC_gen("P-256");
	EVP_PKEY *large = EVP_EC_gen("P-521"), *rsa = EVP_RSA_gen(2048);
	char request[PEM_BYTES], answer[PEM_BYTES];

	scene_open();
	request_with(key, key, request);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    answer, detail), 0);
	request_with(key, other, request);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    answer, detail), -EBADMSG);
	request_with(large, large, request);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    answer, detail), -EBADMSG);
	request_with(rsa, rsa, request);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    answer, detail), -EBADMSG);
	CU_ASSERT_EQUAL(authority_sign(member, "", &n2, NODES_LIFE_S, answer,
	    detail), -EBADMSG);
	EVP_PKEY_free(key);
	EVP_PKEY_free(other);
	EVP_PKEY_free(large);
	EVP_PKEY_free(rsa);
	scratch_remove(root);
}

static void
mismatched_certificates_not_installed(void)
{
	char request[PEM_BYTES], answer[PEM_BYTES], other[PEM_BYTES];
	char foreign[SCRATCH_BYTES + 8];
	struct tls_peer node;

	scene_open();
	snprintf(foreign, sizeof(foreign), "%s/foreign", root);
	nodes_authority(foreign, "prod");
	nodes_add(guest, member, &n1, NODES_LIFE_S);
	CU_ASSERT_EQUAL(authority_request(guest, request, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(foreign, request, &n2, NODES_LIFE_S,
	    answer, detail), 0);
	CU_ASSERT_EQUAL(authority_install(guest, answer, NULL, detail),
	    -EKEYREJECTED);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "not signed by the"));
	CU_ASSERT_EQUAL(authority_install(guest, "none", NULL, detail),
	    -EKEYREJECTED);
	CU_ASSERT_EQUAL(authority_certificate(foreign, other, detail), 0);
	CU_ASSERT_EQUAL(authority_install(guest, other, other, detail),
	    -EKEYREJECTED);
	CU_ASSERT_EQUAL(authority_node(guest, &node, detail), 0);
	CU_ASSERT_STRING_EQUAL(node.identity.node, "n1");
	scratch_remove(root);
}

static void
renewal_cannot_change_node_identity(void)
{
	char request[PEM_BYTES], answer[PEM_BYTES];
	struct identity later = n1;
	struct tls_peer node;

	scene_open();
	nodes_add(guest, member, &n1, NODES_LIFE_S);
	CU_ASSERT_EQUAL(authority_request(guest, request, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n2, NODES_LIFE_S,
	    answer, detail), 0);
	CU_ASSERT_EQUAL(authority_renewed(guest, answer, NULL, detail),
	    -EKEYREJECTED);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "not for node n1"));
	later.number++;
	CU_ASSERT_EQUAL(authority_sign(member, request, &later, NODES_LIFE_S,
	    answer, detail), 0);
	CU_ASSERT_EQUAL(authority_renewed(guest, answer, NULL, detail),
	    -EKEYREJECTED);
	CU_ASSERT_EQUAL(authority_sign(member, request, &n1,
	    2 * NODES_LIFE_S, answer, detail), 0);
	CU_ASSERT_EQUAL(authority_renewed(guest, answer, NULL, detail), 0);
	CU_ASSERT_EQUAL(authority_node(guest, &node, detail), 0);
	CU_ASSERT_EQUAL(node.identity.number, n1.number);
	scratch_remove(root);
	/* A node without a certificate cannot renew; it has to join. */
	CU_ASSERT_EQUAL(authority_renewed(guest, answer, NULL, detail),
	    -ENOENT);
}

static void
another_member_receives_ca_key(void)
{
	char key[PEM_BYTES], other[PEM_BYTES], foreign[SCRATCH_BYTES + 8];
	char request[PEM_BYTES], answer[PEM_BYTES];

	scene_open();
	snprintf(foreign, sizeof(foreign), "%s/foreign", root);
	nodes_authority(foreign, "prod");
	nodes_add(guest, member, &n2, NODES_LIFE_S);
	CU_ASSERT_EQUAL(authority_key(foreign, other, detail), 0);
	CU_ASSERT_EQUAL(authority_install_key(guest, other, detail),
	    -EKEYREJECTED);
	CU_ASSERT_EQUAL(mode_of(guest, "ca.key"), 0);
	CU_ASSERT_EQUAL(authority_key(member, key, detail), 0);
	CU_ASSERT_EQUAL(authority_install_key(guest, key, detail), 0);
	CU_ASSERT_EQUAL(mode_of(guest, "ca.key"), 0600);
	CU_ASSERT_EQUAL(authority_request(guest, request, detail), 0);
	CU_ASSERT_EQUAL(authority_sign(guest, request, &n2, NODES_LIFE_S,
	    answer, detail), 0);
	CU_ASSERT_EQUAL(authority_install(guest, answer, NULL, detail), 0);
	scratch_remove(root);
}

/*
 * A renewed CA must satisfy the request even if the local clock is behind.
 * Otherwise the next leader would renew it again.
 */
static void
slow_clock_does_not_cause_second_renewal(void)
{
	int64_t asked_s = time(NULL) + 60;

	scene_open();
	CU_ASSERT_EQUAL(authority_renew(member, "prod", asked_s, detail), 0);
	CU_ASSERT_FALSE(authority_is_before(authority_since(member),
	    asked_s));
	CU_ASSERT_TRUE(authority_since(member) > asked_s - 3600);
	scratch_remove(root);
}

static const struct suite_test tests[] = {
	{ "the CA is created only once", ca_created_only_once },
	{ "a certificate makes a node part of the cluster",
	    certificate_makes_node_part_of_cluster },
	{ "any pending request may be signed",
	    any_pending_request_may_be_signed },
	{ "only certificates of cluster nodes are signed",
	    only_certificates_of_cluster_nodes_signed },
	{ "a request must prove possession of the key",
	    request_must_prove_possession_of_key },
	{ "mismatched certificates are not installed",
	    mismatched_certificates_not_installed },
	{ "renewal cannot change a node's identity",
	    renewal_cannot_change_node_identity },
	{ "another member receives the CA key",
	    another_member_receives_ca_key },
	{ "a slow clock does not cause a second renewal",
	    slow_clock_does_not_cause_second_renewal },
};

SUITE_MAIN("tls-authority", tests)
