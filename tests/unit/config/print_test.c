/*
 * Check configuration printing, the comparison of two configurations, and the
 * consistency of the parameter table.
 */
#include <stdlib.h>
#include <unistd.h>

#include "config/loader.h"
#include "config/schema.h"
#include "config/value.h"
#include "tests/unit/config/text_of.h"
#include "tests/unit/suite.h"

static uint64_t random_state;

static unsigned int
random_below(unsigned int limit)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1442695;
	return (unsigned int)((random_state >> 33) % limit);
}

static uint64_t
bound_of(const struct config_parameter *parameter, const char *text,
    uint64_t otherwise)
{
	uint64_t number;

	return value_number_read(parameter->type, text, strlen(text),
	    &number) == NULL ? number : otherwise;
}

/*
 * Write a valid value for a text parameter, using strings that are awkward in
 * YAML.
 */
static void
write_random_text(const struct config_parameter *parameter, FILE *stream)
{
	static const char *const hard[] = { "yes", "null", "1.10", "~", "# x",
	    "a: b", "- c", "'q'", "\\\"d\\\"", "back\\\\slash", "\xc3\xa9t",
	    "\xf0\x9f\x90\x91", " lead", "trail ", "{x}", "&a", "*b", "!t" };
	static const char *const names[] = { "a", "no", "null", "1.5", "0x1",
	    "a-b_c.d", "9" };

	if (strcmp(parameter->name, "user") == 0) {
		fputs(random_below(2) ? "root" : "\"\"", stream);
		return;
	}
	if (form_is_listen(parameter)) {
		fprintf(stream, "\"%s:%u\"", random_below(2) ? "" : "[::1]",
		    1 + random_below(65535));
		return;
	}
	if (strcmp(parameter->section, "policies") == 0 &&
	    parameter->type == CONFIG_TEXT) {
		fputs(random_below(2) ? "\"*\"" : "\"d*\"", stream);
		return;
	}
	/*
	 * A notifier may have only one channel, and quiet hours have a fixed
	 * format.
	 */
	if (strcmp(parameter->section, "notify") == 0 &&
	    (strcmp(parameter->name, "webhook") == 0 ||
	    strcmp(parameter->name, "mail") == 0 ||
	    strcmp(parameter->name, "smtp") == 0 ||
	    strcmp(parameter->name, "login") == 0 ||
	    strcmp(parameter->name, "quiet") == 0)) {
		fputs(parameter->name[0] == 'q' ? "22:00-07:00" : "\"\"",
		    stream);
		return;
	}
	if (strcmp(parameter->name, "container") == 0) {
		fputs("ai-ollama_1", stream);
		return;
	}
	/* These require a suitable server command. */
	if (strcmp(parameter->name, "spread") == 0 ||
	    strcmp(parameter->name, "tune") == 0) {
		fputs("\"\"", stream);
		return;
	}
	/* A certificate without its key is rejected, and vice versa. */
	if (strcmp(parameter->section, "router") == 0 &&
	    (strcmp(parameter->name, "certificate") == 0 ||
	    strcmp(parameter->name, "key") == 0)) {
		fputs("\"\"", stream);
		return;
	}
	switch (parameter->type) {
	case CONFIG_NAME:
		fprintf(stream, "\"%s%u\"", names[random_below(7)],
		    random_below(10000000));
		break;
	case CONFIG_PATH:
		fprintf(stream, "\"/%s\"", hard[random_below(18)]);
		break;
	case CONFIG_URL:
		fprintf(stream, "http://h%u:%u%s", random_below(10000000),
		    1 + random_below(65535), random_below(2) ? "" : "/");
		break;
	case CONFIG_ENDPOINT:
		fprintf(stream, "http%s://h%u%s", random_below(2) ? "" : "s",
		    random_below(10000000), random_below(2) ? "" : ":4318/a/");
		break;
	default:
		fprintf(stream, "\"%s\"", hard[random_below(18)]);
	}
}

static void
write_random_value(const struct config_parameter *parameter, FILE *stream)
{
	const char *word = parameter->minimum;
	uint64_t low, high;
	char text[64];
	unsigned int i;

	fprintf(stream, "%s: ", parameter->name);
	if (value_is_text(parameter->type)) {
		write_random_text(parameter, stream);
	} else if (strcmp(parameter->name, "hosted") == 0) {
		/* A hosted backend cannot have a unit or a command. */
		fputs("false", stream);
	} else if (strcmp(parameter->name, "idle_stop") == 0 ||
	    strcmp(parameter->name, "idle_suspend") == 0) {
		/* Any other value depends on further settings. */
		fputs("0s", stream);
	} else if (parameter->type == CONFIG_FLAG) {
		fputs(random_below(2) ? "yes" : "false", stream);
	} else if (parameter->type == CONFIG_WORD) {
		for (i = random_below(4); i > 0 && strchr(word, '|'); i--)
			word = strchr(word, '|') + 1;
		fprintf(stream, "%.*s", (int)strcspn(word, "|"), word);
	} else {
		low = bound_of(parameter, parameter->minimum, 0);
		high = bound_of(parameter, parameter->maximum, low + 100000);
		value_number_write(parameter->type, low +
		    random_below((unsigned int)(high - low + 1)), text,
		    sizeof(text));
		fputs(text, stream);
	}
	fputs("\n", stream);
}

