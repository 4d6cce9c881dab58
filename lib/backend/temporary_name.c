/*
 * Temporary model names.  While Ollama pulls a model from this node's drover,
 * the model is named 127.0.0.1:PORT/drover-WORD/copy:latest, where WORD is
 * random.  Such models are hidden from users, and leftovers are removed.
 */
#include "backend/backend_ollama.h"
#include "lib/str.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define HOST	"127.0.0.1:"
#define BEFORE	"/drover-"
#define AFTER	"/copy:latest"
#define DIGITS	32

void
temporary_name(char name[TEMPORARY_NAME_BYTES], unsigned int port,
    const uint64_t word[2])
{
	str_setf(name, TEMPORARY_NAME_BYTES, HOST "%u" BEFORE "%016"
	    PRIx64 "%016" PRIx64 AFTER, port, word[0], word[1]);
}

bool
temporary_name_is(const char *name)
{
	const char *word = strchr(name, '/');

	if (word == NULL || strncmp(name, HOST, sizeof(HOST) - 1) != 0 ||
	    strncmp(word, BEFORE, sizeof(BEFORE) - 1) != 0)
		return false;
	word += sizeof(BEFORE) - 1;
	return strspn(word, "0123456789abcdef") == DIGITS &&
	    strcmp(word + DIGITS, AFTER) == 0;
}
