#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "tls/pairing.h"
#include "tls/tls.h"

/* Initial size of the output buffer.  Larger sizes are slower to allocate. */
#define OUTPUT_BYTES	1024

struct tls {
	SSL		*ssl;
	const char	*input;		/* fed but not yet read */
	size_t		 input_bytes;
	char		*output;
	size_t		 output_begin;	/* first unsent byte */
	size_t		 output_end;
	size_t		 output_room;
	char		 why[96];
};

/* A BIO that uses our buffers, so that an idle session holds none. */
static int
on_read(BIO *bio, char *bytes, size_t capacity, size_t *count)
{
	struct tls *tls = BIO_get_data(bio);

	BIO_clear_retry_flags(bio);
	if (tls->input_bytes == 0) {
		BIO_set_retry_read(bio);
		return 0;
	}
	*count = capacity < tls->input_bytes ? capacity : tls->input_bytes;
	memcpy(bytes, tls->input, *count);
	tls->input += *count;
	tls->input_bytes -= *count;
	return 1;
}

static int
on_write(BIO *bio, const char *bytes, size_t count, size_t *written)
{
	struct tls *tls = BIO_get_data(bio);
	size_t needed = tls->output_end + count;

	BIO_clear_retry_flags(bio);
	if (vec_reserve(&tls->output, &tls->output_room,
	    MAX(needed, OUTPUT_BYTES)) != 0)
		return 0;
	memcpy(tls->output + tls->output_end, bytes, count);
	tls->output_end = needed;
	*written = count;
	return 1;
}

static long
on_control(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return command == BIO_CTRL_FLUSH;
}

/* NULL if the allocation failed. */
static BIO_METHOD *bio_method;

static void
make_bio_method(void)
{
	bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK,
	    "drover");
	if (bio_method == NULL)
		return;
	BIO_meth_set_read_ex(bio_method, on_read);
	BIO_meth_set_write_ex(bio_method, on_write);
	BIO_meth_set_ctrl(bio_method, on_control);
}

const char *
tls_reason(void)
{
	unsigned long error = ERR_peek_error();
	const char *text = ERR_SYSTEM_ERROR(error) ?
	    strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);

	return text != NULL ? text : "connection aborted";
}

static struct tls *
create_session(SSL_CTX *context)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct tls *tls = calloc(1, sizeof(*tls));
	BIO *bio;

	(void)pthread_once(&once, make_bio_method);
	if (tls == NULL || bio_method == NULL)
		goto fail;
	tls->ssl = SSL_new(context);
	bio = tls->ssl == NULL ? NULL : BIO_new(bio_method);
	if (bio == NULL)
		goto fail;
	BIO_set_data(bio, tls);
	BIO_set_init(bio, 1);
	SSL_set_bio(tls->ssl, bio, bio);
	return tls;
fail:
	ERR_clear_error();
	tls_free(tls);
	return NULL;
}

struct tls *
tls_new(SSL_CTX *context)
{
	struct tls *tls = create_session(context);

	if (tls != NULL)
		SSL_set_accept_state(tls->ssl);
	return tls;
}

/* An IP address must not be sent as SNI (RFC 6066, section 3). */
static bool
expect_host(SSL *ssl, const char *host)
{
	X509_VERIFY_PARAM *wanted = SSL_get0_param(ssl);

	if (X509_VERIFY_PARAM_set1_ip_asc(wanted, host) == 1)
		return true;
	ERR_clear_error();
	return SSL_set1_host(ssl, host) == 1 &&
	    SSL_set_tlsext_host_name(ssl, host) == 1;
}

struct tls *
tls_new_client(SSL_CTX *context)
{
	return tls_new_client_of(context, NULL);
}

struct tls *
tls_new_client_of(SSL_CTX *context, const char *host)
{
	struct tls *tls = create_session(context);

	if (tls == NULL)
		return NULL;
	if (host != NULL && !expect_host(tls->ssl, host)) {
		tls_free(tls);
		return NULL;
	}
	SSL_set_connect_state(tls->ssl);
	/* This only queues the ClientHello. */
	(void)SSL_do_handshake(tls->ssl);
	ERR_clear_error();
	return tls;
}

void
tls_free(struct tls *tls)
{
	if (tls == NULL)
		return;
	SSL_free(tls->ssl);
	free(tls->output);
	free(tls);
}

void
tls_feed(struct tls *tls, const void *bytes, size_t count)
{
	assert(tls->input_bytes == 0);
	tls->input = bytes;
	tls->input_bytes = count;
}

