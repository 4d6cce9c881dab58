/*
 * Non-blocking monitoring of model servers over HTTP on a libuv loop.  Each
 * backend is polled at its own interval.  The latest results are cached and
 * can be read at any time from the loop's thread.  A server that accepts a
 * connection but does not respond becomes SILENT after the timeout.
 *
 * The process must ignore SIGPIPE, because a server may close a connection
 * while a request is being sent.
 */
#ifndef DROVER_COLLECT_BACKEND_H
#define DROVER_COLLECT_BACKEND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "collect/canary.h"
#include "collect/clients.h"
#include "collect/sample.h"
#include "detect/hang.h"

#define BACKEND_REST_MS		10000
/*
 * Maximum number of models listed per backend; any others are only counted.  A
 * list of this size takes a few tens of milliseconds to parse.
 */
#define BACKEND_MODELS_MAX	8192

struct backend_options {
	const char		*name;
	const char		*url;	/* http://HOST:PORT */
	enum drover_backend_kind kind;	/* UNKNOWN: detect it */
	/* not configured; the port may belong to another program */
	bool			looked_for;
	uint64_t		interval_ms;	/* between probes */
	uint64_t		timeout_ms;	/* per response */
	uint64_t		canary_interval_ms; /* 0 disables canaries */
	uint64_t		canary_timeout_ms;
};

struct backend_model {
	char			name[96];
	char			digest[24];
	char			quantization[16];
	char			parameters[16];
	enum drover_model_state	state;
	double			size_bytes;
	double			memory_bytes;
	double			memory_gpu_bytes;
	double			context_tokens;
	int64_t			expires_ns;	/* UNIX time, 0: never */
	bool			elsewhere;	/* on another machine */
};

struct backend_status {
	char			name[64];
	char			url[128];
	char			version[24];
	char			message[96];
	enum drover_backend_kind kind;
	enum drover_backend_state state;
	bool			refuses;	/* down: connection refused */
	/* error: key missing or wrong */
	bool			wants_key;
	/* in_flight is an upper bound */
	bool			in_flight_is_bound;
	bool			passes_on;	/* some of its models are on
						   other machines */
	bool			proxy;		/* starts engines on demand, so
						   a request may wait for
						   another model */
	/* up, but its models are not known yet */
	bool			first_round;
	enum canary_outcome	canary;		/* latest outcome */
	bool			canaries;	/* canaries are enabled */
	bool			listens;	/* on this host, just now */
	bool			canary_late;	/* see canary_is_late() */
	char			canary_model[96]; /* see canary_model() */
	/* The server accepts a new request beside those that are running. */
	bool			batches;
	int64_t			canary_ms;	/* see canary_outcome() */
	int64_t			canary_wall_ns;
	/* of one CPU, or NaN; see work.h */
	double			work_percent;
	/* From client requests, in CLOCK_BOOTTIME; 0 if never seen. */
	/* last run of garbled responses */
	int64_t			nonsense_ms;
	int64_t			sense_ms;	/* good response after that */
	/* changes with progress; NaN if not reported */
	double			steps;
	/* requests and processes; NULL if not monitored */
	const struct hang_row	*hang;
	double			value[BACKEND_METRICS];
	/* sorted by name; valid until the loop runs again */
	const struct backend_model *models;
	size_t			model_count;
	size_t			models_seen;	/* including unlisted ones */
};

struct backend_watch;

/*
 * Start polling a backend.  The options, including the URL, are copied.
 * Returns -EINVAL if the URL is not of the form http://HOST:PORT.
 */
int	backend_watch_start(struct backend_watch **watch, uv_loop_t *loop,
	    const struct backend_options *options);
/* Stop polling.  The watch is freed once its handles are closed. */
void	backend_watch_stop(struct backend_watch *watch);
/* Rename a discovered backend that turned out to be of another kind. */
void	backend_watch_name(struct backend_watch *watch, const char *name);
/* Apply the intervals and timeouts in options, starting with the next probe. */
void	backend_watch_pace(struct backend_watch *watch,
	    const struct backend_options *options);
/*
 * Set the bearer token, or "" for none.  error is a negative errno if a key is
 * configured but could not be read.
 */
void	backend_watch_key(struct backend_watch *watch, const char *key,
	    int error);
/* Set the slot count for a server that does not report it, such as Ollama. */
void	backend_watch_slots(struct backend_watch *watch, unsigned int slots);
/* Request a canary as soon as one may be sent. */
void	backend_watch_want_canary(struct backend_watch *watch);
/* See canary_cancel(). */
void	backend_watch_cancel_canary(struct backend_watch *watch);
/*
 * Request a canary even if the server is in use and has no slots.  The hang
 * detector does so when it has decided that the canary can do no harm.
 */
void	backend_watch_need_canary(struct backend_watch *watch);
/* Send canaries to this model while it is loaded; "" selects any model. */
void	backend_watch_doubt(struct backend_watch *watch, const char *model);
/*
 * Whether the backend is in use, as reported by the caller at each sample.  A
 * backend in use is polled fully, both at that moment and at its interval.  An
 * idle one gets one request per BACKEND_REST_MS, and none that would wake it
 * or keep it awake.  If its use is never reported, it is polled fully at its
 * interval.
 */
enum backend_use {
	BACKEND_USED,
	BACKEND_RESTS,
	BACKEND_RESTS_PERHAPS	/* may have unseen clients */
};
void	backend_watch_use(struct backend_watch *watch, enum backend_use use);
/*
 * Poll all endpoints at once because the models have changed.  No canary is
 * sent until the new list is known.
 */
void	backend_watch_look(struct backend_watch *watch);
/*
 * Get the status.  connections and in_flight are left as NaN; see
 * backend_status_conclude().
 */
void	backend_watch_status(const struct backend_watch *watch,
	    struct backend_status *status);

/* Prepare count for clients_count().  It is valid until the loop runs again. */
void	backend_watch_clients(const struct backend_watch *watch,
	    struct client_count *count);
/* Return true if the model is loaded. */
bool	backend_status_serves(const struct backend_status *status,
	    const char *model);
/*
 * Store the connection count (NaN if unknown) and derive the number of
 * requests in flight.  The server's own figure is used if it reports one.
 * Otherwise the connections that are not idle give an upper bound, which is
 * exact when it is zero.  If nothing is known, the result is 0 when the port
 * refuses connections and NaN otherwise.
 *
 * routed is the exact number of unanswered requests from drover's router,
 * whose connections are not included in the count.
 */
void	backend_status_conclude(struct backend_status *status,
	    double connections, double idle, double routed);

#endif
