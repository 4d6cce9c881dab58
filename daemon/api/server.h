/*
 * Inside the room: the listener, its connections, and what they share.
 */
#ifndef DROVER_API_SERVER_H
#define DROVER_API_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>
#include <sys/un.h>
#include <uv.h>

#include "api/api.h"
#include "api/exchange.h"
#include "api/peer.h"
#include "api/request.h"
#include "api/view.h"
#include "http/httpd.h"

#define API_SUN_BYTES	sizeof(((struct sockaddr_un *)0)->sun_path)

struct api_connection {
	struct httpd_connection	 http;		/* first */
	struct api		*api;
	struct api_exchange	*exchange;	/* from its head on */
	struct peer		 peer;
	unsigned int		 in_a_row;	/* requests sent ahead */
	bool			 inner;		/* of the router */
	bool			 counted;	/* among the connections */
	bool			 refused;	/* among the refusals */
};

/* Who has connections: a local user, or an address. */
struct api_origin {
	uid_t		uid;
	unsigned char	address[PEER_ADDRESS_BYTES];
	unsigned int	connections;
	unsigned int	guesses;	/* since guess_ms */
	uint64_t	guess_ms;	/* of the loop */
};

/* What is told once in a while. */
#define NOTICE_SPAN_MS	60000
#define NOTICES_MAX	16
#define NOTICE_JOIN	API_NOTICES	/* after those of api.h */
#define NOTICE_KINDS	(API_NOTICES + 1)
struct notice {
	char		who[140];	/* "": none */
	uint64_t	told_ms;	/* of the loop */
};

struct api {
	uv_pipe_t		 listener;
	uv_pipe_t		 inner;		/* for the router */
	uv_tcp_t		*remote;	/* where it listens for TLS */
	uv_timer_t		 poll;		/* while somebody waits */
	SSL_CTX			*tls;		/* NULL: no TLS */
	struct httpd		 http;
	uv_loop_t		*loop;
	struct api_provider	 provider;
	struct api_limits	 limits;
	struct api_view		 view;
	struct api_exchange		*waiters;	/* for events */
	struct capacity_job	*capacity_jobs;	/* the first one runs */
	struct api_origin	*origins;
	size_t			 origin_count;
	size_t			 origin_room;
	unsigned int		 connection_count;
	unsigned int		 remote_count;	/* of those, over TLS */
	unsigned int		 handshakes;	/* of those, not done */
	unsigned int		 refusal_count;
	unsigned int		 performed_count; /* not answered yet */
	gid_t			 group;
	unsigned int		 handles;	/* not closed yet */
	bool			 stopping;
	struct notice		 notices[NOTICE_KINDS][NOTICES_MAX];
	struct api_session	*sessions;	/* of auth/login */
	size_t			 session_count;
	char			 path[API_SUN_BYTES];
	char			 inner_path[API_SUN_BYTES];
	char			 access_log[API_PATH_BYTES + 16]; /* or "" */
	struct stream_scratch	 scratch;
};

/* server.c: a handle is closed, or something else ended that it waited for. */
void	api_handle_closed(struct api *api);

/* admit.c: whether it fits into the bounds; it is counted then. */
bool	admit(struct api_connection *connection);
/* One that was counted is gone. */
void	admit_gone(struct api_connection *connection);
/*
 * A credential that is not valid came from there: whether its answer has
 * to wait.
 */
bool	admit_guess(struct api *api, const struct peer *peer);
/*
 * Who joins comes from "ADDRESS:PORT", with more behind it where that is
 * another node's door.  May it ask, after what came from there before?
 */
bool	admit_joining(struct api *api, const char *origin);
/* It had no valid token. */
void	admit_intruder(struct api *api, const char *origin);
/* Does its refusal go into the log? */
bool	admit_record(struct api *api, const char *origin);

/* notice.c: whether that was not told of them within NOTICE_SPAN_MS, nor of
   NOTICES_MAX others. */
bool	notice_is_due(struct api *api, unsigned int kind, const char *who);
/* That the caller got what the notice is of. */
void	notice_given(struct api_exchange *exchange, enum api_notice notice);
/*
 * That the role of the caller does not allow what was asked for.  Of an act,
 * who leads has the rules refuse it as well, so that it stands in the audit.
 */
void	notice_refused(struct api_exchange *exchange);

/* connection.c: a connection for what that listener has. */
extern const struct httpd_events connection_events;
void	connection_open(struct api *api, uv_stream_t *listener);
void	connection_close(struct api_connection *connection);
/* body is taken; allow: the methods, or "". */
void	connection_answer(struct api_connection *connection,
	    const struct reply_row *row, const char *type, const char *allow,
	    void *body, size_t length);
/*
 * Calls hurry for the exchange that it is busy with after so long, or when
 * its caller waits no longer.
 */
void	connection_pause(struct api_connection *connection, uint64_t ms,
	    void (*hurry)(struct api_exchange *exchange));

/*
 * exchange.c: the body of an answer, malloc()ed, NULL: no memory; body is
 * taken, more may be NULL.
 */
char	*exchange_body(enum reply reply, const char *detail, json_t *body,
	    const struct json_text *more, size_t *length);
void	exchange_free(struct api_exchange *exchange);

#endif
