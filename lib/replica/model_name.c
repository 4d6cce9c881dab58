#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "replica/model_name.h"
#include "replica/name.h"

/* A shortened name is HEAD~HASH~TAIL.  The tail keeps the tag readable. */
#define HEAD_BYTES	56
#define MARK_BYTES	10
#define TAIL_BYTES	(MODEL_NAME_BYTES - 1 - HEAD_BYTES - MARK_BYTES)
#define BRIEF_TAIL_BYTES 17
#define BRIEF_HEAD_BYTES (MODEL_BRIEF_BYTES - 1 - BRIEF_TAIL_BYTES - MARK_BYTES)

size_t
model_name_core(const char **name)
{
	static const char *const usual[] = {
		"registry.ollama.ai/", "library/" };
	static const char tag[] = ":latest";
	size_t i, length;

	for (i = 0; i < 2; i++) {
		length = strlen(usual[i]);
		if ((**name | ' ') == usual[i][0] &&
		    strncasecmp(*name, usual[i], length) == 0)
			*name += length;
	}
	length = strlen(*name);
	if (length >= sizeof(tag) && (*name)[length - strlen(tag)] == ':' &&
	    strcasecmp(*name + length - (sizeof(tag) - 1), tag) == 0)
		length -= sizeof(tag) - 1;
	return length;
}

static bool
is_inside_character(char byte)
{
	return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Keep at most "head" and "tail" bytes of a name.  Returns the new length. */
static size_t
replace_middle(char *to, const char *name, size_t length, size_t head,
    size_t tail, uint64_t hash)
{
	size_t size = head + MARK_BYTES + tail + 1;

	while (head > 0 && is_inside_character(name[head]))
		head--;
	while (tail > 0 && is_inside_character(name[length - tail]))
		tail--;
	str_setf(to, size, "%.*s~%08x~%.*s", (int)head, name,
	    (unsigned int)hash, (int)tail, name + length - tail);
	return head + MARK_BYTES + tail;
}

size_t
model_name_key(const char **name, char buffer[MODEL_NAME_BYTES])
{
	size_t length = model_name_core(name);
	const char *core = *name;

	if (length < MODEL_NAME_BYTES)
		return length;
	*name = buffer;
	return replace_middle(buffer, core, length, HEAD_BYTES, TAIL_BYTES,
	    name_hash(core, length));
}

void
model_name_shorten(char to[MODEL_NAME_BYTES], const char *name)
{
	size_t length = strlen(name);

	if (length >= MODEL_NAME_BYTES)
		length = model_name_key(&name, to);
	memmove(to, name, length);
	to[length] = '\0';
}

/* Return the "~HASH~" of a shortened name, or NULL. */
static const char *
find_mark(const char *name)
{
	const char *mark = name;

	for (; (mark = strchr(mark, '~')) != NULL; mark++)
		if (strspn(mark + 1, "0123456789abcdef") == MARK_BYTES - 2 &&
		    mark[MARK_BYTES - 1] == '~')
			break;
	return mark;
}

bool
model_name_is_shortened(const char *name)
{
	return find_mark(name) != NULL;
}

void
model_name_abbreviate(char to[MODEL_BRIEF_BYTES], const char *name)
{
	size_t length = strlen(name);

	if (length < MODEL_BRIEF_BYTES)
		memcpy(to, name, length + 1);
	else
		(void)replace_middle(to, name, length, BRIEF_HEAD_BYTES,
		    BRIEF_TAIL_BYTES, name_hash_model(name));
}

bool
model_name_denotes(const char *brief, const char *name)
{
	const char *mark = find_mark(brief);

	return model_name_same(brief, name) || (mark != NULL &&
	    strtoul(mark + 1, NULL, 16) == (uint32_t)name_hash_model(name));
}

void
model_name_split(char *part, size_t size, const char *name, const char *id)
{
	const char *mark = find_mark(name);
	size_t length = strlen(id), kept = strlen(name);

	if (mark != NULL) {
		length = model_name_core(&id);
		kept -= MARK_BYTES;
	}
	part[0] = '\0';
	if (length > kept && length - kept < size &&
	    (mark != NULL || str_has_suffix(id, name)))
		str_setf(part, size, "%.*s", (int)(length - kept),
		    id + (mark != NULL ? mark - name : 0));
}

void
model_name_join(char id[MODEL_ID_BYTES], const char *name, const char *part)
{
	const char *mark = part[0] != '\0' ? find_mark(name) : NULL;

	str_setf(id, MODEL_ID_BYTES, "%.*s%s%s",
	    mark != NULL ? (int)(mark - name) : 0, name, part,
	    mark != NULL ? mark + MARK_BYTES : name);
}

bool
model_name_is_cloud(const char *name)
{
	const char *tag = strrchr(name, ':');
	const char *dash = tag != NULL ? strrchr(tag, '-') : NULL;

	return tag != NULL &&
	    strcasecmp((dash != NULL ? dash : tag) + 1, "cloud") == 0;
}

bool
model_name_same(const char *one, const char *other)
{
	return strcmp(one, other) == 0 || model_name_compare(one, other) == 0;
}

int
model_name_compare(const char *one, const char *other)
{
	char first[MODEL_NAME_BYTES], second[MODEL_NAME_BYTES];
	size_t left = model_name_key(&one, first);
	size_t right = model_name_key(&other, second);
	int order = strncasecmp(one, other, left < right ? left : right);

	return order != 0 ? order : (left > right) - (left < right);
}

bool
model_name_canonicalize(char to[MODEL_NAME_BYTES], const char *name)
{
	size_t length = model_name_core(&name);

	if (length >= MODEL_NAME_BYTES)
		return false;
	for (size_t i = 0; i < length; i++)
		to[i] = (char)tolower((unsigned char)name[i]);
	to[length] = '\0';
	return true;
}
