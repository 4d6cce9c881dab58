/*
 * Parsers for the responses of Ollama to GET /api/version, /api/tags and
 * /api/ps.  They do no I/O.  They return 0, -EBADMSG for malformed input, or
 * -ENOMEM.
 */
#ifndef DROVER_BACKEND_BACKEND_OLLAMA_H
#define DROVER_BACKEND_BACKEND_OLLAMA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "backend/backend_models.h"
#include "backend/manifests.h"

int	ollama_parse_version(const char *body, size_t length, char *version,
	    size_t size);
/* Replace the list with the models, sorted.  It is empty on error. */
int	ollama_parse_tags(const char *body, size_t length,
	    struct model_list *stored);
int	ollama_parse_ps(const char *body, size_t length,
	    struct model_list *loaded);
/*
 * Set a model's weights, capabilities and context limit from the response to
 * POST /api/show.  If the response names no files, the model's digest is used
 * to identify the weights, and the path of the model store is left unchanged.
 */
void	ollama_parse_show(const char *body, size_t length,
	    struct backend_model *model, char store[MANIFEST_STORE_BYTES]);

/*
 * Return true if the body of /api/ps or /api/tags is a real model list.
 * KoboldCpp emulates these endpoints with placeholder names, sizes and digests.
 */
bool	ollama_is_genuine_list(const char *body, size_t length);

/* temporary_name.c */

#define TEMPORARY_NAME_BYTES	96

void	temporary_name(char name[TEMPORARY_NAME_BYTES], unsigned int port,
	    const uint64_t word[2]);
bool	temporary_name_is(const char *name);

#endif
