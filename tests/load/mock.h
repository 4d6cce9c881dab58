/*
 * A mock backend: the HTTP interface of Ollama or of llama-server without
 * a model behind it, driven by timers, for thousands of streams at once, and
 * able to go wrong in the ways that real ones do.
 *
 * mock.c has the program and its connections, generate.c the generations,
 * inform.c everything else that it is asked.
 */
#ifndef DROVER_LOAD_MOCK_H
#define DROVER_LOAD_MOCK_H

#include <llhttp.h>
#include <sys/queue.h>
#include <uv.h>

#include "load/answer.h"

#define MOCK_PATH_BYTES	128
#define MOCK_BODY_BYTES	2048	/* kept of a request; the rest is read */

/* MANNER(name, help): GET /mock/NAME makes it behave so from now on. */
#define MANNERS \
	MANNER(good, "as it should") \
	MANNER(crash, "ends at once, with all its connections") \
	MANNER(hang, "generates nothing; whatever else is asked is answered") \
	MANNER(slow, "each token takes twenty times as long") \
	MANNER(hurry, "sends long responses without delay, even running ones") \
	MANNER(fail, "status 500") \
	MANNER(busy, "status 503, as Ollama when its queue is full") \
	MANNER(limit, "status 429") \
	MANNER(garbage, "bytes that are no HTTP") \
	MANNER(early, "ends the connection before it answers") \
	MANNER(broken, "ends the connection in the middle of the answer") \
	MANNER(less, "half of the answer, as if it were all") \
	MANNER(wrong, "another byte in the middle of the answer") \
	MANNER(twice, "the end of a stream twice") \
	MANNER(novel, "sends the tokens of /api/generate in an unknown field") \
	MANNER(ping, "sends keep-alive comments instead of tokens") \
	MANNER(load, "loads its model first, for three seconds") \
	MANNER(leak, "each request takes a slot and never gives it back")

enum manner {
#define MANNER(name, help)	MANNER_##name,
	MANNERS
#undef MANNER
	MANNER_COUNT
};

TAILQ_HEAD(clients, client);

struct mock {
	uv_loop_t	 loop;
	struct clients	 waiting;	/* for a slot */
	const char	*name;
	const char	*model;
	int		 ports;
	bool		 llama_server;
	bool		 logs;
	enum manner	 manner;
	uint64_t	 ready_ms;	/* when its model is loaded */
	unsigned int	 slots;
	unsigned int	 useful;	/* more at once thrash; 0: any */
	unsigned int	 running;
	unsigned int	 leaked;
	uint64_t	 requests;
	uint64_t	 tokens;
};

enum client_state {
	CLIENT_READS,
	CLIENT_WAITS,		/* for a slot */
	CLIENT_RUNS,		/* has one */
	CLIENT_HANGS,
	CLIENT_CLOSES
};

struct client {
	uv_tcp_t		 tcp;
	uv_timer_t		 timer;
	struct mock		*mock;
	TAILQ_ENTRY(client)	 entry;
	enum client_state	 state;
	unsigned int		 handles;	/* open */
	llhttp_t		 parser;
	bool			 keeps;		/* the connection */
	char			 path[MOCK_PATH_BYTES];
	size_t			 path_bytes;
	char			 body[MOCK_BODY_BYTES];
	size_t			 body_bytes;
	struct answer		 answer;
	uint32_t		 next;		/* part of the answer */
	enum manner		 manner;	/* when it was asked */
};

/* Bytes are copied; when they are gone generate_drained() is called. */
void	client_send(struct client *client, const char *bytes, size_t length);
/* A whole answer of JSON, and on to the next request. */
void	client_answer(struct client *client, int status, const char *body);
/* The answer is out: the next request may come. */
void	client_done(struct client *client);
void	client_close(struct client *client);
/*
 * Write "TIME WHAT ID PATH ARRIVED" to standard output if logging is enabled.
 * ARRIVED is when the kernel received the request, at most 20 ms late, even if
 * this process was stalled.  Both times are monotonic, in microseconds.
 */
void	mock_log(const struct client *client, const char *what);

void	generate(struct client *client);
void	generate_drained(struct client *client);
/* The client is gone, or the answer is over. */
void	generate_stop(struct client *client);

/* Whatever is not generated. */
void	inform(struct client *client);
/* llama-server answers nothing else while it loads its model. */
bool	refuse_loading(struct client *client);

#endif
