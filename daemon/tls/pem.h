/*
 * PEM encoding of keys and certificates, in memory and in files.  Functions
 * return 0 or a negative errno.  -EBADMSG means that the text does not contain
 * the requested object.
 */
#ifndef DROVER_TLS_PEM_H
#define DROVER_TLS_PEM_H

#include <openssl/x509.h>

/* Enough for an EC key, a certificate and the terminating NUL. */
#define PEM_BYTES	4096

/* Read a file.  Returns -EFBIG if it does not fit. */
int	pem_read(const char *path, char text[PEM_BYTES]);

/* Parse the first object of a type.  The caller frees it through OpenSSL. */
int	pem_key(const char *text, EVP_PKEY **key);
int	pem_certificate(const char *text, X509 **certificate);
int	pem_request(const char *text, X509_REQ **request);

int	pem_certificate_text(const X509 *certificate, char text[PEM_BYTES]);
int	pem_request_text(const X509_REQ *request, char text[PEM_BYTES]);

/*
 * Atomically replace path with the key followed by the certificate.  Either
 * may be NULL.  A file that contains a key is readable only by its owner.
 */
int	pem_save(const char *path, const EVP_PKEY *key,
	    const X509 *certificate);

/* An OpenSSL passphrase callback that fails instead of prompting. */
int	pem_no_phrase(char *phrase, int size, int writing, void *context);

#endif
