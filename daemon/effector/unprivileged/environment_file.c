#include "effector/unprivileged/environment_file.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

/* Copy the quoted text at "from" to *to.  Returns the rest of the input. */
static char *
copy_quoted(char *from, char **to)
{
	const char quote = *from++;

	for (; *from != '\0' && *from != quote; from++) {
		if (quote != '"' || *from != '\\' ||
		    strchr("\"\\`$\n", from[1]) == NULL)
			*(*to)++ = *from;
		else if (from[1] != '\0' && *++from != '\n')
			*(*to)++ = *from;
	}
	return from + (*from != '\0');
}

/*
 * Reduce the assignment at *text to "NAME=VALUE", in place, and advance *text.
 * Unlike in a shell, quotes count only at the start of the value.  Returns NULL
 * if the line is not an assignment.
 */
static char *
parse_assignment(char **text)
{
	char *line = *text, *from = line + 1 + strcspn(line + 1, "=\r\n");
	char *to = from, *end;
	bool escaped;

	*text = from;
	if (*from++ != '=')
		return NULL;
	while (isblank((unsigned char)to[-1]))
		to--;
	*to++ = '=';
	while (*(from += strspn(from, " \t")) == '"' || *from == '\'')
		from = copy_quoted(from, &to);
	for (end = to; strchr("\r\n", *from) == NULL; from++) {
		escaped = *from == '\\';
		if (escaped && from[1] != '\0')
			from++;
		else if (escaped) {
			end = to;
			continue;
		}
		if (*from != '\r' && *from != '\n')
			*to++ = *from;
		if (escaped || !isblank((unsigned char)*from))
			end = to;
	}
	*text = from + (*from != '\0');
	*end = '\0';
	return line;
}

static bool
has_valid_name(const char *assignment)
{
	const char *at = assignment;

	while (isalnum((unsigned char)*at) || *at == '_')
		at++;
	return *at == '=' && at > assignment &&
	    !isdigit((unsigned char)*assignment);
}

static json_t *
list_assignments(char *text, bool are_valid)
{
	json_t *assignments = json_array(), *assignment;
	const char *line;

	while (*(text += strspn(text, " \t\r\n")) != '\0') {
		if (*text == '#' || *text == ';') {
			text += strcspn(text, "\r\n");
			continue;
		}
		line = parse_assignment(&text);
		if (line == NULL)
			continue;
		assignment = json_string(line);
		if (assignment == NULL) {
			(void)json_array_clear(assignments);
			break;
		}
		if (has_valid_name(line) == are_valid)
			(void)json_array_append(assignments, assignment);
		json_decref(assignment);
	}
	return assignments;
}

json_t *
environment_file_parse(char *text)
{
	return list_assignments(text, true);
}

json_t *
environment_file_list_skipped(char *text)
{
	return list_assignments(text, false);
}
