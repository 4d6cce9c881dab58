/*
 * A mock HTTP server that runs on the test's event loop.  The test scripts the
 * response for each path, and can make it misbehave.
 */
#ifndef DROVER_TESTS_MOCK_SERVER_H
#define DROVER_TESTS_MOCK_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

enum mock_manner {
	MOCK_ANSWER,	/* send, and keep the connection open */
	MOCK_CLOSE,	/* send, then close the connection */
	MOCK_RESET,	/* send, then reset the connection */
	MOCK_SILENT,	/* wait until the path is scripted again */
	MOCK_DRIP,	/* send one byte every 5 ms */
	MOCK_FLOOD	/* repeat the bytes forever */
};

struct mock_server;

/*
 * Listen on "127.0.0.1" or "::1"; port 0 picks one.  Returns NULL on failure.
 */
struct mock_server *mock_open(uv_loop_t *loop, const char *address,
	    int port);
/* Close the server.  The loop must run afterwards to free its memory. */
void	mock_close(struct mock_server *mock);
/* Close all connections, but keep listening. */
void	mock_drop(struct mock_server *mock);

/* Return "http://ADDRESS:PORT". */
const char *mock_url(const struct mock_server *mock);
int	mock_port(const struct mock_server *mock);

/* Script a JSON response.  Paths without a script return 404. */
void	mock_json(struct mock_server *mock, const char *path, int status,
	    const char *body);
/* Script a raw response.  The bytes are copied. */
void	mock_script(struct mock_server *mock, const char *path,
	    enum mock_manner manner, const char *bytes, size_t length);

size_t	mock_asked(const struct mock_server *mock, const char *path);
size_t	mock_connections(const struct mock_server *mock);
/* Return the last request, including its headers. */
const char *mock_request(const struct mock_server *mock);
/* Return the last POST request with its headers, or "" if there was none. */
const char *mock_posted(const struct mock_server *mock);

#endif
