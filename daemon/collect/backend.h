/*
 * Watching model servers over HTTP on a libuv loop, never blocking it.
 * Each backend is asked at its own pace; what came last is kept and can be
 * read at any time from the loop's thread.  A server that accepts and
 * never answers is SILENT after the timeout; nothing waits for it.
 *
 * The process must ignore SIGPIPE: a server may close a connection while
 * a question is on its way.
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
/* Of one backend; more are counted and not listed.  Their list is read in a
   few hundredths of a second. */
#define BACKEND_MODELS_MAX	8192

struct backend_options {
	const char		*name;
	const char		*url;	/* http://HOST:PORT */
	enum drover_backend_kind kind;	/* UNKNOWN: found out by asking */
	bool			looked_for;	/* another program may have
						   that port */
	uint64_t		interval_ms;	/* between probes */
	uint64_t		timeout_ms;	/* of one answer */
	uint64_t		canary_interval_ms; /* 0: none */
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
	bool			refuses;	/* down: nobody listens */
	bool			wants_key;	/* error: none, or another,
						   was sent */
	bool			in_flight_is_bound; /* no more than that */
	bool			passes_on;	/* some of its models are on
						   other machines */
	bool			proxy;		/* starts engines on demand, so
						   a request may wait for
						   another model */
	bool			first_round;	/* up, and has yet to say which
						   models it has */
	enum canary_outcome	canary;		/* the last that ended */
	bool			canaries;	/* it is sent some */
	bool			listens;	/* on this host, just now */
	bool			canary_late;	/* see canary_is_late() */
	char			canary_model[96]; /* see canary_model() */
	/* The server accepts a new request beside those that are running. */
	bool			batches;
	int64_t			canary_ms;	/* see canary_outcome() */
	int64_t			canary_wall_ns;
	double			work_percent;	/* of a CPU; NaN until it is
						   measured: work.h */
	/* By the requests that it answers, CLOCK_BOOTTIME; 0: not yet. */
	int64_t			nonsense_ms;	/* several last got nonsense */
	int64_t			sense_ms;	/* then one a good answer */
	double			steps;		/* changes when its slots get
						   somewhere; NaN: not told */
	const struct hang_row	*hang;		/* its requests and processes;
						   NULL: not looked at */
	double			value[BACKEND_METRICS];
	const struct backend_model *models;	/* by name; until the next run
						   of the loop */
	size_t			model_count;
	size_t			models_seen;	/* with those not listed */
};

struct backend_watch;

/* url and options are copied.  -EINVAL: url is not http://HOST:PORT. */
int	backend_watch_start(struct backend_watch **watch, uv_loop_t *loop,
	    const struct backend_options *options);
/* The watch frees itself once its handles are closed. */
void	backend_watch_stop(struct backend_watch *watch);
/* One that was looked for turned out to be another. */
void	backend_watch_name(struct backend_watch *watch, const char *name);
/* Another pace, from the next probe on: the times of options count. */
void	backend_watch_pace(struct backend_watch *watch,
	    const struct backend_options *options);
/* What it is sent as a bearer token, "": none; error: why there is none though
   its owner has given one, a negative errno. */
void	backend_watch_key(struct backend_watch *watch, const char *key,
	    int error);
/* What its owner says of one that does not tell: an Ollama. */
void	backend_watch_slots(struct backend_watch *watch, unsigned int slots);
/* Somebody doubts that it works: a canary as soon as one may be sent. */
void	backend_watch_want_canary(struct backend_watch *watch);
/* As canary_cancel(). */
void	backend_watch_cancel_canary(struct backend_watch *watch);
/*
 * Request a canary even if the server is in use and has no slots.  The hang
 * detector does so when it has decided that the canary can do no harm.
 */
void	backend_watch_need_canary(struct backend_watch *watch);
/* They ask that model while it is in memory; "": any. */
void	backend_watch_doubt(struct backend_watch *watch, const char *model);
/*
 * Whether anybody uses it, told each time that one looks.  One that is used is
 * asked for all it tells, just then and at its interval; one at rest is asked
 * one question in BACKEND_REST_MS, and nothing that would keep it awake or wake
 * it.  Never told: it is asked for all at its interval.
 */
enum backend_use {
	BACKEND_USED,
	BACKEND_RESTS,
	BACKEND_RESTS_PERHAPS	/* others may use it, unseen */
};
void	backend_watch_use(struct backend_watch *watch, enum backend_use use);
/* Its models have changed: all is asked at once, not now and then, and no
   canary is sent until that is known. */
void	backend_watch_look(struct backend_watch *watch);
/* connections and in_flight are still NaN: see below. */
void	backend_watch_status(const struct backend_watch *watch,
	    struct backend_status *status);

/* What to count its clients by, until the next run of the loop. */
void	backend_watch_clients(const struct backend_watch *watch,
	    struct client_count *count);
/* Is the model in its memory? */
bool	backend_status_serves(const struct backend_status *status,
	    const char *model);
/*
 * Takes over the connections that were counted (NaN: not known), and
 * concludes what is in flight: the requests that the server tells of; else
 * no more than its connections that are not idle, so that none prove that
 * there is nothing; 0 where nobody listens; else NaN.  routed: what drover's
 * router has given it and was not answered yet, exactly; its connections are
 * not counted.
 */
void	backend_status_conclude(struct backend_status *status,
	    double connections, double idle, double routed);

#endif
