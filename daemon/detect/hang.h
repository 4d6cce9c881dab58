/*
 * Whether a model server that has requests still works on them.  No status
 * endpoint tells: those of Ollama answer while its engine hangs, and those of
 * llama-server are silent while it reads a long prompt.  What tells is what
 * comes out to clients, and what its processes do.  An engine is the process
 * that computes: llama-server itself, or a runner that Ollama started.
 *
 *	stopped	one of its processes is stopped, for 5 s
 *	silent	its interface answers nothing and no engine works, for 15 s
 *	idle	requests are in it, and their engine does nothing, for 15 s
 *	loop	a llama-server works, and its slots never get anywhere
 *	late	no request in it is answered, though all prompts are short
 *
 * Time counts only while it is looked at, and for "idle" and "late" only while
 * requests are in the server; so callers that give up early and try again add
 * up.  That it loads a model, or ends a batch of a prompt, is progress.
 *
 * Which engine has which model is not known.  But when more of them do nothing
 * than there are models without requests, one that has some has hung.
 *
 * What was found stands until the server is seen to work again.  That an
 * engine of several does nothing is over when the model that waited has
 * answered, or its engine works or is gone: that its callers were refused, and
 * that other models answer, shows nothing.
 *
 * Does no I/O; at most HANG_BYTES_MAX each.
 */
#ifndef DROVER_DETECT_HANG_H
#define DROVER_DETECT_HANG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HANG_STOPPED_MS		5000
#define HANG_SILENT_MS		15000
#define HANG_IDLE_MS		15000
/* A loop: so long without a step, or four batches at the slowest speed. */
#define HANG_LOOP_MS		120000
#define HANG_BATCHES		4
#define HANG_BATCH_TOKENS	2048
/* As long as none was measured a prompt is read at this speed at least. */
#define HANG_SPEED_MIN		5.0	/* tokens/s */
/* Late: so long after four times what all its prompts should take. */
#define HANG_LATE_MS		25000
#define HANG_ESTIMATES		4
/* Below this an engine does nothing. */
#define HANG_IDLE_PERCENT	5.0

#define HANG_ENGINES_MAX	8
#define HANG_PIDS_BYTES		32
#define HANG_TASKS_MAX		8
#define HANG_BYTES_MAX		1024

enum hang_kind {
	HANG_NONE,
	HANG_STOPPED,
	HANG_SILENT,
	HANG_IDLE,
	HANG_LOOP,
	HANG_LATE
};

/* A process that computes; what it has done so far. */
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

/* The requests for one model. */
struct hang_task {
	uint64_t	model;		/* any number that is its own */
	double		requests;	/* in the server, without an answer */
	double		came_out;	/* tokens and answers: it changes */
	double		prompt_s;	/* for all their prompts; NaN: not
					   known, or answers come whole */
};

struct hang_row {
	int64_t				 at_ms;
	bool				 processes;	/* they are seen */
	bool				 stopped;	/* one of them is */
	const char			*stopped_pids;	/* "12 15"; NULL */
	bool				 silent;	/* as above */
	bool				 loads;		/* it says so */
	/* Engines on a GPU do not show whether they get anywhere. */
	bool				 on_gpu;
	bool				 gpu_works;
	const struct hang_engine	*engines;
	size_t				 engine_count;
	const struct hang_task		*tasks;
	size_t				 task_count;
	/* Changes when it gets somewhere, as its slots tell; NaN: they do not,
	   as with Ollama.  Then a loop and a long prompt look alike. */
	double				 steps;
	double				 prompt_speed;	/* tokens/s; NaN */
};

struct hang_verdict {
	enum hang_kind	kind;
	bool		works;		/* something showed it just now */
	double		value_s;	/* how long, as far as it is known */
	double		limit_s;
};

struct hang {
	struct hang_watched {
		int		pid;
		double		cpu_s;
		double		memory_bytes, read_bytes;
		int64_t		sign_ms;	/* it got somewhere, or had
						   nothing to do */
		bool		works;
		bool		suspect;	/* idle when that was found,
						   and since */
	}		engine[HANG_ENGINES_MAX];
	struct hang_waiting {
		uint64_t	model;
		double		came_out;
		int64_t		in_ms;		/* requests have been in it */
		int64_t		late_ms;	/* beyond what they may take */
		int64_t		seen_ms;
		bool		suspect;	/* it waited then, and since */
	}		task[HANG_TASKS_MAX];
	int64_t		at_ms;
	int64_t		several_ms;	/* it had several engines, last */
	int64_t		stopped_ms, silent_ms, idle_ms;	/* for how long */
	double		steps;
	uint8_t		engines, tasks;
	uint8_t		manned;		/* of the suspect models, those that
					   had an engine that worked */
	bool		seen;
	struct hang_verdict found;
};

/* Zero it before its first use.  Time that passed between rows further apart
   than gap_ms does not count. */
struct hang_verdict hang_step(struct hang *hang, const struct hang_row *row,
	    int64_t gap_ms);
/* What was found, for people: "its process is stopped". */
const char *hang_text(enum hang_kind kind);

#endif
