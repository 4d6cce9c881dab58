#include "router/protocol/header.h"

#include <string.h>

const char *
header_value(const struct header *headers, size_t count, const char *name)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (headers[i].name[0] == name[0] &&
		    strcmp(headers[i].name, name) == 0)
			return headers[i].value;
	return "";
}
