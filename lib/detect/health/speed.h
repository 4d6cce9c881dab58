/*
 * Judge a backend's speed by the responses that its clients receive.  Each
 * model has its own baselines, one for each kind of measurement and level of
 * concurrency.  Routers avoid a slow backend, so the measurements can be
 * minutes apart.  Does no I/O.
 */
#ifndef DROVER_DETECT_SPEED_H
#define DROVER_DETECT_SPEED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The least recently measured model makes way for a new one. */
#define SPEED_MODELS	16
#define SPEED_SAMPLES	8

/* These are not comparable, because they count time and tokens differently. */
enum speed_kind {
	SPEED_FINISHED,		/* a stream, from its first token to its end */
	SPEED_RUNNING,		/* a stream, from its first token until now */
	SPEED_NON_STREAMING,	/* includes the prompt */
	SPEED_KINDS
};

struct speed_sample {
	uint64_t	model;		/* a hash of the name */
	enum speed_kind	kind;
	double		tpot_ms;	/* time per output token */
};

#define SPEED_TEXT_BYTES	160

/* A steep slowdown, which a few responses suffice to show. */
struct speed_drop {
	double	tpot_ms, limit_ms;
	int64_t	since_ms;
	char	text[SPEED_TEXT_BYTES];
};

/* The measurements of one backend since its previous sample. */
struct speed_row {
	struct speed_sample	samples[SPEED_SAMPLES];
	size_t			count;
	double			load;	/* concurrent requests */
	const struct speed_drop	*drop;	/* NULL if there is none */
};

struct speed_model;

/* Must be zeroed before first use. */
struct speed {
	struct speed_model	*models[SPEED_MODELS];
};

struct speed_verdict {
	bool	measured;	/* there are recent measurements */
	bool	slow;		/* if false, the members below are not set */
	double	tpot_ms;
	double	limit_ms;
	int64_t	since_ms;
};

/*
 * Process a row, which may be empty.  clock_share is the share of its full
 * speed at which a power-saving GPU runs, or 1.  A slow verdict has already
 * lasted for the confirmation time of backend.slow.  Samples are ignored if
 * memory is exhausted.
 */
struct speed_verdict speed_step(struct speed *speed,
	    const struct speed_row *row, double clock_share, int64_t at_ms);
/* Forget any slowdown of a server that has exited, but keep the baselines. */
void	speed_restart(struct speed *speed);
void	speed_free(struct speed *speed);

#endif
