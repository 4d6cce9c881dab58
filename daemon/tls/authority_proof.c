/* Signatures that prove that a node holds the CA's key. */
#include <errno.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "tls/authority.h"
#include "tls/authority_files.h"
#include "tls/base64url.h"

#define SIGNATURE_BYTES	80	/* P-256 signature in DER format */

_Static_assert(BASE64URL_TEXT(SIGNATURE_BYTES) == AUTHORITY_PROOF_BYTES,
    "AUTHORITY_PROOF_BYTES must fit a signature");

int
authority_prove(const char *directory, const char *text,
    char proof[AUTHORITY_PROOF_BYTES], char detail[TLS_DETAIL_BYTES])
{
	unsigned char signature[SIGNATURE_BYTES];
	size_t length = sizeof(signature);
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	EVP_PKEY *key;
	int error = files_key(directory, CA_KEY, &key, detail);

	proof[0] = '\0';
	if (error == 0 && (context == NULL || EVP_DigestSignInit(context,
	    NULL, EVP_sha256(), NULL, key) != 1 ||
	    EVP_DigestSign(context, signature, &length,
	    (const unsigned char *)text, strlen(text)) != 1))
		error = files_complain(directory, CA_KEY, -ENOMEM, NULL,
		    detail);
	if (error == 0)
		base64url_write(signature, length, proof);
	ERR_clear_error();
	EVP_MD_CTX_free(context);
	EVP_PKEY_free(key);
	return error;
}

bool
authority_proves(const char *directory, const char *text, const char *proof)
{
	unsigned char signature[SIGNATURE_BYTES];
	ssize_t length = base64url_read(proof, strlen(proof), signature,
	    sizeof(signature));
	char detail[TLS_DETAIL_BYTES];
	X509 *authority = NULL;
	EVP_MD_CTX *context;
	bool holds;

	if (length <= 0 ||
	    files_certificate(directory, CA_CRT, &authority, detail) != 0)
		return false;
	context = EVP_MD_CTX_new();
	holds = context != NULL && EVP_DigestVerifyInit(context, NULL,
	    EVP_sha256(), NULL, X509_get0_pubkey(authority)) == 1 &&
	    EVP_DigestVerify(context, signature, (size_t)length,
	    (const unsigned char *)text, strlen(text)) == 1;
	ERR_clear_error();
	EVP_MD_CTX_free(context);
	X509_free(authority);
	return holds;
}
