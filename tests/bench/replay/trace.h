/*
 * Read a request trace in one of two public formats, which is recognized by
 * its first line:
 *
 * Azure LLM inference traces are CSV files with the columns TIMESTAMP,
 * ContextTokens and GeneratedTokens.  Their prompts share no prefixes.
 *
 * Mooncake traces have one JSON object per line, with timestamp (ms),
 * input_length, output_length and hash_ids.  Each ID stands for a block of
 * the prompt together with all the blocks before it.
 */
#ifndef DROVER_BENCH_REPLAY_TRACE_H
#define DROVER_BENCH_REPLAY_TRACE_H

#include <stddef.h>
#include <stdint.h>

#define TRACE_BLOCK_TOKENS	512
#define TRACE_TOKEN_BYTES	4
#define TRACE_TOKENS_MAX	2000000

struct trace_request {
	double		 at_ms;		/* since the first request */
	uint32_t	 prompt_tokens, output_tokens;	/* at least 1 */
	uint32_t	 block_count;	/* covers the whole prompt */
	uint32_t	*blocks;	/* numbers below trace.block_count */
	/*
	 * Identifies the conversation: the first block that fewer than one in
	 * twenty requests contain.
	 */
	uint32_t	 session;
};

struct trace {
	struct trace_request	*requests;	/* in order of arrival */
	size_t			 count;
	size_t			 block_count;
};

/* Return the result of an allocation, or exit if it is NULL. */
void	*checked(void *memory);
/* Read at most "most" requests.  On an error, print one line and exit. */
void	trace_read(struct trace *trace, const char *path, size_t most);
void	trace_free(struct trace *trace);
/*
 * Write prompt_tokens * TRACE_TOKEN_BYTES letters and spaces, without a NUL.
 * Equal blocks have equal text.
 */
void	trace_text(const struct trace_request *request, char *text);

#endif
