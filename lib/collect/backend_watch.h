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

#include "backend/backend_llama.h"
#include "backend/backend_models.h"
#include "backend/manifests.h"
#include "collect/backend.h"
#include "collect/backend_progress.h"
#include "collect/identity.h"
#include "http/http_client.h"
#include "replica/model_name.h"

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
	/* This is the health probe, which has a longer timeout. */
	bool		 probe;
	/* The backend is UP only if this endpoint responds. */
	bool		 essential;
	/* No result fails the round, because take() gets them all. */
	bool		 is_test;
	/* Return true to poll the endpoint in this round; NULL means always. */
	bool		(*wanted)(const struct backend_watch *);
	enum verdict	(*take)(struct backend_watch *,
			    const struct http_result *);
	/*
	 * An idle server gets one request per round.  Poll this endpoint once
	 * in this many such rounds, or never if 0.  If several endpoints are
	 * due, the one with the largest value is polled.
	 */
	unsigned int	 rest_turns;
};

/* Whether the model list from the last round is still valid. */
enum backend_models_known {
	MODELS_KNOWN,
	MODELS_CHANGED, /* the models changed, and no round has started since */
	MODELS_ASKED		/* a round is fetching the new list */
};

struct backend_watch;

struct model_details {
	struct http_client	*client;	/* NULL between queries */
	char			 key[HTTP_KEY_BYTES];
	/* The model that is being queried. */
	char			 name[MODEL_NAME_BYTES], digest[24];
	unsigned int		 left;		/* queries in this poll */
	uint64_t		 next_ms;	/* earliest time to poll */
	uint64_t		 wait_ms;	/* current back-off, or 0 */
	/* When to repeat the queries that got an error response, or 0. */
	uint64_t		 repeat_ms;
	/* The model store, and the pid of the server that reported it. */
	char			 store[MANIFEST_STORE_BYTES];
	int			 server;
	/* Identity of the weights, for servers other than Ollama. */
	struct backend_identity	 identity;
};

/* Query the next few models that are not described yet. */
void	model_details_poll(struct backend_watch *watch);
/* Cancel any query. */
void	model_details_stop(struct model_details *details);

/* When canaries are sent to a backend, and for which model. */
struct canary_schedule {
	struct canary		*sender;
	/* The parameters from the last successful round. */
	struct canary_question	 question;
	/* The model suspected of hanging, or "". */
	char			 model[MODEL_NAME_BYTES];
	uint64_t		 interval_ms;
	uint64_t		 timeout_ms;
	uint64_t		 due_ms;
	/* Until this time, send canaries even if the backend is busy. */
	uint64_t		 needed_ms;
	/* See backend_watch_postpone_canary(); 0 if no model waits. */
	uint64_t		 postponed_ms;
	bool			 wanted;
	/* A canary predates this round, so the server's load includes it. */
	bool			 counted;
	/* The requests at the last sample, and at each of the last two. */
	double			 requests, lasting;
};

/* What is known about the listener at a discovered address. */
struct backend_quiet {
	uint64_t	listener;	/* 0 if none is visible */
	uint64_t	since_ms;	/* of its first failed round, or 0 */
	uint64_t	pause_ms;	/* minimum time between rounds */
	/* It belongs to a model server, whatever it responds. */
	bool		expected;
	/* The last round showed that it belongs to another program. */
	bool		foreign;
};

/* What a round has found while it detects the kind of the server. */
struct kind_clues {
	int	refused;	/* the status 401 or 403, or 0 */
	/* The server has /api/version, but may not be Ollama. */
	bool	maybe_ollama;
	/* Its list of models is empty, and so does not show the kind. */
	bool	lists_nothing;
};

/* Checksums of the models summed in the metrics, and in the rates. */
struct summed_models {
	uint64_t	metrics;
	uint64_t	rates;
};

/* The position of the current round among the endpoints. */
struct backend_round {
	/* The endpoint being polled, or NULL between rounds. */
	const struct backend_endpoint	*endpoint;
	/* The endpoint that replaces the health probe, or NULL. */
	const struct backend_endpoint	*substitute;
	/* Index of the current request to this endpoint. */
	size_t			 asked;
	bool			 late_counted;
};

