/*
 * Provides the Ollama API on top of a server that has only the OpenAI API,
 * such as llama-server.  Translates requests to the server's format and
 * responses to Ollama's.  Does no I/O.
 *
 * Sources: docs/api.md in Ollama, and tools/server/README.md in llama.cpp.
 */
#ifndef DROVER_TRANSLATE_OLLAMA_H
#define DROVER_TRANSLATE_OLLAMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "lib/json_scan.h"
#include "lib/json_writer.h"
#include "protocol/json_index.h"
#include "translate/chat.h"

/*
 * The limit for a response that is buffered before translation: embeddings and
 * errors.
 */
#define TRANSLATION_BYTES_MAX	((size_t)64 << 20)

/*
 * The Ollama version whose API is emulated, and against which real/install
 * tests it.  Clients reject old versions.
 */
#define TRANSLATION_VERSION	"0.24.0"
/* The body of Ollama's response to GET /. */
#define OLLAMA_GREETING		"Ollama is running"

struct json_index;
struct translation;

/*
 * Translate a POST to /api/generate, chat, embed or embeddings, whose syntax
 * has been checked.  Returns as translator_make() does.
 */
char	*translation_make(struct translation **translation, const char *path,
	    const struct json_index *from, const char *model,
	    const char **target, const char **why);
/* Check whether a request has a member that no translation can honour. */
bool	translation_needs_ollama(const char *path,
	    const struct json_index *from);
/* The other operations of struct translator_api, on a struct translation. */
void	translation_free(void *state);
const char *translation_type(const void *state);
int	translation_status(const void *state, int status);
void	translation_begin(void *state, int status);
const char *translation_part(void *state, const char *bytes, size_t length,
	    size_t *output);
const char *translation_end(void *state, size_t *output);

/*
 * Build Ollama's response to an empty request, which only loads the model.
 * Returns NULL if out of memory.
 */
char	*translation_loaded(const char *path, const char *model);

/* ollama_validate.c */
enum request_form {
	FORM_GENERATE,
	FORM_CHAT,
	FORM_EMBED,
	FORM_EMBEDDINGS,
	FORM_SHOW
};

/*
 * Check an object whose syntax is valid.  Returns NULL if the request is valid,
 * or else a static message.
 */
const char *translate_validate(enum request_form form,
	    struct json_part request);

/* ollama_request.c */
enum translated {
	TRANSLATED_CHAT,	/* messages */
	TRANSLATED_ANSWER,	/* a prompt, sent as a chat */
	TRANSLATED_TEXT,	/* a raw prompt */
	TRANSLATED_VECTORS,	/* several inputs */
	TRANSLATED_VECTOR
};

/*
 * Translate a request that translate_validate() has validated.  An empty
 * request becomes the smallest one that makes a server load its model.  Returns
 * as chat_end() does.
 */
char	*translate_request(struct chat_request *request, enum translated kind,
	    const char *model);

/*
 * Return why only an Ollama can serve a request, as a static message, or NULL
 * if it can be translated.
 */
const char *translate_find_unsupported(enum translated kind,
	    const struct json_index *from);
/* Check whether a request has a "think" other than false. */
bool	translate_wants_thinking(const struct json_index *from);

/* Check for a request without input, for which Ollama only loads the model. */
bool	translate_is_empty(enum translated kind, const struct json_index *from);

/* Truncate a number as Ollama does, to 32 bits.  Other values yield 0. */
int	translate_integer(struct json_part value);

/* ollama_parts.c */

/* Merge a fragment of a streamed tool call into the list of calls. */
void	translate_call_part(json_t *calls, const json_t *part);
/*
 * Return the calls in Ollama's format, or NULL if there are none.  Their
 * arguments are strings, for chat_add_with_arguments().
 */
json_t	*translate_calls(const json_t *calls);

/*
 * Append each token's log probability, with a limited number of alternatives.
 */
void	translate_logprobs(json_t *logprobs, const json_t *reported,
	    size_t top_count);

struct response_stats {
	double		prompt_ms, answer_ms;	/* 0 if unknown */
	json_int_t	prompt_tokens, answer_tokens;
};

/* Record the statistics in an event, if it has any. */
void	translate_record_stats(struct response_stats *stats,
	    const json_t *event);
void	translate_add_stats(json_t *object, const struct response_stats *stats);

struct vectors_wanted {
	const char	*model;
	bool		 one;		/* POST /api/embeddings */
	bool		 none;		/* the input was empty */
	size_t		 dimensions;	/* dimensions per vector; 0 for all */
	int64_t		 took_ns;
};

/* Returns false, and appends nothing, if the response has no vectors. */
bool	translate_vectors(struct json_writer *to, struct json_part response,
	    const struct vectors_wanted *wanted);

/* ollama_show.c */

/* The server's response to GET /props, or "", and what else is known. */
struct show_facts {
	const char	*props;
	size_t		 props_bytes;
	bool		 embeds;	/* it supports embeddings */
	/* Masks of enum model_capability, from the model table. */
	unsigned int	 supports, unsupported;
};

/*
 * The entry is the model's element of /v1/models, or NULL.  Returns a string
 * that the caller frees, or NULL if out of memory.
 */
char	*translate_show(const json_t *entry, const struct show_facts *facts);

#endif
