/*
 * Compare model names as Ollama does.  "tiny", "tiny:latest" and
 * "registry.ollama.ai/library/tiny" are the same model, and case is ignored.
 */
#ifndef DROVER_SCHEDULE_MODEL_NAME_H
#define DROVER_SCHEDULE_MODEL_NAME_H

#include <stdbool.h>
#include <stddef.h>

/* Skip the default prefixes in *name.  Returns the length without ":latest". */
size_t	model_name_core(const char **name);
bool	model_name_same(const char *one, const char *other);
/* Compare for sorting.  Returns 0 if both names denote the same model. */
int	model_name_compare(const char *one, const char *other);

#endif
