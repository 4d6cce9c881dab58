/*
 * Detect hung model servers.  Status endpoints are unreliable for this:
 * Ollama's respond while its engine hangs, and some of llama-server's do not
 * respond while it processes a long prompt.  The detector therefore looks for
 * progress: a response byte, a change in a server counter, output from an
 * engine to its front end, a model being loaded, or a successful probe (a test
 * request, also called a canary).
 *
 * Time without progress counts only while a request or a probe is waiting, and
 * accumulates across client retries.  A busy CPU or GPU is not progress, and
 * an idle process is evidence only if it is known to be the engine.
 * drover-faults(7) lists the rules.  A verdict stays in place until the server
 * makes progress or the suspect engine exits.  Does no I/O.
 */
#ifndef DROVER_DETECT_HANG_H
#define DROVER_DETECT_HANG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/health/hang_engine.h"

#define HANG_STOPPED_MS		5000
#define HANG_SILENT_MS		15000
/* Replaces HANG_SILENT_MS if the server is busy or its processes unknown. */
#define HANG_SILENT_BUSY_MS	45000
#define HANG_IDLE_MS		15000
/* Time allowed without progress, in addition to the prompt processing time. */
#define HANG_LATE_MS		25000
/* How long an engine may be idle, or a request overdue, before a probe. */
#define HANG_PROBE_MS		10000
/* Minimum delay after a successful probe of an idle server. */
#define HANG_PROBE_REST_MS	120000
/* Time allowed for work that drover cannot observe. */
#define HANG_HIDDEN_MS		900000
/* A prompt may take this multiple of its estimated processing time. */
#define HANG_ESTIMATES		4
/* The prompt speed in tokens/s that is assumed until one is measured. */
#define HANG_SPEED_MIN		5.0

#define HANG_PIDS_BYTES		32
#define HANG_TASKS_MAX		8
#define HANG_BYTES_MAX		1536

/* The id of a task that is not tied to one model. */
#define HANG_ANY_MODEL		UINT64_C(0)

enum hang_kind {
	HANG_NONE,
	HANG_STOPPED,		/* a process of the server is stopped */
	HANG_SILENT,		/* the HTTP interface does not respond */
	/* An engine is idle although it has requests. */
	HANG_IDLE,
	/* There was no progress in time, even if the engine is busy. */
	HANG_LATE
};

/*
 * A task is the set of requests for one loaded model.  A server with one
 * engine has a single task, with the id HANG_ANY_MODEL.  On a server with an
 * engine for each model, that id is used for requests that bypass the router.
 */
struct hang_task {
	uint64_t	 model;		/* hang_model_id() */
	const char	*name;		/* NULL for HANG_ANY_MODEL */
	/* Number of unfinished requests in the server. */
	unsigned int	 requests;
	double		 output;	/* changes when clients receive bytes */
	/* Estimated time for the longest pending prompt, or NaN. */
	double		 prompt_s;
	/*
	 * The age of the oldest request whose output the server may hold back,
	 * such as a non-streaming one or a tool call; 0 if there is none.
	 */
	double		 held_s;
	/* A response has begun, and the server sends each token at once. */
	bool		 has_stream;
	bool		 cold;		/* the model may still be loading */
	/* Only a log or a port shows the requests, so a probe must decide. */
	bool		 may_be_forged;
};

enum hang_probe_result {
	HANG_PROBE_NONE,
	HANG_PROBE_GOOD,
	HANG_PROBE_FAILED,	/* ended with an error */
	HANG_PROBE_LATE		/* past its timeout and still unanswered */
};

/* The result of the most recent probe, and whether another can be sent. */
struct hang_probe {
	enum hang_probe_result	result;
	/* When the probe started if it failed, or ended if it succeeded. */
	int64_t			at_ms;
	uint64_t		model;
	bool			answered;	/* it failed with a response */
	bool			possible;
	/* No probe is sent for now, because its model has expired. */
	bool			withheld;
	/* A new probe would get a slot without queueing. */
	bool			has_slot;
	/* One of several loaded models has had no recent probe. */
	bool			has_untested;
};

