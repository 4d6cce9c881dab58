/* A mock API server in a thread on 127.0.0.1, with optional TLS faults. */
#ifndef DROVER_TESTS_TLS_SERVER_H
#define DROVER_TESTS_TLS_SERVER_H

#include <pthread.h>
#include <stdbool.h>

#include <openssl/ssl.h>

struct tls_server_settings {
	const char	*name;		/* in the certificate */
	long		 from_seconds;	/* validity, relative to now */
	long		 until_seconds;
	bool		 plain;		/* does not speak TLS */
	bool		 old;		/* TLS 1.1 at most */
	bool		 mute;		/* closes without responding */
};

struct tls_server {
	struct tls_server_settings settings;
	pthread_t	 thread;
	/* New connections are not served while a test holds this. */
	pthread_mutex_t	 gate;
	SSL_CTX		*context;
	int		 listener;
	int		 port;
	char		 ca[64];	/* path of the certificate */
	char		 head[4096];	/* of the last request */
};

/* Start the server.  If this returns false, do not call tls_server_stop(). */
bool	tls_server_start(struct tls_server *server,
	    const struct tls_server_settings *settings);
void	tls_server_stop(struct tls_server *server);

#endif
