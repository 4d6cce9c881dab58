#include "usage.h"

#include <ctype.h>
#include <limits.h>
#include <stdbool.h>
#include <string.h>

#include "lib/spelling.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text.h"

#define HELP_COLUMN	28
#define LINE_WIDTH	79

/* Names that other programs use for our options. */
static const struct {
	const char	*name, *others;
} synonyms[] = {
	{ "closed", "all" },
	{ "end", "until to" },
	{ "ended", "all" },
	{ "expires", "ttl" },
	{ "file", "output" },
	{ "follow", "watch" },
	{ "for", "duration" },
	{ "json", "format output" },
	{ "last", "since" },
	{ "limit", "tail lines" },
	{ "once", "no-stream" },
	{ "preview", "dry-run" },
	{ "reason", "message comment" },
	{ "requests", "rpm rate limit" },
	{ "since", "from start last" },
	{ "start", "since from last" },
	{ "tokens", "tpm" },
};

static void
print_wrapped(FILE *stream, int indent, int width, const char *text)
{
	while ((int)strlen(text) > width) {
		int length = width;

		while (length > 0 && text[length] != ' ')
			length--;
		/* A word that is longer than the line remains whole. */
		if (length == 0)
			length = (int)strcspn(text, " ");
		if (text[length] == '\0')
			break;
		fprintf(stream, "%.*s\n%*s", length, text, indent, "");
		text += length + 1;
	}
	fputs(text, stream);
}

void
usage_item(FILE *stream, const char *head, const char *help)
{
	int width = fprintf(stream, "  %s", head);

	if (width >= HELP_COLUMN - 1)
		width = fprintf(stream, "\n") - 1;
	fprintf(stream, "%*s", HELP_COLUMN - width, "");
	print_wrapped(stream, HELP_COLUMN, LINE_WIDTH - HELP_COLUMN, help);
	fputc('\n', stream);
}

void
usage_paragraph(FILE *stream, int indent, const char *text)
{
	fprintf(stream, "%*s", indent, "");
	usage_continue(stream, indent, text);
}

void
usage_continue(FILE *stream, int indent, const char *text)
{
	print_wrapped(stream, indent, USAGE_PARAGRAPH_WIDTH - indent, text);
	fputc('\n', stream);
}

void
usage_sentence(FILE *stream, const char *help)
{
	fputc(toupper((unsigned char)help[0]), stream);
	print_wrapped(stream, 0, LINE_WIDTH - 2, help + 1);
	fputs(".\n", stream);
}

void
usage_option(FILE *stream, char letter, const char *name,
    const char *argument, const char *help)
{
	char head[128];

	if (letter != 0)
		str_fmt(head, sizeof(head), "-%c, --%s", letter, name);
	else
		str_fmt(head, sizeof(head), "    --%s", name);
	if (argument[0] != '\0')
		str_add(head, sizeof(head), " %s", argument);
	usage_item(stream, head, help);
}

/* A lower score is a closer match, and SPELLING_UNLIKE is none. */
static unsigned int
score_name(const char *typed, const char *name)
{
	if (typed[0] == '\0')
		return SPELLING_UNLIKE;
	if (str_has_prefix(name, typed))
		return 0;
	for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++)
		if (strcmp(synonyms[i].name, name) == 0 &&
		    str_lists_word(synonyms[i].others, typed, strlen(typed)))
			return 0;
	if (strchr(name, '-') != NULL &&
	    spelling_typos(typed, strchr(name, '-') + 1) <= 1)
		return 3;
	return spelling_typos(typed, name);
}

static unsigned int
find_best_score(const char *typed, const struct option *options)
{
	unsigned int best = SPELLING_UNLIKE;

	for (; options->name != NULL; options++)
		best = MIN(best, score_name(typed, options->name));
	return best;
}

void
usage_suggest(char *message, size_t size, const char *typed,
    const struct option *options)
{
	unsigned int best = find_best_score(typed, options);
	const char *before = "; did you mean";

	if (best == SPELLING_UNLIKE)
		return;
	for (; options->name != NULL; options++) {
		if (score_name(typed, options->name) != best)
			continue;
		str_add(message, size, "%s --%s", before, options->name);
		before = " or";
	}
	str_add(message, size, "?");
}

static const struct option *
find_code(const struct option *options, int code)
{
	for (; options->name != NULL; options++)
		if (options->val == code)
			return options;
	return NULL;
}

