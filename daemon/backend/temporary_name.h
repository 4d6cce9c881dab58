/*
 * Temporary model names.  While Ollama pulls a model from this node's drover,
 * the model is named 127.0.0.1:PORT/drover-WORD/copy:latest, where WORD is
 * random.  Such models are hidden from users, and leftovers are removed.
 */
#ifndef DROVER_BACKEND_TEMPORARY_NAME_H
#define DROVER_BACKEND_TEMPORARY_NAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TEMPORARY_NAME_BYTES	96

void	temporary_name(char name[TEMPORARY_NAME_BYTES], unsigned int port,
	    const uint64_t word[2]);
bool	temporary_name_is(const char *name);

#endif