struct backend_watch {
	uv_loop_t		*loop;
	uv_timer_t		 timer;
	struct http_client	*client;
	struct http_url		 url;
	struct backend_status	 status;
	uint64_t		 interval_ms;
	uint64_t		 timeout_ms;
	/* Configured number of slots, or 0. */
	unsigned int		 slots_given;
	bool			 has_key;	/* an API key is sent */
	bool			 has_password;	/* as basic authentication */
	int			 key_error; /* error from reading the API key */
	/* The kind is not configured and must be detected. */
	bool			 find_kind;
	/* The configured kind is neither "auto" nor "openai". */
	bool			 kind_exact;
	/* The kind has been confirmed since the server last came up. */
	bool			 kind_sure;
	struct kind_clues	 clues;
	/* The backend was discovered, not configured. */
	bool			 looked_for;

	/* The current round. */

	struct backend_round	 round;
	bool			 slow_round;
	/* The server is idle, so this round has only one request. */
	bool			 rest_round;
	bool			 metrics_known;
	bool			 slots_known;
	/* Responses to /metrics and /slots so far; see backend_progress.h. */
	double			 answers;
	struct summed_models	 summed;

	/* State that determines the polling rate. */

	/* backend_watch_use() has been called. */
	bool			 use_reported;
	bool			 in_use;
	/* The time at which an Ollama entered BACKEND_SENDS, or 0. */
	uint64_t		 sending_ms;
	/* The most models listed as loaded since the backend was idle. */
	double			 most_loaded;
	/* The backend is idle and is known to have no other clients. */
	bool			 rests;
	unsigned int		 rest_turn;
	uint64_t		 round_ms;	/* start of the last round */
	struct backend_quiet	 quiet;

	/* State kept between rounds. */
	struct canary_schedule	 canary;
	enum backend_models_known models_known;
	uv_async_t		*listed;	/* woken when they are known */
	bool			 stored_known;
	bool			 loaded_known;
	bool			 has_vision;	/* KoboldCpp accepts images */
	uint64_t		 slow_next_ms;
	/* Bit mask of the endpoints that the server lacks. */
	unsigned int		 absent;
	uint64_t		 good_ns;
	double			 probe_ms;
	struct model_list	 stored;
	struct model_list	 loaded;
	struct model_list	 models;
	struct model_list	 reported;	/* in the last status */
	struct model_details	 details;
	struct server_metrics	 metrics;
	struct llama_slots	 slots;
	struct llama_props	 props;
	struct backend_progress	 progress;
};

/* Return VERDICT_NEXT if error is 0, and VERDICT_FAILED otherwise. */
enum verdict backend_verdict(int error);
/* Parse {"version": "0.24.0"}, as sent by Ollama and vLLM. */
enum verdict backend_parse_version(struct backend_watch *watch,
	    const struct http_result *result);
/* Accept any body, for an endpoint of which only the status matters. */
enum verdict backend_ignore_body(struct backend_watch *watch,
	    const struct http_result *result);
bool	backend_in_slow_round(const struct backend_watch *watch);
void	backend_conclude(struct backend_watch *watch);
void	backend_exclude_canary(struct backend_watch *watch);
/* Prepare the next canary request.  Its model is "" if none is loaded. */
void	backend_canary_question(struct backend_watch *watch);
/* Discard everything but the model names, because the server is not up. */
void	backend_forget(struct backend_watch *watch);

/* backend_quiet.c */

/*
 * Set the pause after a failed round.  "foreign" means that the responses were
 * not those of a model server, even of one that is starting.
 */
void	backend_quiet_note_failure(struct backend_watch *watch, bool foreign);
/* Check whether a pause is in effect for a listener that has been replaced. */
bool	backend_quiet_has_new_listener(const struct backend_watch *watch);

/* backend_round.c */

/*
 * Start a round that polls only the given endpoint or, if it is NULL, every
 * endpoint that is due.
 */
void	backend_round_begin(struct backend_watch *watch,
	    const struct backend_endpoint *endpoint);
/* Return the endpoint to poll next on an idle server, or NULL if none. */
const struct backend_endpoint *backend_round_at_rest(
	    struct backend_watch *watch);
/* Handle the result of the pending request. */
void	backend_round_handle(struct backend_watch *watch,
	    const struct http_result *result);
/* The "late" callback of struct http_events; context is the watch. */
void	backend_round_late(void *context);

#endif
