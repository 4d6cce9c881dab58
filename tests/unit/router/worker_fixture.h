/* A router's worker on the test's thread, and sockets that act as servers. */
#ifndef DROVER_TESTS_ROUTER_WORKER_FIXTURE_H
#define DROVER_TESTS_ROUTER_WORKER_FIXTURE_H

#include <netinet/in.h>
#include <stdbool.h>

#include "config/config.h"
#include "router/engine/dispatch.h"
#include "router/engine/worker.h"

/* The start of the request that await_request() last received. */
extern char received[1024];

/* Register count backends for the model m, at an address that may be NULL. */
void	make_backends(struct dispatch *dispatch, unsigned int count,
	    const struct sockaddr_in *address, bool loaded);
/* Return a configuration in which backends a and b use key_file. */
struct config *make_config(const char *key_file);
/* Return the worker of a new router, whose backends have loaded the model. */
struct worker *open_worker(const struct config *config, unsigned int backends,
	    const struct sockaddr_in *address);
void	close_worker(struct worker *worker);
/* Bind a socket to a free port on the loopback interface. */
int	bind_loopback(struct sockaddr_in *address, bool listens);
/* Run the loop until a request arrives, and return the server's socket. */
int	await_request(struct worker *worker, int listener);
void	send_text(int server, const char *text);

#endif
