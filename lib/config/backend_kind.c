#include "config/backend_kind.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"

#define KIND(context, NAME, value, word, driver, title, usual, ...)	\
	[value] = { .name = (word), .port = (usual), __VA_ARGS__ },
static const struct backend_traits traits[BACKEND_KINDS] = {
	[DROVER_BACKEND_KIND_UNKNOWN] = { .name = "unknown" },
	DROVER_BACKEND_KINDS(KIND, )
};
#undef KIND

const struct backend_traits *
backend_traits(enum drover_backend_kind kind)
{
	return &traits[(size_t)kind < BACKEND_KINDS ? kind : 0];
}

enum drover_backend_kind
backend_kind_of_owner(const char *owner)
{
	size_t i;

	for (i = 0; i < BACKEND_KINDS; i++)
		if (traits[i].owner != NULL &&
		    strcmp(traits[i].owner, owner) == 0)
			return (enum drover_backend_kind)i;
	return DROVER_BACKEND_KIND_UNKNOWN;
}

enum drover_backend_kind
backend_kind_general(enum drover_backend_kind kind)
{
	return backend_traits(kind)->generic ? DROVER_BACKEND_KIND_OPENAI :
	    kind;
}

enum drover_backend_kind
backend_kind_of_name(const char *name)
{
	size_t i;

	for (i = 0; i < BACKEND_KINDS; i++)
		if (strcmp(traits[i].name, name) == 0)
			return (enum drover_backend_kind)i;
	return DROVER_BACKEND_KIND_UNKNOWN;
}

enum drover_backend_kind
backend_kind_exact(enum drover_backend_kind published, const char *version)
{
	enum drover_backend_kind kind;
	char name[32];

	if (published != DROVER_BACKEND_KIND_OPENAI || str_build(name,
	    sizeof(name), "%.*s", (int)strcspn(version, " "), version) != 0)
		return published;
	kind = backend_kind_of_name(name);
	return backend_traits(kind)->generic ? kind : published;
}

/* The two enums have the same values, with "auto" corresponding to UNKNOWN. */
enum drover_backend_kind
backend_kind(enum config_backends_kind setting)
{
	return (enum drover_backend_kind)setting;
}

enum drover_backend_kind
backend_kind_configured(const struct config_backend_entry *backend)
{
	return backend->hosted ? DROVER_BACKEND_KIND_OPENAI :
	    backend_kind(backend->kind);
}

const struct backend_traits *
backend_traits_configured(const struct config_backend_entry *backend)
{
	return backend_traits(backend_kind_configured(backend));
}

/*
 * Parses lists of names separated by commas or spaces, such as the nodes in
 * backends[].spread.  See drover-spread(7).
 */

#define BETWEEN	", \t"

bool
group_next(const char **members, char name[GROUP_NAME_BYTES])
{
	const char *at = *members + strspn(*members, BETWEEN);
	size_t length = strcspn(at, BETWEEN);

	/* The brackets keep a word that is too long from matching a name. */
	if (str_build(name, GROUP_NAME_BYTES, "%.*s", (int)length, at) != 0)
		str_setf(name, GROUP_NAME_BYTES, "%s[...]", CLIP(at, 32));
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