/*
 * Return true if a word is an option, or a near miss, and not a value such as
 * "-5m".  Longer groups of letters count as values, as in "--sort -load".
 */
static bool
looks_like_option(const char *word, const struct option *options)
{
	char typed[64];

	if (str_has_prefix(word, "--")) {
		str_fmt(typed, sizeof(typed), "%.*s",
		    (int)strcspn(word + 2, "="), word + 2);
		return word[2] == '\0' || (strchr(typed, ' ') == NULL &&
		    find_best_score(typed, options) != SPELLING_UNLIKE);
	}
	if (word[0] != '-' || strlen(word) > strlen("-abc"))
		return false;
	while (*++word != '\0') {
		const struct option *option = find_code(options, *word);

		if (option == NULL)
			return false;
		if (option->has_arg != no_argument || word[1] == '\0')
			return word[1] == '\0';
	}
	return false;
}

/* "word" is the last one that getopt_long() consumed. */
static bool
check_value(const struct option *option, const char *word,
    const struct option *options, struct usage_error *error)
{
	char clean[64];

	text_clean(clean, sizeof(clean), word);
	if (word == optarg && looks_like_option(word, options))
		str_fmt(error->message, sizeof(error->message),
		    "--%s: option requires an argument, but %s follows; if "
		    "that is the argument, write --%s=%s", option->name, clean,
		    option->name, clean);
	/* "-reason" would otherwise mean "-r eason". */
	for (; word != optarg && options->name != NULL; options++)
		if (str_lists_word(options->name, word + 1,
		    strcspn(word + 1, "=")))
			str_fmt(error->message, sizeof(error->message),
			    "%s: no such option; did you mean -%s?", clean,
			    clean);
	return error->message[0] == '\0';
}

/*
 * getopt_long() reports only the first byte of a multibyte character.  It has
 * not finished that word, so the rest of the character is in argv[optind].
 */
static void
format_unknown_letter(char *text, size_t size, const char *unfinished)
{
	const char *start = NULL, *end;
	char letter[8] = { '-', (char)optopt };

	if ((unsigned char)optopt >= 0xc0 && unfinished[0] == '-')
		start = strchr(unfinished, optopt);
	if (start != NULL) {
		end = start;
		(void)text_next(&end);
		str_fmt(letter, sizeof(letter), "-%.*s", (int)(end - start),
		    start);
	}
	text_clean(text, size, letter);
}

static void
describe_error(int code, int argc, char **argv, const struct option *options,
    struct usage_error *error)
{
	const char *why = "no such option";
	char clean[64];

	text_clean(clean, sizeof(clean), argv[optind - 1]);
	clean[strcspn(clean, "=")] = '\0';
	if (code == ':')
		why = "option requires an argument";
	else if (optopt == 0)
		str_clip(error->unknown, sizeof(error->unknown), clean + 2);
	else if (find_code(options, optopt) != NULL)
		why = "option takes no argument";
	else
		format_unknown_letter(clean, sizeof(clean),
		    optind < argc ? argv[optind] : "");
	str_fmt(error->message, sizeof(error->message), "%s: %s", clean, why);
}

int
usage_next(const char *prefix, int argc, char **argv,
    const struct option *options, struct usage_error *error)
{
	char letters[128], *end;
	const struct option *option;
	int code;

	str_setf(letters, sizeof(letters), "%s:", prefix);
	end = strchr(letters, '\0');
	for (option = options; option->name != NULL; option++) {
		if (option->val > CHAR_MAX)
			continue;
		*end++ = (char)option->val;
		if (option->has_arg != no_argument)
			*end++ = ':';
	}
	*end = '\0';
	error->message[0] = error->unknown[0] = '\0';
	opterr = 0;
	code = getopt_long(argc, argv, letters, options, NULL);
	if (code == '?' || code == ':') {
		describe_error(code, argc, argv, options, error);
		return '?';
	}
	option = find_code(options, code);
	if (option != NULL && option->has_arg != no_argument &&
	    !check_value(option, argv[optind - 1], options, error))
		return '?';
	return code;
}

int
usage_getopt(const char *program, const char *prefix, int argc, char **argv,
    const struct option *options)
{
	struct usage_error error;
	int code = usage_next(prefix, argc, argv, options, &error);

	if (code != '?')
		return code;
	usage_suggest(error.message, sizeof(error.message), error.unknown,
	    options);
	fprintf(stderr, "%s: %s (see %s --help)\n", program, error.message,
	    program);
	return code;
}
