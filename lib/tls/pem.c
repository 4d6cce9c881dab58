#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "lib/file.h"
#include "lib/str.h"
#include "tls/pem.h"

/* Read a file.  Returns -EFBIG if it does not fit. */
static int
pem_read(const char *path, char text[PEM_BYTES])
{
	int file = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t length;

	text[0] = '\0';
	if (file == -1)
		return -errno;
	length = file_read_all(file, text, PEM_BYTES);
	close(file);
	if (length == PEM_BYTES)
		length = -EFBIG;
	text[length < 0 ? 0 : length] = '\0';
	return length < 0 ? (int)length : 0;
}

int
pem_no_phrase(char *phrase, int size, int writing, void *context)
{
	(void)phrase;
	(void)size;
	(void)writing;
	(void)context;
	return -1;
}

int
pem_key(const char *text, EVP_PKEY **key)
{
	BIO *pem = BIO_new_mem_buf(text, -1);

	*key = PEM_read_bio_PrivateKey(pem, NULL, pem_no_phrase, NULL);
	BIO_free(pem);
	ERR_clear_error();
	return *key == NULL ? -EBADMSG : 0;
}

int
pem_certificate(const char *text, X509 **certificate)
{
	BIO *pem = BIO_new_mem_buf(text, -1);

	*certificate = PEM_read_bio_X509(pem, NULL, pem_no_phrase, NULL);
	BIO_free(pem);
	ERR_clear_error();
	return *certificate == NULL ? -EBADMSG : 0;
}

int
pem_request(const char *text, X509_REQ **request)
{
	BIO *pem = BIO_new_mem_buf(text, -1);

	*request = PEM_read_bio_X509_REQ(pem, NULL, pem_no_phrase, NULL);
	BIO_free(pem);
	ERR_clear_error();
	return *request == NULL ? -EBADMSG : 0;
}

/* Copy the content of a memory BIO to text, and free the BIO. */
static int
copy_bio_text(BIO *pem, int written, char text[PEM_BYTES])
{
	int length = written != 1 ? -1 : BIO_read(pem, text, PEM_BYTES);

	BIO_free(pem);
	ERR_clear_error();
	if (length <= 0 || length == PEM_BYTES) {
		text[0] = '\0';
		return length == PEM_BYTES ? -EFBIG : -ENOMEM;
	}
	text[length] = '\0';
	return 0;
}

int
pem_certificate_text(const X509 *certificate, char text[PEM_BYTES])
{
	BIO *pem = BIO_new(BIO_s_mem());

	return copy_bio_text(pem, pem == NULL ? 0 :
	    PEM_write_bio_X509(pem, certificate), text);
}

int
pem_request_text(const X509_REQ *request, char text[PEM_BYTES])
{
	BIO *pem = BIO_new(BIO_s_mem());

	return copy_bio_text(pem, pem == NULL ? 0 :
	    PEM_write_bio_X509_REQ(pem, request), text);
}

int
pem_save(const char *path, const EVP_PKEY *key, const X509 *certificate)
{
	/* A secure BIO is wiped when it is freed. */
	BIO *pem = BIO_new(BIO_s_secmem());
	struct file_piece piece;
	int error = -ENOMEM;
	char *bytes;

	if (pem != NULL && (key == NULL || PEM_write_bio_PrivateKey(pem, key,
	    NULL, NULL, 0, NULL, NULL) == 1) &&
	    (certificate == NULL ||
	    PEM_write_bio_X509(pem, certificate) == 1)) {
		piece.length = (size_t)BIO_get_mem_data(pem, &bytes);
		piece.bytes = bytes;
		error = file_save(path, key != NULL ? 0600 : 0644, &piece, 1);
	}
	BIO_free(pem);
	ERR_clear_error();
	return error;
}

/* Internal helpers that read and write the CA's files; see authority.h. */

#define CURVE	"P-256"

int
files_complain(const char *directory, const char *name, int error,
    const char *why, char detail[TLS_DETAIL_BYTES])
{
	str_fmt(detail, TLS_DETAIL_BYTES, "%s/%s: %s", CLIP(directory, 120),
	    name, CLIP(why != NULL ? why : strerror(-error), 90));
	return error;
}

int
files_text(const char *directory, const char *name, char text[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];
	int error;

	str_setf(path, sizeof(path), "%s/%s", directory, name);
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

	str_setf(path, sizeof(path), "%s/%s", directory, name);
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
