/*
 * A mock llama-server or Ollama whose timing comes from struct engine.  It
 * finds a request's prompt in the replay by the number in CLIENT_ID_MEMBER.
 *
 * mock.c handles the connections and drives the engine.  mock_api.c writes the
 * responses in the formats of llama.cpp 9222 and Ollama 0.24.
 */
#ifndef DROVER_BENCH_REPLAY_MOCK_H
#define DROVER_BENCH_REPLAY_MOCK_H

#include <llhttp.h>

#include "lib/buf.h"
#include "tests/bench/replay/alarm.h"
#include "tests/bench/replay/scene.h"

#define MOCK_SLOTS_MAX	64

struct mock {
	struct replay	*replay;
	struct engine	 engine;
	struct alarm	 alarm;
	uv_tcp_t	 listener;
	LIST_HEAD(, mock_connection) connections;
	uint32_t	 tasks;		/* jobs submitted so far */
	/* The jobs that /slots has shown, which must stay in their slots. */
	const struct mock_connection *slots[MOCK_SLOTS_MAX];
};

struct mock_connection {
	uv_tcp_t	 tcp;
	LIST_ENTRY(mock_connection) entry;
	struct mock	*mock;
	llhttp_t	 parser;
	struct buf	 path, body;
	bool		 keep_alive;
	struct engine_job job;
	bool		 busy;		/* the engine has the job */
	uint32_t	 task;
	struct arrival	*arrival;	/* NULL for a canary */
	bool		 wants_usage;
	double		 first_ms;
};

/* Start one of the scene's servers on the loopback address, or exit. */
void	mock_start(struct mock *mock, struct replay *replay,
	    unsigned int server, int port);
/* Reset all connections and stop listening. */
void	mock_kill(struct mock *mock);

/* Send a copy of the bytes.  This does not call the engine. */
void	mock_send(struct mock_connection *connection, const struct buf *bytes);
/* Pass the connection's job to the engine. */
void	mock_submit(struct mock_connection *connection);

/* Respond to a request, or submit a job.  The path and body end with NUL. */
void	mock_api_request(struct mock_connection *connection);
/* Send the token that the connection's job has just produced. */
void	mock_api_token(struct mock_connection *connection, double now_ms);

#endif
