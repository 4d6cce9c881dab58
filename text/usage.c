#include "usage.h"

#include <limits.h>
#include <string.h>

#define HELP_COLUMN	28
#define HELP_WIDTH	51

void
usage_item(FILE *stream, const char *head, const char *help)
{
	int width = fprintf(stream, "  %s", head);

	if (width >= HELP_COLUMN - 1)
		width = fprintf(stream, "\n") - 1;
	fprintf(stream, "%*s", HELP_COLUMN - width, "");
	while (strlen(help) > HELP_WIDTH) {
		width = HELP_WIDTH;
		while (width > 0 && help[width] != ' ')
			width--;
		fprintf(stream, "%.*s\n%*s", width, help, HELP_COLUMN, "");
		help += width + 1;
	}
	fprintf(stream, "%s\n", help);
}

void
usage_option(FILE *stream, char letter, const char *name,
    const char *argument, const char *help)
{
	char head[128];
	int length;

	if (letter != 0)
		length = snprintf(head, sizeof(head), "-%c, --%s", letter,
		    name);
	else
		length = snprintf(head, sizeof(head), "    --%s", name);
	if (argument[0] != '\0')
		snprintf(head + length, sizeof(head) - (size_t)length, " %s",
		    argument);
	usage_item(stream, head, help);
}

int
usage_getopt(const char *program, const char *prefix, int argc, char **argv,
    const struct option *options)
{
	char letters[128], *end = stpcpy(stpcpy(letters, prefix), ":");
	const struct option *option;
	int code;

	for (option = options; option->name != NULL; option++) {
		if (option->val > CHAR_MAX)
			continue;
		*end++ = (char)option->val;
		if (option->has_arg != no_argument)
			*end++ = ':';
	}
	*end = '\0';
	opterr = 0;
	code = getopt_long(argc, argv, letters, options, NULL);
	if (code != '?' && code != ':')
		return code;
	fprintf(stderr, "%s: %s: %s; %s -h lists the options\n", program,
	    argv[optind - 1], code == '?' ? "no such option" :
	    "option requires an argument", program);
	return '?';
}
