/*
 * The management API of one node on the UNIX socket core.sock, and over
 * TLS where it is asked to, HTTP/1.1 and JSON: drover-api(7).  It lives on
 * the loop of the process that it is composed into, never blocks it, and
 * owns no state: what it shows it reads from core.seg through libdrover(3),
 * or asks the provider for.
 *
 * All calls belong to the loop's thread.  The process must ignore SIGPIPE.
 */
#ifndef DROVER_API_API_H
#define DROVER_API_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>
#include <uv.h>

#include "api/limits.h"
#include "api/peer.h"
#include "api/scope.h"
#include "config/config.h"
#include "rules/apply.h"
#include "store/state.h"
#include "tls/tls.h"

#define API_SOCKET_NAME		"core.sock"
/*
 * Where the router of this node passes on what clients ask of it.  Whoever
 * connects there is nobody until a request brings a token, as over TLS; the
 * header Drover-From has the address of the client.
 */
#define API_INNER_NAME		"inner.sock"
#define API_SEGMENT_NAME	"core.seg"
#define API_PATH_BYTES		1024
#define API_OPEN_BYTES		256	/* of a line about a cluster's port */

struct api;

/* How an act ended. */
struct api_outcome {
	struct rules_result	 result;
	const char		*leader;	/* where NOT_LEADER; "" */
};

typedef void	api_done(void *context, const struct api_outcome *outcome);

/*
 * What became of a request that was passed on.  REPLY_OK: the other node
 * answered with these bytes, which are valid until this returns.  Else
 * they are none, and the reply is one from 5000 on: UNCONFIRMED where the
 * request may have arrived, NO_LEADER where it was not sent.
 */
typedef void	api_passed(void *context, enum reply reply,
		    const void *bytes, size_t length);
/* The answer to a request of another node, valid until this returns. */
typedef void	api_performed(void *context, const void *bytes,
		    size_t length);
/* The same to a node that joins: one object in JSON. */
typedef void	api_joined(void *context, const char *json);
/* STORE: a backend that takes models, or a node with one such. */
enum api_named { API_NAMED_NODE, API_NAMED_BACKEND, API_NAMED_ANY,
	API_NAMED_STORE, API_NAMED_MODEL };
/* The list is to be freed. */
typedef void	api_listed(void *context, json_t *list);

/* Of a caller, no more than once a minute each. */
enum api_notice {
	API_NOTICE_REFUSED,	/* the role does not allow it */
	API_NOTICE_BACKUP,	/* has a copy of the state */
	API_NOTICE_AUTHORITY,	/* has the key of the authority */
	API_NOTICES
};

struct api_simulate {
	int64_t		 plan;		/* 0: none in particular */
	bool		 approve;
	char		 inject[160];	/* "backend.crash@n1/llama" */
	char		 outcome[24];
	char		 fail[64];	/* "backend.restart=30" */
};

/* Of a log of this node. */
struct api_log {
	const char	*backend;	/* "": of droverd itself */
	const char	*after;		/* the cursor of an answer, or "" */
	unsigned int	 limit;		/* lines; 0: as many as there may be */
};

/* What the file of a node would change, or has changed. */
struct api_reload {
	bool	preview;
	int64_t	confirm_ms;	/* 0: keep it at once */
};

enum api_rekey {
	API_REKEY_TRY,		/* could one? */
	API_REKEY_NOW,
	API_REKEY_DUE		/* unless one does since it was asked for */
};

/*
 * What only the process itself knows.  Any function may be NULL: then what
 * needs it is refused with REPLY_STARTING.  All are called on the loop's
 * thread; what they return is valid until the handler returned.
 */
