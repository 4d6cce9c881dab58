#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509v3.h>

#include "tls/authority.h"
#include "tls/pem.h"

static X509_REQ *
make_request(EVP_PKEY *key)
{
	X509_REQ *request = X509_REQ_new();

	if (request != NULL && X509_REQ_set_pubkey(request, key) == 1 &&
	    X509_REQ_sign(request, key, EVP_sha256()) > 0)
		return request;
	X509_REQ_free(request);
	return NULL;
}

static int
find_key(const char *directory, EVP_PKEY **key, char detail[TLS_DETAIL_BYTES])
{
	int error = files_key(directory, NODE_PEM, key, detail);

	if (error == -ENOENT)
		return files_have_key(directory, NODE_KEY_NEW, key, detail);
	return error != 0 ? error :
	    files_save(directory, NODE_KEY_NEW, *key, NULL, detail);
}

int
authority_request(const char *directory, char request[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	X509_REQ *made = NULL;
	EVP_PKEY *key;
	int error = find_key(directory, &key, detail);

	if (error == 0) {
		made = make_request(key);
		error = made == NULL ? -ENOMEM :
		    pem_request_text(made, request);
		if (error != 0)
			(void)files_complain(directory, NODE_KEY_NEW, error,
			    NULL, detail);
	}
	ERR_clear_error();
	X509_REQ_free(made);
	EVP_PKEY_free(key);
	return error;
}

/* Parse the CA certificate from a response, or read ours if text is NULL. */
static int
load_authority(const char *directory, const char *text, X509 **authority,
    char detail[TLS_DETAIL_BYTES])
{
	if (text == NULL)
		return files_certificate(directory, CA_CRT, authority, detail);
	if (pem_certificate(text, authority) == 0)
		return 0;
	snprintf(detail, TLS_DETAIL_BYTES,
	    "received an invalid cluster CA certificate");
	return -EKEYREJECTED;
}

static int
check_match(X509 *certificate, EVP_PKEY *key, X509 *authority,
    char detail[TLS_DETAIL_BYTES])
{
	const char *why = NULL;

	if (X509_check_private_key(certificate, key) != 1)
		why = "for a different key than this node requested";
	else if (X509_check_issued(authority, certificate) != X509_V_OK ||
	    X509_verify(certificate, X509_get0_pubkey(authority)) != 1)
		why = "not signed by the cluster CA";
	else if (!identity_is_of(certificate, authority))
		why = "not for a node of this cluster";
	if (why == NULL)
		return 0;
	snprintf(detail, TLS_DETAIL_BYTES, "received certificate is %s", why);
	return -EKEYREJECTED;
}

/* Write node.pem last, because its presence means that the node has joined. */
static int
save_credentials(const char *directory, const EVP_PKEY *key,
    const X509 *certificate, const X509 *authority,
    char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];
	int error = 0;

	if (authority != NULL)
		error = files_save(directory, CA_CRT, NULL, authority, detail);
	if (error == 0)
		error = files_save(directory, NODE_PEM, key, certificate,
		    detail);
	if (error == 0) {
		snprintf(path, sizeof(path), "%s/" NODE_KEY_NEW, directory);
		(void)unlink(path);
	}
	return error;
}

int
authority_install(const char *directory, const char *certificate,
    const char *authority, char detail[TLS_DETAIL_BYTES])
{
	X509 *response = NULL, *issuer = NULL;
	EVP_PKEY *key;
	int error = files_key(directory, NODE_KEY_NEW, &key, detail);

	if (error == 0)
		error = load_authority(directory, authority, &issuer, detail);
	if (error == 0 && pem_certificate(certificate, &response) != 0) {
		snprintf(detail, TLS_DETAIL_BYTES,
		    "received an invalid node certificate");
		error = -EKEYREJECTED;
	}
	if (error == 0)
		error = check_match(response, key, issuer, detail);
	if (error == 0)
		error = save_credentials(directory, key, response,
		    authority != NULL ? issuer : NULL, detail);
	ERR_clear_error();
	X509_free(response);
	X509_free(issuer);
	EVP_PKEY_free(key);
	return error;
}

static bool
has_identity(const char *text, const struct identity *node)
{
	struct identity identity;
	X509 *certificate = NULL;
	bool same = pem_certificate(text, &certificate) == 0 &&
	    identity_read(certificate, &identity) == 0 &&
	    strcmp(identity.cluster, node->cluster) == 0 &&
	    strcmp(identity.node, node->node) == 0 &&
	    identity.number == node->number;

	ERR_clear_error();
	X509_free(certificate);
	return same;
}

int
authority_renewed(const char *directory, const char *certificate,
    const char *authority, char detail[TLS_DETAIL_BYTES])
{
	struct tls_peer node;
	int error = authority_node(directory, &node, detail);

	if (error != 0)
		return error;
	if (has_identity(certificate, &node.identity))
		return authority_install(directory, certificate, authority,
		    detail);
	snprintf(detail, TLS_DETAIL_BYTES,
	    "received certificate is not for node %s", node.identity.node);
	return -EKEYREJECTED;
}

int
authority_node(const char *directory, struct tls_peer *node,
    char detail[TLS_DETAIL_BYTES])
{
	X509 *certificate;
	int error = files_certificate(directory, NODE_PEM, &certificate,
	    detail);

	if (error == 0 && tls_peer_read(certificate, node) != 0)
		error = files_complain(directory, NODE_PEM, -EBADMSG,
		    "not a node certificate", detail);
	X509_free(certificate);
	return error;
}
