/* Parse and check the command line of droverctl. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "act.h"
#include "lib/str.h"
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

static int
parse_timeout(struct ctl_options *options, const char *text,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	int64_t ms;

	if (when_parse_seconds(text, TIMEOUT_MS_MIN, TIMEOUT_MS_MAX,
	    &ms) != 0) {
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "invalid timeout \"%s\": expected 0.1s to 1h",
		    CLIP(text, 64));
		return -EINVAL;
	}
	options->timeout = true;
	options->timeout_ms = (uint32_t)ms;
	return 0;
}

static int
apply_option(void *context, int code, const char *value,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	struct ctl_options *options = context;

	switch (code) {
	case CODE_CA: options->place.ca = value; return 0;
	case CODE_TOKEN_FILE: options->place.token_file = value; return 0;
	case 'c': options->place.connect = value; return 0;
	case 'd': options->place.directory = value; return 0;
	case 'h': options->help = true; return 0;
	case 'j': options->json = true; return 0;
	case 't': return parse_timeout(options, value, diagnostic);
	case 'V': options->version = true; return 0;
	}
	return -EINVAL;
}

/* Print a usage error with an example, and a pointer to the relevant help. */
static int
report_usage_error(const struct verb_call *call, const char *diagnostic)
{
	const struct verb *verb = call->verb;

	if (verb == NULL)
		fprintf(stderr, "droverctl: %s (see droverctl help)\n",
		    diagnostic);
	else
		fprintf(stderr, "droverctl: %s (example: droverctl %.*s; see "
		    "droverctl help %s)\n", diagnostic,
		    (int)strcspn(verb->examples, "\n"), verb->examples,
		    verb->name);
	return -EINVAL;
}

/* Return why a general option would have no effect on the verb, or NULL. */
static const char *
find_conflict(const struct ctl_options *options)
{
	const struct verb *verb = options->call.verb;
	bool reports_node = verb->id == VERB_REPORT &&
	    options->call.count > 0 && act_report_seconds(&options->call) == 0;

	if (options->place.directory != NULL && options->place.connect != NULL)
		return "-d (local) and -c (remote) cannot be combined";
	if (options->place.connect != NULL &&
	    (strcmp(verb->method, "NONE") == 0 || reports_node) &&
	    verb->id != VERB_HELP && verb->id != VERB_INCIDENT_REPORT)
		return "this verb runs locally, so -c cannot be used";
	if (options->json && options->call.options[VERB_OPTION_CSV] != NULL)
		return "-j and --csv cannot be combined";
	if (options->json &&
	    (reports_node || verb->id == VERB_INCIDENT_REPORT))
		return "this verb prints text, so -j cannot be used";
	return NULL;
}

int
ctl_options_read(struct ctl_options *options, int argc, char **argv,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	struct verb_own own = { own_options, apply_option, options };
	int first;

	*options = (struct ctl_options){ .timeout_ms = TIMEOUT_MS_USUAL };
	first = verb_read_options(&options->call, argc, argv, &own, diagnostic);
	if (first < 0)
		return first;
	options->call.arguments = argv + first;
	options->call.count = argc - first;
	return 0;
}

int
ctl_options_parse(struct ctl_options *options, int argc, char **argv)
{
	struct verb_call *call = &options->call;
	char diagnostic[VERB_DIAGNOSTIC_BYTES] = "";
	const char *conflict;
	int error;

	if (ctl_options_read(options, argc, argv, diagnostic) != 0)
		return report_usage_error(call, diagnostic);
	if (options->help) {
		call->verb = &verbs[VERB_HELP];
		return 0;
	}
	error = verb_read_words(call, call->count, argv + argc - call->count,
	    diagnostic);
	if (options->version && error == 0 && call->count > 1 &&
	    verb_takes(call->verb, VERB_OPTION_TO))
		return report_usage_error(call, "--version prints the version "
		    "of droverctl; did you mean --to?");
	if (options->version)
		return 0;
	conflict = error != 0 ? diagnostic : find_conflict(options);
	return conflict == NULL ? 0 : report_usage_error(call, conflict);
}
