/* Internal helpers that read and write the CA's files; see authority.h. */
#ifndef DROVER_TLS_AUTHORITY_FILES_H
#define DROVER_TLS_AUTHORITY_FILES_H

#include "tls/pem.h"
#include "tls/tls.h"

#define CA_CRT		"ca.crt"
#define CA_KEY		"ca.key"
#define CA_NEXT		"ca.next"
#define NODE_PEM	"node.pem"
#define NODE_KEY_NEW	"node.key.new"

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
