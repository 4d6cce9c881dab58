/*
 * Follow the engines of a model server from sample to sample, for hang.c.  An
 * engine is a process that computes: llama-server itself, or one of Ollama's
 * runners.  Does no I/O.
 */
#ifndef DROVER_DETECT_HANG_ENGINE_H
#define DROVER_DETECT_HANG_ENGINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HANG_ENGINES_MAX	8
/* An engine that wants less than this share of one CPU is idle. */
#define HANG_IDLE_PERCENT	5.0
/* Output this recent counts as continuing; slow engines skip some samples. */
#define HANG_RECENT_MS		10000

/* One sample of an engine.  Times and byte counts are cumulative. */
struct hang_engine {
	int		pid;
	double		cpu_s;
	double		memory_bytes;
	double		read_bytes;
	bool		waits;		/* for a disk */
	/* The remaining fields are zero where they cannot be measured. */
	double		runnable_s;	/* time spent waiting for a CPU */
	bool		traffic_known;	/* output_bytes is measured */
	double		output_bytes;	/* of responses to its front end */
	bool		requests_known;	/* requests is measured */
	unsigned int	requests;	/* from its front end, unfinished */
	char		model[96];	/* the name of the model it runs */
};

struct hang_processes {
	const struct hang_engine	*engines;
	size_t				 count;
	/* They are known to be the server, and not merely to hold its port. */
	bool				 identified;
	bool				 on_gpu;	/* or possibly so */
	bool				 gpu_works;	/* or possibly so */
};

struct hang_tracked {
	int		pid;
	double		cpu_s, runnable_s;
	double		memory_bytes, read_bytes, output_bytes;
	int64_t		output_ms;	/* when it last produced output */
	int64_t		blocked_ms;	/* how long idle with requests */
	bool		traffic_known;
	bool		works;
	bool		produces;	/* within HANG_RECENT_MS */
	bool		unused;		/* it is known to have no request */
	bool		suspect;
};

/* Zero it before use. */
struct hang_engines {
	struct hang_tracked	engine[HANG_ENGINES_MAX];
	size_t			count;
};

/* What the engines did between two samples. */
struct hang_activity {
	size_t	working;	/* engines that are not idle */
	size_t	producing;	/* engines with recent output */
	size_t	blocked;	/* idle engines known to have requests */
	int64_t	blocked_ms;	/* the longest that one of them has been so */
	bool	output;		/* an engine produced output in this sample */
	bool	loading;	/* an engine started, exited or loaded data */
	bool	traffic_known;	/* of all engines, and there is at least one */
	bool	requests_known;	/* likewise */
	bool	suspect_gone;
	bool	suspect_works;
	/* The share of the CPU time they wanted that the engines received. */
	double	cpu_share;
};

/* Process a sample.  passed_ms is 0 for the first one, and after a gap. */
struct hang_activity hang_engines_step(struct hang_engines *engines,
	    const struct hang_processes *processes, int64_t at_ms,
	    int64_t passed_ms);
/* Return the engine that is known to run the model, or NULL. */
const struct hang_tracked *hang_engine_of(const struct hang_engines *engines,
	    const struct hang_processes *processes, const char *model);

#endif
