/* Tab completion for the ':' line. */

#include <stdio.h>
#include <string.h>

#include "draw/theme.h"
#include "input/input.h"
#include "lib/str.h"
#include "lib/util.h"
#include "option.h"
#include "view/nodes.h"
#include "view/view.h"

#define COMPLETE_WORDS	64

/* The candidates collected for a prefix. */
struct completion {
	const char	*prefix;
	char		 common[UI_LINE_BYTES];
	char		 list[UI_LINE_BYTES];
	int		 count;
	const struct table_view *sheet;	/* the screen's table, or NULL */
};

static void
offer_word(struct completion *completion, const char *word)
{
	size_t length = strlen(completion->prefix), i;

	if (strncmp(word, completion->prefix, length) != 0 ||
	    strlen(word) >= sizeof(completion->common))
		return;
	str_add(completion->list, sizeof(completion->list), "%s%s",
	    completion->count > 0 ? " " : "", word);
	if (completion->count++ == 0) {
		str_set(completion->common, sizeof(completion->common), word);
		return;
	}
	for (i = 0; completion->common[i] == word[i] && word[i] != '\0'; i++)
		;
	completion->common[i] = '\0';
}

static void
offer_nodes(struct completion *completion, const struct ui_data *data)
{
	ROW_EACH(node, data, node)
		offer_word(completion, node->name);
}

static void
offer_pages(struct completion *completion)
{
	static const char *const pages[] = {"drover(1)", "drover(7)",
		"droverd(8)", "droverstat(1)", "drover.conf(5)",
		"drover-metrics(7)", "drover_segment(3)",
#define EVENT(NAME, kind, severity, page, help)	page,
#include <drover/tables/events.def>
#undef EVENT
	};
	size_t i, j, count = ARRAY_SIZE(pages);

	for (i = 0; i < count; i++) {
		for (j = 0; j < i && strcmp(pages[i], pages[j]) != 0; j++)
			;
		if (j == i && *pages[i] != '\0')
			offer_word(completion, pages[i]);
	}
}

static void
offer_words(struct completion *completion, const struct ui_data *data,
    enum command_words words)
{
	int i;

	switch (words) {
	case WORDS_THEMES:
		for (i = 0; i < THEMES; i++)
			offer_word(completion, theme_names[i]);
		break;
	case WORDS_GLYPHS:
		for (i = 0; i < GLYPH_MODE_COUNT; i++)
			offer_word(completion, glyph_mode_names[i]);
		break;
	case WORDS_COLUMNS:
		for (i = 0; i < NODE_COLUMN_COUNT; i++)
			offer_word(completion, node_column_name(i));
		break;
	case WORDS_ORDERS:
		if (completion->sheet == NULL)
			offer_words(completion, data, WORDS_COLUMNS);
		for (i = 0; completion->sheet != NULL &&
		    i < completion->sheet->columns->count; i++)
			offer_word(completion,
			    completion->sheet->columns->column[i].name);
		break;
	case WORDS_NODES:
		offer_nodes(completion, data);
		break;
	case WORDS_MODELS:
		for (i = 0; i < (int)data->serving.count; i++)
			offer_word(completion, data->serving.models[i].name);
		break;
	case WORDS_PAGES:
		offer_pages(completion);
		break;
	case WORDS_ZONES:
		offer_word(completion, "utc");
		offer_word(completion, "local");
		break;
	case WORDS_SWITCH:
		offer_word(completion, "on");
		offer_word(completion, "off");
		break;
	default:
		break;
	}
}

/* Offer the words of a list in the form "=a b c". */
static void
offer_list(struct completion *completion, const char *list)
{
	char word[64];
	size_t length;

	for (list += *list == '='; *list != '\0'; list += length) {
		list += strspn(list, " ");
		length = strcspn(list, " ");
		str_fmt(word, sizeof(word), "%.*s", (int)length, list);
		offer_word(completion, word);
	}
}

/* Offer word i of each verb. For i == 1, the first word must equal "first". */
static void
offer_verbs(struct completion *completion, int i, const char *first)
{
	char word[64], last[64] = "";
	const char *name;
	size_t length;
	int verb;

	for (verb = 0; verb < VERBS; verb++) {
		name = verbs[verb].name;
		length = strcspn(name, " ");
		if (!verb_is_offered(&verbs[verb]) || (i == 1 &&
		    (name[length] == '\0' || strlen(first) != length ||
		    strncmp(name, first, length) != 0)))
			continue;
		if (i == 1) {
			name += length + 1;
			length = strlen(name);
		}
		str_fmt(word, sizeof(word), "%.*s", (int)length, name);
		/* Skip duplicates, since several verbs start with "config". */
		if (strcmp(word, last) != 0 && (i == 1 ||
		    !command_exists(word)))
			offer_word(completion, word);
		memcpy(last, word, sizeof(last));
	}
}

static void
offer_options(struct completion *completion, const struct verb *verb)
{
	enum verb_option option;
	char text[64];

	for (option = 0; option < VERB_OPTIONS; option++) {
		if (!verb_takes(verb, option))
			continue;
		str_fmt(text, sizeof(text), "--%s", verb_options[option].name);
		offer_word(completion, text);
	}
}

