/*
 * Finds out whether the slots of a llama-server share one context (a unified
 * KV cache).  Its API reports only the context of a slot, which is the same in
 * both cases, so the options of its process are read.
 */
#ifndef DROVER_COLLECT_LLAMA_CONTEXT_H
#define DROVER_COLLECT_LLAMA_CONTEXT_H

#include <stdbool.h>
#include <stddef.h>

struct program_line;

/* All zero if nothing is known. */
struct llama_context {
	double	tokens;		/* of all slots together, or 0 */
	bool	unified;	/* the options request a shared context */
	/* Neither the slots nor the kind of cache are set anywhere. */
	bool	automatic;
};

/*
 * Interpret a command line and the text of /proc/PID/environ.  "length" is 0
 * if the environment is unknown.
 */
struct llama_context llama_context_parse(const struct program_line *line,
	    const char *environment, size_t length);
/* Read the options of a process.  The pid may be 0. */
struct llama_context llama_context_read(int pid);
/*
 * Return whether all slots together are known to have only the context of one.
 * The counts are those that the server reports.
 */
bool	llama_context_is_shared(const struct llama_context *context,
	    double slots, double slot_tokens);

#endif
