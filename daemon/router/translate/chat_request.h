/*
 * Builds a request for POST /v1/chat/completions from a request in another
 * API.  Shared by responses_request.c and
 * anthropic_request.c.  Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSLATE_CHAT_REQUEST_H
#define DROVER_ROUTER_TRANSLATE_CHAT_REQUEST_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "lib/json_writer.h"

/*
 * The content of one message; zero it before use.  Without images, all text is
 * joined into one string, because Ollama versions from 2025 treat each list
 * element as a separate message.
 */
struct chat_content {
	struct json_writer	 text;	/* since the last image */
	json_t			*parts;	/* NULL if there was no image */
	bool			 some;	/* has text, even if empty */
	bool			 ended;	/* the next text starts a new line */
};

/* Consecutive assistant output and tool calls, which form one message. */
struct chat_turn {
	struct chat_content	 content;
	json_t			*calls;		/* NULL if none */
};

struct chat_request {
	json_t		*to;		/* the translated request */
	json_t		*messages;	/* its messages */
	const char	*why;		/* static error message, or NULL */
	/*
	 * Ollama versions from 2025 drop the tool calls of a message that also
	 * has text or that follows another assistant message.
	 */
	bool		 ollama;
};

/* Maps a member to its equivalent in the other API. */
struct chat_member {
	const char	*from, *to;
};

/* Start a streaming request that asks for usage figures. */
void	chat_begin(struct chat_request *request, const char *model);
/* Return the body to send, or NULL with the error in request->why. */
char	*chat_end(struct chat_request *request);
void	chat_wrong(struct chat_request *request, const char *why);
/* Copy the members that are present and not null. */
void	chat_copy(json_t *to, const json_t *from,
	    const struct chat_member *members, size_t count);

/* Append text.  Returns false if it is not a string. */
bool	chat_add_text(struct chat_content *content, const json_t *text);
/* Append an image, taking ownership of url.  Returns false if url is NULL. */
bool	chat_add_picture(struct chat_content *content, json_t *url);
void	chat_free_content(struct chat_content *content);

/* Add a message, consuming content. */
void	chat_add_message(struct chat_request *request, const char *role,
	    struct chat_content *content);
/* Add the result of the tool call with the given id, which is a string. */
void	chat_add_result(struct chat_request *request, json_t *id,
	    struct chat_content *content);
/* Start another text block in the same turn. */
void	chat_go_on(struct chat_turn *turn);
/* Add a turn, which may be empty, and consume it. */
void	chat_add_turn(struct chat_request *request, struct chat_turn *turn);
/*
 * Any argument may be NULL.  Takes ownership of arguments, which is a string.
 */
void	chat_add_call(json_t *calls, json_t *id, json_t *name,
	    json_t *arguments);

/*
 * Add a tool.  from has "name", "description" and the member named by schema.
 */
void	chat_add_tool(struct chat_request *request, const json_t *from,
	    const char *schema);
/* Force a call to the named tool.  It is an error if there is no such tool. */
void	chat_choose_tool(struct chat_request *request, const char *name);
/* Set tool_choice to "auto", "none" or "required". */
void	chat_choose(struct chat_request *request, const char *word);
/* Enable or disable reasoning, if the model's template supports that. */
void	chat_think(struct chat_request *request, bool thinks);

/* Return a string member, or "" if it is absent or not a string. */
const char *chat_word(const json_t *object, const char *name);

#endif
