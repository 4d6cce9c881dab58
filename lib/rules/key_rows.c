#include "rules/key_rows.h"

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/digest.h"
#include "rules/entry.h"

#define HASH_BYTES	8
#define SUFFIX_LENGTH	(1 + 2 * HASH_BYTES)	/* a dot and the hash */
#define PREFIX_LENGTH	(KEY_NAME_BYTES - 1 - SUFFIX_LENGTH)
#define SUBJECT_MARK	"jwt:"

static const char *
skip_separators(const char *list)
{
	return list + strspn(list, KEY_SEPARATORS);
}

const char *
key_list_take(const char *list, char *to, size_t size)
{
	size_t used = 0, length;

	for (list = skip_separators(list); *list != '\0';
	    list = skip_separators(list + length)) {
		length = strcspn(list, KEY_SEPARATORS);
		if (used + (used > 0) + length >= size)
			break;
		if (used > 0)
			to[used++] = ' ';
		memcpy(to + used, list, length);
		used += length;
	}
	to[used] = '\0';
	return list;
}

const char *
key_list_take_head(const char *list, char head[KEY_HEAD_BYTES])
{
	size_t length = strlen(list);

	if (length < KEY_HEAD_BYTES) {
		memcpy(head, list, length + 1);
		return list + length;
	}
	list = key_list_take(list, head, KEY_HEAD_BYTES);
	/* Routers of every release read a lone comma as "no models". */
	if (head[0] == '\0')
		memcpy(head, ",", sizeof(","));
	return list;
}

size_t
key_list_count_parts(const char *list)
{
	char part[KEY_PART_BYTES];
	size_t count = 0;

	for (list = key_list_take_head(list, part); *list != '\0'; count++)
		list = key_list_take(list, part, sizeof(part));
	return count;
}

size_t
key_list_count_names(const char *list, size_t *longest)
{
	size_t count = 0, length;

	*longest = 0;
	for (list = skip_separators(list); *list != '\0';
	    list = skip_separators(list + length)) {
		length = strcspn(list, KEY_SEPARATORS);
		*longest = MAX(*longest, length);
		count++;
	}
	return count;
}

/* Store the mark, the valid form of the subject's start, and its hash. */
static int
derive_name(char name[KEY_NAME_BYTES], const char *mark, const char *subject)
{
	unsigned char hash[DIGEST_BYTES];
	size_t length = strlen(mark);
	int error = digest(subject, strlen(subject), hash);

	if (error != 0)
		return error;
	memcpy(name, mark, length);
	for (; length < PREFIX_LENGTH && *subject != '\0'; length++) {
		name[length] = *subject++;
		name[length + 1] = '\0';
		if (!entry_name_is_valid(name))
			name[length] = '_';
	}
	name[length] = '.';
	digest_text(hash, HASH_BYTES, name + length + 1);
	return 0;
}

int
key_name_of_subject(char name[KEY_NAME_BYTES], const char *subject)
{
	return str_copy(name, KEY_NAME_BYTES, subject) == 0 ? 0 :
	    derive_name(name, "", subject);
}

int
key_name_for_limits(char name[KEY_NAME_BYTES], const char *subject)
{
	if (strlen(subject) < KEY_NAME_BYTES && !entry_name_is_valid(subject))
		return derive_name(name, SUBJECT_MARK, subject);
	return key_name_of_subject(name, subject);
}

bool
key_name_is_derived(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot != NULL && strlen(dot) == SUFFIX_LENGTH &&
	    strspn(dot + 1, "0123456789abcdef") == SUFFIX_LENGTH - 1 &&
	    strlen(name) < KEY_NAME_BYTES && entry_name_is_valid(name) &&
	    (dot - name == PREFIX_LENGTH || str_has_prefix(name, SUBJECT_MARK));
}
