/*
 * A mock backend with the HTTP API of Ollama or llama-server and no model.  It
 * is driven by timers, handles thousands of streams at once, and can imitate
 * the failures of real servers.
 *
 * mock.c contains the options and connections, generate.c the generation
 * requests, and inform.c all other requests.
 */
#ifndef DROVER_LOAD_MOCK_H
#define DROVER_LOAD_MOCK_H

#include <llhttp.h>
#include <sys/queue.h>
#include <uv.h>

#include "load/answer.h"

#define MOCK_PATH_BYTES	128
#define MOCK_BODY_BYTES	2048	/* the rest is discarded */

/* MANNER(name, help): behaviours.  GET /mock/NAME switches to one. */
#define MANNERS \
	MANNER(good, "as it should") \
	MANNER(crash, "ends at once, with all its connections") \
	MANNER(hang, "generates nothing; whatever else is asked is answered") \
	MANNER(stall, "holds requests until the behaviour changes") \
	MANNER(slow, "each token takes twenty times as long") \
	MANNER(crawl, "each token takes 400 ms, which exceeds any noise") \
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
	MANNER(empty, "lists no models") \
	MANNER(pair, "lists a second model") \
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
	struct clients	 waiting;	/* waiting for a slot */
	const char	*name;
	const char	*model;
	int		 ports;
	bool		 llama_server;
	bool		 logs;
	bool		 on_cpu;	/* the model uses no GPU memory */
	enum manner	 manner;
	uint64_t	 ready_ms;	/* when the model is loaded */
	time_t		 used;		/* start, or latest request */
	unsigned int	 slots;
	unsigned int	 useful;	/* thrash above this; 0: never */
	unsigned int	 running;
	unsigned int	 leaked;
	uint64_t	 requests;
	uint64_t	 tokens;
};

enum client_state {
	CLIENT_READS,
	CLIENT_WAITS,		/* waiting for a slot */
	CLIENT_RUNS,		/* holding a slot */
	CLIENT_HANGS,
	CLIENT_CLOSES
};

struct client {
	uv_tcp_t		 tcp;
	uv_timer_t		 timer;
	struct mock		*mock;
	TAILQ_ENTRY(client)	 entry;
	enum client_state	 state;
	unsigned int		 handles;	/* open libuv handles */
	llhttp_t		 parser;
	bool			 keeps;		/* keep-alive */
	char			 path[MOCK_PATH_BYTES];
	size_t			 path_bytes;
	char			 body[MOCK_BODY_BYTES];
	size_t			 body_bytes;
	struct answer		 answer;
	uint32_t		 next;		/* index of the next part */
	enum manner		 manner;	/* behaviour at arrival */
};

/* Send a copy of the bytes.  A delayed write calls generate_drained(). */
void	client_send(struct client *client, const char *bytes, size_t length);
/* Send a complete JSON response and finish the request. */
void	client_answer(struct client *client, int status, const char *body);
/* Finish the request, so that the next one can be read. */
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
/* Release the request's slot after a disconnect or the end of the response. */
void	generate_stop(struct client *client);

/* Handle a request that is not for generation. */
void	inform(struct client *client);
/* Send 503 and return true if the mock is a llama-server that is loading. */
bool	refuse_loading(struct client *client);

#endif
