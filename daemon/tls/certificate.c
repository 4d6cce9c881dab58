#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509v3.h>

#include "lib/str.h"
#include "tls/certificate.h"
#include "tls/issue.h"
#include "tls/names.h"
#include "tls/pem.h"

#define DAY_S		86400
#define LIFE_S		(3650 * DAY_S)
/* Leaves space for a type prefix on every name. */
#define LIST_BYTES	(4 * NAMES_BYTES)
/* Maximum length of an X.509 common name. */
#define COMMON_BYTES	64

/* Format the subjectAltName list, e.g. "DNS:n1,IP:192.0.2.7". */
static void
format_alt_names(const char *names, char *list, size_t size)
{
	unsigned char address[16];
	char copy[NAMES_BYTES], *rest, *name;
	size_t used;

	used = (size_t)snprintf(list, size,
	    "DNS:localhost,IP:127.0.0.1,IP:0:0:0:0:0:0:0:1");
	str_copy(copy, sizeof(copy), names);
	for (name = strtok_r(copy, " ", &rest); name != NULL && used < size;
	    name = strtok_r(NULL, " ", &rest))
		used += (size_t)snprintf(list + used, size - used, ",%s:%s",
		    inet_pton(AF_INET, name, address) == 1 ||
		    inet_pton(AF_INET6, name, address) == 1 ? "IP" : "DNS",
		    name);
}

static int
fill_certificate(X509 *certificate, EVP_PKEY *key, const char *names)
{
	char list[LIST_BYTES], common[COMMON_BYTES + 1];
	X509_NAME *name = X509_get_subject_name(certificate);

	format_alt_names(names, list, sizeof(list));
	snprintf(common, sizeof(common), "%.*s",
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

	snprintf(certificate, CERTIFICATE_PATH_BYTES, "%s/api.crt", directory);
	snprintf(key, CERTIFICATE_PATH_BYTES, "%s/api.key", directory);
	if (access(certificate, F_OK) != 0 || access(key, F_OK) != 0)
		error = create_certificate(names, certificate, key);
	if (error != 0)
		snprintf(detail, TLS_DETAIL_BYTES, "%.150s: %s", certificate,
		    strerror(-error));
	return error;
}
