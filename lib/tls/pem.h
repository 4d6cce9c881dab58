/*
 * PEM encoding of keys and certificates, in memory and in files.  Functions
 * return 0 or a negative errno.  -EBADMSG means that the text does not contain
 * the requested object.
 */
#ifndef DROVER_TLS_PEM_H
#define DROVER_TLS_PEM_H

#include <openssl/x509.h>

#include "tls/tls.h"

/* Enough for an EC key, a certificate and the terminating NUL. */
#define PEM_BYTES	4096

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

#define CA_CRT		"ca.crt"
#define CA_KEY		"ca.key"
#define CA_NEXT		"ca.next"
#define NODE_PEM	"node.pem"
#define NODE_KEY_NEW	"node.key.new"
#define ROUTER_PEM	"router.pem"
#define ROUTER_KEY_NEW	"router.key.new"

/*
 * Write "DIRECTORY/NAME: why" to detail and return error.  If why is NULL, use
 * strerror().
 */
int	files_complain(const char *directory, const char *name, int error,
	    const char *why, char detail[TLS_DETAIL_BYTES]);

int	files_text(const char *directory, const char *name,
	    char text[PEM_BYTES], char detail[TLS_DETAIL_BYTES]);
/* On error, these set *certificate or *key to NULL. */
int	files_certificate(const char *directory, const char *name,
	    X509 **certificate, char detail[TLS_DETAIL_BYTES]);
int	files_key(const char *directory, const char *name, EVP_PKEY **key,
	    char detail[TLS_DETAIL_BYTES]);
/* Read a key, or generate and save one if the file does not exist. */
int	files_have_key(const char *directory, const char *name,
	    EVP_PKEY **key, char detail[TLS_DETAIL_BYTES]);
int	files_save(const char *directory, const char *name,
	    const EVP_PKEY *key, const X509 *certificate,
	    char detail[TLS_DETAIL_BYTES]);

#endif
