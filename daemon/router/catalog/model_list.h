/*
 * Merges the model lists of several backends.  Each model appears once, as
 * described by the first backend that has it.  Models that only a llama-server
 * has are converted to Ollama's format.  Does no I/O.
 */
#ifndef DROVER_ROUTER_CATALOG_MODEL_LIST_H
#define DROVER_ROUTER_CATALOG_MODEL_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

enum merge_list {
	MERGE_TAGS,		/* GET /api/tags */
	MERGE_PS,		/* GET /api/ps */
	MERGE_MODELS		/* GET /v1/models */
};

/* Return the path to request from a backend of this kind. */
const char *model_list_path(enum merge_list list, unsigned int kind);
/*
 * Parse a response into an array of entries, which the caller owns.  Returns
 * NULL if the response is invalid or memory runs out.
 */
json_t	*model_list_parse(enum merge_list list, unsigned int kind,
	    const char *body, size_t length);
/*
 * Like model_list_parse(), for the backends that cannot be queried: those that
 * are asleep or, for MERGE_PS, those that are not Ollama.
 */
struct catalog;
json_t	*model_list_of_catalog(enum merge_list list,
	    const struct catalog *catalog);
/*
 * Give the entries stable timestamps, since llama-server reports the current
 * time.  first() returns when a model was first seen, given its name in lower
 * case and without ":latest".
 */
void	model_list_date(enum merge_list list, json_t *entries,
	    int64_t (*first)(void *context, const char *model,
	    int64_t seconds), void *context);
/*
 * Merge arrays of entries, remove duplicates and sort as Ollama does.  The
 * caller still owns the arrays, which may be NULL.  Returns NULL if out of
 * memory.
 */
json_t	*model_list_entries(enum merge_list list, json_t *const *given,
	    size_t count);
/* Return the response, which the caller frees, or NULL if out of memory. */
char	*model_list_text(enum merge_list list, json_t *entries, size_t *length);
/*
 * Like model_list_text(), but keep only the wanted models of an existing
 * response.
 */
char	*model_list_select(enum merge_list list, const char *text,
	    bool (*is_wanted)(void *context, const char *model),
	    void *context);
/* Return the entry for a model, or NULL. */
json_t	*model_list_find(enum merge_list list, const json_t *entries,
	    const char *model);
/*
 * "ollama ps" prints "100% CPU" for a missing size_vram, and "Unknown" only for
 * one above the size.  Return a copy of the list of loaded models in that form,
 * which the caller frees, or NULL.
 */
char	*model_list_mark_unknown(const char *text);

#endif
