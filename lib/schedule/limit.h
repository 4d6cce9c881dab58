/*
 * Concurrency limit for a model that has a latency target, on one backend.  No
 * I/O is done here.
 *
 * The limit is based on token flow, which shows capacity even while no
 * response completes.  The tokens of all streams of the model are collected in
 * windows of at least half a second.  Each window gives the number of streams
 * on the server (n, including other models) and the time per output token
 * (TPOT).  The streams are assumed to slow each other down linearly:
 *
 *	tpot = alone x (1 + slowdown x (n - 1))
 *
 * The acceptable TPOT is the configured target or 1.5 times that of a single
 * stream, whichever is higher.  The ideal limit is the n that gives this TPOT.
 * The limit grows by 50% per window up to half of the ideal, and by 25% after
 * that.  It grows only while it is fully used and the requests are really
 * running.  Requests that queue inside the server show that it has no slot for
 * them, whatever the TPOT of the others.
 *
 * If more streams reduce the total throughput, the limit returns to the last
 * good value, and then grows in steps of one to just below the bad value.
 * That value is tried again after a delay that doubles each
 * time.  Late first tokens also lower the limit.  Time in which a prompt
 * was being processed never counts as such a loss of throughput.
 *
 * Slots belong to a model, but speed belongs to the server.  Its models
 * therefore share the limit, and each can use as much as it has slots.
 *
 * If the server reports its slots, or they are configured, that number is the
 * limit, however busy the machine is.
 */
#ifndef DROVER_SCHEDULE_LIMIT_H
#define DROVER_SCHEDULE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

/* Initial limit if the slot count is unknown. */
#define LIMIT_START		4
#define LIMIT_MAX		1024	/* upper bound of the limit */
#define LIMIT_WINDOW_MS		500
#define LIMIT_TOKENS_MIN	24	/* minimum tokens per window */
#define LIMIT_FIRSTS_MS		5000	/* interval of TTFT checks */
#define LIMIT_FIRSTS_MIN	3
/*
 * Delay before a limit that overloaded the server is tried again.  It doubles
 * each time.
 */
#define LIMIT_AGAIN_MS		60000
#define LIMIT_AGAIN_MAX_MS	480000
/* Delay before more slots are tried.  It doubles each time. */
#define LIMIT_BUSY_MS		120000
/*
 * Replaces both delays if another trial costs little: requests only queued in
 * the server, or its tokens slowed down but still met the target.
 */
#define LIMIT_BRIEF_MS		4000
/* How long to ignore refusals from a server that refuses everything. */
#define LIMIT_CLOSED_MS		5000

struct limit_wanted {
	/* The TTFT excludes prompt processing.  Either may be INFINITY. */
	double	ttft_ms;
	double	tpot_ms;
};

/* The point up to which a running request's tokens have been counted. */
struct limit_mark {
	int64_t		at_ms;
	double		shared_ms;
	uint32_t	tokens;
	bool		runs;
};

/* The load on a server, across all its models. */
struct limit_server {
	/* Maintained by the caller. */
	uint16_t	in_flight;
	uint16_t	models;		/* models with requests in flight */
	/* Models with exactly one request in flight. */
	uint16_t	singles;
	/* Requests that are generating tokens or are non-streaming. */
	uint16_t	running;
	uint16_t	most_running;	/* ever; maintained by limit.c */
	/* Total run time of all requests, and when it was last updated. */
	double		shared_ms;
	int64_t		shared_at_ms;
	/* Total time during which some request awaited its first token. */
	int64_t		prompting_ms;
};

