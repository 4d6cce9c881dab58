/*
 * The list of models of an alias, such as "a=b c hosted:openai/gpt-4o".  Spaces
 * or commas separate the models, in order of preference.  "=" joins different
 * names of one model.  See drover-aliases(7).
 */
#ifndef DROVER_REPLICA_ALIAS_LIST_H
#define DROVER_REPLICA_ALIAS_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ALIAS_LIST_BYTES	512
#define ALIAS_NAMES_MAX		16

/* A parsed list.  It holds no pointers, so it can be copied. */
struct alias_list {
	size_t		count;
	uint16_t	at[ALIAS_NAMES_MAX];	/* offset of each name */
	/* Position in the order of preference.  Joined names share one. */
	uint8_t		rank[ALIAS_NAMES_MAX];
	char		names[ALIAS_LIST_BYTES];
};

/* Parse a list.  Returns NULL, or a static text that says what is wrong. */
const char *alias_list_parse(struct alias_list *list, const char *text);
/* Write the list in canonical form, without commas or extra spaces. */
void	alias_list_format(const struct alias_list *list,
	    char text[ALIAS_LIST_BYTES]);
const char *alias_list_name(const struct alias_list *list, size_t index);
/* Check whether the list has any spelling of a model's name. */
bool	alias_list_has(const struct alias_list *list, const char *model);

/*
 * For any spelling of "hosted:BACKEND/MODEL" that the scheduler would match,
 * return a pointer to BACKEND.  For other names, return NULL.
 */
const char *alias_hosted_part(const char *name);

#endif
