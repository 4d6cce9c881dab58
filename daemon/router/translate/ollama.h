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

#endif
