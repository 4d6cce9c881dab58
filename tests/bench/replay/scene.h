/*
 * The clusters on which a trace is replayed, and the scoring of a replay.
 *
 * The standard server resembles an 8B model on a data centre GPU.  It processes
 * 10,000 prompt tokens a second, takes 20 ms per step plus 0.5 ms per response,
 * has 16 slots, caches two million tokens and loads a model in 5 s.
 *
 * Capacity is the rate at which the servers finish the trace's requests if all
 * slots are busy, the caches are shared and no model is loaded twice.  Arrival
 * times are scaled to a share of that rate.
 *
 * A response is good if its first token arrives within one second plus four
 * times the processing time of the trace's mean prompt on the standard server,
 * and the others within 60 ms on average.
 *
 * Time is compressed by shortening the responses, prompt processing, loading
 * and the first-token target by the same factor.  The time per token stays as
 * it is, because a proxy's cost depends on the number of tokens.
 */
#ifndef DROVER_BENCH_REPLAY_SCENE_H
#define DROVER_BENCH_REPLAY_SCENE_H

#include "tests/bench/replay/engine.h"

#define SCENE_SERVERS		4
#define SCENE_TOKEN_TARGET_MS	60
/* A client gives up if its first token takes longer.  It is not compressed. */
#define SCENE_PATIENCE_MS	30000

struct scene {
	const char	*name;
	double		 speeds[SCENE_SERVERS];	/* 1 is the standard server */
	/* The popularity of the models follows Zipf's law with exponent 1.5. */
	unsigned int	 models;
	unsigned int	 places;	/* models that fit on one server */
	/* The servers are Ollamas, which do not report their slots. */
	bool		 ollama;
	bool		 fails;		/* the first server dies midway */
};

/* The list ends with an entry whose name is NULL. */
extern const struct scene scenes[];

/* A request of a replay.  The replay fills in the members after "tokens". */
struct arrival {
	const struct trace_request *request;
	double		at_ms;
	unsigned int	model;		/* the same for a whole conversation */
	uint32_t	tokens;
	double		first_ms, last_ms;	/* INFINITY until they happen */
	uint32_t	cached_tokens;
};

struct replay {
	const struct scene	*scene;
	const struct trace	*trace;
	struct engine_spec	 specs[SCENE_SERVERS];
	struct arrival		*arrivals;
	size_t			 count;
	double			 first_target_ms;
	double			 fails_ms;	/* or INFINITY */
	/* The queue timeout of a simulated peer, or 0 for none. */
	double			 peer_queue_ms;
};

struct score {
	double	goodput;	/* share of the requests */
	double	served;		/* share that got a complete response */
	/* Time to first token.  A failed request counts as the patience. */
	double	p50_ms, p99_ms;
	double	served_p99_ms;	/* of the complete responses only */
	double	hit_rate;	/* share of the served prompt tokens */
};

/* Returns NULL if there is no such scene. */
const struct scene *scene_find(const char *name);
/*
 * Prepare to replay "count" requests of the trace, starting at "first".  load
 * is a share of the capacity.  Exits if memory runs out.
 */
void	replay_init(struct replay *replay, const struct scene *scene,
	    const struct trace *trace, size_t first, size_t count, double load,
	    double compression);
void	replay_free(struct replay *replay);
/* Initialize a server, with its share of the most popular models loaded. */
void	replay_engine(const struct replay *replay, unsigned int server,
	    struct engine *engine, engine_token *on_token);
struct score replay_score(const struct replay *replay);

#endif
