/*
 * Internal state of a backend watch, shared by backend.c (timing),
 * backend_round.c (state) and the drivers (endpoints and parsing).
 *
 * A round requests one endpoint after another over a single connection.  The
 * first endpoint is the health probe.
 */
#ifndef DROVER_COLLECT_BACKEND_WATCH_H
#define DROVER_COLLECT_BACKEND_WATCH_H

#include <stdbool.h>

#include "collect/backend.h"
#include "collect/backend_llama.h"
#include "collect/backend_models.h"
#include "collect/backend_progress.h"
#include "collect/http_client.h"

/* The effect of a response on the round. */
enum verdict {
	VERDICT_NEXT,		/* continue */
	VERDICT_LOADING,	/* loading a model; end the round */
	VERDICT_FAILED		/* bad response; end the round */
};

struct backend_endpoint {
	const char	*path;
	/*
	 * Write the path of the nth request to this endpoint in a round, or
	 * return false if there are no more.  If NULL, path is requested once.
	 */
	bool		(*question)(const struct backend_watch *, size_t nth,
			    char path[HTTP_PATH_BYTES]);
	bool		 probe;		/* health probe; waits longer */
	bool		 essential;	/* must succeed for state UP */
	/* If NULL, the endpoint is polled in every round. */
	bool		(*wanted)(const struct backend_watch *);
	enum verdict	(*take)(struct backend_watch *,
			    const struct http_result *);
	/*
	 * On an idle server, poll this endpoint once in this many turns, or
	 * never if 0.  If several are due, the largest value wins.
	 */
	unsigned int	 rest_turns;
};

/* Whether the model list from the last round is still valid. */
enum backend_models_known {
	MODELS_KNOWN,
	MODELS_CHANGED,		/* no round has started since */
	MODELS_ASKED		/* a round is in progress */
};

struct backend_watch {
	uv_loop_t		*loop;
	uv_timer_t		 timer;
	struct http_client	*client;
	struct http_url		 url;
	struct backend_status	 status;
	uint64_t		 interval_ms;
	uint64_t		 timeout_ms;
	unsigned int		 slots_given;	/* configured, or 0 */
	bool			 has_key;	/* a key is sent */
	int			 key_error;	/* from reading the key */
	bool			 find_kind;	/* kind not configured */
	bool			 kind_sure;	/* since it last came up */
	bool			 maybe_ollama;	/* has /api/version; its kind is
						   not confirmed yet */
	bool			 looked_for;	/* discovered, not configured */

	/* The current round. */
	const struct backend_endpoint	*endpoint;	/* NULL: none */
	size_t			 asked;		/* request number */
	bool			 late_told;
	/* 401 or 403 during detection, or 0 */
	int			 refused;
	bool			 slow_round;
	bool			 rest_round;	/* only one request */
	bool			 metrics_known;
	bool			 slots_known;
	/* Responses to /metrics and /slots; see backend_progress.h. */
	double			 answers;

	/* Polling rate. */
	bool			 use_told;	/* by backend_watch_use() */
	bool			 in_use;
	/* idle, with no other clients */
	bool			 rests;
	unsigned int		 rest_turn;
	uint64_t		 round_ms;	/* start of the last round */

	/* Canaries. */
	struct canary		*canary;
	struct canary_question	 canary_question; /* from the last good round */
	char			 canary_model[96]; /* suspect model, or "" */
	uint64_t		 canary_interval_ms;
	uint64_t		 canary_timeout_ms;
	uint64_t		 canary_due_ms;
	/* send even if busy until then */
	uint64_t		 canary_needed_ms;
	bool			 canary_wanted;
	enum backend_models_known models_known;
	/* sent before this round, so the server counts it */
	bool			 canary_counted;

	/* State kept between rounds. */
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

/* Return VERDICT_NEXT if error is 0, and VERDICT_FAILED otherwise. */
enum verdict backend_verdict(int error);
/* Parse {"version": "0.24.0"}, as sent by Ollama and vLLM. */
enum verdict backend_take_version(struct backend_watch *watch,
	    const struct http_result *result);
bool	backend_now_and_then(const struct backend_watch *watch);
/* Convert the results of a round into metric values and models. */
void	backend_conclude(struct backend_watch *watch);
/* Exclude our own canary from the load metrics. */
void	backend_leave_canary_out(struct backend_watch *watch);
/* Prepare the next canary request.  Its model is "" if none is loaded. */
void	backend_canary_question(struct backend_watch *watch);
/* Discard everything but the model names, because the server is not up. */
void	backend_forget(struct backend_watch *watch);

#endif
