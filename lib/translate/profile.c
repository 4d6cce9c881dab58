#include "translate/profile.h"

#include <fnmatch.h>
#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/util.h"

#define RULE(option, ...)	{ .name = (option), __VA_ARGS__ }
#define DROP(option)		RULE(option, .drop = true)
#define RANGE(option, least, most)					\
	RULE(option, .min = (least), .max = (most))
#define OPTIONS(...)							\
	.options = (const struct option_rule[]){ __VA_ARGS__, { .name = NULL } }
#define SERVER(word, ...)	{ .name = (word), __VA_ARGS__ },
#define PROVIDER(title, pattern, ...)					\
	{ .name = (title), .host = (pattern), .json = JSON_MODE_OBJECT,	\
	    .needs_limit = true, .effort = true, __VA_ARGS__ },

static const struct server_profile profiles[] = {
	DROVER_BACKEND_PROFILES(SERVER, PROVIDER)
};

const struct server_profile *
profile_of_kind(enum drover_backend_kind kind)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(profiles); i++)
		if (strcmp(profiles[i].name, backend_traits(kind)->name) == 0)
			return &profiles[i];
	return NULL;
}

const struct server_profile *
profile_of_host(const char *host)
{
	size_t i;

	/* The last profile matches every host. */
	for (i = 0; i + 1 < ARRAY_SIZE(profiles); i++)
		if (profiles[i].host != NULL &&
		    fnmatch(profiles[i].host, host, FNM_CASEFOLD) == 0)
			break;
	return &profiles[i];
}
