/*
 * Token and request rates of llama-server.  Its token counter advances only
 * when a request ends.  The tokens decoded so far by the busy slots are added
 * to it, so that a long generation shows as a steady rate instead of a spike
 * at its end.  If /metrics is disabled, only the slots are used.
 *
 * This module does no I/O.  Times are monotonic, in nanoseconds.  A rate is
 * NaN until there is an earlier value to compare with.
 */
#ifndef DROVER_COLLECT_BACKEND_PROGRESS_H
#define DROVER_COLLECT_BACKEND_PROGRESS_H

#include "backend/backend_llama.h"

/*
 * A counter that may decrease briefly.  Only growth beyond its previous
 * maximum is counted.
 */
struct progress_counter {
	double		high;		/* high-water mark, or NaN */
	uint64_t	since_ns;
	double		grown;		/* sum of all increases */
};

/*
 * Return the rate per second since the last call.  Returns NaN on the first
 * call or if value is NaN.
 */
double	progress_rate(struct progress_counter *counter, double value,
	    uint64_t now_ns);

struct backend_progress {
	struct progress_counter	tokens;		/* from /metrics and /slots */
	struct progress_counter	slot_tokens;	/* from /slots only */
	struct progress_counter	prompt;
	struct progress_counter	requests;
	/* Generated tokens as last reported by /metrics. */
	double			predicted;
	/* Tokens counted by watching /slots. */
	double			followed;
	/* Number of requests that were seen to end. */
	double			finished;
	struct llama_slots	slots;		/* slots at the last poll */
	bool			slots_known;

	/*
	 * State of backend_progress_count_steps().  A value is NaN until the
	 * server has reported it.
	 */
	double			steps;
	/* Sum of the token positions of all slots. */
	double			last_position;
	double			last_batches; /* last value of n_decode_total */
	double			last_answers;
};

struct backend_rates {
	double	tokens_per_s;
	double	tokens_total;
	double	prompt_per_s;
	double	requests_per_s;
};

void	backend_progress_reset(struct backend_progress *progress);
/* Compute the rates.  metrics or slots is NULL if this poll lacks it. */
void	backend_progress_step(struct backend_progress *progress,
	    uint64_t now_ns, const struct server_metrics *metrics,
	    const struct llama_slots *slots, struct backend_rates *rates);
/*
 * Return a number that grows whenever llama-server is seen to make progress, or
 * NaN if it has reported neither slots nor metrics.  answers is the number of
 * responses to /slots and /metrics so far.
 */
double	backend_progress_count_steps(struct backend_progress *progress,
	    const struct server_metrics *metrics,
	    const struct llama_slots *slots, double answers);

#endif
