/*
 * Fuzz the parsers of "systemctl show".  The input has three parts, which are
 * separated by form feeds: the properties, an environment file, and a unit
 * file.  The second part also describes the server's process.
 */
#include <stdlib.h>

#include "effector/examine/examine.h"
#include "effector/server/unit.h"
#include "effector/settings/server_state.h"
#include "lib/util.h"
#include "tests/fuzz/definition.h"
#include "tests/fuzz/support.h"

#define NOW_MS		3600000
#define FILES_MAX	3

static void
check_status(const char *text)
{
	const struct owner owner = { .kind = DROVER_REPAIR_UNIT,
		.name = "ollama.service" };
	char description[OWNER_PROBLEM_BYTES];
	bool is_for_errors;
	size_t output = unit_parse_output(text, &is_for_errors);
	struct unit_status status;

	REQUIRE(output == SIZE_MAX ||
	    (output < strlen(text) && text[output] == ':'));
	unit_parse(&status, text, NOW_MS);
	REQUIRE(!status.missing || status.state == DROVER_OWNER_STATE_UNKNOWN);
	(void)unit_check_status(&status);
	REQUIRE(status.pid >= 0 && status.restarts >= 0);
	unit_describe(&status, &owner, description);
	REQUIRE(IS_TERMINATED(description) && fuzz_is_line(description));
	REQUIRE((description[0] == '\0') ==
	    (status.state == DROVER_OWNER_STATE_RUNNING ||
	    status.state == DROVER_OWNER_STATE_UNKNOWN));
}

/* The lines of a text become the environment and the arguments. */
static void
check_process(const char *text, struct fuzz_input lines)
{
	char *words = fuzz_text(lines);
	json_t *state;

	for (size_t i = 0; i < lines.size; i++)
		if (words[i] == '\n')
			words[i] = '\0';
	if (unit_parse_control(text, words, lines.size, "SLOTS"))
		REQUIRE(strstr(text, "RefuseManualStop=no") != NULL &&
		    memmem(words, lines.size, "INVOCATION_ID=",
		    strlen("INVOCATION_ID=")) != NULL);
	state = json_pack("{s:o}", STATE_DEFINITION,
	    server_definition_parse_process(&(struct process_words){
	    .program = words, .environment = words, .arguments = words,
	    .environment_length = lines.size,
	    .arguments_length = lines.size }));
	definition_check(state);
	json_decref(state);
	free(words);
}

/* Return what server_owner_load_files() would for a list of paths. */
static json_t *
make_files(const json_t *paths, struct fuzz_input contents)
{
	json_t *files = json_array();

	REQUIRE(json_is_array(paths));
	for (size_t i = 0; i < MIN(json_array_size(paths), FILES_MAX); i++) {
		REQUIRE(json_is_string(json_array_get(paths, i)));
		json_array_append_new(files, json_pack("{s:O, s:o, s:i}",
		    "path", json_array_get(paths, i), "text",
		    json_stringn_nocheck((const char *)contents.data,
		    contents.size), "changed_ms", NOW_MS));
	}
	return files;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input input = { data, size };
	char *text = fuzz_text(fuzz_part(&input, '\f'));
	struct fuzz_input environment = fuzz_part(&input, '\f');
	json_t *names = server_definition_list_files(text);
	json_t *files = json_pack("{s:o, s:o}",
	    "unit", make_files(json_object_get(names, "unit"), input),
	    "environment", make_files(json_object_get(names, "environment"),
	    environment));
	json_t *state = json_object();

	check_status(text);
	check_process(text, environment);
	server_definition_parse_unit(state, text, files);
	definition_check(state);
	json_decref(history_parse_properties(text));
	json_decref(state);
	json_decref(files);
	json_decref(names);
	free(text);
	return 0;
}
