/* The last crash of a server or a runner, as far as its log shows it. */
#ifndef DROVER_SERVERLOG_LOG_CRASH_H
#define DROVER_SERVERLOG_LOG_CRASH_H

#include <stdint.h>

#include "errors/known_error.h"

/* What is not known is 0 or NULL. */
struct log_crash {
	/* The UNIX time of the line, which can be long after the crash. */
	int64_t				 ns;
	int				 signal;
	const struct known_error	*error;
};

#endif
