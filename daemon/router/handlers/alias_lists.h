/* Adds the aliases, and the members of the Anthropic API, to model lists. */
#ifndef DROVER_ROUTER_HANDLERS_ALIAS_LISTS_H
#define DROVER_ROUTER_HANDLERS_ALIAS_LISTS_H

#include "router/catalog/model_list.h"

struct request;

/*
 * Extend a list of the models that the caller may use.  Takes ownership of the
 * text, which may be NULL.  Returns the new text, or NULL if out of memory.
 */
char	*alias_lists_complete(struct request *request, enum merge_list list,
	    char *text);

#endif
