/* Parse a large JSON text several times faster than jansson's lexer does. */
#ifndef DROVER_LIB_JSON_LOAD_H
#define DROVER_LIB_JSON_LOAD_H

#include <stddef.h>

#include <jansson.h>

/* Return the same as json_loadb() without flags: a new value, or NULL. */
json_t	*json_load_text(const char *text, size_t length);

#endif