static const char *
describe_failure(const SSL *ssl)
{
	long result = SSL_get_verify_result(ssl);

	if (ERR_GET_REASON(ERR_peek_error()) != SSL_R_CERTIFICATE_VERIFY_FAILED)
		return tls_reason();
	return result == X509_V_ERR_APPLICATION_VERIFICATION ?
	    "peer certificate is not for a node of this cluster" :
	    X509_verify_cert_error_string(result);
}

/* End the session, recording the reason and discarding unread input. */
static int
fail_session(struct tls *tls, int error)
{
	if (error == -EPROTO)
		str_clip(tls->why, sizeof(tls->why),
		    describe_failure(tls->ssl));
	ERR_clear_error();
	tls->input_bytes = 0;
	return error;
}

/*
 * SSL_get_error() requires an empty error queue.  Checking first is cheaper
 * than clearing all 16 slots every time.
 */
static inline void
clear_errors(void)
{
	if (ERR_peek_error() != 0)
		ERR_clear_error();
}

ssize_t
tls_read(struct tls *tls, void *bytes, size_t capacity)
{
	size_t count;

	clear_errors();
	if (SSL_read_ex(tls->ssl, bytes, capacity, &count) == 1)
		return (ssize_t)count;
	switch (SSL_get_error(tls->ssl, 0)) {
	case SSL_ERROR_WANT_READ:
		return 0;
	case SSL_ERROR_ZERO_RETURN:
		return fail_session(tls, -EPIPE);
	default:
		return fail_session(tls, -EPROTO);
	}
}

bool
tls_has_more(const struct tls *tls)
{
	return tls->input_bytes > 0 || SSL_has_pending(tls->ssl) == 1;
}

int
tls_write(struct tls *tls, const void *bytes, size_t count)
{
	size_t written;

	clear_errors();
	/* Our BIO accepts either all of the data or none. */
	if (SSL_write_ex(tls->ssl, bytes, count, &written) == 1)
		return 0;
	return fail_session(tls, -EPROTO);
}

void
tls_end(struct tls *tls)
{
	ERR_clear_error();
	tls->input_bytes = 0;
	(void)SSL_shutdown(tls->ssl);
	ERR_clear_error();
}

bool
tls_is_ready(const struct tls *tls)
{
	return SSL_is_init_finished(tls->ssl);
}

bool
tls_is_joining(const struct tls *tls)
{
	const unsigned char *name;
	unsigned int length;

	SSL_get0_alpn_selected(tls->ssl, &name, &length);
	return length == strlen(TLS_PROTOCOL_JOIN) &&
	    memcmp(name, TLS_PROTOCOL_JOIN, length) == 0;
}

int
tls_peer_read(const X509 *certificate, struct tls_peer *peer)
{
	struct tm expires;

	memset(peer, 0, sizeof(*peer));
	if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &expires) != 1)
		return -EINVAL;
	peer->expires_s = timegm(&expires);
	return identity_read(certificate, &peer->identity);
}

int
tls_peer(const struct tls *tls, struct tls_peer *peer)
{
	const X509 *certificate = SSL_get0_peer_certificate(tls->ssl);
	int error;

	memset(peer, 0, sizeof(*peer));
	error = certificate == NULL ? -ENOENT :
	    tls_peer_read(certificate, peer);
	if (error == 0)
		pairing_read(SSL_get_peer_cert_chain(tls->ssl),
		    &peer->identity);
	return error;
}

const char *
tls_why(const struct tls *tls)
{
	return tls->why;
}

size_t
tls_output(const struct tls *tls, const char **bytes)
{
	*bytes = tls->output == NULL ? NULL :
	    tls->output + tls->output_begin;
	return tls->output_end - tls->output_begin;
}

void
tls_output_sent(struct tls *tls, size_t count)
{
	tls->output_begin += count;
	assert(tls->output_begin <= tls->output_end);
	if (tls->output_begin < tls->output_end)
		return;
	free(tls->output);
	tls->output = NULL;
	tls->output_begin = tls->output_end = tls->output_room = 0;
}

char *
tls_output_detach(struct tls *tls, size_t *length)
{
	char *taken = tls->output;

	*length = tls->output_end - tls->output_begin;
	if (*length == 0)
		return NULL;
	memmove(taken, taken + tls->output_begin, *length);
	tls->output = NULL;
	tls->output_begin = tls->output_end = tls->output_room = 0;
	return taken;
}
