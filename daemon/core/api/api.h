/*
 * The management API of a node: HTTP/1.1 and JSON on the UNIX socket
 * core.sock, and optionally over TLS.  See drover-api(7).  It runs on the host
 * process's event loop, never blocks, and owns no state.  It reads core.seg
 * through libdrover(3) and gets everything else from the provider.
 *
 * All functions must be called on the loop's thread.  The process must ignore
 * SIGPIPE.
 */
#ifndef DROVER_API_API_H
#define DROVER_API_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <jansson.h>
#include <uv.h>

#include "api/limits.h"
#include "config/config.h"
#include "core/api/peer.h"
#include "core/api/route.h"
#include "rules/apply.h"
#include "store/state.h"
#include "tls/tls.h"

#define API_SEGMENT_NAME	"core.seg"
#define API_PATH_BYTES		1024
#define API_OPEN_BYTES		256	/* size of an address or error line */

struct api;

/* The result of an operator action. */
struct api_outcome {
	struct rules_result	 result;
	/* The leader's name if the reply is NOT_LEADER, otherwise "". */
	const char		*leader;
};

typedef void	api_done(void *context, const struct api_outcome *outcome);

/*
 * Receives the result of a forwarded request.  With REPLY_OK, "bytes" holds the
 * other node's response and is valid only during the call.  Otherwise "reply"
 * is 5000 or above: UNCONFIRMED if the request may have arrived, or NO_LEADER
 * if it was not sent.
 */
typedef void	api_passed(void *context, enum reply reply,
		    const void *bytes, size_t length);
/* Receives the response for another node, valid only during the call. */
typedef void	api_performed(void *context, const void *bytes, size_t length);
/* Receives a response as one JSON object, valid only during the call. */
typedef void	api_joined(void *context, const char *json);
/*
 * The kind of object that a name must refer to.  STORE means a backend that can
 * pull models, or a node with exactly one such backend.
 */
enum api_named { API_NAMED_NODE, API_NAMED_BACKEND, API_NAMED_ANY,
	API_NAMED_STORE, API_NAMED_MODEL };
/* Receives a list, which the callback must free. */
typedef void	api_listed(void *context, json_t *list);

/* Security events, each reported at most once a minute per caller. */
enum api_notice {
	API_NOTICE_REFUSED,	/* the caller's role was insufficient */
	API_NOTICE_BACKUP,	/* a backup was downloaded */
	API_NOTICE_AUTHORITY,	/* the CA key was handed out */
	API_NOTICES
};

struct api_simulate {
	int64_t		 plan;		/* plan ID, or 0 for no specific plan */
	bool		 approve;
	/* Fault to inject, e.g. "backend.crash@n1/llama". */
	char		 inject[160];
	char		 outcome[24];
	/* Operation that fails, e.g. "backend.restart=30". */
	char		 fail[64];
};

/* A query for one of this node's logs. */
struct api_log {
	const char	*backend; /* backend name, or "" for droverd itself */
	const char	*after;		/* cursor from a response, or "" */
	unsigned int	 limit; /* number of lines, or 0 for the maximum */
	bool		 hides_polls;
	bool		 shows_prompts;
};

/* Options of a configuration reload. */
struct api_reload {
	bool	preview;
	/* Time allowed for confirmation; 0 if none is needed. */
	int64_t	confirm_ms;
};

enum api_rekey {
	API_REKEY_TRY,		/* only check that the CA can be replaced */
	API_REKEY_NOW,
	/* Replace the CA, unless it has been replaced since the request. */
	API_REKEY_DUE
};

/*
 * Callbacks into the host process.  If one is NULL, requests that need it are
 * refused with REPLY_STARTING.  All are called on the loop's thread, and their
 * results stay valid until the request handler returns.
 */
