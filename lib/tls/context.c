#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "lib/protected.h"
#include "lib/str.h"
#include "tls/context.h"
#include "tls/pairing.h"
#include "tls/pem.h"

/* Length-prefixed ALPN protocol names. */
#define HTTP	"\x08http/1.1"
#define HTTP1_0	"\x08http/1.0"
#define HTTP2	"\x02h2"
#define LINK	"\x08" "drover/1"
#define JOIN	"\x0d" TLS_PROTOCOL_JOIN

static SSL_CTX *
create_context(const SSL_METHOD *method)
{
	SSL_CTX *context;

	ERR_clear_error();
	context = SSL_CTX_new(method);
	if (context == NULL)
		return NULL;
	SSL_CTX_set_default_passwd_cb(context, pem_no_phrase);
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	/* Release the buffers of idle sessions. */
	SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
	if (SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
	    SSL_CTX_set_num_tickets(context, 0) == 1)
		return context;
	SSL_CTX_free(context);
	return NULL;
}

/* Describe the OpenSSL error in detail, free the context and return NULL. */
static SSL_CTX *
fail_context(SSL_CTX *context, const char *what, char detail[TLS_DETAIL_BYTES])
{
	str_fmt(detail, TLS_DETAIL_BYTES, "%s: %s", CLIP(what, 150),
	    CLIP(tls_reason(), 90));
	ERR_clear_error();
	SSL_CTX_free(context);
	return NULL;
}

/* Select the first of our ALPN protocols that the peer offers. */
static int
select_protocol(SSL *ssl, const unsigned char **chosen, unsigned char *length,
    const unsigned char *offered, unsigned int offered_bytes, void *ours)
{
	unsigned char *found;

	(void)ssl;
	if (SSL_select_next_proto(&found, length, ours,
	    (unsigned int)strlen(ours), offered, offered_bytes) !=
	    OPENSSL_NPN_NEGOTIATED)
		return SSL_TLSEXT_ERR_ALERT_FATAL;
	*chosen = found;
	return SSL_TLSEXT_ERR_OK;
}

SSL_CTX *
tls_context(const char *certificate, const char *key,
    char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context = create_context(TLS_server_method());
	char copy[PATH_MAX];

	if (context == NULL)
		return fail_context(context, "TLS", detail);
	SSL_CTX_set_alpn_select_cb(context, select_protocol, HTTP HTTP1_0);
	if (SSL_CTX_use_certificate_chain_file(context,
	    protected_path(certificate, copy)) != 1)
		return fail_context(context, certificate, detail);
	if (SSL_CTX_use_PrivateKey_file(context, protected_path(key, copy),
	    SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(context) != 1)
		return fail_context(context, key, detail);
	return context;
}

bool
tls_context_allow_1_2(SSL_CTX *context)
{
	return SSL_CTX_set_cipher_list(context,
	    "ECDHE+AESGCM:ECDHE+CHACHA20") == 1 &&
	    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1;
}

void
tls_context_offer_http2(SSL_CTX *context)
{
	SSL_CTX_set_alpn_select_cb(context, select_protocol,
	    HTTP2 HTTP HTTP1_0);
}

SSL_CTX *
tls_public_context(const char *authority, char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context = create_context(TLS_client_method());
	char copy[PATH_MAX];

	if (context == NULL || SSL_CTX_set_alpn_protos(context,
	    (const unsigned char *)HTTP, sizeof(HTTP) - 1) != 0)
		return fail_context(context, "TLS", detail);
	if ((authority[0] != '\0' ? SSL_CTX_load_verify_file(context,
	    protected_path(authority, copy)) :
	    SSL_CTX_set_default_verify_paths(context)) != 1)
		return fail_context(context, authority[0] != '\0' ? authority :
		    "system CA certificates", detail);
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	return context;
}

/* SNI contexts form a linked list, in which each one owns the next. */
static void
free_next(void *parent, void *next, CRYPTO_EX_DATA *data, int index,
    long argument, void *pointer)
{
	(void)parent;
	(void)data;
	(void)index;
	(void)argument;
	(void)pointer;
	SSL_CTX_free(next);
}

static int next_index = -1;

static void
make_next_index(void)
{
	next_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, free_next);
}

static SSL_CTX *
next_of(const SSL_CTX *context)
{
	return SSL_CTX_get_ex_data(context, next_index);
}

