/*
 * When two names mean one model, as Ollama has it: "tiny" is "tiny:latest"
 * and "registry.ollama.ai/library/tiny", and capitals do not count.
 */
#ifndef DROVER_SCHEDULE_MODEL_NAME_H
#define DROVER_SCHEDULE_MODEL_NAME_H

#include <stdbool.h>
#include <stddef.h>

/* Sets name to the part that says which model it is; returns its length. */
size_t	model_name_core(const char **name);
bool	model_name_same(const char *one, const char *other);
/* For sorting: 0 where they are the same. */
int	model_name_compare(const char *one, const char *other);

#endif
