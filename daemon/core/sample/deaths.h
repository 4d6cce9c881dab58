/*
 * Decides which exits of a server and its runners nobody has requested.  An
 * unload, an eviction and a restart end processes too, so an exit counts only
 * with one of these signs:
 *
 *  - Ollama goes on listing the model of a runner that has gone.
 *  - The log shows a crash.  Without a log, a routed request has just failed.
 *  - The server's unit or container has failed, or has restarted by itself.
 *
 * Does no I/O.  Times in ms are those of CLOCK_BOOTTIME, and 0 means never.
 */
#ifndef DROVER_CORE_SAMPLE_DEATHS_H
#define DROVER_CORE_SAMPLE_DEATHS_H

#include "collect/backend.h"
#include "core/sample/server_log.h"

/* This many deaths in an hour are a fault, until an hour passes without one. */
#define DEATHS_MIN	3
#define DEATHS_MAX	64

struct process_exit {
	int64_t	found_ms, exited_ms;
	bool	is_server;
	char	model[MODEL_NAME_BYTES];	/* or "" */
};

struct deaths_sample {
	const struct backend_status	*status;
	const struct server_log		*log;
	/* The latest exit of the server or a runner. */
	const struct process_exit	*exit;
	size_t				 engines;	/* that are running */
	int				 restarts;	/* by its owner */
	/* A plan is acting on the backend. */
	bool				 has_plan;
	/* The last OOM kill of its processes, which has a fault of its own. */
	int64_t				 killed_ms;
	int64_t				 now_ms, now_ns;
};

/* Zero it before use. */
struct deaths {
	/* The deaths of the last hour, oldest first, and the last victim. */
	int64_t			times_ms[DEATHS_MAX];
	size_t			count;
	struct process_exit	victim;
	bool			is_fault;
	/* The last crash in the log, and when it was read. */
	struct log_crash	crash;
	int64_t			crash_ms;
	/* The latest exit, and what was known when it was seen. */
	struct process_exit	exit;
	bool			is_judged, has_broken_request;
	double			polls;
	int			restarts;
};

void	deaths_step(struct deaths *deaths, const struct deaths_sample *sample);
/* Write a clause that gives the number of deaths and the last victim. */
void	deaths_describe(const struct deaths *deaths, char *text, size_t size);

#endif
