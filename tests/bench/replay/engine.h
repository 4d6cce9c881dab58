/*
 * A model of an inference server, without I/O or a clock.
 *
 * The server works in steps, as llama-server and vLLM do.  A step produces one
 * token for each running response, and processes a chunk of the waiting prompts
 * in order of arrival.  The leading blocks of a prompt that are in the prefix
 * cache cost nothing.  The cache evicts the least recently used blocks.
 *
 * Requests wait in one queue until their model has a free slot.  As in Ollama,
 * a request for a model that is not loaded blocks the queue until the least
 * recently used model is idle and has been replaced.
 */
#ifndef DROVER_BENCH_REPLAY_ENGINE_H
#define DROVER_BENCH_REPLAY_ENGINE_H

#include <stdbool.h>
#include <sys/queue.h>

#include "tests/bench/replay/trace.h"

#define ENGINE_MODELS_MAX	16

struct engine_spec {
	double		step_ms;	/* for each model that works in it */
	double		stream_ms;	/* added for each running response */
	double		prompt_token_ms;
	double		load_ms;
	unsigned int	chunk_tokens;	/* prompt tokens in one step */
	unsigned int	slots;		/* for each model */
	unsigned int	places;		/* models that fit in memory */
	unsigned int	cache_blocks;
	/* As in llama-server, each slot must read a shared prefix once. */
	bool		slot_caches;
	/* The response states how fast the prompt was processed. */
	bool		reports_speed;
};

/* A request on a server.  The caller sets the first four members. */
struct engine_job {
	const struct trace_request *request;
	unsigned int	model;
	uint32_t	tokens;		/* length of the response */
	void		*context;
	uint32_t	made;		/* tokens produced so far */
	uint32_t	cached_tokens;	/* set once the prompt is begun */
	double		begun_ms;	/* likewise */

	TAILQ_ENTRY(engine_job) entry;
	uint32_t	prompt_left;
	bool		admitted, begun, empty_slot;
	bool		yields;		/* the current step produces a token */
};

/*
 * Called for each token.  After the last one, the engine has released the job.
 * The function must not call the engine.
 */
typedef void	engine_token(struct engine_job *job, double now_ms);

struct engine {
	struct engine_spec spec;
	engine_token	*on_token;
	TAILQ_HEAD(, engine_job) waiting, running;
	struct engine_model {
		uint32_t	load;	/* serial number, or 0 if not loaded */
		unsigned int	running, used_slots;
		double		used_ms;
	}		models[ENGINE_MODELS_MAX];
	uint32_t	loads;		/* including preloaded models */
	int		loading;	/* a model, or -1 */
	double		load_ends_ms, step_ends_ms;	/* or INFINITY */
	/* A circular list in order of use, whose head is blocks[head]. */
	struct engine_block {
		uint32_t	next, previous;
		uint32_t	load;	/* of its model, or 0 if not cached */
	}		*blocks;
	uint32_t	head, cached;
};

/* Exits if memory runs out. */
void	engine_init(struct engine *engine, const struct engine_spec *spec,
	    const struct trace *trace, engine_token *on_token);
void	engine_free(struct engine *engine);
void	engine_preload(struct engine *engine, unsigned int model);
void	engine_submit(struct engine *engine, struct engine_job *job,
	    double now_ms);
/* Remove a job that has not produced its last token. */
void	engine_cancel(struct engine *engine, struct engine_job *job,
	    double now_ms);
/* Return when to call engine_run(), or INFINITY. */
double	engine_due_ms(const struct engine *engine);
/*
 * Finish the steps and loads that are due.  Each step begins when the previous
 * one was due, so a late call does not slow the server down.
 */
void	engine_run(struct engine *engine, double now_ms);

#endif