struct api_provider {
	void	*context;
	/* The configuration in force; *path is the file it is from, NULL:
	   there is none. */
	const struct config	*(*config)(void *context, const char **path);
	/*
	 * Shared state as applied here, NULL while there is none; then
	 * *why is a reply from 5000 on and detail a line, "" if none.
	 */
	const struct cluster_state	*(*model)(void *context,
	    enum reply *why, const char **detail);
	struct state		*(*state)(void *context);
	int64_t			(*time_ms)(void *context);	/* cluster */
	/* All that model() has is stored, in force and published when this
	   returns.  NULL: it always is. */
	void			(*settle)(void *context);
	/* How far what model() shows may lie behind the leader, in ms; 0 on
	   the leader, -1: not known. */
	int64_t			(*age_ms)(void *context);
	/* Get the fault that this node has but cannot store in the shared
	   state, if there is one.  May be NULL. */
	bool			(*local_fault)(void *context,
				    struct row_fault *fault);
	/*
	 * Does this node answer what is of that scope?  API_SCOPE_MEMBER: it
	 * has the shared state, be it that it still reads it;
	 * API_SCOPE_LEADER: it leads, or there is no other node.  NULL: it
	 * answers all.
	 */
	bool			(*answers)(void *context,
				    enum api_scope scope);
	/*
	 * Sends a request to the leader or, of API_SCOPE_MEMBER, to any
	 * member, there to be given to api_perform(); wanted where answers()
	 * is there.  The bytes are valid until this returns.  done is called
	 * exactly once, perhaps before that, and within some seconds.
	 */
	void			(*pass)(void *context, enum api_scope scope,
				    const void *bytes, size_t length,
				    api_passed *done, void *done_context);
	/* The same to that node, where there is a link to it. */
	void			(*pass_to)(void *context, const char *node,
				    const void *bytes, size_t length,
				    api_passed *done, void *done_context);
	/*
	 * Has that node the log, or does it get it by itself?  Then what it
	 * says of its users is believed.  NULL: all have.
	 */
	bool			(*trusts)(void *context, const char *node);
	/*
	 * What is called so, in any form in which drover writes it: name gets
	 * its one name, or detail why not.  NULL: names are as they are typed.
	 */
	enum reply		(*name)(void *context, enum api_named named,
				    const char *given,
				    char name[ENTRY_NAME_MAX + 1],
				    char *detail);
	/*
	 * Measures what the rules need, and proposes the entry: targets,
	 * arguments, request, caller, and measured_index where the caller
	 * saw a version, are the API's; all the rest is filled in.  done is
	 * called exactly once, perhaps before this returns.
	 */
	void			(*propose)(void *context,
				    struct entry *entry, api_done *done,
				    void *done_context);
	/*
	 * What the entry would come to now, decided by the same rules, and
	 * for a drain what moves and what is left; NULL: no memory.
	 */
	json_t			*(*preview)(void *context,
				    struct entry *entry,
				    struct rules_result *result);
	/* What was applied, as the member "state"; NULL: no memory. */
	json_t			*(*cluster)(void *context);
	/*
	 * config/reload, confirm and rollback.  *body becomes the members
	 * of the answer ("changes", "errors", ...) and the caller's.
	 */
	enum reply		(*reload)(void *context,
				    const struct api_reload *reload,
				    const struct peer *peer, json_t **body);
	enum reply		(*confirm)(void *context,
				    const struct peer *peer, json_t **body);
	enum reply		(*rollback)(void *context,
				    const struct peer *peer, json_t **body);
	/* UNIX time when a change is taken back unless it is confirmed; 0:
	   none waits. */
	int64_t			(*confirm_by_ns)(void *context);
	/* Would this value do for this parameter?  detail gets a line. */
	enum reply		(*setting)(void *context, const char *name,
				    const char *value, char *detail,
				    size_t size);
	/*
	 * simulate: *body becomes the members of the answer and the
	 * caller's; texts are "" where they were not given.
	 */
	enum reply		(*simulate)(void *context,
				    const struct api_simulate *asked,
				    json_t **body);
	/* What a plan, or a fault ("f12"), was decided on, and what comes of
	   the same now; likewise. */
	enum reply		(*why)(void *context, const char *name,
				    json_t **body);
	/*
	 * Return the member "impact" of a plan, which the caller owns, or NULL
	 * if there is none.
	 */
	json_t			*(*impact)(void *context, int64_t plan);
	enum reply		(*policies)(void *context, json_t **body);
	enum reply		(*placements)(void *context, json_t **body);
	/*
	 * The last lines of a log, or what follows a cursor: an object with
	 * "source", "lines" and "cursor", or with "problem"; NULL: nobody
	 * can tell.  done is called exactly once, perhaps before this
	 * returns.
	 */
	void			(*log)(void *context,
				    const struct api_log *asked,
				    api_joined *done, void *done_context);
	/* Who is told of faults, and how that went; NULL: no memory. */
	json_t			*(*notify)(void *context);
	/* The same after a test of that one, "": of all; NULL: there is none.
	   done is called exactly once, perhaps before this returns. */
	void			(*notify_test)(void *context,
				    const char *name, api_listed *done,
				    void *done_context);
	/* Directory of tls/authority.h; "": nodes cannot join. */
	char			 authority[API_PATH_BYTES];
	/*
	 * cluster/init stands in the log: this node takes its certificate,
	 * and listens for others from now on.  text gets where, or why not.
	 */
	enum reply		(*open)(void *context,
				    char text[API_OPEN_BYTES]);
	/* Where that node is reached now, "": it only dials; text stays as it
	   is, from the log, where nothing newer is known. */
	void			(*address)(void *context, const char *node,
				    char text[API_OPEN_BYTES]);
	/* Hands leadership to that node, "": to any; done as of propose(),
	   with who leads then. */
	void			(*transfer)(void *context, const char *node,
				    api_done *done, void *done_context);
	/* Has another authority sign for the nodes from now on; text gets why
	   not. */
	enum reply		(*rekey)(void *context, enum api_rekey how,
				    char text[API_OPEN_BYTES]);
	/* So many tokens that are not valid came from there in a minute. */
	void			(*guessed)(void *context,
				    const struct peer *peer,
				    unsigned int count);
	/* text is one line: who, from where, and what. */
	void			(*noticed)(void *context,
				    enum api_notice notice,
				    const struct peer *peer,
				    const char *text);
};