/*
 * Return the option that a word names if it has an argument, or VERB_OPTIONS.
 */
static enum verb_option
option_before(const struct verb *verb, const char *word)
{
	enum verb_option option;
	char text[64];

	for (option = 0; option < VERB_OPTIONS; option++) {
		str_fmt(text, sizeof(text), "--%s", verb_options[option].name);
		if (verb_takes(verb, option) && strcmp(word, text) == 0 &&
		    verb_options[option].argument[0] != '\0')
			break;
	}
	return option;
}

/* Offer the literal words and the names that a "complete" column lists. */
static void
offer_sources(struct completion *completion, const struct ui_data *data,
    const char *sources)
{
	char name[UI_LINE_BYTES];

	if (strstr(sources, "nodes") != NULL)
		offer_nodes(completion, data);
	if (strstr(sources, "models") != NULL)
		offer_words(completion, data, WORDS_MODELS);
	/* Where a node is valid too, its backends wait for the slash. */
	if (strstr(sources, "backends") != NULL && completion->count == 0)
		ROW_EACH_WITH_DOWN(backend, data, backend) {
			str_setf(name, sizeof(name), "%s/%s", backend->node,
			    backend->name);
			offer_word(completion, name);
		}
	if (strchr(sources, '=') != NULL)
		offer_list(completion, strchr(sources, '='));
}

static void
offer_arguments(struct completion *completion, const struct ui_data *data,
    int count, char **words)
{
	const char *last = words[count - 1];
	const struct verb *verb;
	enum verb_option option;
	char diagnostic[VERB_DIAGNOSTIC_BYTES], sources[VERB_COMPLETION_BYTES];
	int used, position = 0;

	if (count == 1)
		offer_verbs(completion, 1, words[0]);
	verb = verb_find(count, words, &used, diagnostic);
	if (verb == NULL)
		return;
	option = option_before(verb, last);
	for (int i = used; i < count; i++)
		if (words[i][0] != '-' &&
		    option_before(verb, words[i - 1]) == VERB_OPTIONS)
			position++;
	if (completion->prefix[0] == '-')
		offer_options(completion, verb);
	else if (option != VERB_OPTIONS)
		offer_sources(completion, data, verb_options[option].complete);
	else
		offer_sources(completion, data,
		    verb_completion(verb, position, sources));
}

static void
collect_candidates(struct completion *completion, const struct ui_data *data,
    int count, char **words)
{
	int command, i;

	if (count == 0) {
		for (i = 0; i < COMMANDS; i++)
			offer_word(completion, commands[i].name);
		offer_verbs(completion, 0, "");
		return;
	}
	command = command_find(count, words);
	if (command == COMMANDS)
		offer_arguments(completion, data, count, words);
	else if (command >= 0)
		offer_words(completion, data, commands[command].words);
}

/*
 * Collect candidates for the last word. Returns the number of words before it.
 */
static int
find_completions(const struct ui *ui, const struct ui_data *data,
    const char *line, struct completion *completion)
{
	const char *word = strrchr(line, ' ');
	char before[UI_LINE_BYTES], *words[COMPLETE_WORDS];
	int count;

	memset(completion, 0, sizeof(*completion));
	completion->sheet = views[ui->screen]->sheet;
	completion->prefix = word != NULL ? word + 1 : line;
	str_fmt(before, sizeof(before), "%.*s",
	    (int)(completion->prefix - line), line);
	count = words_split(before, words, COMPLETE_WORDS);
	/* There is no completion inside an open quote. */
	if (count >= 0)
		collect_candidates(completion, data, count, words);
	return count;
}

/* Show the help text of a command or verb. */
static void
show_help(struct ui *ui, const char *name)
{
	int i;

	for (i = 0; i < COMMANDS; i++)
		if (strcmp(commands[i].name, name) == 0) {
			ui_say(ui, false, "%s %s  %s", name,
			    commands[i].arguments, commands[i].help);
			return;
		}
	for (i = 0; i < VERBS; i++)
		if (strcmp(verbs[i].name, name) == 0)
			ui_say(ui, false, "%s %s  %s", name,
			    verbs[i].arguments, verbs[i].help);
}

void
command_suggest(struct ui *ui, const struct ui_data *data, const char *line)
{
	struct completion completion;
	int before = find_completions(ui, data, line, &completion);

	if (*line == '\0' || completion.count == 0)
		return;
	if (completion.count > 1)
		ui_say(ui, false, "%s", completion.list);
	else if (before == 0)
		show_help(ui, completion.common);
}

void
command_complete(struct ui *ui, const struct ui_data *data, char *line,
    int size)
{
	char *word = strrchr(line, ' ');
	struct completion completion;
	size_t capacity;

	word = word != NULL ? word + 1 : line;
	(void)find_completions(ui, data, line, &completion);
	capacity = (size_t)(size - (word - line));
	/* A part of the word could name something else. */
	if (completion.count == 0 || strlen(completion.common) >= capacity)
		return;
	str_set(word, capacity, completion.common);
	if (completion.count == 1)
		str_add(word, capacity, " ");
	if (completion.count > 1)
		ui_say(ui, false, "%s", completion.list);
}
