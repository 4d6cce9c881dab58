/*
 * Inside the backend watch: what backend.c (time), backend_round.c (state) and
 * drivers (what is asked, what is learned from it) share.
 *
 * A round asks one endpoint after the other over one connection.  The
 * first of them is the probe of its health.
 */
#ifndef DROVER_COLLECT_BACKEND_WATCH_H
#define DROVER_COLLECT_BACKEND_WATCH_H

#include <stdbool.h>

#include "collect/backend.h"
#include "collect/backend_llama.h"
#include "collect/backend_models.h"
#include "collect/backend_progress.h"
#include "collect/http_client.h"

/* What the answer to a question means for the round. */
enum verdict {
	VERDICT_NEXT,		/* go on */
	VERDICT_LOADING,	/* it loads a model; the round is over */
	VERDICT_FAILED		/* not what it should be; likewise */
};

struct backend_endpoint {
	const char	*path;
	/* What to ask there as the nth question of a round; false: no more.
	   NULL: path, once. */
	bool		(*question)(const struct backend_watch *, size_t nth,
			    char path[HTTP_PATH_BYTES]);
	bool		 probe;		/* of health: waited for patiently */
	bool		 essential;	/* if it fails the backend is not up */
	/* May be NULL: ask in each round. */
	bool		(*wanted)(const struct backend_watch *);
	enum verdict	(*take)(struct backend_watch *,
			    const struct http_result *);
	/* Asked of a server at rest, alone, in one of so many turns; 0: not
	   then.  The largest that fits goes first. */
	unsigned int	 rest_turns;
};

/* Whether the models are still those that the last round has found. */
enum backend_models_known {
	MODELS_KNOWN,
	MODELS_CHANGED,		/* no round has begun since */
	MODELS_ASKED		/* one has, and is under way */
};

struct backend_watch {
	uv_loop_t		*loop;
	uv_timer_t		 timer;
	struct http_client	*client;
	struct http_url		 url;
	struct backend_status	 status;
	uint64_t		 interval_ms;
	uint64_t		 timeout_ms;
	unsigned int		 slots_given;	/* 0; of one that tells none */
	bool			 has_key;	/* it is sent one */
	int			 key_error;	/* of reading it */
	bool			 find_kind;	/* not given: ask for it */
	bool			 kind_sure;	/* since it last came up */
	bool			 maybe_ollama;	/* has /api/version; its kind is
						   not confirmed yet */
	bool			 looked_for;	/* nobody says that it is one */

	/* the round under way */
	const struct backend_endpoint	*endpoint;	/* NULL: none */
	size_t			 asked;		/* there, before this */
	bool			 late_told;
	int			 refused;	/* 401, 403: before its kind
						   was known; 0 */
	bool			 slow_round;
	bool			 rest_round;	/* one question, and no more */
	bool			 metrics_known;
	bool			 slots_known;
	/* To these two; while it is busy they come between its batches. */
	double			 answers;

	/* how much it is asked */
	bool			 use_told;	/* by backend_watch_use() */
	bool			 in_use;
	bool			 rests;		/* and nobody else uses it */
	unsigned int		 rest_turn;
	uint64_t		 round_ms;	/* the last one began */

	/* canaries */
	struct canary		*canary;
	struct canary_question	 canary_question; /* while it was up last */
	char			 canary_model[96]; /* in doubt; "": none */
	uint64_t		 canary_interval_ms;
	uint64_t		 canary_timeout_ms;
	uint64_t		 canary_due_ms;
	uint64_t		 canary_needed_ms; /* until then, even in use */
	bool			 canary_wanted;
	enum backend_models_known models_known;
	bool			 canary_counted; /* out since before the round,
						    so the server counts it */

	/* what is kept from round to round */
	bool			 stored_known;
	bool			 loaded_known;
	uint64_t		 slow_next_ms;
	unsigned int		 absent;	/* endpoints, one bit each */
	uint64_t		 good_ns;
	double			 probe_ms;
	struct model_list	 stored;
	struct model_list	 loaded;
	struct model_list	 models;
	struct server_metrics	 metrics;
	struct llama_slots	 slots;
	struct llama_props	 props;
	struct backend_progress	 progress;
};

/* For drivers.  To go on where error is 0; an endpoint that is asked now and
   then. */
enum verdict backend_verdict(int error);
/* {"version": "0.24.0"}, as Ollama and vLLM say it. */
enum verdict backend_take_version(struct backend_watch *watch,
	    const struct http_result *result);
bool	backend_now_and_then(const struct backend_watch *watch);
/* Turns what a round has learned into values and models. */
void	backend_conclude(struct backend_watch *watch);
/* What is in use is what others use. */
void	backend_leave_canary_out(struct backend_watch *watch);
/* Keeps what a canary would ask; "" as its model: there is none to ask. */
void	backend_canary_question(struct backend_watch *watch);
/* The server is not up: nothing but the names of its models is known. */
void	backend_forget(struct backend_watch *watch);

#endif
