#include <string.h>

#include "act.h"
#include "answer.h"
#include "lib/str.h"

/* droverd indents each level by four spaces, and list items by two. */
#define INDENT		4

static size_t
get_depth(const char *line)
{
	return strspn(line, " ") / INDENT;
}

static const char *
next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + (*line == '\n');
}

/* Return the value if the line defines this key at this depth, or NULL. */
static const char *
match_key(const char *line, const char *part, size_t length, size_t depth)
{
	const char *key = line + depth * INDENT;

	if (get_depth(line) != depth || strncmp(key, part, length) != 0 ||
	    key[length] != ':')
		return NULL;
	return key + length + 1;
}

/*
 * Find the line that defines a key and set *value. Returns NULL if not found.
 */
static const char *
find_key(const char *line, const char *part, size_t depth, const char **value)
{
	size_t length = strcspn(part, ".");

	for (; *line != '\0'; line = next_line(line)) {
		/* Stop at the end of the enclosing section. */
		if (*line != '\n' && get_depth(line) < depth)
			break;
		*value = match_key(line, part, length, depth);
		if (*value != NULL)
			return line;
	}
	return NULL;
}

static void
print_line(FILE *stream, const char *from, size_t length)
{
	char line[4096];

	str_fmt(line, sizeof(line), "%.*s", (int)length, from);
	show_text(stream, line);
}

/* Print the body of a section whose key is at the given depth. */
static void
print_section(FILE *stream, const char *line, size_t depth)
{
	size_t indent = strspn(line, " ");

	for (; indent > depth * INDENT && strspn(line, " ") >= indent;
	    line = next_line(line))
		print_line(stream, line + indent, strcspn(line + indent, "\n"));
}

bool
setting_print(FILE *stream, const char *text, const char *name)
{
	const char *line = text, *value = NULL;
	size_t depth = 0;

	for (;;) {
		line = find_key(line, name, depth, &value);
		if (line == NULL)
			return false;
		name += strcspn(name, ".");
		if (*name == '\0')
			break;
		name++;
		depth++;
		line = next_line(line);
	}
	value += strspn(value, " ");
	if (*value == '\n' || *value == '\0')
		print_section(stream, next_line(line), depth);
	else
		print_line(stream, value, strcspn(value, "\n"));
	return true;
}
