/*
 * chat_request.c: writes a request in the OpenAI API from a request in another
 * API, whose syntax has been checked.  The output is written in order: first
 * the messages, then the other members.  Does no I/O.
 */
#ifndef DROVER_TRANSLATE_CHAT_H
#define DROVER_TRANSLATE_CHAT_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "lib/json_writer.h"
#include "protocol/json_index.h"

/*
 * The content of one message; zero it before use.  Without images, all text is
 * joined into one string, because Ollama versions from 2025 treat each list
 * element as a separate message.
 */
struct chat_content {
	struct json_writer	 text;	/* escaped text since the last image */
	struct json_writer	 parts;	/* empty if there was no image */
	bool			 some;	/* has text, even if empty */
	bool			 ended;	/* the next text starts a new line */
};

/* Consecutive assistant output and tool calls, which form one message. */
struct chat_turn {
	struct chat_content	 content, reasoning;
	bool			 calls;	/* its list of calls is open */
};

/* The caller sets "from" and "ollama", and zeroes the rest. */
struct chat_request {
	const struct json_index *from;	/* the client's request */
	struct json_writer to;		/* the translated request */
	const char	*why;		/* static error message, or NULL */
	/*
	 * Ollama versions from 2025 drop the tool calls of a message that also
	 * has text or that follows another assistant message.
	 */
	bool		 ollama;
	size_t		 tools_at; /* offset of "tools" in the output, or 0 */
	/*
	 * The name in tool_choice, and where that tool's name is in the output.
	 */
	struct json_part chosen;
	size_t		 chosen_at, chosen_bytes;
	/* See responses_request(). */
	struct json_writer special;
};

/* Maps a member to its equivalent in the other API. */
struct chat_member {
	const char	*from, *to;
};

/* Append to the request, as json_template() does, unless it has an error. */
void	chat_put(struct chat_request *request, const char *template, ...);
/* Start a streaming request that asks for usage, and open its messages. */
void	chat_begin(struct chat_request *request, const char *model);
/* Return the body to send, or NULL with the error in request->why. */
char	*chat_end(struct chat_request *request);
void	chat_fail(struct chat_request *request, const char *why);
/* Return a top-level member of the client's request. */
struct json_part chat_get(const struct chat_request *request, const char *name);
/* Copy the members that are present and not null. */
void	chat_copy(struct chat_request *request, const struct json_index *from,
	    const struct chat_member *members, size_t count);

/* Append text.  Returns false if it is not a string. */
bool	chat_add_text(struct chat_content *content, struct json_part text);
/* Append an image, whose URL is given as a template for a JSON string. */
void	chat_add_image(struct chat_content *content, const char *url, ...);
/* Make the next text start on a new line. */
void	chat_end_line(struct chat_content *content);

/* Add a message, and free its content. */
void	chat_add_message(struct chat_request *request, const char *role,
	    struct chat_content *content);
/* Add the result of the tool call with the given id, which is a string. */
void	chat_add_result(struct chat_request *request, struct json_part id,
	    struct chat_content *content);
/* Append a block of reasoning, which many templates show to the model again. */
void	chat_add_reasoning(struct chat_turn *turn, struct json_part text);
/* Add a turn, which may be empty, and consume it. */
void	chat_add_turn(struct chat_request *request, struct chat_turn *turn);
/* Start a tool call.  The caller writes the value of "function" and "}". */
void	chat_begin_call(struct chat_request *request, struct chat_turn *turn,
	    struct json_part id);

/*
 * Start a tool, copying its name and description.  The name is prefixed with
 * the group, which may be absent.  The caller adds its parameters and "}}".
 */
void	chat_begin_tool(struct chat_request *request,
	    const struct json_index *from, struct json_part group);
/* Add a whole tool.  "schema" names the member that holds its parameters. */
void	chat_add_tool(struct chat_request *request,
	    const struct json_index *from, struct json_part group,
	    const char *schema);
/*
 * Close the tools, and set tool_choice to request->chosen, or else to the given
 * word, which is "auto", "none", "required" or NULL.
 */
void	chat_end_tools(struct chat_request *request, const char *word);
/* Return the text between a group and the name of a tool in it. */
struct json_part chat_separator(struct json_part group);
/* Enable or disable reasoning, if the model's template supports that. */
void	chat_think(struct chat_request *request, bool thinks);
/* Set the nearest of the three levels of reasoning effort that servers know. */
void	chat_set_effort(struct chat_request *request, struct json_part effort);

/*
 * Writes JSON from a template and pieces of another JSON text.  Requests are
 * translated this way because a tree of values can take thirty times the
 * memory of its text.  Does no I/O.
 */

/*
 * Append the template, in which ' stands for a double quote, and:
 *
 *	%v	a struct json_part, unchanged
 *	%c	the characters of such a string; nothing for any other value
 *	%q	such a value, escaped for use inside a string
 *	%t	the bytes of a struct json_writer, passed by address
 *	%s	a C string, as a JSON string
 *	%d	an int
 *	%,	a comma, unless an object or array has just been opened
 */
void	json_template(struct json_writer *to, const char *template, ...);

/*
 * chat_response.c: incremental parser for a streamed response to POST
 * /v1/chat/completions.  It reports the contents through callbacks.  Does no
 * I/O.
 *
 * Sources: openai/openai.go in Ollama 0.9.6, and tools/server/README.md in
 * llama.cpp.
 */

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
	json_t		*call_id;	/* its ID, or NULL */
	char		 reason[24];	/* finish reason, such as "stop" */
	json_int_t	 prompt_tokens, cached_tokens, tokens;
	char		 error[512];	/* empty if none */

	/* The state of the translator that receives the events. */
	struct json_writer	 output;	/* current output */
	struct json_writer	 text;		/* the open block's text */
	json_t		*items;		/* finished blocks */
	json_t		*open_call;	/* the open tool call, or NULL */
	bool		 started;	/* an event has been sent */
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
/* Return a delta's reasoning text, for which servers use two member names. */
json_t	*chat_response_reasoning(const json_t *delta);
/*
 * Check whether a fragment with the index of an earlier tool call starts
 * another.  Some servers give every call index 0, and others repeat the name in
 * each fragment.  known_id is the earlier call's ID, or NULL.
 */
bool	chat_is_other_call(const json_t *fragment, const json_t *known_id);
/*
 * Like sse_add_whole(), but replace the strings at "path" with the tool
 * arguments that they contain, or with {} if those are invalid.  Copying the
 * text preserves numbers that jansson cannot represent.  The path is a list of
 * member names that ends with NULL; "" stands for each element of an array.
 */
void	chat_add_with_arguments(struct json_writer *to, json_t *object,
	    const char *const *path);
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
