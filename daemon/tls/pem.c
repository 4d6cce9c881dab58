#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "lib/file.h"
#include "tls/pem.h"

int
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

static int
write_all(BIO *pem, const EVP_PKEY *key, const X509 *certificate)
{
	return (key == NULL || PEM_write_bio_PrivateKey(pem, key, NULL, NULL,
	    0, NULL, NULL) == 1) &&
	    (certificate == NULL || PEM_write_bio_X509(pem, certificate) == 1);
}

int
pem_save(const char *path, const EVP_PKEY *key, const X509 *certificate)
{
	/* A secure BIO is wiped when it is freed. */
	BIO *pem = BIO_new(BIO_s_secmem());
	struct file_piece piece;
	int error = -ENOMEM;
	char *bytes;

	if (pem != NULL && write_all(pem, key, certificate)) {
		piece.length = (size_t)BIO_get_mem_data(pem, &bytes);
		piece.bytes = bytes;
		error = file_save(path, key != NULL ? 0600 : 0644, &piece, 1);
	}
	BIO_free(pem);
	ERR_clear_error();
	return error;
}
