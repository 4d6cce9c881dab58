/*
 * Both ends of a TLS session in memory.  The output of each is fed to the
 * other until both are idle.
 */
#ifndef DROVER_TESTS_TLS_PAIR_H
#define DROVER_TESTS_TLS_PAIR_H

#include "tls/tls.h"

struct pair_end {
	struct tls	*tls;
	int		 error;		/* from tls_read(); 0 if open */
	char		 heard[256];	/* received plaintext, terminated */
	size_t		 length;
};

struct pair {
	struct pair_end	server;
	struct pair_end	client;
};

/* Open both ends and run the handshake. */
void	pair_open(struct pair *pair, SSL_CTX *server, SSL_CTX *client);
void	pair_run(struct pair *pair);
void	pair_say(struct pair *pair, struct pair_end *end, const char *text);
void	pair_close(struct pair *pair);

#endif
