#include <stddef.h>
#include <string.h>

#include "config/idle.h"
#include "lib/util.h"

bool
idle_parameter(const char *path)
{
	static const char *const paths[] = {
#define IDLE(section, name)	#section "." #name,
#include <drover/tables/config.def>
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(paths); i++)
		if (strcmp(paths[i], path) == 0)
			return true;
	return false;
}
