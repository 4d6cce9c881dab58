/*
 * Compare model names as Ollama does.  "tiny", "tiny:latest" and
 * "registry.ollama.ai/library/tiny" are the same model, and case is ignored.
 * A name that is too long for the tables equals its shortened form.
 */
#ifndef DROVER_REPLICA_MODEL_NAME_H
#define DROVER_REPLICA_MODEL_NAME_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/*
 * A model's name is stored in an array of one of three types.  Always declare
 * it with one of these sizes, because tests/lint/model_names.py then follows
 * the name through the code, and rejects plain comparisons of it and copies
 * that could cut it.
 *
 * char[MODEL_ID_BYTES]		The ID, as a client or backend spells it.
 * char[MODEL_NAME_BYTES]	The name in a table; see model_name_shorten().
 * char[MODEL_BRIEF_BYTES]	The device of a fault, plan or prediction; see
 *				model_name_abbreviate().
 */
#define MODEL_ID_BYTES		256
#define MODEL_NAME_BYTES	96
#define MODEL_BRIEF_BYTES	64

/* Skip the default prefixes in *name.  Returns the length without ":latest". */
size_t	model_name_core(const char **name);
bool	model_name_same(const char *one, const char *other);
/* Compare for sorting.  Returns 0 if both names denote the same model. */
int	model_name_compare(const char *one, const char *other);
/* Like model_name_core(), but shorten a long name into the buffer. */
size_t	model_name_key(const char **name, char buffer[MODEL_NAME_BYTES]);
/*
 * Store the canonical form of a name, such as "llama3" for "Llama3:latest".
 * Returns false if it is too long.
 */
bool	model_name_canonicalize(char to[MODEL_NAME_BYTES], const char *name);
/* Copy a name for a table.  A hash replaces the middle of a long name. */
void	model_name_shorten(char to[MODEL_NAME_BYTES], const char *name);
/*
 * Store the part of a backend's ID that the table name lacks, or "" if it does
 * not fit.  model_name_join() restores the ID from the name and that part.
 */
void	model_name_split(char *part, size_t size, const char *name,
	    const char *id);
void	model_name_join(char id[MODEL_ID_BYTES], const char *name,
	    const char *part);
bool	model_name_is_shortened(const char *name);
/*
 * Copy a name for the device column of a fault, plan or prediction.  A hash
 * replaces the middle of a long name, so that it cannot be taken for another.
 */
void	model_name_abbreviate(char to[MODEL_BRIEF_BYTES], const char *name);
/* Return whether such a column denotes the model. */
bool	model_name_denotes(const char *brief, const char *name);
/* Check for a tag such as ":cloud" or ":120b-cloud", which needs no pull. */
bool	model_name_is_cloud(const char *name);

/*
 * Compare the exact spelling.  This is right only if another spelling of the
 * same model must count as different: to detect that a row or setting has
 * changed, to decide whether a request must be rewritten, or to find a name
 * again in the list that it was copied from.  Otherwise, use model_name_same().
 */
static inline bool
model_name_identical(const char *one, const char *other)
{
	return strcmp(one, other) == 0;
}

#endif
