#include "store/releases.h"

#include <stdio.h>

#include "lib/util.h"
#include "store/state.h"

#define PARTS	3

/* The releases that added a feature level or a format, oldest first. */
static const struct {
	const char	*version;
	int64_t		 level;
	int64_t		 format;
} releases[] = {
	{ "0.1.0", 6, STATE_VERSION },
	{ "0.4.0", FEATURE_LEARNING, STATE_VERSION_BARS },
	{ "0.4.1", FEATURE_ATTEMPTS, STATE_VERSION_BARS },
	{ "0.4.2", FEATURE_AVAILABILITY, STATE_VERSION_BARS },
	{ "0.5.0", FEATURE_TEAMS, STATE_VERSION_ALIASES },
	{ "0.6.0", FEATURE_MISHAPS, STATE_VERSION_PRUNED },
	{ "0.7.0", FEATURE_TYPED, STATE_VERSION_TYPED },
	{ "0.9.0", FEATURE_DIAGNOSIS, STATE_VERSION_TYPED },
	{ "0.10.0", FEATURE_GROUPS, STATE_VERSION_LONG_NAMES },
	{ "0.11.0", FEATURE_BOUNDARIES, STATE_VERSION_LONG_NAMES },
	{ "0.12.0", FEATURE_OFFLOAD, STATE_VERSION_LONG_NAMES },
	{ "0.13.0", FEATURE_CANCEL, STATE_VERSION_LONG_NAMES },
	{ "0.14.0", FEATURE_REACH, STATE_VERSION_LONG_NAMES },
	{ "0.16.0", FEATURE_DEATHS, STATE_VERSION_LONG_NAMES },
};

_Static_assert(FEATURE_NEWEST == FEATURE_DEATHS &&
    STATE_VERSION_NEWEST == STATE_VERSION_LONG_NAMES,
    "add the next release to the table");

static bool
parse_version(const char *version, unsigned int parts[PARTS])
{
	return sscanf(version, "%5u.%5u.%5u", &parts[0], &parts[1],
	    &parts[2]) == PARTS;
}

bool
release_is_valid(const char *version)
{
	unsigned int parts[PARTS];

	return parse_version(version, parts);
}

int
release_compare(const char *one, const char *other)
{
	unsigned int left[PARTS] = { 0 }, right[PARTS] = { 0 };

	(void)parse_version(one, left);
	(void)parse_version(other, right);
	for (size_t i = 0; i < PARTS; i++)
		if (left[i] != right[i])
			return left[i] < right[i] ? -1 : 1;
	return 0;
}

const char *
release_needed(int64_t level, int64_t format)
{
	for (size_t i = 0; i < ARRAY_SIZE(releases); i++)
		if (level <= releases[i].level && format <= releases[i].format)
			return releases[i].version;
	return NULL;
}
