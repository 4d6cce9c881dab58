/* The TLS listener of the management API. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <openssl/ssl.h>

#include "api/server.h"
#include "lib/str.h"
#include "tls/certificate.h"
#include "tls/context.h"
#include "tls/listener.h"

static void
on_connection(uv_stream_t *listener, int status)
{
	if (status == 0)
		connection_open(listener->data, listener);
}

void
api_deafen(struct api *api)
{
	listener_end(&api->remote);
}

int
api_listen(struct api *api, const struct api_remote *remote,
    char detail[TLS_DETAIL_BYTES])
{
	int error = api_certificate(api, remote, detail);

	if (error != 0)
		return error;
	error = listener_move(&api->remote, api->loop, remote->listen,
	    on_connection, api);
	if (error != 0)
		snprintf(detail, TLS_DETAIL_BYTES, "api.listen: %.100s: %s",
		    remote->listen, strerror(-error));
	return error;
}

/* Existing connections keep the certificate that they were established with. */
int
api_certificate(struct api *api, const struct api_remote *remote,
    char detail[TLS_DETAIL_BYTES])
{
	char certificate[CERTIFICATE_PATH_BYTES];
	char key[CERTIFICATE_PATH_BYTES];
	SSL_CTX *context;
	int error = 0;

	if (remote->certificate[0] == '\0') {
		error = certificate_own(remote->directory, remote->names,
		    certificate, key, detail);
	} else {
		str_copy(certificate, sizeof(certificate), remote->certificate);
		str_copy(key, sizeof(key), remote->key);
	}
	if (error != 0)
		return error;
	context = tls_context(certificate, key, detail);
	if (context == NULL)
		return -EINVAL;
	SSL_CTX_free(api->tls);
	api->tls = context;
	return 0;
}