static const char *
last_word(const char *path)
{
	const char *point = strrchr(path, '.');

	return point != NULL ? point + 1 : path;
}

/*
 * Generate a file of valid values, which may still break the rules between
 * them.
 */
static char *
random_file(void)
{
	char *text = NULL;
	size_t size, i, j, items;
	int indent;
	FILE *stream = open_memstream(&text, &size);

	for (i = 0; i < CONFIG_SECTIONS; i++) {
		indent = 0;
		for (j = 0; config_sections[i].path[j] != '\0'; j++)
			indent += config_sections[i].path[j] == '.' ? 3 : 0;
		fprintf(stream, "%*s%s:\n", indent, "",
		    last_word(config_sections[i].path));
		for (j = 0; j < CONFIG_PARAMETERS; j++) {
			if (strcmp(config_parameters[j].section,
			    config_sections[i].path) != 0 || random_below(3))
				continue;
			fprintf(stream, "%*s", indent + 3, "");
			write_random_value(&config_parameters[j], stream);
		}
	}
	for (i = 0; i < CONFIG_LISTS; i++) {
		fprintf(stream, "%s:\n", config_lists[i].name);
		for (items = random_below(4); items > 0; items--) {
			for (j = 0; j < config_lists[i].members; j++) {
				fputs(j == 0 ? "- " : "  ", stream);
				write_random_value(&config_members[
				    config_lists[i].first + j], stream);
			}
		}
	}
	fclose(stream);
	return text;
}

static void
printed_configuration_loads_unchanged(void)
{
	struct config *config, *again;
	char *text, *printed, *reprinted;
	unsigned int valid = 0, seed;

	for (seed = 0; seed < 6000; seed++) {
		random_state = seed;
		text = random_file();
		config = load(text);
		free(text);
		if (config == NULL)
			continue;
		valid++;
		printed = normal_form(config);
		again = load(printed);
		if (again == NULL)
			fprintf(stderr, "\nseed %u:\n%s\n", seed, printed);
		CU_ASSERT_PTR_NOT_NULL_FATAL(again);
		reprinted = normal_form(again);
		CU_ASSERT_STRING_EQUAL(printed, reprinted);
		CU_ASSERT_EQUAL(config_difference(config, again, NULL, NULL),
		    0);
		config_free(config);
		config_free(again);
		free(printed);
		free(reprinted);
	}
	/* The test is only meaningful if enough of the files are valid. */
	CU_ASSERT(valid >= 200);
}

static void
defaults_marked_and_load_unchanged(void)
{
	struct config *config = load(""), *again;
	char *printed = normal_form(config), *line, *rest = printed;

	again = load(printed);
	CU_ASSERT_PTR_NOT_NULL_FATAL(again);
	CU_ASSERT_EQUAL(config_difference(config, again, NULL, NULL), 0);
	while ((line = strtok_r(rest, "\n", &rest)) != NULL)
		CU_ASSERT(line[strlen(line) - 1] == ':' ||
		    strstr(line, "  # default") != NULL);
	free(printed);
	config_free(config);
	config_free(again);
}

