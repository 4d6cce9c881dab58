/* Derives the path of a model store from its server's environment. */
#ifndef DROVER_BACKEND_STORE_PATH_H
#define DROVER_BACKEND_STORE_PATH_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Skip the spaces and then the quotes around a value, as Ollama does for all of
 * its variables.  *value may be NULL.  Returns the length that remains.
 */
size_t	store_path_trim(const char **value);
/*
 * Format the path as Ollama does, from the values of OLLAMA_MODELS and HOME,
 * which may be NULL or empty.  Returns false, and an empty path, if the result
 * is unknown, relative or too long.
 */
bool	store_path_format(char *path, size_t size, const char *models,
	    const char *home);
/*
 * Return a variable's value in the NUL-terminated text of /proc/PID/environ,
 * or "fallback" if it is missing or empty.
 */
const char *store_path_variable(const char *text, size_t length,
	    const char *name, const char *fallback);
/* Like store_path_format(), for such a text.  "home" is the default of HOME. */
bool	store_path_of_environment(char *path, size_t size, const char *text,
	    size_t length, const char *home);

#endif
