/* Test the catalogue of errors against corpus.txt and healthy.txt. */
#include <stdio.h>
#include <stdlib.h>

#include "config/backend_kind.h"
#include "errors/error_echo.h"
#include "errors/known_error.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/outcome.h"
#include "tests/unit/suite.h"

#define LINE_BYTES	4096
#define SEPARATOR	" | "

struct error_sample {
	char		 line[LINE_BYTES], message[LINE_BYTES];
	const char	*name, *routing, *text;
	int		 status;	/* 0 for a line of a log */
};

static void
expect(bool holds, const char *problem, const char *subject)
{
	if (!holds)
		fprintf(stderr, "%s: %s\n", problem, subject);
	CU_ASSERT_TRUE(holds);
}

static FILE *
open_samples(const char *path)
{
	FILE *file = fopen(path, "re");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	return file;
}

static bool
read_line(FILE *file, char line[LINE_BYTES])
{
	while (fgets(line, LINE_BYTES, file) != NULL)
		if (line[0] != '#') {
			line[strcspn(line, "\n")] = '\0';
			return true;
		}
	return false;
}

static const char *
split_field(char **rest)
{
	char *field = *rest, *end = strstr(field, SEPARATOR);

	expect(end != NULL && end > field, "missing field", field);
	if (end != NULL) {
		*end = '\0';
		*rest = end + strlen(SEPARATOR);
	}
	return field;
}

static bool
read_sample(FILE *file, struct error_sample *sample)
{
	const char *place, *origin;
	char *rest = sample->line;

	if (!read_line(file, sample->line))
		return false;
	sample->name = split_field(&rest);
	place = split_field(&rest);
	(void)split_field(&rest);
	origin = split_field(&rest);
	expect(str_lists_word("recorded source reported", origin,
	    strlen(origin)), "invalid origin", origin);
	sample->status = (int)strtol(place, NULL, 10);
	sample->routing = place + strspn(place, "0123456789 ");
	sample->text = rest;
	if (sample->status != 0 && rest[0] == '{')
		outcome_message(rest, strlen(rest), sample->message,
		    LINE_BYTES);
	else
		str_clip(sample->message, LINE_BYTES, rest);
	return true;
}

static const struct known_error *
match_sample(const struct error_sample *sample)
{
	const struct known_error *error;

	if (sample->status != 0)
		return known_error_match_response(sample->message,
		    sample->status);
	error = known_error_match_log(sample->message);
	return error != NULL ? error : known_error_match_gpu(sample->message);
}

static const char *
describe_routing(const struct error_sample *sample)
{
	static const char *const declines[] = {
		[TICKET_DECLINED_QUOTA] = "quota",
		[TICKET_DECLINED_CONTEXT] = "context",
		[TICKET_DECLINED_CAPABILITY] = "capability" };
	size_t length = strlen(sample->text);
	struct ticket_error error;
	uint32_t demanded;
	enum ticket_declined declined = decline_parse(sample->status,
	    sample->text, length, &demanded);

	if (declined != TICKET_DECLINED_NONE)
		return declines[declined];
	if (decline_is_exhaustion(sample->message))
		return "full";
	load_error_parse(&error, sample->status, sample->text, length, true);
	return error.kind == TICKET_ERROR_LOAD ? "load" :
	    error.kind == TICKET_ERROR_OPTIONS ? "options" : "";
}

static void
each_sample_has_its_row_and_routing(void)
{
	FILE *file = open_samples(CORPUS_DIRECTORY "/corpus.txt");
	const struct known_error *error;
	struct error_sample sample;

	while (read_sample(file, &sample)) {
		error = match_sample(&sample);
		expect(strcmp(error != NULL ? error->name : "-",
		    sample.name) == 0, "wrong row", sample.text);
		if (sample.status == 0)
			continue;
		expect(strcmp(describe_routing(&sample), sample.routing) == 0,
		    "wrong routing", sample.text);
		expect(sample.message[0] != '{', "still wrapped", sample.text);
	}
	(void)fclose(file);
}