/* The door over TLS. */
struct api_remote {
	const char	*listen;	/* ADDRESS:PORT or [ADDRESS]:PORT */
	const char	*certificate;	/* files in PEM; both "": its own, */
	const char	*key;
	const char	*directory;	/* which it keeps here, */
	const char	*names;		/* for these; see certificate.h */
};

struct api_options {
	uv_loop_t		*loop;
	const char		*directory;	/* of socket and segment */
	const char		*state_directory; /* of the access log; NULL:
						     there is none */
	struct api_provider	 provider;
	const struct api_limits	*limits;	/* NULL: the usual ones */
};

/*
 * Listens; a socket that was left behind is replaced, so only the process
 * that writes the segment of that directory may call it.  The socket is
 * open to the user alone, or to the group too where the directory is.
 * Raises the soft limit of open files to what the connections need, as
 * far as the hard one allows.
 * Returns 0 or a negative errno value; -ENAMETOOLONG: the path does not
 * fit into a socket address.
 */
int	api_start(struct api **api, const struct api_options *options);
/*
 * Listens for TLS too, with that certificate, and no longer where it did
 * before; who is connected stays.  0 or a negative errno; then detail is
 * one line, it listens where it did, and the UNIX socket still answers.
 */
int	api_listen(struct api *api, const struct api_remote *remote,
	    char detail[TLS_DETAIL_BYTES]);
/* Listens for TLS no longer; who is connected stays. */
void	api_deafen(struct api *api);
/*
 * Takes a certificate that was replaced; who is connected stays.  On an
 * error the one before it remains in use.
 */
int	api_certificate(struct api *api, const struct api_remote *remote,
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Performs what pass() of another node, known to the link by that name, has
 * sent: tells the answer exactly once, perhaps before this returns.
 * Negative: it does not; -EPROTO: that is no request, see passed.h;
 * -ENOMEM.
 */
int	api_perform(struct api *api, const char *node, const void *bytes,
	    size_t length, api_performed *done, void *context);
/*
 * Answers a node that has no certificate yet, and so may ask this alone:
 * {"name", "secret", "request", "version", "address"}, where request is in
 * PEM and address "" when nobody can dial it.  The answer has "reply" and,
 * where that is below 2000, "cluster", "number", "authority",
 * "certificate", and "members" with "name" and "address".  Likewise; 0 or
 * -ENOMEM.
 */
int	api_join(struct api *api, const char *address, const char *json,
	    api_joined *done, void *context);
/*
 * Every connection ends; memory goes once the loop has run, and all that was
 * passed on or performed has its answer.  NULL is fine.
 */
void	api_stop(struct api *api);

#endif
