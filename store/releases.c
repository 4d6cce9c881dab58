#include "store/releases.h"

#include <stdio.h>

#include "lib/str.h"
#include "lib/version.h"

#define PARTS	3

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

bool
release_is_too_old(const char *version)
{
	return release_is_valid(version) &&
	    release_compare(version, RELEASE_PREVIOUS) < 0;
}

void
release_format_refusal(char *text, size_t size, const char *node,
    const char *version)
{
	str_fmt(text, size, "%s runs drover %s, which cannot share a cluster "
	    "with " DROVER_VERSION "; stop all nodes, install " DROVER_VERSION
	    " on each, and start them", CLIP(node, 64), CLIP(version, 16));
}
