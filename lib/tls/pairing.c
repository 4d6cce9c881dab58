#include "tls/pairing.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/evp.h>

#include "tls/certificate.h"
#include "tls/pem.h"

/* Nobody checks the validity period, because a node can be off for any time. */
#define LIFE_S		86400
#define KEY_BITS	256

EVP_PKEY *
pairing_load_key(const char *directory, struct identity *core)
{
	char detail[TLS_DETAIL_BYTES];
	struct identity router;
	EVP_PKEY *key = NULL;
	X509 *certificate;

	core->router_key[0] = '\0';
	if (files_certificate(directory, ROUTER_PEM, &certificate,
	    detail) == 0 && identity_read(certificate, &router) == 0 &&
	    router.is_router && identity_is_same_node(&router, core) &&
	    strcmp(router.key, core->key) != 0 &&
	    files_key(directory, ROUTER_PEM, &key, detail) == 0)
		memcpy(core->router_key, router.key, sizeof(core->router_key));
	X509_free(certificate);
	return key;
}

X509 *
pairing_create(EVP_PKEY *router, const struct identity *core)
{
	X509 *pairing = X509_new();

	if (pairing != NULL && issue_begin(pairing, router, 0, LIFE_S) == 1 &&
	    X509_NAME_add_entry_by_NID(X509_get_subject_name(pairing),
	    NID_commonName, MBSTRING_UTF8, (const unsigned char *)core->key,
	    -1, -1, 0) == 1 &&
	    X509_set_issuer_name(pairing,
	    X509_get_subject_name(pairing)) == 1 &&
	    X509_sign(pairing, router, EVP_sha256()) > 0)
		return pairing;
	X509_free(pairing);
	return NULL;
}

static bool
is_pairing_for(X509 *pairing, const struct identity *core)
{
	char name[IDENTITY_FINGERPRINT_BYTES + 1];
	EVP_PKEY *router = X509_get0_pubkey(pairing);

	/* Check the type of the key, because some take seconds to verify. */
	return X509_NAME_get_text_by_NID(X509_get_subject_name(pairing),
	    NID_commonName, name, sizeof(name)) ==
	    IDENTITY_FINGERPRINT_BYTES - 1 && strcmp(name, core->key) == 0 &&
	    router != NULL && EVP_PKEY_get_base_id(router) == EVP_PKEY_EC &&
	    EVP_PKEY_get_bits(router) == KEY_BITS &&
	    X509_verify(pairing, router) == 1;
}

void
pairing_read(const STACK_OF(X509) *chain, struct identity *core)
{
	int count = sk_X509_num(chain);
	X509 *last = count > 0 ? sk_X509_value(chain, count - 1) : NULL;

	core->router_key[0] = '\0';
	if (last != NULL && !core->is_router && is_pairing_for(last, core))
		identity_key(X509_get_X509_PUBKEY(last), core->router_key);
	if (strcmp(core->router_key, core->key) == 0)
		core->router_key[0] = '\0';
	ERR_clear_error();
}
