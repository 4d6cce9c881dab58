/* Internal definitions shared by the files of the API module. */
#ifndef DROVER_API_SERVER_H
#define DROVER_API_SERVER_H

#include <sys/types.h>
#include <sys/un.h>

#include <stdbool.h>
#include <stddef.h>

#include <uv.h>

#include "api/view.h"
#include "core/api/api.h"
#include "core/api/exchange.h"
#include "core/api/jobs.h"
#include "core/api/peer.h"
#include "core/api/request.h"
#include "http/httpd.h"
#include "rules/reply.h"

#define API_SUN_BYTES	sizeof(((struct sockaddr_un *)0)->sun_path)

struct api_connection {
	struct httpd_connection	 http;		/* must be first */
	struct api		*api;
	struct api_exchange	*exchange;	/* set once the head is read */
	struct peer		 peer;
	/* Consecutive pipelined requests served. */
	unsigned int		 in_a_row;
	bool			 inner; /* the connection is from the router */
	bool			 counted; /* included in connection_count */
	bool			 refused;	/* included in refusal_count */
};

/* The source of connections: a local user or a remote address. */
struct api_origin {
	uid_t		uid;
	unsigned char	address[PEER_ADDRESS_BYTES];
	unsigned int	connections;
	unsigned int	guesses;	/* invalid tokens since guess_ms */
	/* Start of the counting period, in loop time. */
	uint64_t	guess_ms;
};

/* Rate limits for security events. */
#define NOTICE_SPAN_MS	60000
#define NOTICES_MAX	16
/* The notice kind for refused joins, numbered after enum api_notice. */
#define NOTICE_JOIN	API_NOTICES
#define NOTICE_KINDS	(API_NOTICES + 1)
struct notice {
	char		who[140]; /* the caller, or "" if the slot is free */
	uint64_t	reported_ms;	/* when it was reported, in loop time */
};

struct api {
	uv_pipe_t		 listener;
	uv_pipe_t		 inner;		/* listener for the router */
	uv_tcp_t		*remote;	/* TLS listener */
	uv_timer_t		 poll; /* runs while requests wait for events */
	SSL_CTX			*tls;		/* NULL if TLS is not in use */
	struct httpd		 http;
	uv_loop_t		*loop;
	struct api_provider	 provider;
	struct api_limits	 limits;
	struct api_view		 view;
	/* Requests waiting for events. */
	struct api_exchange		*waiters;
	/* Only the first job of each queue is running. */
	struct api_job		*jobs[API_QUEUES];
	struct api_origin	*origins;
	size_t			 origin_count;
	size_t			 origin_room;
	unsigned int		 connection_count;
	unsigned int		 remote_count;	/* TLS connections */
	unsigned int		 handshakes;	/* handshakes in progress */
	unsigned int		 refusal_count;
	/* Pending requests from other nodes. */
	unsigned int		 performed_count;
	gid_t			 group;
	unsigned int		 handles;	/* reference count */
	bool			 stopping;
	struct notice		 notices[NOTICE_KINDS][NOTICES_MAX];
	struct api_session	*sessions; /* sessions created by auth/login */
	size_t			 session_count;
	char			 path[API_SUN_BYTES];
	char			 inner_path[API_SUN_BYTES];
	/* Path of the access log, or "". */
	char			 access_log[API_PATH_BYTES + 16];
	char			 state_directory[API_PATH_BYTES];
	struct stream_scratch	 scratch;
};

/* Drop a reference to the API, and free it with the last one (server.c). */
void	api_handle_closed(struct api *api);

/* Count the connection, or return false if it exceeds a limit (admit.c). */
bool	admit(struct api_connection *connection);
/* Release a connection that admit() counted. */
void	admit_gone(struct api_connection *connection);
/* Count an invalid token.  Returns true if the response must be delayed. */
bool	admit_guess(struct api *api, const struct peer *peer);
/*
 * Return true unless join requests from origin are throttled. origin is
 * "ADDRESS:PORT", followed by a node name if it was forwarded.
 */
bool	admit_joining(struct api *api, const char *origin);
/* Record a join request with an invalid token. */
void	admit_intruder(struct api *api, const char *origin);
/* Return true if a refused join from origin should be logged. */
bool	admit_record(struct api *api, const char *origin);

/*
 * Return true unless, within NOTICE_SPAN_MS, this kind of notice was reported
 * for the caller "who" or for NOTICES_MAX other callers (notice.c).
 */