static bool
has_name(const SSL_CTX *context, const char *name)
{
	return X509_check_host(SSL_CTX_get0_certificate(context), name, 0, 0,
	    NULL) == 1;
}

/* If no certificate matches, use the first, which the client may trust. */
static int
on_server_name(SSL *ssl, int *alert, void *first)
{
	const char *name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
	SSL_CTX *context = first;

	(void)alert;
	if (name == NULL)
		return SSL_TLSEXT_ERR_NOACK;
	while (context != NULL && !has_name(context, name))
		context = next_of(context);
	if (context != NULL && context != first)
		SSL_set_SSL_CTX(ssl, context);
	return SSL_TLSEXT_ERR_OK;
}

bool
tls_context_add(SSL_CTX *context, SSL_CTX *other)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	SSL_CTX *last = context;

	(void)pthread_once(&once, make_next_index);
	while (next_index >= 0 && next_of(last) != NULL)
		last = next_of(last);
	if (next_index < 0 ||
	    SSL_CTX_set_ex_data(last, next_index, other) != 1) {
		SSL_CTX_free(other);
		return false;
	}
	SSL_CTX_set_tlsext_servername_callback(context, on_server_name);
	SSL_CTX_set_tlsext_servername_arg(context, context);
	return true;
}

/* This runs before the client's certificate is requested. */
static int
on_link_offered(SSL *ssl, const unsigned char **chosen,
    unsigned char *length, const unsigned char *offered,
    unsigned int offered_bytes, void *ours)
{
	int result = select_protocol(ssl, chosen, length, offered,
	    offered_bytes, ours);

	if (result == SSL_TLSEXT_ERR_OK && *length == JOIN[0])
		SSL_set_verify(ssl, SSL_VERIFY_NONE, NULL);
	return result;
}

/*
 * Check that a valid chain names a node of the cluster.  Accept a certificate
 * that is not valid yet: the CA did sign it, so the only possible cause is
 * clock skew.
 */
static int
on_verified(int valid, X509_STORE_CTX *store)
{
	STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(store);

	if (!valid && X509_STORE_CTX_get_error(store) ==
	    X509_V_ERR_CERT_NOT_YET_VALID) {
		X509_STORE_CTX_set_error(store, X509_V_OK);
		return 1;
	}
	if (!valid || X509_STORE_CTX_get_error_depth(store) > 0 ||
	    identity_is_of(sk_X509_value(chain, 0),
	    sk_X509_value(chain, sk_X509_num(chain) - 1)))
		return valid;
	X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
	return 0;
}

static int known_index = -1;

static void
make_known_index(void)
{
	known_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, NULL);
}

bool
tls_context_know(SSL_CTX *context, const struct tls_known *known)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, make_known_index);
	return known_index >= 0 && SSL_CTX_set_ex_data(context, known_index,
	    (void *)(uintptr_t)known) == 1;
}

/* Check for a pinned key.  The handshake then proves that the peer holds it. */
static bool
is_known(X509_STORE_CTX *store)
{
	const SSL *ssl = X509_STORE_CTX_get_ex_data(store,
	    SSL_get_ex_data_X509_STORE_CTX_idx());
	const struct tls_known *known = ssl == NULL || known_index < 0 ?
	    NULL : SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), known_index);
	struct identity identity;

	if (known == NULL ||
	    identity_read(X509_STORE_CTX_get0_cert(store), &identity) != 0)
		return false;
	pairing_read(X509_STORE_CTX_get0_untrusted(store), &identity);
	return known->knows(known->context, &identity);
}

static int
on_peer_verified(int valid, X509_STORE_CTX *store)
{
	if (on_verified(valid, store) == 1)
		return 1;
	if (!is_known(store))
		return 0;
	X509_STORE_CTX_set_error(store, X509_V_OK);
	return 1;
}

/* Fail the verification and return true if the peer is a router. */
static bool
refuse_router(X509_STORE_CTX *store)
{
	struct identity identity;

	if (identity_read(X509_STORE_CTX_get0_cert(store), &identity) != 0 ||
	    !identity.is_router)
		return false;
	X509_STORE_CTX_set_error(store, X509_V_ERR_INVALID_PURPOSE);
	return true;
}

static int
on_link_verified(int valid, X509_STORE_CTX *store)
{
	return refuse_router(store) ? 0 : on_peer_verified(valid, store);
}

static int
on_join_verified(int valid, X509_STORE_CTX *store)
{
	return refuse_router(store) ? 0 : on_verified(valid, store);
}