static void
list_items_printed_as_yaml_items(void)
{
	struct config *config = load("backends: [{url: http://h:1/, "
	    "name: 'off'}]\nlog: {level: debug}\n");
	char *printed = normal_form(config);

	CU_ASSERT_PTR_NOT_NULL(strstr(printed, "\nbackends:\n"
	    "  - name: \"off\"\n"
	    "    url: http://h:1\n"
	    "    kind: auto  # default\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(printed, "    level: debug\n"));
	free(printed);
	config_free(config);
}

static void
write_change(const struct config_change *change, void *context)
{
	fprintf(context, "%s %s>%s %s\n", change->path, change->old_text,
	    change->new_text, change->live ? "live" : "restart");
}

static void
differences_give_path_values_and_effect_time(void)
{
	struct config *from = load("collect: {interval: 2s, gpu: off}\n"
	    "backends: [{name: a, url: http://h:1}]\n");
	struct config *to = load("collect: {interval: 60s}\n"
	    "fault_tolerance: {redundancy: {max_factor: 7}}\n");
	char *text = NULL;
	size_t size;
	FILE *stream = open_memstream(&text, &size);

	CU_ASSERT_PTR_NOT_NULL_FATAL(to);
	CU_ASSERT_EQUAL(config_difference(from, to, write_change, stream),
	    9);
	fclose(stream);
	CU_ASSERT_STRING_EQUAL(text,
	    "collect.interval 2s>1m live\n"
	    "collect.gpu off>auto restart\n"
	    "fault_tolerance.redundancy.max_factor 20>7 live\n"
	    "backends[0].name a> live\n"
	    "backends[0].url http://h:1> live\n"
	    "backends[0].kind auto> live\n"
	    "backends[0].slots 0> live\n"
	    "backends[0].hosted false> live\n"
	    "backends[0].idle_stop 0s> live\n");
	free(text);
	config_swap_live(from, to);
	CU_ASSERT_EQUAL(from->collect.interval_ms, 60000);
	CU_ASSERT_EQUAL(from->collect.gpu, CONFIG_GPU_OFF);
	CU_ASSERT_EQUAL(from->fault_tolerance.redundancy.max_factor, 7);
	CU_ASSERT_EQUAL(from->backend_count, 0);
	CU_ASSERT_EQUAL(to->collect.interval_ms, 2000);
	config_free(from);
	config_free(to);
}

/* A reload applies only live values, which must not be able to break a rule. */
static void
constraints_link_alike_parameters(void)
{
	const struct config_parameter *left, *right;
	size_t i;
	int a, b;

	for (i = 0; i < CONFIG_RULES; i++) {
		a = config_parameter_find(config_rules[i].left);
		b = config_parameter_find(config_rules[i].right);
		CU_ASSERT_FATAL(a >= 0 && b >= 0);
		left = &config_parameters[a];
		right = &config_parameters[b];
		CU_ASSERT_EQUAL(left->live, right->live);
		CU_ASSERT_EQUAL(left->type, right->type);
	}
}

static void
defaults_lie_within_their_bounds(void)
{
	char message[VALUE_MESSAGE_BYTES], *text;
	struct config *config = load("");
	const struct config_parameter *parameter;
	size_t i;

	for (i = 0; i < CONFIG_PARAMETERS; i++) {
		parameter = &config_parameters[i];
		text = strdup(parameter->value);
		CU_ASSERT_EQUAL(value_read(parameter, text, strlen(text),
		    config_field(config, parameter), message), 0);
		free(text);
		if (value_is_text(parameter->type) ||
		    parameter->type == CONFIG_FLAG ||
		    parameter->type == CONFIG_WORD)
			continue;
		CU_ASSERT(bound_of(parameter, parameter->maximum, 0) >
		    bound_of(parameter, parameter->minimum, UINT64_MAX));
	}
	config_free(config);
}

static void
check_prints_errors_and_count(void)
{
	char path[] = "/tmp/drover-config-XXXXXX", *text = NULL, want[512];
	int fd = mkstemp(path);
	size_t size;
	FILE *stream;

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT_EQUAL(dprintf(fd, "log: {level: loud, colour: 1}\n"), 30);
	close(fd);
	stream = open_memstream(&text, &size);
	CU_ASSERT_EQUAL(config_command(path, true, false, stdout, stream), 1);
	fclose(stream);
	snprintf(want, sizeof(want),
	    "%s:1:14: log.level: \"loud\" is not a valid choice; allowed: one "
	    "of warning, info, debug\n%s:1:20: unknown key \"colour\" in log; "
	    "allowed: level, target\n2 errors\n", path, path);
	CU_ASSERT_STRING_EQUAL(text, want);
	free(text);
	unlink(path);
}

static void
check_refuses_removed_settings(void)
{
	char path[] = "/tmp/drover-config-XXXXXX", *text = NULL, want[256];
	static const char file[] = "fault_tolerance:\n  retry_delay: 20s\n";
	int fd = mkstemp(path);
	size_t size;
	FILE *stream;

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT_EQUAL(write(fd, file, strlen(file)), strlen(file));
	close(fd);
	stream = open_memstream(&text, &size);
	CU_ASSERT_EQUAL(config_command(path, false, false, stdout, stream), 1);
	fclose(stream);
	snprintf(want, sizeof(want), "%s:2:3: unknown key \"retry_delay\"",
	    path);
	CU_ASSERT_PTR_EQUAL(strstr(text, want), text);
	free(text);
	unlink(path);
}

static void
the_example_of_the_manual_loads(void)
{
	struct config *config = load_file(EXAMPLE_FILE);

	CU_ASSERT_PTR_NOT_NULL_FATAL(config);
	CU_ASSERT_EQUAL(config->backend_count, 2);
	config_free(config);
}

static void
keep_change(const struct config_change *change, void *context)
{
	*(struct config_change *)context = *change;
}

static void
differences_truncate_cleanly(void)
{
	struct config *from = load(""), *to;
	char text[200] = "cluster: {seeds: \"";
	struct config_change change = { 0 };

	/* 126 bytes, followed by a two-byte character. */
	memset(text + strlen(text), 'k', 126);
	strcat(text, "\xc3\xa9t\"}\n");
	to = load(text);
	CU_ASSERT_PTR_NOT_NULL_FATAL(to);
	CU_ASSERT_EQUAL(config_difference(from, to, keep_change, &change), 1);
	CU_ASSERT_FALSE(change.secret);
	CU_ASSERT_EQUAL(strspn(change.new_text, "k"), 126);
	CU_ASSERT_EQUAL(change.new_text[126], '\0');
	config_free(from);
	config_free(to);
}

static void
a_changed_command_names_public_variables(void)
{
#define COMMAND(words)	"backends: [{name: a, kind: ollama, "		\
	"url: 'http://127.0.0.1:1', command: 'env " words " ollama serve'}]\n"
	struct config *from = load(COMMAND("OLLAMA_NUM_PARALLEL=8 HF_TOKEN=12 "
	    "OLLAMA_DEBUG=1 PIN=1234"));
	struct config *to = load(COMMAND("OLLAMA_NUM_PARALLEL=80 HF_TOKEN=34 "
	    "OLLAMA_DEBUG=1 PIN=5678 OLLAMA_MODELS=/srv/x"));
	struct config_change change = { 0 };

	CU_ASSERT_FATAL(from != NULL && to != NULL);
	CU_ASSERT_EQUAL(config_difference(from, to, keep_change, &change), 1);
	CU_ASSERT_STRING_EQUAL(change.variables, "; now OLLAMA_NUM_PARALLEL=80"
	    "; now OLLAMA_MODELS; was OLLAMA_NUM_PARALLEL=8");
	config_free(from);
	config_free(to);
}

static void
secrets_are_redacted(void)
{
	struct config *from = load(""), *to = load(
	    "healing: {notify: page SESAME}\nrpc: {command: rpc SESAME}\n"
	    "backends: [{name: a, url: 'http://u:SESAME@h', command: SESAME}]\n"
	    "notify: [{name: a, webhook: 'https://h/SESAME'},\n"
	    "  {name: b, command: tell SESAME}]\n");
	const char *bad = "healing: {notify: \"SESAME\\t\"}";
	struct config_errors errors = { 0 };
	struct config *refused;
	char *text = NULL;
	size_t size;
	FILE *stream = open_memstream(&text, &size);

	CU_ASSERT_FATAL(to != NULL && stream != NULL);
	CU_ASSERT_EQUAL(config_print_redacted(to, stream), 0);
	config_difference(from, to, write_change, stream);
	config_difference(to, from, write_change, stream);
	config_load_text(&refused, "test", bad, strlen(bad), &errors);
	CU_ASSERT_EQUAL_FATAL(errors.count, 1);
	fputs(errors.errors[0].text, stream);
	fclose(stream);
	CU_ASSERT_PTR_NULL(strstr(text, "SESAME"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "    webhook: \"***\"\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "notify[1].command >*** live\n"));
	free(text);
	config_errors_free(&errors);
	config_free(from);
	config_free(to);
}

static const struct suite_test tests[] = {
	{ "printed configuration loads unchanged",
	    printed_configuration_loads_unchanged },
	{ "defaults are marked and load unchanged",
	    defaults_marked_and_load_unchanged },
	{ "list items are printed as YAML items",
	    list_items_printed_as_yaml_items },
	{ "differences give path, values and effect time",
	    differences_give_path_values_and_effect_time },
	{ "differences truncate cleanly", differences_truncate_cleanly },
	{ "secrets are redacted", secrets_are_redacted },
	{ "constraints link only parameters reloaded together",
	    constraints_link_alike_parameters },
	{ "defaults lie within their bounds",
	    defaults_lie_within_their_bounds },
	{ "a check prints errors and their count",
	    check_prints_errors_and_count },
	{ "the check refuses a removed parameter, with its line",
	    check_refuses_removed_settings },
	{ "the example of the manual loads",
	    the_example_of_the_manual_loads },
	{ "a changed command names its public variables",
	    a_changed_command_names_public_variables },
};

SUITE_MAIN("config print", tests)
