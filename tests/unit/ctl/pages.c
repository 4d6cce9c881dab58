/*
 * Check that droverctl accepts the verb, options and argument count of every
 * example command in the section 7 manual pages.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wordexp.h>

#include "act.h"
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

/* Check that an ID argument starts with a digit, or with "f" as in f12. */
static bool
has_id(const struct verb_call *call)
{
	char name[32];

	if (call->count == 0 || call->verb->id == VERB_TRACE ||
	    strcmp(verb_argument(call->verb, 0, name), "id") != 0)
		return true;
	return strchr("0123456789", call->arguments[0][call->arguments[0][0]
	    == 'f']) != NULL;
}

static int
check_page(const char *name)
{
	char path[512], line[LINE_BYTES], *call;
	struct ctl_options options;
	wordexp_t words;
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
		if (wordexp(call, &words, WRDE_NOCMD) != 0) {
			fprintf(stderr, "%s: %s: no words\n", name, call);
			CU_FAIL("no words");
			continue;
		}
		if (ctl_options_parse(&options, (int)words.we_wordc,
		    words.we_wordv) != 0 || !has_id(&options.call)) {
			fprintf(stderr, "%s: %s\n", name, call);
			CU_FAIL("droverctl rejects the command");
		}
		count++;
		wordfree(&words);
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
		if (strstr(entry->d_name, ".7") != NULL)
			count += check_page(entry->d_name);
	if (directory != NULL)
		closedir(directory);
	CU_ASSERT(count > 80);
}

static const struct suite_test tests[] = {
	{"manual page examples are accepted", manual_page_examples_accepted},
};

SUITE_MAIN("ctl-pages", tests)
