#include "rules/target.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/str.h"

/* Maximum lengths of the shortened names, including the hash suffix. */
#define NODE_MAX	30
#define BACKEND_MAX	(TARGET_BYTES - 2 - NODE_MAX)
/* Length of a hash suffix such as "_0123abcd". */
#define DIGEST_MAX	9

_Static_assert(sizeof(((struct drover_fault_row *)0)->target) ==
    TARGET_BYTES - 1 && sizeof(((struct drover_plan_row *)0)->target) ==
    TARGET_BYTES - 1, "target_in_segment() must match the columns");

/* 32-bit FNV-1a. */
static uint32_t
digest_of(const char *name)
{
	uint32_t digest = 2166136261;

	for (; *name != '\0'; name++)
		digest = (digest ^ (unsigned char)*name) * 16777619;
	return digest;
}

/* Copy a name.  If it is too long, replace its tail with a hash suffix. */
static void
shorten_name(char *to, size_t max, const char *name)
{
	if (strlen(name) <= max)
		str_set(to, max + 1, name);
	else
		str_setf(to, max + 1, "%.*s_%08x", (int)(max - DIGEST_MAX),
		    name, digest_of(name));
}

void
target_of_backend(char target[TARGET_BYTES], const char *node,
    const char *backend)
{
	char node_part[NODE_MAX + 1], backend_part[BACKEND_MAX + 1];

	if (str_build(target, TARGET_BYTES, "%s/%s", node, backend) == 0)
		return;
	shorten_name(node_part, NODE_MAX, node);
	shorten_name(backend_part, BACKEND_MAX, backend);
	str_setf(target, TARGET_BYTES, "%s/%s", node_part, backend_part);
}

void
target_in_segment(char target[TARGET_BYTES], const char *node,
    const char *backend)
{
	target_of_backend(target, node, backend);
	target[TARGET_BYTES - 2] = '\0';
}

bool
target_is_held(const char *scope, const char *node, const char *target)
{
	return strcmp(scope, "cluster") == 0 || strcmp(scope, node) == 0 ||
	    strcmp(scope, target) == 0;
}

static bool
begins_with(const char *target, const char *node)
{
	size_t length = strlen(node);

	return strncmp(target, node, length) == 0 &&
	    (target[length] == '\0' || target[length] == '/');
}

bool
target_is_on(const char *target, const char *node)
{
	char node_part[NODE_MAX + 1];

	shorten_name(node_part, NODE_MAX, node);
	return begins_with(target, node) || begins_with(target, node_part);
}
