
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "act.h"
#include "request.h"
#include "usage.h"
#include "when.h"

#define TIMEOUT_MS_MIN		100
#define TIMEOUT_MS_MAX		3600000
#define TIMEOUT_MS_USUAL	10000

enum { CODE_CA = 256 + 'c', CODE_TOKEN_FILE = 256 + 't' };

static const struct option own_options[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ name, (argument)[0] != '\0', NULL,				\
	    (letter) != 0 ? (letter) : 256 + (name)[0] },
#include <drover/tables/options_droverctl.def>
#undef OPTION
	{ NULL, 0, NULL, 0 }
};

static void
print_verb(FILE *stream, const struct verb *verb)
{
	char head[64];

	snprintf(head, sizeof(head), "%s%s%s", verb->name,
	    verb->arguments[0] != '\0' ? " " : "", verb->arguments);
	usage_item(stream, head, verb->help);
}

static void
print_verb_option(FILE *stream, enum verb_option option)
{
	const struct verb_option_row *row = &verb_options[option];

	usage_option(stream, row->letter, row->name, row->argument, row->help);
}

void
ctl_options_usage(FILE *stream)
{
	size_t i;

	fputs("usage: droverctl [options] verb [argument ...]\n\n"
	    "verbs (any unique prefix is accepted):\n", stream);
	for (i = 0; i < VERBS; i++)
		print_verb(stream, &verbs[i]);
	fputs("\noptions:\n", stream);
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stream, letter, name, argument, help);
#include <drover/tables/options_droverctl.def>
#undef OPTION
	fputs("\nverb options (droverctl help VERB shows which ones apply):\n",
	    stream);
	for (i = 0; i < VERB_OPTIONS; i++)
		print_verb_option(stream, (enum verb_option)i);
}

static const char *
format_role(const char *role, char word[16])
{
	size_t i;

	for (i = 0; role[i] != '\0' && i < 15; i++)
		word[i] = (char)tolower((unsigned char)role[i]);
	word[i] = '\0';
	return word;
}

void
options_usage_verb(FILE *stream, const struct verb *verb)
{
	enum verb_option option;
	char role[16], text[32];

	fprintf(stream, "usage: droverctl [options] %s%s%s", verb->name,
	    verb->arguments[0] != '\0' ? " " : "", verb->arguments);
	for (option = 0; option < VERB_OPTIONS; option++)
		if (verb_needs(verb, option))
			fprintf(stream, " %s %s", verb_option_text(option,
			    text), verb_options[option].argument);
	fputc('\n', stream);
	print_verb(stream, verb);
	for (option = 0; option < VERB_OPTIONS; option++)
		if (verb_takes(verb, option))
			print_verb_option(stream, option);
	if (verb->pattern[0] != '\0')
		fprintf(stream, "API request: %s %s\n", verb->method,
		    verb->pattern);
	if (strcmp(verb->role, "NONE") != 0)
		fprintf(stream, "Required role: %s or higher\n",
		    format_role(verb->role, role));
}

static int
parse_timeout(struct ctl_options *options, const char *text,
    char complaint[VERB_COMPLAINT_BYTES])
{
	int64_t ms;

	if (when_parse_seconds(text, TIMEOUT_MS_MIN, TIMEOUT_MS_MAX,
	    &ms) != 0) {
		snprintf(complaint, VERB_COMPLAINT_BYTES,
		    "invalid timeout \"%.64s\": expected 0.1s to 1h", text);
		return -EINVAL;
	}
	options->timeout = true;
	options->timeout_ms = (uint32_t)ms;
	return 0;
}

static int
apply_option(void *context, int code, const char *value,
    char complaint[VERB_COMPLAINT_BYTES])
{
	struct ctl_options *options = context;

	switch (code) {
	case CODE_CA: options->place.ca = value; return 0;
	case CODE_TOKEN_FILE: options->place.token_file = value; return 0;
	case 'c': options->place.connect = value; return 0;
	case 'd': options->place.directory = value; return 0;
	case 'h': options->help = true; return 0;
	case 'j': options->json = true; return 0;
	case 't': return parse_timeout(options, value, complaint);
	case 'V': options->version = true; return 0;
	}
	return -EINVAL;
}

/* Print a usage error with a pointer to the relevant help. */
static int
report_usage_error(const struct verb_call *call, const char *complaint)
{
	if (call->verb != NULL)
		fprintf(stderr, "droverctl: %s; see droverctl help %s\n",
		    complaint, call->verb->name);
	else
		fprintf(stderr, "droverctl: %s; droverctl help lists verbs "
		    "and options\n", complaint);
	return -EINVAL;
}

int
ctl_options_parse(struct ctl_options *options, int argc, char **argv)
{
	char complaint[VERB_COMPLAINT_BYTES] = "";
	struct verb_own own = { own_options, apply_option, options };
	int words;

	*options = (struct ctl_options){ .timeout_ms = TIMEOUT_MS_USUAL };
	words = verb_read_options(&options->call, argc, argv, &own, complaint);
	if (words < 0)
		return report_usage_error(&options->call, complaint);
	if (options->help || options->version)
		return 0;
	if (verb_read_words(&options->call, argc - words, argv + words,
	    complaint) != 0)
		return report_usage_error(&options->call, complaint);
	if (options->place.directory != NULL && options->place.connect != NULL)
		return report_usage_error(&options->call,
		    "-d (local) and -c (remote) cannot be combined");
	if (options->place.connect != NULL &&
	    (options->call.verb->id == VERB_DOCTOR ||
	    options->call.verb->id == VERB_ALIAS_CHECK ||
	    options->call.verb->id == VERB_INCIDENT_EXPORT ||
	    options->call.verb->id == VERB_STORE_FLUSH))
		return report_usage_error(&options->call,
		    "this verb runs locally, so -c cannot be used");
	return 0;
}
