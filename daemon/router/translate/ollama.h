/*
 * Provides the Ollama API on top of a server that has only the OpenAI API,
 * such as llama-server.  Translates requests to the server's format and
 * responses to Ollama's.  Does no I/O.
 *
 * Sources: docs/api.md in Ollama, and tools/server/README.md in llama.cpp.
 */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_H

#include <stdbool.h>
#include <stddef.h>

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

struct json_index;
struct translation;

/*
 * Translate a POST to /api/generate, chat, embed or embeddings, whose syntax
 * has been checked.  Returns as translator_make() does.
 */
char	*translation_make(struct translation **translation, const char *path,
	    const struct json_index *from, const char *model,
	    const char **target, const char **why);
void	translation_free(struct translation *translation);

/* Return the content type for the client: NDJSON or a single object. */
const char *translation_type(const struct translation *translation);
/*
 * Return the status for the client, given the server's.  An error before any
 * output sets its own status.
 */
int	translation_status(const struct translation *translation, int status);

/* Start or restart translating a response that has the given status. */
void	translation_begin(struct translation *translation, int status);
/*
 * Translate part of the response.  Returns *output_bytes bytes for the client,
 * possibly 0, which are valid until the next call.  Returns NULL if the
 * response is too long or memory runs out.
 */
const char *translation_part(struct translation *translation,
	    const char *bytes, size_t length, size_t *said);
/* Return the remaining output at the end of the response. */
const char *translation_end(struct translation *translation, size_t *said);

/*
 * Build Ollama's response to an empty request, which only loads the model.
 * Returns NULL if out of memory.
 */
char	*translation_loaded(const char *path, const char *model);

#endif
