/*
 * Extracts the model name and the prompt properties that the scheduler needs
 * from an inference request.  Everything else is left to the backend.
 */
#ifndef DROVER_PROTOCOL_REQUEST_FIELDS_H
#define DROVER_PROTOCOL_REQUEST_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "protocol/json_index.h"
#include "protocol/prompt_outline.h"
#include "schedule/schedule.h"

/* The length of the prompt prefix that determines affinity. */
#define FIELDS_PREFIX_BYTES	1024

struct request_fields {
	char		model[SCHEDULE_MODEL_BYTES];	/* empty if none */
	uint32_t	prompt_tokens;	/* estimated as text bytes / 4 */
	/*
	 * A hash of the system prompt and the start of the first user message,
	 * which stay the same during a chat.  0 if there is no prompt.
	 */
	uint64_t	prefix;
	struct prompt_marks marks;
	struct prompt_outline outline;
	/*
	 * A hash that identifies the chat across its turns, or 0 if the request
	 * is not a chat.  goes_on is set after the first turn.
	 */
	uint64_t	chat;
	bool		goes_on;
	uint32_t	replies;	/* earlier turns of the chat */
	uint32_t	own_tokens;	/* without system prompt and tools */
	uint64_t	session; /* user or prompt_cache_key; 0 if none */
	bool		empty;		/* there is no prompt */
	/*
	 * The value of "stream", and whether it is present.  The APIs have
	 * different defaults.
	 */
	bool		streams, has_stream;
	bool		has_tools;	/* the model may call tools */
	bool		has_images;
	bool		has_dimensions;	/* limits the length of vectors */
	bool		several;	/* has several prompts */
	/* The prompt is empty and keep_alive is 0, which unloads the model. */
	bool		unloads;
	struct json_part form_model;	/* the model in a multipart body */
	/*
	 * The members of a JSON body, which are valid until it is freed.  This
	 * must be the last field, because fields_read() does not clear it.
	 */
	struct json_index index;
};

/*
 * Parse a JSON body.  Returns 0, or an HTTP status with a message in *why that
 * is valid until the thread's next call.
 * A model name that is too long yields 404.
 */
int	fields_read(struct request_fields *fields, const char *body,
	    size_t length, const char **why);

/*
 * Parse only the model name, from "model" or the older "name".  Returns as
 * fields_read() does.
 */
int	fields_model(char model[SCHEDULE_MODEL_BYTES], const char *body,
	    size_t length, const char **why);

/* Classify the keep_alive of a native Ollama request. */
enum keep_alive fields_keep_alive(const struct json_index *body);

/*
 * Extracts the same fields as request_fields.h from a multipart/form-data
 * request, which carries a file.  Does no I/O.
 */

/* Check whether a Content-Type is multipart/form-data. */
bool	multipart_is_form(const char *type);

/*
 * Like fields_read().  Input that servers could interpret differently is
 * rejected, because a key may be restricted to certain models.
 */
int	multipart_read(struct request_fields *fields, const char *type,
	    const char *body, size_t length, const char **why);

/*
 * Computes a fingerprint of a request's structure: its options, formats,
 * templates and tools, and whether it has images, but not its text.  Requests
 * that a server accepts or rejects for their structure have the same
 * fingerprint.  Does no I/O.
 */

/* Never returns 0.  The index is ignored unless it is that of the body. */
uint64_t fingerprint_of(const char *path, struct json_part body,
	    const struct json_index *index);

/*
 * Chooses the context size (num_ctx) for a request to Ollama.  Ollama reloads
 * a model whenever a request asks for a different size, so a request for less
 * than the loaded size is raised to that size.  Does no I/O.
 */

#define CONTEXT_TEXT_BYTES	48

/* Context sizes in tokens; 0 means unknown or not set. */
struct context {
	unsigned int	loaded;		/* the loaded model's size */
	unsigned int	fixed;		/* set by the route */
	unsigned int	plain;		/* the server's default */
	bool		unspecified;	/* output: the request sets no size */
};

/*
 * Return options.num_ctx of a native Ollama request, 0 if it is absent, or -1
 * if it is invalid, which is left for the server to report.
 */
long	num_ctx_get(const struct json_index *body);
/* Return options.num_gpu plus one, or 0 if it is absent or negative. */
uint16_t num_gpu_get(const struct json_index *body);
/*
 * Build the smallest patch that gives a native Ollama request the right context
 * size.  The text buffer must stay valid while the patch is in use.  Returns
 * false if no change is needed.
 */
bool	num_ctx_set(struct context *context, const struct json_index *body,
	    char text[CONTEXT_TEXT_BYTES], struct json_patch *patch);

#endif
