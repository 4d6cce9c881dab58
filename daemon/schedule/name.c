#include "lib/hash.h"
#include "schedule/model_name.h"
#include "schedule/name.h"

/* Fold only ASCII letters, so that the result does not depend on the locale. */
static unsigned char
to_lower(char letter)
{
	return (unsigned char)(letter >= 'A' && letter <= 'Z' ?
	    letter - 'A' + 'a' : letter);
}

/* Each "*" first matches as little as possible, and grows on a mismatch. */
bool
name_matches(const char *pattern, const char *model)
{
	const char *end, *last, *star = NULL, *from;
	char first[MODEL_NAME_BYTES], second[MODEL_NAME_BYTES];
	size_t length = model_name_key(&pattern, first);

	end = pattern + length;
	length = model_name_key(&model, second);
	last = model + length;
	from = model;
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
