/* Finds the OOM kills of one server and its runners, and states their cause. */
#ifndef DROVER_CORE_FAULTS_SERVER_KILLS_H
#define DROVER_CORE_FAULTS_SERVER_KILLS_H

#include "collect/process_limits.h"
#include "collect/work.h"
#include "core/faults/findings.h"
#include "core/sample/consumers.h"
#include "core/sample/deaths.h"
#include "detect/health/exit_history.h"

struct kills_sample {
	const char			*root;	/* see process_limits.h */
	const struct backend_status	*status;
	const struct work		*work;
	/* This is NULL unless the node's count of OOM kills has just risen. */
	const struct consumers		*consumers;
	double				 total_bytes;	/* of the machine */
	/* The machine has recently stalled for memory, or been nearly full. */
	bool				 has_stalled, was_full;
	int64_t				 now_ms;
};

/* Must be zeroed before first use. */
struct server_kills {
	struct exit_history	history;
	struct known_process {
		int			pid;
		int64_t			found_ms;
		/* Ollama also starts processes that only search for GPUs. */
		bool			has_model;
		struct exit_victim	victim;
	}			processes[WORK_PROCESSES_MAX];
	size_t			count;
	/* The latest exit of the server or a runner, whatever its cause. */
	struct process_exit	exit;
	/* The last server, when it replaced another, and its control group. */
	int			server;
	int64_t			replaced_ms;
	struct memory_group	group;
	double			limit_bytes;
	/* The memory that ran out at the last kill, and another large user. */
	char			shortage[48];
	struct consumer		rival;
	char			text[FINDINGS_TEXT_BYTES];
};

/* Process a sample.  Returns the text of an active finding, or NULL. */
const char *server_kills_step(struct server_kills *kills,
	    const struct kills_sample *sample);

#endif
