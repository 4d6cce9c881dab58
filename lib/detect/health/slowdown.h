/*
 * Detect a steep slowdown from a few responses.  speed.h finds smaller ones,
 * but needs more responses than one person requests.  Does no I/O.
 */
#ifndef DROVER_DETECT_SLOWDOWN_H
#define DROVER_DETECT_SLOWDOWN_H

#include <stdbool.h>
#include <stdint.h>

#define SLOWDOWN_SAMPLES	9
/* This many responses establish a baseline, and also a slowdown. */
#define SLOWDOWN_RESPONSES	3

/* The speed of one set of weights with one context size and placement. */
struct slowdown_baseline {
	uint64_t	key;	/* identifies those three */
	/* The latest normal responses, and their lengths with the prompt. */
	double		tpot_ms[SLOWDOWN_SAMPLES], length[SLOWDOWN_SAMPLES];
	unsigned int	count, next;
	/* UNIX times: the last response, and the first that was too slow. */
	int64_t		used_s, slower_s;
};

struct slowdown_response {
	int64_t	at_ms;		/* monotonic */
	int64_t	wall_s;
	double	generation_ms, tokens;
	double	prompt_tokens;
	double	concurrent;	/* requests that ran at once, with this one */
	bool	lacks_cpu;	/* the machine's CPUs are oversubscribed */
};

/* The current series of slow responses of one replica.  Zero it first. */
struct slowdown {
	uint64_t	key;
	unsigned int	count;
	int64_t		first_ms, last_ms;
	double		lost_ms;
	double		tpot_ms, baseline_ms, limit_ms;
	bool		is_confirmed;
};

/* Return the normal time per token and length, or NaN if they are unknown. */
double	slowdown_get_tpot(const struct slowdown_baseline *baseline);
double	slowdown_get_length(const struct slowdown_baseline *baseline);
/* Add a normal response to a baseline. */
void	slowdown_learn(struct slowdown_baseline *baseline, double tpot_ms,
	    double length);
/* Judge a response, and learn from it.  A very short one is ignored. */
void	slowdown_add(struct slowdown *series,
	    struct slowdown_baseline *baseline,
	    const struct slowdown_response *response);
/* End a series that no recent response supports. */
void	slowdown_expire(struct slowdown *series, int64_t now_ms);

#endif
