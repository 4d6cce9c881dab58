#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "tls/issue.h"

#define DAY_S	86400

/* Use a random serial number.  Peers may reject a reused one. */
static int
set_serial_number(X509 *certificate)
{
	uint64_t serial;

	if (RAND_bytes((unsigned char *)&serial, sizeof(serial)) != 1)
		return 0;
	return ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate),
	    serial >> 1);
}

int
issue_begin(X509 *certificate, EVP_PKEY *key, int64_t past_s, int64_t life_s)
{
	return X509_set_version(certificate, X509_VERSION_3) == 1 &&
	    set_serial_number(certificate) == 1 &&
	    X509_gmtime_adj(X509_getm_notBefore(certificate),
	    (long)-past_s) != NULL &&
	    X509_time_adj_ex(X509_getm_notAfter(certificate),
	    (int)(life_s / DAY_S), (long)(life_s % DAY_S), NULL) != NULL &&
	    X509_set_pubkey(certificate, key) == 1;
}

int
issue_extend(X509 *certificate, X509 *issuer, int kind, const char *value)
{
	X509_EXTENSION *extension;
	X509V3_CTX context;
	int added;

	X509V3_set_ctx_nodb(&context);
	X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
	extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
	if (extension == NULL)
		return 0;
	added = X509_add_ext(certificate, extension, -1);
	X509_EXTENSION_free(extension);
	return added;
}
