/*
 * Fixture for the API tests: a core.seg with one node and three events, and an
 * API server on the test's event loop.  Clients are non-blocking sockets.
 */
#ifndef DROVER_TESTS_API_FIXTURE_H
#define DROVER_TESTS_API_FIXTURE_H

#include <stdbool.h>
#include <stddef.h>
#include <uv.h>

#include "core/api/api.h"
#include "core/api/passed.h"
#include "core/publish/publish.h"

struct fixture {
	uv_loop_t		 loop;
	uv_timer_t		 tick;	/* keeps the loop from blocking */
	struct api		*api;
	struct publisher	 publisher;
	struct config		*config;
	struct cluster_state		*shared; /* see fixture_account() */
	struct state		*state;
	int64_t			 now_ms; /* cluster time */
	/* Number of proposals so far, followed by details of the last one. */
	unsigned int		 proposed;
	char			 actor[65];
	char			 origin[65];
	char			 request[65];
	enum role		 role;
	int64_t			 index;	/* of proposals; 0 rejects them */
	struct rules_result	 refusal;	/* replaces STALE_FACTS */
	/* The leader, to which this node forwards requests. */
	struct fixture		*leader;	/* NULL if we are the leader */
	bool			 plain;	/* is a non-member node */
	const char		*stranger; /* name of an untrusted node */
	const char		*named;	/* our name; NULL means n3 */
	enum reply		 unreachable; /* forwarding error, or 0 */
	unsigned int		 passed; /* requests forwarded */
	unsigned int		 guessed; /* token guessing alerts */
	unsigned int		 reloads; /* number of reloads */
	struct api_reload	 reload;
	char			 directory[64];
	char			 socket[96];
	char			 segment[96];
};

struct client {
	int	 descriptor;
	char	*text;		/* received data, NUL-terminated */
	size_t	 length;
	size_t	 room;
	bool	 ended;
};

/* Start the fixture.  If limits is NULL, the defaults are used. */
void	fixture_open(struct fixture *fixture,
	    const struct api_limits *limits);
/* Add a node to the shared state, as fixture_open() does. */
void	fixture_register(struct fixture *fixture);
/* Stop the API, run the loop until all handles are closed, and clean up. */
void	fixture_close(struct fixture *fixture);
/* Execute and free an encoded request from n3.  Returns the reply code. */
int	fixture_perform(struct fixture *fixture, void *bytes, size_t length);
/* Execute a request that n3 forwards for a caller.  Returns the reply code. */
int	fixture_passed(struct fixture *fixture, struct api_request *request,
	    const char *target, const struct peer *caller);
void	fixture_event(struct fixture *fixture, const char *text);
/* Replace the segment with a new one that has a node of this name. */
void	fixture_renew(struct fixture *fixture, const char *node);

/* Create an account with this role and the token "drover-NAME-secret". */
void	fixture_account(struct fixture *fixture, const char *name,
	    enum role role, int64_t expires_ms);

void	client_open(struct client *client, const struct fixture *fixture);
void	client_close(struct client *client);
/* Send as much as possible without blocking.  Returns the bytes sent. */
size_t	client_send(struct client *client, const char *bytes,
	    size_t length);
void	client_say(struct client *client, const char *text);
/* Read the available input, and count the occurrences of "text" so far. */
size_t	client_heard(struct client *client, const char *text);
bool	client_ended(struct client *client);

#endif
