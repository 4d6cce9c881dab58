#include "config/group.h"

#include <stdio.h>
#include <string.h>

#define BETWEEN	", \t"

bool
group_next(const char **members, char name[GROUP_NAME_BYTES])
{
	const char *at = *members + strspn(*members, BETWEEN);
	size_t length = strcspn(at, BETWEEN);

	snprintf(name, GROUP_NAME_BYTES, "%.*s", (int)length, at);
	*members = at + length;
	return length > 0;
}

bool
group_has(const char *members, const char *node)
{
	char name[GROUP_NAME_BYTES];

	while (members[0] != '\0' && group_next(&members, name))
		if (strcmp(name, node) == 0)
			return true;
	return false;
}
