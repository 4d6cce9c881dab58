/* Runs the system's tools, such as nft and systemctl, with a time limit. */
#ifndef DROVER_INTERCEPT_TOOL_H
#define DROVER_INTERCEPT_TOOL_H

#include <stdbool.h>

#include "intercept/record.h"

/*
 * The limit for a tool that normally takes milliseconds.  It allows for a busy
 * machine, and for kernel modules that must be loaded first.
 */
#define TOOL_LIMIT_S	15

struct tool_result {
	bool	 succeeded;
	bool	 is_missing;	/* the tool is not installed */
	bool	 timed_out;
	/* Its output if it succeeded, or else NULL.  The caller frees this. */
	char	*output;
	/* The first line of its error output, in printable ASCII. */
	char	 error[INTERCEPT_TEXT_BYTES / 2];
};

/* The search path is fixed, because a user's PATH may lack /usr/sbin. */
struct tool_result tool_run(const char *const *arguments, unsigned int limit_s);

#endif
