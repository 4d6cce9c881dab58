/*
 * Incremental parser for a streamed response to POST /v1/chat/completions.  It
 * reports the contents through callbacks.  Does no I/O.
 *
 * Sources: openai/openai.go in Ollama 0.9.6, and tools/server/README.md in
 * llama.cpp.
 */
#ifndef DROVER_ROUTER_TRANSLATE_CHAT_RESPONSE_H
#define DROVER_ROUTER_TRANSLATE_CHAT_RESPONSE_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "lib/json_writer.h"

/*
 * Separates reasoning from the response text incrementally.  Some servers,
 * such as Ollama versions from 2025, leave the reasoning at the start of the
 * text, between <think> and </think>.  Does no I/O.
 */

enum reasoning_phase {
	REASONING_UNKNOWN,	/* the input may still be the opening tag */
	REASONING_OPENED,	/* skipping space before the reasoning */
	REASONING_INSIDE,
	REASONING_CLOSED,	/* skipping space before the response */
	REASONING_DONE		/* the rest is response text */
};

/*
 * The state of one response.  Zero it before use, and free "held" afterwards.
 */
struct thought {
	enum reasoning_phase	phase;
	struct json_writer	held;
	size_t			used;	/* consumed bytes of the held text */
};

struct reasoning_piece {
	const char	*bytes;		/* valid until the next call */
	size_t		 length;	/* never 0 */
	bool		 thinks;
};

void	reasoning_add(struct thought *thought, const char *bytes,
	    size_t length);
/*
 * Get the next piece.  Returns false if more input is needed.  Set "last" at
 * the end of input.
 */
bool	reasoning_next(struct thought *thought, bool last,
	    struct reasoning_piece *piece);

/* The limit for the text of one response plus an incomplete line. */
#define CHAT_RESPONSE_BYTES_MAX	((size_t)64 << 20)

/* Text is passed as a non-empty JSON string, which may contain NUL. */
struct chat_events {
	void	(*text)(void *context, const json_t *text);
	void	(*thinking)(void *context, const json_t *text);
	/*
	 * Start of a tool call, whose ID may be empty.  Its arguments follow
	 * until any other event.
	 */
	void	(*call)(void *context, const char *id, const char *name);
	void	(*arguments)(void *context, const json_t *text);
};

struct chat_response {
	const struct chat_events *events;	/* context is this struct */
	struct json_writer held;	/* incomplete line or error body */
	struct thought	 thought;
	size_t		 bytes;		/* text so far */
	int		 status;	/* HTTP status */
	bool		 ended;		/* ended normally */
	bool		 calls;		/* a tool was called */
	json_int_t	 call;		/* index of the current call */
	char		 call_id[64];
	char		 reason[24];	/* finish reason, such as "stop" */
	json_int_t	 prompt_tokens, cached_tokens, tokens;
	char		 error[512];	/* empty if none */

	/* The state of the translator that receives the events. */
	struct json_writer	 output;	/* current output */
	struct json_writer	 text;		/* the open block's text */
	json_t		*items;		/* finished blocks */
	json_t		*open_call;	/* the open tool call, or NULL */
	bool		 begun;		/* an event has been sent */
};

/* Reset the parser for a new response, keeping its events. */
void	chat_response_begin(struct chat_response *response, int status);
/*
 * Operations for struct translator_api.  The translator's state must start
 * with its parser.
 */
const char *chat_response_part(void *state, const char *bytes, size_t length,
	    size_t *output_bytes);
const char *chat_response_type(const void *state);
int	chat_response_status(const void *state, int status);
/* Append to the open block's text, or return that text as a JSON string. */
void	chat_response_add_text(struct chat_response *response,
	    const json_t *text);
json_t	*chat_response_text(const struct chat_response *response);
/* Parse the open block's text as JSON.  Returns NULL if it is invalid. */
json_t	*chat_response_arguments(const struct chat_response *response);
/* Return the translator's current output, or NULL if out of memory. */
const char *chat_response_output(const struct chat_response *response,
	    size_t *length);
/* Signal the end of input.  A truncated response sets the error. */
void	chat_response_end(struct chat_response *response);
/* Mark the response as failed, regardless of its content. */
void	chat_response_fail(struct chat_response *response, int status,
	    const char *why);
void	chat_response_free(struct chat_response *response);

#endif
