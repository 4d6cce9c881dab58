#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include "tls/authority_files.h"

#define CURVE	"P-256"

int
files_complain(const char *directory, const char *name, int error,
    const char *why, char detail[TLS_DETAIL_BYTES])
{
	snprintf(detail, TLS_DETAIL_BYTES, "%.120s/%s: %.90s", directory,
	    name, why != NULL ? why : strerror(-error));
	return error;
}

int
files_text(const char *directory, const char *name, char text[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];
	int error;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	error = pem_read(path, text);
	return error == 0 ? 0 : files_complain(directory, name, error, NULL,
	    detail);
}

int
files_certificate(const char *directory, const char *name, X509 **certificate,
    char detail[TLS_DETAIL_BYTES])
{
	char text[PEM_BYTES];
	int error = files_text(directory, name, text, detail);

	*certificate = NULL;
	if (error == 0 && pem_certificate(text, certificate) != 0)
		error = files_complain(directory, name, -EBADMSG,
		    "no certificate found", detail);
	OPENSSL_cleanse(text, sizeof(text));
	return error;
}

int
files_key(const char *directory, const char *name, EVP_PKEY **key,
    char detail[TLS_DETAIL_BYTES])
{
	char text[PEM_BYTES];
	int error = files_text(directory, name, text, detail);

	*key = NULL;
	if (error == 0 && pem_key(text, key) != 0)
		error = files_complain(directory, name, -EBADMSG,
		    "no private key found", detail);
	OPENSSL_cleanse(text, sizeof(text));
	return error;
}

int
files_save(const char *directory, const char *name, const EVP_PKEY *key,
    const X509 *certificate, char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];
	int error;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	error = pem_save(path, key, certificate);
	return error == 0 ? 0 : files_complain(directory, name, error, NULL,
	    detail);
}

int
files_have_key(const char *directory, const char *name, EVP_PKEY **key,
    char detail[TLS_DETAIL_BYTES])
{
	int error = files_key(directory, name, key, detail);

	if (error != -ENOENT)
		return error;
	*key = EVP_EC_gen(CURVE);
	if (*key == NULL)
		return files_complain(directory, name, -ENOMEM, NULL, detail);
	return files_save(directory, name, *key, NULL, detail);
}
