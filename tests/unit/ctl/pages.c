/*
 * Check that droverctl accepts the verb, options and argument count of every
 * example command in the manual pages and in its own help.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wordexp.h>

#include "act.h"
#include "help.h"
#include "request.h"
#include "tests/unit/suite.h"

#define LINE_BYTES	1024

/* Return the command that starts the line, after any prompt, or NULL. */
static char *
call_in(char *line)
{
	char *call;
	size_t prompt;

	line += strncmp(line, ".Dl ", 4) == 0 ? 4 : 0;
	call = strstr(line, "droverctl ");
	if (call == NULL || call == line)
		return call;
	prompt = strcspn(line, " ");
	return line + prompt + 1 == call && prompt > 0 &&
	    strchr("$#", line[prompt - 1]) != NULL ? call : NULL;
}

/* Remove any trailing comment, pipeline or redirection. */
static void
cut(char *call)
{
	static const char *const ends[] = {"\t#", " |", " &&", " >", " 2>"};
	char *end;
	size_t i;

	for (i = 0; i < sizeof(ends) / sizeof(ends[0]); i++)
		if ((end = strstr(call, ends[i])) != NULL)
			*end = '\0';
}

/* Join a line that ends in \e with its continuation lines. */
static void
join(FILE *page, char *line)
{
	char *end = line + strlen(line), *more;

	while (end - line > 2 && strcmp(end - 2, "\\e") == 0 &&
	    fgets(end - 2, (int)(LINE_BYTES - (end - line)), page) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		more = strncmp(end - 2, ".Dl ", 4) == 0 ? end + 2 : end - 2;
		while (strncmp(more, "\\ ", 2) == 0)
			more += 2;
		memmove(end - 2, more, strlen(more) + 1);
		end = line + strlen(line);
	}
}

/* Check that an ID argument is a number, a group, or a fault such as f12. */
static bool
has_id(const struct verb_call *call)
{
	char name[32];

	if (call->count == 0 || call->verb->id == VERB_TRACE ||
	    call->verb->id == VERB_CANCEL || verb_decides_several(call) ||
	    strcmp(verb_argument(call->verb, 0, name), "id") != 0)
		return true;
	return strchr("0123456789", call->arguments[0][call->arguments[0][0]
	    == 'f']) != NULL;
}

/* Given a verb, also require that verb and the options that it needs. */
static void
check_command(const char *source, const char *command, const struct verb *verb)
{
	char *argv[LINE_BYTES];
	struct ctl_options options;
	wordexp_t words;
	bool valid = wordexp(command, &words, WRDE_NOCMD) == 0;

	if (valid) {
		/* The parser changes the pointers, which wordfree() needs. */
		memcpy(argv, words.we_wordv,
		    (words.we_wordc + 1) * sizeof(*argv));
		valid = ctl_options_parse(&options, (int)words.we_wordc,
		    argv) == 0 && (options.version || has_id(&options.call));
		if (valid && verb != NULL)
			valid = options.call.verb == verb &&
			    (verb_missing(&options.call) == VERB_OPTIONS ||
			    !verb_needs(verb, verb_missing(&options.call)));
		wordfree(&words);
	}
	if (!valid) {
		fprintf(stderr, "%s: %s\n", source, command);
		CU_FAIL("droverctl rejects the command");
	}
}

static int
check_page(const char *name)
{
	char path[512], line[LINE_BYTES], *call;
	int count = 0;
	FILE *page;

	snprintf(path, sizeof(path), "%s/%s", PAGES_DIRECTORY, name);
	page = fopen(path, "re");
	CU_ASSERT_PTR_NOT_NULL_FATAL(page);
	while (fgets(line, sizeof(line), page) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		join(page, line);
		call = call_in(line);
		/* Skip prose sentences that start with "droverctl". */
		if (call == NULL || call[strlen(call) - 1] == '.')
			continue;
		cut(call);
		check_command(name, call, NULL);
		count++;
	}
	fclose(page);
	return count;
}

static void
manual_page_examples_accepted(void)
{
	DIR *directory = opendir(PAGES_DIRECTORY);
	struct dirent *entry;
	int count = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(directory);
	while (directory != NULL && (entry = readdir(directory)) != NULL)
		if (strncmp(entry->d_name, "drover", 6) == 0)
			count += check_page(entry->d_name);
	if (directory != NULL)
		closedir(directory);
	CU_ASSERT(count > 80);
}

/* Check the size and examples of a help text.  Returns the example count. */
static int
check_help(const char *subject, const struct verb *verb, int max_lines)
{
	char complaint[VERB_DIAGNOSTIC_BYTES], *text = NULL, *rest, *line;
	int lines = 0, examples = 0;
	wordexp_t words;
	size_t size;
	FILE *stream = open_memstream(&text, &size);

	CU_ASSERT_EQUAL_FATAL(wordexp(subject, &words, WRDE_NOCMD), 0);
	CU_ASSERT_EQUAL(help_print(stream, (int)words.we_wordc, words.we_wordv,
	    complaint), 0);
	fclose(stream);
	for (rest = text; (line = strsep(&rest, "\n")) != NULL; lines++) {
		CU_ASSERT(strlen(line) <= 80);
		/* The examples of the verb's group may follow its own. */
		if (examples > 0 && line[0] == '\0')
			verb = NULL;
		if (strncmp(line, "  droverctl ", 12) == 0) {
			check_command("help", line, verb);
			examples++;
		}
	}
	CU_ASSERT(lines <= max_lines);
	wordfree(&words);
	free(text);
	return examples;
}

static void
help_is_short_and_has_valid_examples(void)
{
	(void)check_help("", NULL, 23);
	for (size_t i = 0; i < VERB_GROUPS; i++)
		CU_ASSERT(check_help(verb_groups[i].name, NULL, 60) > 0);
	for (size_t i = 0; i < VERBS; i++)
		CU_ASSERT(check_help(verbs[i].name, &verbs[i], 60) > 0);
}

static const struct suite_test tests[] = {
	{"help is short and has valid examples",
	    help_is_short_and_has_valid_examples},
	{"manual page examples are accepted", manual_page_examples_accepted},
};

SUITE_MAIN("ctl-pages", tests)
