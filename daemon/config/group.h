/*
 * The members of a group: the nodes in backends[].spread, with commas or
 * blanks between them.  See drover-spread(7).
 */
#ifndef DROVER_CONFIG_GROUP_H
#define DROVER_CONFIG_GROUP_H

#include <stdbool.h>

/* As many RPC servers as llama.cpp takes. */
#define GROUP_MEMBERS_MAX	16
#define GROUP_NAME_BYTES	64

/* Takes the first name off *members; false: there is none. */
bool	group_next(const char **members, char name[GROUP_NAME_BYTES]);
bool	group_has(const char *members, const char *node);

#endif
