/* Runs the system's tools, such as nft and systemctl, with a time limit. */
#ifndef DROVER_INTERCEPT_TOOL_H
#define DROVER_INTERCEPT_TOOL_H

#include <stdbool.h>

#include "intercept/record.h"

struct tool_result {
	bool	 succeeded;
	bool	 is_missing;	/* the tool is not installed */
	/* Its output if it succeeded, or else NULL.  The caller frees this. */
	char	*output;
	/* The first line of its error output, in printable ASCII. */
	char	 error[INTERCEPT_TEXT_BYTES / 2];
};

/* The search path is fixed, because a user's PATH may lack /usr/sbin. */
struct tool_result tool_run(const char *const *arguments, unsigned int limit_s);

#endif
