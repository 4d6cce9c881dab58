/* Check that a stream delivers data to a slow reader intact and in order. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <openssl/ssl.h>

#include "../scratch.h"
#include "../suite.h"
#include "nodes.h"
#include "tls/stream.h"

#define TOTAL	((size_t)3 << 20)

static struct {
	struct stream		 writer, reader;	/* must be first */
	struct stream_scratch	 scratch;
	uv_loop_t		 loop;
	size_t			 passed, seen;
	unsigned int		 random, sent, ready, closed;
	bool			 sound;
} scene;

static char
byte_at(size_t place)
{
	return (char)(place * 131 >> 4 ^ place);
}

/* Send parts of random size, including empty ones, until the stream is full. */
static void
pass(void)
{
	char bytes[3][9000];
	uv_buf_t parts[3];
	size_t i, part;
	int result = 1;

	while (result == 1 && scene.passed < TOTAL) {
		for (part = 0; part < 3; part++) {
			scene.random = scene.random * 1103515245 + 12345;
			parts[part] = uv_buf_init(bytes[part],
			    (scene.random >> 16) % sizeof(bytes[part]));
			for (i = 0; i < parts[part].len; i++)
				bytes[part][i] = byte_at(scene.passed++);
		}
		result = stream_pass(&scene.writer, parts, 3);
	}
	CU_ASSERT_FATAL(result >= 0);
	/* A write to a full stream must be buffered as well. */
	if (result == 0) {
		bytes[0][0] = byte_at(scene.passed++);
		parts[0] = uv_buf_init(bytes[0], 1);
		CU_ASSERT_EQUAL(stream_pass(&scene.writer, parts, 1), 0);
		CU_ASSERT(stream_kept(&scene.writer) > 0);
	}
}

static void
on_ready(struct stream *stream)
{
	(void)stream;
	if (++scene.ready == 2)
		pass();
}

static void
on_came(struct stream *stream, const char *bytes, size_t count)
{
	size_t i;

	CU_ASSERT_PTR_EQUAL(stream, &scene.reader);
	for (i = 0; i < count; i++)
		scene.sound &= bytes[i] == byte_at(scene.seen++);
	if (scene.seen == scene.passed && scene.passed >= TOTAL) {
		stream_close(&scene.writer);
		stream_close(&scene.reader);
	}
}

static void
on_sent(struct stream *stream)
{
	CU_ASSERT_PTR_EQUAL(stream, &scene.writer);
	CU_ASSERT_EQUAL(stream_kept(stream), 0);
	scene.sent++;
	pass();
}

static void
on_ended(struct stream *stream)
{
	(void)stream;
}

static void
on_failed(struct stream *stream, const char *why)
{
	(void)stream;
	CU_ASSERT_STRING_EQUAL_FATAL(why, "");
}

static void
on_closed(struct stream *stream)
{
	(void)stream;
	scene.closed++;
}

static const struct stream_events events = {
	.ready = on_ready,
	.received = on_came,
	.ended = on_ended,
	.sent = on_sent,
	.failed = on_failed,
	.closed = on_closed,
};

static void
run(SSL_CTX *context)
{
	int pair[2];

	memset(&scene, 0, sizeof(scene));
	signal(SIGPIPE, SIG_IGN);
	scene.sound = true;
	uv_loop_init(&scene.loop);
	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK,
	    0, pair), 0);
	stream_init(&scene.writer, &scene.loop, UV_NAMED_PIPE, &events,
	    &scene.scratch);
	stream_init(&scene.reader, &scene.loop, UV_NAMED_PIPE, &events,
	    &scene.scratch);
	uv_pipe_open(&scene.writer.uv.pipe, pair[0]);
	uv_pipe_open(&scene.reader.uv.pipe, pair[1]);
	if (context != NULL) {
		CU_ASSERT_EQUAL(stream_secure(&scene.reader,
		    tls_new(context)), 0);
		CU_ASSERT_EQUAL(stream_secure(&scene.writer,
		    tls_new_client(context)), 0);
		stream_watch(&scene.writer, STREAM_READ_BYTES);
	} else
		pass();
	stream_watch(&scene.reader, 5000);
	uv_run(&scene.loop, UV_RUN_DEFAULT);
	CU_ASSERT(scene.sound);
	CU_ASSERT(scene.passed >= TOTAL);
	CU_ASSERT_EQUAL(scene.seen, scene.passed);
	CU_ASSERT(scene.sent > 1);
	CU_ASSERT_EQUAL(scene.closed, 2);
	CU_ASSERT_EQUAL(uv_loop_close(&scene.loop), 0);
}

static void
plain_bytes_arrive_in_order(void)
{
	run(NULL);
}

static void
encrypted_bytes_arrive_in_order(void)
{
	static const struct identity n1 = { "prod", "n1", 5, "", "", false };
	char directory[SCRATCH_BYTES];
	SSL_CTX *context;

	scratch_make(directory, "drover-stream");
	nodes_authority(directory, "prod");
	nodes_add(directory, directory, &n1, NODES_LIFE_S);
	context = nodes_context(directory);
	run(context);
	SSL_CTX_free(context);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "plain bytes arrive in order", plain_bytes_arrive_in_order },
	{ "encrypted bytes arrive in order", encrypted_bytes_arrive_in_order },
};

SUITE_MAIN("tls-stream", tests)