struct api_provider {
	void	*context;
	/* Return the active configuration and its path, which may be NULL. */
	const struct config	*(*config)(void *context, const char **path);
	/*
	 * Return the locally applied shared state.  If it is unavailable,
	 * return NULL, and store a reply code of 5000 or above in *why and a
	 * one-line message or "" in *detail.
	 */
	const struct cluster_state	*(*shared)(void *context,
	    enum reply *why, const char **detail);
	struct state		*(*state)(void *context);
	/* Returns cluster time. */
	int64_t			(*time_ms)(void *context);
	/*
	 * Before returning, store, apply and publish every change that model()
	 * shows.  May be NULL if that is always the case.
	 */
	void			(*settle)(void *context);
	/*
	 * Return how far model() may lag behind the leader in ms: 0 on the
	 * leader, or -1 if unknown.
	 */
	int64_t			(*age_ms)(void *context);
	/*
	 * Get a fault that cannot be written to the log, such as the loss of
	 * quorum.  Returns false if there is none.  May be NULL.
	 */
	bool			(*local_fault)(void *context,
				    struct row_fault *fault);
	/*
	 * Return the faults that this node tracks while the log is unavailable,
	 * or NULL.  They replace logged ones with the same ID.  May be NULL.
	 */
	const struct cluster_state *(*unlogged)(void *context);
	/*
	 * Put the current measurements into a copy of a fault or prediction
	 * row, or the current deadline into that of a plan, and correct the
	 * start for steps of the clock.  May be NULL.
	 */
	void			(*update_text)(void *context,
				    enum row_table table, void *row);
	/* Return the published row of a fault, or NULL.  May be NULL. */
	const struct drover_fault_row *(*find_fault)(void *context, int64_t id);
	/*
	 * Return true if this node serves the scope.  For API_SCOPE_MEMBER it
	 * must replicate the shared state, even if that is still loading.  For
	 * API_SCOPE_LEADER it must be the leader or standalone.  If NULL, the
	 * node serves all scopes.
	 */
	bool			(*answers)(void *context, enum api_scope scope);
	/*
	 * Forward a request to api_perform() on the leader, or on any member
	 * for API_SCOPE_MEMBER.  Required if the "answers" callback is set.
	 * bytes is valid only during the call.  done is called exactly once
	 * within a few seconds, possibly before this returns.
	 */
	void			(*pass)(void *context, enum api_scope scope,
				    const void *bytes, size_t length,
				    api_passed *done, void *done_context);
	/* Like pass(), but to the named node, which must be linked. */
	void			(*pass_to)(void *context, const char *node,
				    const void *bytes, size_t length,
				    api_passed *done, void *done_context);
	/*
	 * Return true if the node is a Raft member or can become one
	 * automatically, so that its claims about users are trusted.  If NULL,
	 * all nodes are trusted.
	 */
	bool			(*trusts)(void *context, const char *node);
	/*
	 * Resolve a name, in any form that drover prints, to its canonical
	 * form.  Sets detail on failure.  If NULL, names are used as given.
	 */
	enum reply		(*name)(void *context, enum api_named named,
				    const char *given,
				    char name[ENTRY_MODEL_MAX + 1],
				    char *detail);
	/*
	 * Take the measurements that the rules need, and propose the entry.
	 * The API has set the targets, arguments, request ID and caller, and
	 * also measured_index if the caller gave a version.  This callback
	 * fills in the other fields.  done() is called exactly once, possibly
	 * before the callback returns.
	 */
	void			(*propose)(void *context,
				    struct entry *entry, api_done *done,
				    void *done_context);
	/*
	 * Evaluate the entry without applying it.  For a drain, also describe
	 * what moves and what remains.  Returns NULL if out of memory.
	 */
	json_t			*(*preview)(void *context,
				    struct entry *entry,
				    struct rules_result *result);
	/* Return an object with the member "state", or NULL on failure. */
	json_t			*(*cluster)(void *context);
	/*
	 * Handle config/reload, confirm and rollback.  *body receives the
	 * response members ("changes", "errors", ...), which the caller owns.
	 */
	enum reply		(*reload)(void *context,
				    const struct api_reload *reload,
				    const struct peer *peer, json_t **body);
	enum reply		(*confirm)(void *context,
				    const struct peer *peer, json_t **body);
	enum reply		(*rollback)(void *context,
				    const struct peer *peer, json_t **body);
	/* Return the UNIX time when an unconfirmed reload is reverted, or 0. */
	int64_t			(*confirm_by_ns)(void *context);
	/* Print a comment for each value that tuning has kept.  May be NULL. */
	void			(*print_tuned)(void *context, FILE *stream);
	/* Validate a value for a parameter.  Sets detail on failure. */
	enum reply		(*setting)(void *context, const char *name,
				    const char *value, char *detail,
				    size_t size);
	/*
	 * Run a simulation.  Omitted strings are "". *body receives the
	 * response members, which the caller owns.
	 */
	enum reply		(*simulate)(void *context,
				    const struct api_simulate *asked,
				    json_t **body);
	/*
	 * Return the recorded planner input for a plan or a fault (such as
	 * "f12"), and the decision that this input yields now.  The caller owns
	 * *body.
	 */
	enum reply		(*why)(void *context, const char *name,
				    json_t **body);
	/* Return a plan's "impact" as JSON that the caller owns, or NULL. */
	json_t			*(*impact)(void *context, int64_t plan);
	enum reply		(*policies)(void *context, json_t **body);
	enum reply		(*placements)(void *context, json_t **body);
	/* Return a new array with the cards of a model's local replicas. */
	json_t			*(*cards)(void *context, const char *model);
	/*
	 * Read the last lines of a log, or those after a cursor.  done()
	 * receives an object with "source", "lines" and "cursor" on success, an
	 * object with "problem" on failure, or NULL if there is no response.
	 * It is called exactly once, possibly before this returns.
	 */
	void			(*log)(void *context,
				    const struct api_log *asked,
				    api_joined *done, void *done_context);
	/* Likewise, examine the local servers and pass on their notes. */
	void			(*examine)(void *context, api_joined *done,
				    void *done_context);
	/*
	 * Replace a client's program as client_names_find_routed() does, and
	 * return the same.  May be NULL.
	 */
	bool			(*name_client)(void *context,
				    const char *address, uint32_t ports,
				    char *program);
	/* Return why a node's usage counters are incomplete, or NULL. */
	const char		*(*usage_gap)(void *context, const char *node);
	/*
	 * Start to store the counts that wait in memory.  Returns true until
	 * they are stored.  May be NULL.
	 */
	bool			(*flush_usage)(void *context);
	/* List the receivers and their status, or NULL if out of memory. */
	json_t			*(*notify)(void *context);
	/*
	 * Send a test notification to the named receiver, or to all if the name
	 * is "".  done() receives the list of receivers, or NULL if there is no
	 * such receiver.  It is called exactly once, possibly before this
	 * returns.
	 */
	void			(*notify_test)(void *context,
				    const char *name, api_listed *done,
				    void *done_context);
	/* The CA's directory (tls/authority.h); "" if nodes cannot join. */
	char			 authority[API_PATH_BYTES];
	/*
	 * Install the node's certificate and listen for other nodes, after
	 * cluster/init is committed. text receives the address or an error.
	 */
	enum reply		(*open)(void *context,
				    char text[API_OPEN_BYTES]);
	/*
	 * Overwrite "text", which holds the node's address from the log, if a
	 * newer address is known.  "" means that the node accepts no
	 * connections.
	 */
	void			(*address)(void *context, const char *node,
				    char text[API_OPEN_BYTES]);
	/*
	 * Transfer leadership to the named node, or to any voter if the name is
	 * "".  done() is called as for propose(), with the new leader's name.
	 */
	void			(*transfer)(void *context, const char *node,
				    api_done *done, void *done_context);
	/* Replace the certificate authority.  Sets text on failure. */
	enum reply		(*rekey)(void *context, enum api_rekey how,
				    char text[API_OPEN_BYTES]);
	/* Report that a peer sent "count" invalid tokens within a minute. */
	void			(*guessed)(void *context,
				    const struct peer *peer,
				    unsigned int count);
	/* Report a security event. text names the caller, origin and action. */
	void			(*noticed)(void *context,
				    enum api_notice notice,
				    const struct peer *peer,
				    const char *text);
};

