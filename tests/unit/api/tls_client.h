/*
 * A non-blocking TLS client, and helpers that make the API fixture listen for
 * TLS connections.
 */
#ifndef DROVER_TESTS_API_TLS_CLIENT_H
#define DROVER_TESTS_API_TLS_CLIENT_H

#include <stdbool.h>
#include <stddef.h>

#include <openssl/ssl.h>

#include "fixture.h"

struct tls_client {
	SSL_CTX	*context;
	SSL	*ssl;
	int	 descriptor;
	char	*text;		/* received data, NUL-terminated */
	size_t	 length;
	size_t	 room;
	bool	 ended;		/* closed, cleanly or not */
	bool	 orderly;
};

/* Make the fixture listen on 127.0.0.1.  Returns the port. */
int	tls_listen(struct fixture *fixture);
/* Reload the certificate. */
int	tls_renew(struct fixture *fixture);
/* Remove the generated certificate and key files. */
void	tls_forget(const struct fixture *fixture);

/* Open a non-blocking TCP connection to the port, without TLS. */
int	tls_dial(int port);
/*
 * Connect to the port.  The handshake advances with each tls_heard().  ca is
 * the file of trusted certificates, or NULL to skip verification.
 */
void	tls_open(struct tls_client *client, int port, const char *ca);
void	tls_close(struct tls_client *client);
bool	tls_ready(struct tls_client *client);
/* Send text.  The handshake must be complete. */
void	tls_say(struct tls_client *client, const char *text);
/* Read the available input, and count the occurrences of "text" so far. */
size_t	tls_heard(struct tls_client *client, const char *text);
bool	tls_ended(struct tls_client *client);

#endif