/* Only the row's own samples count, so an earlier row cannot hide a pattern. */
static bool
has_sample(const struct known_error *error, const struct error_pattern *pattern)
{
	FILE *file = open_samples(CORPUS_DIRECTORY "/corpus.txt");
	struct error_sample sample;
	bool found = false;

	while (!found && read_sample(file, &sample))
		found = strcmp(sample.name, error->name) == 0 &&
		    known_error_test_pattern(pattern, sample.message,
		    sample.status);
	(void)fclose(file);
	return found;
}

static void
each_pattern_has_a_sample(void)
{
	const struct known_error *error;

	for (size_t i = 0; (error = known_error_at(i)) != NULL; i++)
		for (size_t j = 0; error->patterns[j].text != NULL; j++)
			expect(has_sample(error, &error->patterns[j]),
			    "no sample in corpus.txt", error->patterns[j].text);
}

static void
healthy_lines_match_nothing(void)
{
	FILE *file = open_samples(CORPUS_DIRECTORY "/healthy.txt");
	char line[LINE_BYTES];
	int count = 0;

	for (; read_line(file, line); count++)
		expect(known_error_match_log(line) == NULL, "matches", line);
	CU_ASSERT(count > 0);
	(void)fclose(file);
}

static void
expect_short_action(const struct known_error *error, int kind, bool contained)
{
	char advice[DIAGNOSIS_ADVICE_BYTES];

	known_error_advise(advice, error, &(struct error_context){
	    .kind = (enum drover_backend_kind)kind,
	    .is_contained = contained });
	expect(strcspn(advice, ";") <= DIAGNOSIS_LINE_LENGTH, "too long",
	    advice);
}

static void
names_are_unique_and_texts_fit(void)
{
	const struct known_error *error;

	for (size_t i = 0; (error = known_error_at(i)) != NULL; i++) {
		expect(known_error_find(error->name) == error &&
		    strlen(error->name) < DIAGNOSIS_KNOWN_ERROR_BYTES,
		    "invalid name", error->name);
		expect(strlen(error->summary) <= DIAGNOSIS_LINE_LENGTH,
		    "too long", error->summary);
		for (int kind = 0; kind < BACKEND_KINDS; kind++) {
			expect_short_action(error, kind, false);
			expect_short_action(error, kind, true);
		}
	}
}

static void
actions_name_the_servers_setting(void)
{
	static const char *const settings[][2] = { { "ollama", "num_ctx" },
		{ "llama-server", "--ctx-size" }, { "vllm", "--max-model-len" },
		{ "sglang", "--context-length" },
		{ "unknown", "the server's context length" } };
	char advice[DIAGNOSIS_ADVICE_BYTES];

	for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
		known_error_advise(advice, known_error_find("prompt_too_long"),
		    &(struct error_context){
		    .kind = backend_kind_of_name(settings[i][0]) });
		expect(strstr(advice, settings[i][1]) != NULL, "wrong setting",
		    advice);
	}
}

static bool
is_echo(const char *message, const char *body)
{
	const struct known_error *error = known_error_match_response(message,
	    500);

	CU_ASSERT_PTR_NOT_NULL_FATAL(error);
	return error_echo_detect(error, message, 500, body, strlen(body));
}

static void
text_of_the_request_is_detected(void)
{
	static const char body[] = "{\"prompt\":\"Why No Space Left, invalid "
	    "file magic, or libcudart.so.12: cannot open?\"}";

	CU_ASSERT(is_echo("invalid role: No Space Left", body));
	CU_ASSERT(is_echo("invalid role: libcudart.so.12: cannot open", body));
	CU_ASSERT_FALSE(is_echo("invalid role: No Space Left", ""));
	CU_ASSERT_FALSE(is_echo("CUDA error: out of memory", body));
	CU_ASSERT_FALSE(is_echo("invalid file magic", body));
}

static const struct suite_test tests[] = {
	{ "text of the request is detected", text_of_the_request_is_detected },
	{ "each sample has its row and its effect on the routing",
	    each_sample_has_its_row_and_routing },
	{ "each pattern has a sample", each_pattern_has_a_sample },
	{ "healthy lines match nothing", healthy_lines_match_nothing },
	{ "names are unique, and texts fit on a line",
	    names_are_unique_and_texts_fit },
	{ "actions name the server's own setting",
	    actions_name_the_servers_setting },
};

SUITE_MAIN("known-errors", tests)
