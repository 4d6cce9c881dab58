/*
 * Target names of faults, holds and plans: "n1" for a node, and "n1/ollama"
 * for a backend.  If the combined name is too long, its parts are truncated
 * and given a hash suffix, so that different backends keep distinct names.
 */
#ifndef DROVER_RULES_TARGET_H
#define DROVER_RULES_TARGET_H

#include <stdbool.h>

#define TARGET_BYTES	65	/* including the NUL */

void	target_of_backend(char target[TARGET_BYTES], const char *node,
	    const char *backend);
/* Build the target as a segment shows it.  Its columns hold one byte less. */
void	target_in_segment(char target[TARGET_BYTES], const char *node,
	    const char *backend);
/* Return whether a hold with this scope covers the target on the node. */
bool	target_is_held(const char *scope, const char *node, const char *target);
/* Return whether the target is the node itself or an object on it. */
bool	target_is_on(const char *target, const char *node);

#endif