struct limit {
	struct limit_server	*server;
	float		value;		/* limit for the whole server */
	bool		fell;		/* the limit has been lowered */
	/* Slot count that the server reports, or 0. */
	uint16_t	slots;
	uint16_t	running;	/* running requests of this model */
	/*
	 * The slot count inferred from the server's behaviour, or 0.  It caps
	 * the limit until found_again_ms.
	 */
	uint16_t	found;
	/* The inferred slot count came from a refused request. */
	bool		refused;
	int64_t		found_again_ms;
	/* Delay before more slots are tried.  It doubles each time. */
	int64_t		found_wait_ms, brief_wait_ms;
	int64_t		refused_ms;
	/* Ignore refusals until this time. */
	int64_t		closed_ms;
	/* Measurements of the current window. */
	int64_t		from_ms;
	int64_t		from_prompting_ms;	/* of the server */
	/* Start of the window's earliest sample. */
	int64_t		since_ms;
	/* Highest numbers of this model's in-flight and running requests. */
	uint16_t	peak, running_peak;
	uint16_t	server_peak, server_running_peak;
	/* Highest in-flight count, excluding models with a single request. */
	uint16_t	counted_peak;
	float		time_ms, beside_ms, tokens;
	uint16_t	firsts, late, waited;
	/* Learned values. */
	uint16_t	most_running;	/* a lower bound of the slots */
	float		slowdown;
	/*
	 * Statistics of recent windows: their effective count, the means of n
	 * and the TPOT, the variance of n, and its covariance with the TPOT.
	 */
	float		windows, mean_n, mean_ms, spread_n, spread_ms;
	float		best_speed, best_n;
	/* Highest number of streams that performed well. */
	float		good;
	uint8_t		worse;		/* consecutive bad windows */
	/* The limit that was restored after an overload, or 0. */
	float		back;
	/*
	 * The number of streams that caused the overload.  It is avoided until
	 * again_ms.
	 */
	float		too_many;
	int64_t		again_ms;
	/* Delay before too_many is tried again.  It doubles each time. */
	int64_t		wait_ms;
	int64_t		changed_ms;	/* last change of the limit */
	/* First-token statistics since first_from_ms. */
	int64_t		first_from_ms, fell_ms;
	uint16_t	first_count, first_late;
	int64_t		stopped_ms;	/* when a request last ended */
};

/* Initialize a limit.  server must start zeroed, and must outlive it. */
void	limit_init(struct limit *limit, struct limit_server *server,
	    unsigned int slots);
/* Update the reported slot count, which is 0 if unknown. */
void	limit_slots(struct limit *limit, unsigned int slots);
/* Adopt the limit that the previous router process had learned. */
void	limit_known(struct limit *limit, unsigned int value);
/* Halve the limit and reset the learned values after a backend restart. */
void	limit_restarted(struct limit *limit);
/* Return the model's limit while no other model runs.  It is at least 1. */
unsigned int limit_now(const struct limit *limit);
/* Return the limit for all models of the server together.  It is at least 1. */
unsigned int limit_of_server(const struct limit *limit);

/* Call this before the server's in_flight rises. */
void	limit_count_time(struct limit *limit, int64_t now_ms);
/*
 * Record a new request.  in_flight counts this model's requests, including it.
 */
void	limit_given(struct limit *limit, unsigned int in_flight);
/*
 * Record the first token of a request that was sent at dispatched_ms.
 * prompt_ms is the typical time for its prompt and those ahead of it.  had_slot
 * means that the server has run more requests at once than it had then.
 */
void	limit_first(struct limit *limit, const struct limit_wanted *wanted,
	    double ttft_ms, double prompt_ms, bool had_slot,
	    int64_t dispatched_ms, int64_t now_ms);
/*
 * Start counting a request as running.  A stream runs from its first token,
 * and a non-streaming request from the time at which it is sent.
 */
void	limit_runs(struct limit *limit, struct limit_mark *mark,
	    int64_t now_ms);
/* Record the total number of tokens that a request has produced so far. */
void	limit_tokens(struct limit *limit, const struct limit_wanted *wanted,
	    struct limit_mark *mark, uint32_t tokens, int64_t now_ms);
/*
 * Discard the tokens since the mark, because a slow client has distorted them.
 */
void	limit_skip(struct limit *limit, struct limit_mark *mark,
	    uint32_t tokens, int64_t now_ms);
void	limit_stops(struct limit *limit, struct limit_mark *mark,
	    int64_t now_ms);
/*
 * Record that the server refused a request sent at dispatched_ms, while it had
 * in_flight others.  This normally reveals its slot count.  If it then refuses
 * at a lower count too, it is refusing everything, and refusals are ignored
 * for a while.
 */
void	limit_refused(struct limit *limit, unsigned int in_flight,
	    int64_t dispatched_ms, int64_t now_ms);
/* Return whether a refusal still limits the model to limit->found requests. */
bool	limit_is_refusing(const struct limit *limit, int64_t now_ms);
void	limit_timed_out(struct limit *limit, int64_t now_ms);

#endif
