#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "lib/str.h"
#include "tls/alt_names.h"
#include "tls/certificate.h"
#include "tls/pem.h"

#define DAY_S		86400
#define LIFE_S		(3650 * DAY_S)
/* Leaves space for a type prefix on every name. */
#define LIST_BYTES	(4 * NAMES_BYTES)
/* Maximum length of an X.509 common name. */
#define COMMON_BYTES	64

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

/* Format the subjectAltName list, e.g. "DNS:n1,IP:192.0.2.7". */
static void
format_alt_names(const char *names, char *list, size_t size)
{
	unsigned char address[16];
	char copy[NAMES_BYTES], *rest, *name;

	str_set(list, size, "DNS:localhost,IP:127.0.0.1,IP:0:0:0:0:0:0:0:1");
	str_set(copy, sizeof(copy), names);
	for (name = strtok_r(copy, " ", &rest); name != NULL;
	    name = strtok_r(NULL, " ", &rest))
		if (str_extend(list, size, ",%s:%s",
		    inet_pton(AF_INET, name, address) == 1 ||
		    inet_pton(AF_INET6, name, address) == 1 ? "IP" : "DNS",
		    name) != 0)
			break;
}

static int
fill_certificate(X509 *certificate, EVP_PKEY *key, const char *names)
{
	char list[LIST_BYTES], common[COMMON_BYTES + 1];
	X509_NAME *name = X509_get_subject_name(certificate);

	format_alt_names(names, list, sizeof(list));
	str_fmt(common, sizeof(common), "%.*s",
	    (int)strcspn(names, " "), names);
	return issue_begin(certificate, key, DAY_S, LIFE_S) == 1 &&
	    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
	    (const unsigned char *)common, -1, -1, 0) == 1 &&
	    X509_set_issuer_name(certificate, name) == 1 &&
	    issue_extend(certificate, certificate, NID_basic_constraints,
	    "critical,CA:FALSE") == 1 &&
	    issue_extend(certificate, certificate, NID_subject_alt_name,
	    list) == 1 &&
	    issue_extend(certificate, certificate, NID_ext_key_usage,
	    "serverAuth") == 1;
}

static int
create_certificate(const char *names, const char *certificate_path,
    const char *key_path)
{
	EVP_PKEY *key = EVP_EC_gen("P-256");
	X509 *certificate = X509_new();
	int error = -ENOMEM;

	if (key != NULL && certificate != NULL &&
	    fill_certificate(certificate, key, names) &&
	    X509_sign(certificate, key, EVP_sha256()) > 0)
		error = 0;
	/* Save the key first, so that a certificate never exists without it. */
	if (error == 0)
		error = pem_save(key_path, key, NULL);
	if (error == 0)
		error = pem_save(certificate_path, NULL, certificate);
	ERR_clear_error();
	X509_free(certificate);
	EVP_PKEY_free(key);
	return error;
}

int
certificate_own(const char *directory, const char *names,
    char certificate[CERTIFICATE_PATH_BYTES],
    char key[CERTIFICATE_PATH_BYTES], char detail[TLS_DETAIL_BYTES])
{
	int error = 0;

	str_setf(certificate, CERTIFICATE_PATH_BYTES, "%s/api.crt", directory);
	str_setf(key, CERTIFICATE_PATH_BYTES, "%s/api.key", directory);
	if (access(certificate, F_OK) != 0 || access(key, F_OK) != 0)
		error = create_certificate(names, certificate, key);
	if (error != 0)
		str_fmt(detail, TLS_DETAIL_BYTES, "%s: %s",
		    CLIP(certificate, 150), strerror(-error));
	return error;
}
