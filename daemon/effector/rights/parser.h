/*
 * Runs a parser of untrusted input in a child process without privileges.  The
 * input may have subverted the child, so the caller validates every result.
 * All functions block.
 */
#ifndef DROVER_EFFECTOR_PARSER_H
#define DROVER_EFFECTOR_PARSER_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "effector/rights/server_user.h"

typedef void	 parser_function(void *result, const void *input);
typedef json_t	*parser_json_function(const void *input);

/*
 * Call the function as nobody, and copy back the "size" bytes of its result.
 * Returns false, and leaves the result unchanged, if the child fails.
 */
bool	parser_run(parser_function *parse, const void *input, void *result,
	    size_t size);
/*
 * Call the function as the user, or as nobody if that is NULL.  It can use the
 * descriptor "file", unless that is -1.  Returns its object or array, which the
 * caller releases, or NULL.
 */
json_t	*parser_run_json(const struct server_user *user,
	    parser_json_function *parse, const void *input, int file);

/* Make a member of a result safe to use, whatever bytes it has. */
#define PARSER_END_TEXT(array)	((void)((array)[sizeof(array) - 1] = '\0'))
void	parser_fix_flag(bool *flag);

#endif
