/* What the core knows from the log of one local backend; see bypass.h. */
#ifndef DROVER_CORE_SAMPLE_SERVER_LOG_H
#define DROVER_CORE_SAMPLE_SERVER_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "serverlog/log_crash.h"
#include "serverlog/request_report.h"

enum server_log_state {
	/* The backend is remote, or of a kind whose log is not used. */
	SERVER_LOG_NONE,
	SERVER_LOG_OPENING,
	/* Only in this state does a lack of records mean a lack of requests. */
	SERVER_LOG_FOLLOWED,
	SERVER_LOG_UNREADABLE,
	/* The log lacks requests that the server is known to have served. */
	SERVER_LOG_NOT_UNDERSTOOD,
	/* The log grows too fast, so parts of it are skipped. */
	SERVER_LOG_FLOODED
};

/* The task of a routed request, with that request's ID while it runs. */
struct routed_task {
	char			id[64];
	struct request_report	task;
};

struct server_log {
	enum server_log_state	 state;
	/* A clause that explains one of the last three states, or "". */
	char			 problem[256];
	/* Why the log lacks the server's standard error, or "". */
	char			 missing[192];
	/* The UNIX time since which the log has been followed, or 0. */
	int64_t			 since_ns;
	bool			 has_tokens;	/* it has shown token counts */
	bool			 has_progress;	/* of running tasks */
	struct log_crash	 crash;
	/* The direct pulls that have ended in this tick, oldest first. */
	const struct request_report *pulls;
	size_t			 pull_count;
	/* The routed tasks that are running, or have ended in this tick. */
	const struct routed_task *routed;
	size_t			 routed_count;
};

#endif