/* One sample of a server. */
struct hang_row {
	int64_t				 at_ms;
	bool				 stopped;
	/* PIDs of the stopped processes, such as "12 15", or NULL. */
	const char			*stopped_pids;
	bool				 silent;
	/* The server is down or loading. */
	bool				 restarting;
	/* Each model has its own engine, as in Ollama and llama-swap. */
	bool				 engine_per_model;
	bool				 several_loaded;
	/* A request is waiting for a model that is not loaded. */
	bool				 swapping;
	/* A client that bypasses the router is receiving bytes. */
	bool				 direct_output;
	/* Such a client has stopped reading, and its slot waits for it. */
	bool				 direct_blocked;
	/* A loaded model is past its expiry time, so a request holds it. */
	bool				 unloading;
	struct hang_processes		 processes;
	const struct hang_task		*tasks;
	size_t				 task_count;
	/* A counter that moves while the server works; NaN if there is none. */
	double				 steps;
	/* The steps counter also advances with each batch of a prompt. */
	bool				 steps_in_prompt;
	/* A server counter has changed. */
	bool				 counted;
	double				 prompt_speed;	/* tokens/s, or NaN */
	/* Context size, or NaN. */
	double				 context_tokens;
	struct hang_probe		 probe;
};

struct hang_verdict {
	enum hang_kind	kind;
	bool		progressing;	/* this sample showed progress */
	/* There is direct proof of the hang, so a restart is justified. */
	bool		proven;
	bool		wants_probe;
	uint64_t	probe_model;
	uint64_t	model;		/* an affected model */
	/* Number of requests that were waiting when the hang was detected. */
	unsigned int	requests;
	double		value_s;	/* how long the symptom has lasted */
	double		limit_s;
};

/* The state of a task since it last made progress. */
struct hang_history {
	uint64_t	model;
	double		output;
	int64_t		output_ms;	/* when clients last received bytes */
	int64_t		progress_ms;	/* when the task last made progress */
	int64_t		waited_ms;	/* when a request was last waiting */
	int64_t		failed_ms;	/* when a probe was last seen failing */
	int64_t		probed_ms;	/* when a probe last succeeded */
	/* How long requests have waited without progress. */
	int64_t		quiet_ms;
	/* How long requests have waited while the engine was idle. */
	int64_t		idle_ms;
	int64_t		late_ms;	/* time waited beyond allowed_ms */
	/* Time allowed for processing prompts. */
	double		allowed_ms;
	double		spent_ms;	/* part of allowed_ms already used */
	bool		held;		/* output may have been held back */
	/* The previous sample had a prompt of unknown length. */
	bool		had_unknown_prompt;
	/* The lack of progress in this sample has a legitimate explanation. */
	bool		excused;
	bool		suspect;	/* the verdict is about this task */
};

/* The state of the detector for one server; zero it before use. */
struct hang {
	struct hang_engines	engines;
	struct hang_history	task[HANG_TASKS_MAX];
	size_t			task_count;
	int64_t			at_ms;
	/* How long a process has been stopped. */
	int64_t			stopped_ms;
	/* How long the HTTP interface has not responded. */
	int64_t			silent_ms;
	/* Time of the last successful probe. */
	int64_t			probe_ms;
	double			steps;
	bool			has_steps;
	bool			seen;
	struct hang_verdict	found;
};

/*
 * Process a sample.  If two samples are more than gap_ms apart, the time
 * between them is not counted.
 */
struct hang_verdict hang_step(struct hang *hang, const struct hang_row *row,
	    int64_t gap_ms);
/*
 * Check whether the current verdict applies to a model.  The name "" stands for
 * requests whose model is unknown.
 */
bool	hang_affects(const struct hang *hang, const char *model);

#endif