/* Settings of the TLS listener. */
struct api_remote {
	const char	*listen;	/* ADDRESS:PORT or [ADDRESS]:PORT */
	/* PEM file; if this and the key are "", a certificate is generated. */
	const char	*certificate;
	const char	*key;
	const char	*directory; /* where to keep a generated certificate */
	/* Names for a generated certificate; see certificate.h. */
	const char	*names;
};

struct api_options {
	uv_loop_t		*loop;
	/* Directory of the socket and the segment. */
	const char		*directory;
	/* The directory that holds the access log, or NULL if there is none. */
	const char		*state_directory;
	struct api_provider	 provider;
	const struct api_limits	*limits;	/* NULL selects the defaults */
};

/*
 * Start listening.  A stale socket is replaced, so only the process that
 * writes the directory's segment may call this.  The socket is accessible to
 * the user, and also to the group if the directory is.  The soft limit on open
 * files is raised as needed, up to the hard limit.
 *
 * Returns 0 or a negative errno; -ENAMETOOLONG means that the path does not
 * fit in a socket address.
 */
int	api_start(struct api **api, const struct api_options *options);
/*
 * Start or move the TLS listener, keeping existing connections.  Returns 0, or
 * a negative errno with one line in detail, in which case the previous
 * listener and the UNIX socket stay open.
 */
int	api_listen(struct api *api, const struct api_remote *remote,
	    char detail[TLS_DETAIL_BYTES]);
/* Close the TLS listener, keeping existing connections. */
void	api_deafen(struct api *api);
/*
 * Reload the certificate, keeping existing connections.  On failure the
 * previous certificate stays in use.
 */
int	api_certificate(struct api *api, const struct api_remote *remote,
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Serve a request forwarded by pass() on another node, whose name the link has
 * verified.  On success, returns 0 and calls done() exactly once, possibly
 * before returning.  Otherwise returns -EPROTO for a malformed request (see
 * passed.h) or -ENOMEM, and does not call done().
 */
int	api_perform(struct api *api, const char *node, const void *bytes,
	    size_t length, api_performed *done, void *context);
/*
 * Serve a join request, the only one allowed without a certificate. json is
 * {"name", "secret", "request", "version", "address"}, where request is in PEM
 * and address is "" if the node accepts no connections.  The response has
 * "reply" and, on success, "cluster", "number", "authority", "certificate" and
 * "members" with "name" and "address". done is called as for api_perform().
 * Returns 0 or -ENOMEM.
 */
int	api_join(struct api *api, const char *address, const char *json,
	    api_joined *done, void *context);
/*
 * Close all connections.  Memory is freed once the loop has run and all
 * forwarded requests have completed. api may be NULL.
 */
void	api_stop(struct api *api);

#endif
