
#include "config/idle.h"
#include "lib/words.h"

bool
idle_parameter(const char *path)
{
	static const char *const paths[] = {
#define IDLE(section, name)	#section "." #name,
#include <drover/tables/config.def>
	};

	return WORDS_HAVE(paths, path);
}
