/* Extracts the token counts that a response reports.  Does no I/O. */
#ifndef DROVER_PROTOCOL_TOKEN_COUNT_H
#define DROVER_PROTOCOL_TOKEN_COUNT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/json_writer.h"
#include "protocol/json_index.h"
#include "schedule/delay.h"

/* A field is 0 if it was not reported. */
struct tokens {
	uint32_t	prompt;
	uint32_t	generated;
	float		prompt_speed;	/* tokens per second */
	struct delay_report report;
};

/*
 * A meter reads a whole response in pieces of any size.  It finds the reported
 * counts wherever they are, and measures the generated text for an estimate.
 */
#define TOKEN_METER_COUNTS	21

/* The state of one response; zero it before use. */
struct token_meter {
	uint8_t		state;
	uint8_t		which;		/* the count that is being read */
	uint8_t		name_length;
	bool		escaped;
	char		name[28];	/* the last string, if it fits */
	uint64_t	quarters;	/* the text, in quarters of a token */
	uint64_t	number;
	uint64_t	counts[TOKEN_METER_COUNTS];
	/* llama-server can send timings for each prompt and choice. */
	uint32_t	timings, prompt_sum, generated_sum;
};

void	token_meter_scan(struct token_meter *meter, const char *bytes,
	    size_t length);
/* Return the counts and timings that have been reported so far. */
struct tokens token_meter_reported(const struct token_meter *meter);
/* Return the reported part of the prompt that was cached, or 0. */
uint32_t token_meter_cached(const struct token_meter *meter);

/*
 * Count the tokens of a response, and how many of the last ones were equal: a
 * model whose weights have become NaN repeats one token.  This runs for every
 * token, so it does not parse JSON, and first tries the previous position.
 * Liveness must not depend on it; see activity_scan().  Does no I/O.
 */

/* The state of one response; zero it before use. */
struct repeats {
	uint32_t	hash;		/* hash of the last token */
	uint32_t	count; /* length of the current run; 0 if none */
	uint32_t	tokens;		/* lines with a token or a tool call */
	uint32_t	ends;		/* finished choices */
	uint16_t	at; /* offset of the last token in its line */
	uint16_t	name;		/* index of the member that held it */
};

/*
 * Scan the next bytes of a stream of lines or events.  A token that is split
 * between two calls is skipped.
 */
void	token_repeat_in_lines(struct repeats *repeats, const char *bytes,
	    size_t length);
/*
 * Return how often the last token repeats at the end of a non-streaming
 * response, or 0 if that cannot be determined.
 */
uint32_t token_repeat_in_tail(const char *tail, size_t length);

/*
 * The progress of a streamed response, independent of its format.  Every byte
 * is progress, except for keep-alive comments and the empty lines between
 * events.  Does no I/O.
 */

/* The state of one response; zero it before use. */
struct activity {
	uint32_t	events;		/* lines with a payload */
	bool		seen;		/* there has been progress */
	bool		in_line;	/* the last line is incomplete */
	bool		in_comment;	/* that line is a comment */
};

/* Scan the next bytes of the stream.  Returns true if they are progress. */
bool	activity_scan(struct activity *activity, const char *bytes,
	    size_t length);

/*
 * Obtains token counts for streams from Ollama, vLLM and SGLang, which report
 * them only if "stream_options" asks for it.  The router adds that option if
 * the client did not, and removes the extra data from the response.
 * llama-server always sends "timings" and needs no option.  Does no I/O.
 */

/* Longer lines pass through unchanged. */
#define USAGE_LINE_BYTES_MAX	((size_t)64 << 10)

/* The state of one response; zero it before use. */
struct usage_filter {
	struct json_writer	held;		/* incomplete line */
	struct json_writer	output;		/* current output */
	bool		dropped;	/* drop the next empty line too */
	bool			passes;		/* inside an overlong line */
};

/*
 * Build the smallest patch that requests usage.  Returns false, leaving *patch
 * unchanged, if the request does not stream, already asks for usage, or is
 * invalid.
 */
bool	usage_request(const struct json_index *body, struct json_patch *patch);

/*
 * Filter response data and return the output for the client, which is valid
 * until the next call.  Returns NULL if out of memory.
 */
const char *usage_remove(struct usage_filter *filter, const char *bytes,
	    size_t *length);
/*
 * Return the remaining output at the end of the response, which may end in
 * mid-line.
 */
const char *usage_rest(struct usage_filter *filter, size_t *length);
void	usage_free(struct usage_filter *filter);

#endif
