/*
 * An Ollama that converts a model for llama-server also lists the result as
 * llamacpp:DIGEST, so that an older Ollama does not prune its files.
 */
#ifndef DROVER_BACKEND_CONVERTED_NAME_H
#define DROVER_BACKEND_CONVERTED_NAME_H

#include <stdbool.h>
#include <string.h>

#define CONVERTED_NAME_PREFIX	"llamacpp:"
#define CONVERTED_NAME_DIGITS	64

/* Check whether a listed name is that of such a copy. */
static inline bool
converted_name_is(const char *text)
{
	size_t length = strlen(CONVERTED_NAME_PREFIX);

	return strncmp(text, CONVERTED_NAME_PREFIX, length) == 0 &&
	    strlen(text + length) == CONVERTED_NAME_DIGITS &&
	    strspn(text + length, "0123456789abcdef") == CONVERTED_NAME_DIGITS;
}

#endif
