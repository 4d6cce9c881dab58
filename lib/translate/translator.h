/*
 * Translates a request to an API that the model's server supports, and the
 * response back.  The path selects the translation:
 *
 *	/api/...	Ollama, for llama-server (ollama.h)
 *	/v1/responses	OpenAI Responses, for older servers
 *	/v1/messages	Anthropic Messages, likewise
 *
 * Does no I/O.
 */
#ifndef DROVER_TRANSLATE_TRANSLATOR_H
#define DROVER_TRANSLATE_TRANSLATOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct chat_request;
struct json_index;
struct translator;

struct translator_request {
	const char	*path;		/* as the client sent it */
	const char	*body;
	size_t		 length;
	const struct json_index *index;	/* indexes the body, or NULL */
	const char	*model;
	uint32_t	 tokens;	/* estimated prompt size */
	bool		 ollama;	/* an Ollama may serve it */
};

/*
 * The operations of one API, called by translator_make() and the functions
 * below.  make() gets an object with valid syntax in request->index.
 */
struct translator_api {
	char		*(*make)(void **state,
			    const struct translator_request *request,
			    const char **target, const char **why);
	void		(*begin)(void *state, int status);
	const char	*(*part)(void *state, const char *bytes,
			    size_t length, size_t *output);
	const char	*(*end)(void *state, size_t *output);
	const char	*(*type)(const void *state);
	int		(*status)(const void *state, int status);
	void		(*free)(void *state);
};

/*
 * Translate a request.  Returns the new body, which the caller frees, and
 * stores its path in *target.  On an invalid request, returns NULL with a
 * static message for status 400 in *why.
 */
char	*translator_make(struct translator **translator,
	    const struct translator_request *request, const char **target,
	    const char **why);
void	translator_free(struct translator *translator);

/* Start or restart translating a response that has the given status. */
void	translator_begin(struct translator *translator, int status);
/*
 * Translate part of the response.  Returns *output_bytes bytes for the client,
 * possibly 0, which are valid until the next call.  Returns NULL if the
 * response is too long or memory runs out.
 */
const char *translator_part(struct translator *translator,
	    const char *bytes, size_t length, size_t *output);
/* Return the remaining output after the response has ended or broken off. */
const char *translator_end(struct translator *translator, size_t *output);

/*
 * Return the content type and status for the client, once there is output.
 * The server may have sent an error with status 200.
 */
const char *translator_type(const struct translator *translator);
int	translator_status(const struct translator *translator);

/* anthropic.c */
extern const struct translator_api messages_api;

/* Returns as chat_end() does. */
char	*anthropic_request(struct chat_request *request, const char *model);

/* responses.c */
extern const struct translator_api responses_api;

/*
 * Returns as chat_end() does.  On success the caller also frees
 * request->special, a JSON list of the tools that are not plain functions.
 * Each element holds the name that the server sees, and an object with the
 * members that identify a call to the tool for the client.
 */
char	*responses_request(struct chat_request *request, const char *model);

#endif
