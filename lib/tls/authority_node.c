#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509v3.h>

#include "lib/str.h"
#include "tls/authority.h"
#include "tls/pairing.h"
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

/* The names of a holder's key and certificate, and of its pending key. */
struct holder {
	const char	*pem;
	const char	*pending;
	bool		 is_router;
};

static const struct holder core_files = { NODE_PEM, NODE_KEY_NEW, false };
static const struct holder router_files = { ROUTER_PEM, ROUTER_KEY_NEW, true };

static int
remove_pending_key(const char *directory, const struct holder *holder)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%s", directory, holder->pending);
	return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
}

/* Use the key in source, or else the pending key, which may be created. */
static int
find_key(const char *directory, const struct holder *holder, const char *source,
    EVP_PKEY **key, char detail[TLS_DETAIL_BYTES])
{
	int error = source == NULL ? -ENOENT :
	    files_key(directory, source, key, detail);

	if (error == -ENOENT)
		return files_have_key(directory, holder->pending, key, detail);
	return error != 0 ? error :
	    files_save(directory, holder->pending, *key, NULL, detail);
}

static int
write_request(const char *directory, const struct holder *holder,
    const char *source, char request[PEM_BYTES], char detail[TLS_DETAIL_BYTES])
{
	X509_REQ *made = NULL;
	EVP_PKEY *key = NULL;
	int error = find_key(directory, holder, source, &key, detail);

	if (error == 0) {
		made = make_request(key);
		error = made == NULL ? -ENOMEM :
		    pem_request_text(made, request);
		if (error != 0)
			(void)files_complain(directory, holder->pending, error,
			    NULL, detail);
	}
	ERR_clear_error();
	X509_REQ_free(made);
	EVP_PKEY_free(key);
	return error;
}

int
authority_request(const char *directory, char request[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	return write_request(directory, &core_files, NODE_PEM, request, detail);
}

int
authority_request_router(const char *directory, char request[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	struct tls_peer node;

	request[0] = '\0';
	if (authority_node(directory, &node, detail) == 0 &&
	    node.identity.router_key[0] == '\0')
		return 0;
	return write_request(directory, &router_files, ROUTER_PEM, request,
	    detail);
}

int
authority_request_successor(const char *directory, char core[PEM_BYTES],
    char router[PEM_BYTES], char detail[TLS_DETAIL_BYTES])
{
	/* An unanswered renewal leaves the current key as the pending one. */
	int error = remove_pending_key(directory, &core_files);

	if (error != 0)
		return files_complain(directory, NODE_KEY_NEW, error, NULL,
		    detail);
	error = write_request(directory, &router_files, NODE_PEM, router,
	    detail);
	return error != 0 ? error :
	    write_request(directory, &core_files, NULL, core, detail);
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
	str_fmt(detail, TLS_DETAIL_BYTES,
	    "received an invalid cluster CA certificate");
	return -EKEYREJECTED;
}

static int
check_match(const struct holder *holder, X509 *certificate, EVP_PKEY *key,
    X509 *authority, char detail[TLS_DETAIL_BYTES])
{
	struct identity identity;
	const char *why = NULL;

	if (X509_check_private_key(certificate, key) != 1)
		why = "for a different key than this node requested";
	else if (X509_check_issued(authority, certificate) != X509_V_OK ||
	    X509_verify(certificate, X509_get0_pubkey(authority)) != 1)
		why = "not signed by the cluster CA";
	else if (!identity_is_of(certificate, authority))
		why = "not for a node of this cluster";
	else if (identity_read(certificate, &identity) != 0 ||
	    identity.is_router != holder->is_router)
		why = holder->is_router ? "not for a router" : "for a router";
	if (why == NULL)
		return 0;
	str_fmt(detail, TLS_DETAIL_BYTES, "received certificate is %s", why);
	return -EKEYREJECTED;
}

/* Write node.pem last, because its presence means that the node has joined. */
static int
save_credentials(const char *directory, const struct holder *holder,
    const EVP_PKEY *key, const X509 *certificate, const X509 *authority,
    char detail[TLS_DETAIL_BYTES])
{
	int error = 0;

	if (authority != NULL && !holder->is_router)
		error = files_save(directory, CA_CRT, NULL, authority, detail);
	if (error == 0)
		error = files_save(directory, holder->pem, key, certificate,
		    detail);
	if (error == 0)
		(void)remove_pending_key(directory, holder);
	return error;
}

static int
install(const char *directory, const struct holder *holder,
    const char *certificate, const char *authority,
    char detail[TLS_DETAIL_BYTES])
{
	X509 *response = NULL, *issuer = NULL;
	EVP_PKEY *key;
	int error = files_key(directory, holder->pending, &key, detail);

	if (error == 0)
		error = load_authority(directory, authority, &issuer, detail);
	if (error == 0 && pem_certificate(certificate, &response) != 0) {
		str_fmt(detail, TLS_DETAIL_BYTES,
		    "received an invalid node certificate");
		error = -EKEYREJECTED;
	}
	if (error == 0)
		error = check_match(holder, response, key, issuer, detail);
	if (error == 0)
		error = save_credentials(directory, holder, key, response,
		    authority != NULL ? issuer : NULL, detail);
	ERR_clear_error();
	X509_free(response);
	X509_free(issuer);
	EVP_PKEY_free(key);
	return error;
}

int
authority_install(const char *directory, const char *certificate,
    const char *authority, char detail[TLS_DETAIL_BYTES])
{
	return install(directory, &core_files, certificate, authority, detail);
}

int
authority_install_router(const char *directory, const char *certificate,
    const char *authority, char detail[TLS_DETAIL_BYTES])
{
	return install(directory, &router_files, certificate, authority,
	    detail);
}

static bool
has_identity(const char *text, const struct identity *node)
{
	struct identity identity;
	X509 *certificate = NULL;
	bool same = pem_certificate(text, &certificate) == 0 &&
	    identity_read(certificate, &identity) == 0 &&
	    identity_is_same_node(&identity, node);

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
	str_fmt(detail, TLS_DETAIL_BYTES,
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
	if (error == 0)
		EVP_PKEY_free(pairing_load_key(directory, &node->identity));
	X509_free(certificate);
	return error;
}