/* Trust the CA and send it, since a joining node has only its fingerprint. */
static bool
add_authority(SSL_CTX *context, X509 *authority)
{
	return SSL_CTX_add1_chain_cert(context, authority) == 1 &&
	    X509_STORE_add_cert(SSL_CTX_get_cert_store(context),
	    authority) == 1;
}

static SSL_CTX *
create_mutual_context(const char *directory, const char *name,
    SSL_verify_cb verify, char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context;
	char own[PATH_MAX];
	X509 *authority;

	if (files_certificate(directory, CA_CRT, &authority, detail) != 0)
		return NULL;
	str_setf(own, sizeof(own), "%s/%s", directory, name);
	context = create_context(TLS_method());
	if (context == NULL ||
	    SSL_CTX_use_certificate_chain_file(context, own) != 1 ||
	    SSL_CTX_use_PrivateKey_file(context, own,
	    SSL_FILETYPE_PEM) != 1 || !add_authority(context, authority) ||
	    SSL_CTX_set_alpn_protos(context, (const unsigned char *)LINK,
	    sizeof(LINK) - 1) != 0)
		context = fail_context(context, own, detail);
	else
		SSL_CTX_set_verify(context, SSL_VERIFY_PEER |
		    SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify);
	X509_free(authority);
	return context;
}

/* Append the pairing to the chain, if the router has a key of its own. */
static bool
add_pairing(SSL_CTX *context, const char *directory)
{
	struct identity core;
	EVP_PKEY *router;
	X509 *pairing;
	bool added;

	if (identity_read(SSL_CTX_get0_certificate(context), &core) != 0)
		return true;
	router = pairing_load_key(directory, &core);
	if (router == NULL)
		return true;
	pairing = pairing_create(router, &core);
	added = pairing != NULL &&
	    SSL_CTX_add1_chain_cert(context, pairing) == 1;
	X509_free(pairing);
	EVP_PKEY_free(router);
	return added;
}

SSL_CTX *
tls_link_context(const char *directory, char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context = create_mutual_context(directory, NODE_PEM,
	    on_link_verified, detail);

	if (context == NULL)
		return NULL;
	if (!add_pairing(context, directory))
		return fail_context(context, ROUTER_PEM, detail);
	SSL_CTX_set_alpn_select_cb(context, on_link_offered, LINK JOIN);
	return context;
}

SSL_CTX *
tls_router_context(const char *directory, char detail[TLS_DETAIL_BYTES])
{
	char router[PATH_MAX];
	SSL_CTX *context;

	str_setf(router, sizeof(router), "%s/" ROUTER_PEM, directory);
	context = create_mutual_context(directory, access(router, F_OK) == 0 ?
	    ROUTER_PEM : NODE_PEM, on_peer_verified, detail);
	if (context != NULL)
		SSL_CTX_set_alpn_select_cb(context, select_protocol, LINK);
	return context;
}

/* Verify the server's chain against the CA with the expected fingerprint. */
static int
verify_pinned_authority(X509_STORE_CTX *store, void *fingerprint)
{
	STACK_OF(X509) *shown = X509_STORE_CTX_get0_untrusted(store);
	STACK_OF(X509) *trusted = sk_X509_new_null();
	char found[IDENTITY_FINGERPRINT_BYTES];
	int i, valid = 0;

	for (i = 0; trusted != NULL && i < sk_X509_num(shown); i++) {
		identity_fingerprint(sk_X509_value(shown, i), found);
		if (strcmp(found, fingerprint) == 0)
			(void)sk_X509_push(trusted, sk_X509_value(shown, i));
	}
	if (sk_X509_num(trusted) > 0) {
		X509_STORE_CTX_set0_trusted_stack(store, trusted);
		valid = X509_verify_cert(store) == 1;
	} else {
		X509_STORE_CTX_set_error(store,
		    X509_V_ERR_APPLICATION_VERIFICATION);
	}
	sk_X509_free(trusted);
	return valid;
}

SSL_CTX *
tls_join_context(const char *fingerprint, char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context = create_context(TLS_client_method());

	if (context == NULL || SSL_CTX_set_alpn_protos(context,
	    (const unsigned char *)JOIN, sizeof(JOIN) - 1) != 0)
		return fail_context(context, "TLS", detail);
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, on_join_verified);
	SSL_CTX_set_cert_verify_callback(context, verify_pinned_authority,
	    (void *)fingerprint);
	return context;
}
