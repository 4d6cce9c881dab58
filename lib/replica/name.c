#include <string.h>
#include <strings.h>

#include "lib/hash.h"
#include "replica/model_name.h"
#include "replica/name.h"

#define DEFAULT_TAG	":latest"

/* Fold only ASCII letters, so that the result does not depend on the locale. */
static unsigned char
to_lower(char letter)
{
	return (unsigned char)(letter >= 'A' && letter <= 'Z' ?
	    letter - 'A' + 'a' : letter);
}

/* Each "*" first matches as little as possible, and grows on a mismatch. */
static bool
match_wildcards(const char *pattern, const char *end, const char *model)
{
	const char *last = strchr(model, '\0'), *star = NULL, *from = model;

	while (model < last) {
		if (pattern < end && *pattern == '*') {
			star = ++pattern;
			from = model;
		} else if (pattern < end &&
		    to_lower(*pattern) == to_lower(*model)) {
			pattern++;
			model++;
		} else if (star != NULL) {
			pattern = star;
			model = ++from;
		} else
			return false;
	}
	while (pattern < end && *pattern == '*')
		pattern++;
	return pattern == end;
}

/* A colon before the last slash is not the start of a tag. */
static bool
has_tag(const char *name)
{
	const char *colon = strrchr(name, ':');

	return colon != NULL && strchr(colon, '/') == NULL;
}

/*
 * Names are compared without the default registry, namespace and tag.  If a
 * pattern spells one of them out, its wildcards must not match another one.
 */
static bool
has_defaults_of(const char *pattern, const char *name)
{
	const char *core = pattern;
	size_t length = model_name_core(&core);

	if (core[length] != '\0' && has_tag(name))
		return false;
	if (core == pattern)
		return true;
	if (strncasecmp(core - strlen("library/"), "library/",
	    strlen("library/")) == 0)
		return strchr(name, '/') == NULL;
	return strchr(name, '/') == strrchr(name, '/');
}

bool
name_matches(const char *pattern, const char *model)
{
	char buffer[MODEL_NAME_BYTES];
	char name[MODEL_NAME_BYTES + sizeof(DEFAULT_TAG)] = "";
	size_t name_length, length;

	/* The default route has this pattern, so most requests end here. */
	if (strcmp(pattern, "*") == 0)
		return true;
	name_length = model_name_key(&model, buffer);
	memcpy(name, model, name_length);
	if (strchr(pattern, '*') != NULL && !has_defaults_of(pattern, name))
		return false;
	length = model_name_key(&pattern, buffer);
	if (match_wildcards(pattern, pattern + length, name))
		return true;
	if (memchr(pattern, ':', length) == NULL || has_tag(name))
		return false;
	memcpy(name + name_length, DEFAULT_TAG, sizeof(DEFAULT_TAG));
	return match_wildcards(pattern, pattern + length, name);
}

uint64_t
name_hash(const char *text, size_t length)
{
	uint64_t hash = HASH_START;
	size_t i;

	for (i = 0; i < length; i++)
		hash = hash_add(hash, to_lower(text[i]));
	return hash_mix(hash);
}

uint64_t
name_hash_model(const char *model)
{
	char buffer[MODEL_NAME_BYTES];
	size_t length = model_name_key(&model, buffer);

	return name_hash(model, length);
}
