/*
 * Track the engines of a model server across samples, for hang.c.  An engine
 * is a process that runs inference: llama-server itself, or one of Ollama's
 * runners.  Does no I/O.
 */
#ifndef DROVER_DETECT_HANG_ENGINE_H
#define DROVER_DETECT_HANG_ENGINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replica/model_name.h"

#define HANG_ENGINES_MAX	8
/* An engine is idle if its CPU demand is below this percentage of one CPU. */
#define HANG_IDLE_PERCENT	5.0
/*
 * An engine counts as producing output for this long after its last output,
 * because a slow engine does not produce output in every sample.
 */
#define HANG_RECENT_MS		10000

/* One sample of an engine.  Times and byte counts are cumulative. */
struct hang_engine {
	int		pid;
	double		cpu_s;
	double		memory_bytes;
	double		read_bytes;
	bool		waits;		/* the engine is waiting for disk I/O */
	/* The remaining fields are zero where they cannot be measured. */
	double		runnable_s;	/* time spent waiting for a CPU */
	/* The part of the latest growth of runnable_s caused by polling. */
	double		polling_s;
	bool		traffic_known;	/* output_bytes is measured */
	/* Bytes of responses that the engine has sent to its front end. */
	double		output_bytes;
	bool		requests_known;	/* the requests field is measured */
	/* Number of unfinished requests from the front end. */
	unsigned int	requests;
	/* The name of the model it runs. */
	char		model[MODEL_NAME_BYTES];
};

struct hang_processes {
	const struct hang_engine	*engines;
	size_t				 count;
	/* The processes were positively identified as the model server. */
	bool				 identified;
	/* The server runs on a GPU, or this cannot be ruled out. */
	bool				 on_gpu;
	/* The GPU is busy, or this cannot be ruled out. */
	bool				 gpu_works;
};

struct hang_tracked {
	int		pid;
	/*
	 * The idle time that the last sample cancels: the period over which its
	 * CPU demand averages HANG_IDLE_PERCENT, or INT32_MAX for other work.
	 */
	int32_t		credit_ms;
	double		cpu_s, runnable_s;
	double		memory_bytes, read_bytes, output_bytes;
	/* When the engine last produced output. */
	int64_t		output_ms;
	/* How long the engine has been idle although it has requests. */
	int64_t		blocked_ms;
	/* The low half of hang_model_id(), or 0 if the model is unknown. */
	uint32_t	model;
	bool		traffic_known : 1;
	bool		progressing : 1;
	/* The engine produced output within the last HANG_RECENT_MS. */
	bool		produces : 1;
	/* If neither of these is set, the engine's requests are unknown. */
	bool		has_request : 1;
	bool		unused : 1;
	bool		suspect : 1;
	/* The engine had a request when it became suspect. */
	bool		held_request : 1;
};

/* The tracked engines of one server.  Must be zeroed before first use. */
struct hang_engines {
	struct hang_tracked	engine[HANG_ENGINES_MAX];
	size_t			count;
};

/* What the engines did between two samples. */
struct hang_activity {
	size_t	working;	/* engines that are not idle */
	size_t	producing;	/* engines with recent output */
	size_t	blocked;	/* idle engines known to have requests */
	/* The longest time that any engine has been idle with requests. */
	int64_t	blocked_ms;
	bool	output;		/* an engine produced output in this sample */
	bool	loading;	/* an engine started, exited or loaded data */
	/* There are engines, and the traffic of each is measured. */
	bool	traffic_known;
	/* There are engines, and the request count of each is known. */
	bool	requests_known;
	bool	suspect_gone;
	bool	suspect_works;
	/* The engines' CPU time as a share of their demand. */
	double	cpu_share;
};

/* Return the id of a model name, which is never 0. */
uint64_t hang_model_id(const char *name);
/* Process a sample.  passed_ms is 0 for the first one, and after a gap. */
struct hang_activity hang_engines_step(struct hang_engines *engines,
	    const struct hang_processes *processes, int64_t at_ms,
	    int64_t passed_ms);
/* Return the engine that is known to run the model, or NULL. */
const struct hang_tracked *hang_engine_of(const struct hang_engines *engines,
	    const struct hang_processes *processes, const char *model);
/*
 * Return the model of the only suspect engine that held a request, or NULL if
 * there is no such engine or its model is unknown.
 */
const char *hang_name_suspect(const struct hang_engines *engines,
	    const struct hang_processes *processes);
/* Return true if some engine is suspect, but the model runs in another one. */
bool	hang_is_exempt(const struct hang_engines *engines, uint64_t model);

#endif