bool	notice_is_due(struct api *api, unsigned int kind, const char *who);
/* Report that the caller received a backup or the CA key. */
void	notice_given(struct api_exchange *exchange, enum api_notice notice);
/*
 * Report that the caller's role was insufficient.  For an action, the leader
 * also proposes the entry, so that the refusal is audited.
 */
void	notice_refused(struct api_exchange *exchange);
void	api_ignore_outcome(void *context, const struct api_outcome *outcome);

/* Connection handling (connection.c). */
extern const struct httpd_events connection_events;
void	connection_open(struct api *api, uv_stream_t *listener);
void	connection_close(struct api_connection *connection);
/*
 * Send a response and take ownership of body.  "allow" lists the allowed
 * methods, or is "".
 */
void	connection_respond(struct api_connection *connection,
	    const struct reply_row *row, const char *type, const char *allow,
	    void *body, size_t length);
/*
 * Call the current exchange's hurry callback after ms, or earlier if the
 * client stops waiting.
 */
void	connection_pause(struct api_connection *connection, uint64_t ms,
	    void (*hurry)(struct api_exchange *exchange));

/*
 * Build a response body in allocated memory, or return NULL (exchange.c).
 * Takes ownership of body.  "more" may be NULL.
 */
char	*exchange_body(enum reply reply, const char *detail, json_t *body,
	    const struct json_writer *more, size_t *length);
void	exchange_free(struct api_exchange *exchange);

/* serve.c: route, authenticate, authorize and forward complete requests. */

/* Serve a request. exchange->peer holds the connection's peer; see peer.h. */
void	serve(struct api_exchange *exchange);
/* Serve a request after connection_pause(), or free it if its client left. */
void	serve_again(struct api_exchange *exchange);
/*
 * Continue serving a request after authentication.  If "reply" is REPLY_OK,
 * exchange->peer is the caller.  Otherwise "reply" and "detail" give the reason
 * for the failure.
 */
void	serve_caller(struct api_exchange *exchange, enum reply reply,
	    const char *detail);

/*
 * session.c: login sessions for browsers, which should not store account
 * tokens.  A session secret stands in for its token on the issuing node for
 * API_SESSION_S.  It has only the token's current rights, and ends when the
 * process exits.
 */
/*
 * Before authentication, replace a session secret with its token, or for
 * auth/login read the token from the body.  Returns false after refusing the
 * request.
 */
bool	session_resolve(struct api_exchange *exchange);
void	sessions_free(struct api *api);

/* Serve requests from other nodes; see api_perform() in api.h. */

/*
 * Serve a request without a connection, for exchange->peer and exchange->node.
 * Takes ownership of the exchange and responds as api_perform() does.
 */
void	perform(struct api *api, struct api_exchange *exchange,
	    void (*done)(void *context, const void *bytes, size_t length),
	    void *context);
/* Send the response to a request from perform().  Takes ownership of "body". */
void	perform_respond(struct api_exchange *exchange,
	    const struct reply_row *row, const char *type, void *body,
	    size_t length);

/*
 * pass.c: forwards requests that need the leader or the shared state to a node
 * that can serve them, along with the caller's locally verified identity.  To
 * prevent loops, a request from another member is never forwarded again.
 *
 * Requests are retried during a leader change.  An action keeps its request ID,
 * so it is performed only once.
 */

/* Return true if another node must serve this scope. */
bool	pass_is_elsewhere(const struct api_exchange *exchange,
	    enum api_scope scope);
/* Return true if another node must serve this request. */
bool	pass_is_due(const struct api_exchange *exchange);
/* Forward the request, and respond with the result or a refusal. */
void	pass_on(struct api_exchange *exchange);
/*
 * Forward the request once to the named node.  If there is no response, refuse
 * with the static string "why".  Returns false if the request came from
 * another node or forwarding is unavailable.
 */
bool	pass_to(struct api_exchange *exchange, const char *node,
	    enum reply refusal, const char *why);

/*
 * Return true if a member must identify the caller, because this node has no
 * shared state and therefore no accounts.
 */
bool	pass_must_identify(const struct api_exchange *exchange);
/* Ask a member to identify the caller, then continue with serve_caller(). */
void	pass_credentials(struct api_exchange *exchange);
/* Ask a member about a caller.  Consumes body.  Returns false if not sent. */
bool	pass_query_caller(struct api_exchange *exchange, json_t *body,
	    void (*done)(void *, enum reply, const void *, size_t));

#endif
