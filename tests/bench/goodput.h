/*
 * Simulate model servers in virtual time, overloaded for half of the run, and
 * measure goodput: responses whose time to first token and time per token are
 * within the scenario's targets.
 */
#ifndef DROVER_BENCH_GOODPUT_H
#define DROVER_BENCH_GOODPUT_H

#include <stdbool.h>
#include <stdint.h>

#define GOODPUT_BACKENDS_MAX	24

enum goodput_way {
	GOODPUT_AUTO,			/* the default scheduler */
	GOODPUT_FIXED,			/* the scheduler with a fixed limit */
	GOODPUT_ROUND_ROBIN,		/* this and the next have no limits */
	GOODPUT_LEAST_CONNECTIONS
};

/* How a scenario changes during its third quarter. */
enum goodput_change {
	GOODPUT_STAYS,
	GOODPUT_SLOWER,		/* everything takes three times as long */
	GOODPUT_LONGER		/* responses are eight times as long */
};

struct goodput_scene {
	const char	*name;
	unsigned int	 backends;
	bool		 two_models;
	/*
	 * A token takes alone_ms, plus each_ms for each other stream.  With
	 * more than "useful" streams, it takes much longer.
	 */
	double		 alone_ms, each_ms;
	unsigned int	 useful;
	unsigned int	 slots; /* further requests queue in the server */
	bool		 told;		/* the server reports its slots */
	double		 tokens, spread; /* response length: median, sigma */
	double		 prompt;
	bool		 whole;		/* responses are not streamed */
	/*
	 * Requests per second and backend, outside and during the overload.  If
	 * burst is set, that many requests arrive at once instead.
	 */
	double		 calm, overload;
	unsigned int	 burst;
	int64_t		 duration_ms;
	int64_t		 queue_ms;	/* as router.queue_time */
	double		 good_ttft_ms, good_tpot_ms;
	enum goodput_change change;
};

struct goodput {
	double	per_s;		/* good responses */
	double	bad_per_s;	/* too slow, or the client gave up */
	double	refused_per_s;
	double	tpot_p95_ms;
	double	limit;		/* final limit of the first backend */
};

/*
 * Run a scenario.  limit applies to GOODPUT_FIXED.  Aborts if memory runs out.
 */
struct goodput goodput_run(const struct goodput_scene *scene,
	    enum goodput_way way, unsigned int limit, uint64_t seed);

#endif
