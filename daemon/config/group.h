/*
 * Parses lists of names separated by commas or spaces, such as the nodes in
 * backends[].spread.  See drover-spread(7).
 */
#ifndef DROVER_CONFIG_GROUP_H
#define DROVER_CONFIG_GROUP_H

#include <stdbool.h>

/* The maximum number of RPC servers that llama.cpp accepts. */
#define GROUP_MEMBERS_MAX	16
#define GROUP_NAME_BYTES	64

/* Copy the next name and advance *members.  Returns false at the end. */
bool	group_next(const char **members, char name[GROUP_NAME_BYTES]);
bool	group_has(const char *members, const char *node);

#endif
