/*
 * Fuzz the parser of systemd's environment files.  Its result must consist of
 * valid assignments, and must survive being quoted and parsed again.
 */
#include <ctype.h>
#include <stdlib.h>

#include "effector/unprivileged/environment_file.h"
#include "lib/buf.h"
#include "tests/fuzz/support.h"

static void
add_quoted(struct buf *file, const char *assignment)
{
	const char *at = assignment;

	while (isalnum((unsigned char)*at) || *at == '_')
		at++;
	REQUIRE(at > assignment && *at == '=');
	REQUIRE(!isdigit((unsigned char)assignment[0]));
	buf_add(file, assignment, (size_t)(++at - assignment));
	buf_text(file, "\"");
	for (; *at != '\0'; at++) {
		if (*at == '"' || *at == '\\')
			buf_text(file, "\\");
		buf_add(file, at, 1);
	}
	buf_text(file, "\"\n");
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = fuzz_text((struct fuzz_input){ data, size });
	json_t *assignments = environment_file_parse(text), *assignment, *again;
	struct buf quoted = { .grows = true };
	size_t i, bytes = 0;

	REQUIRE(json_is_array(assignments));
	json_array_foreach(assignments, i, assignment) {
		REQUIRE(json_is_string(assignment));
		bytes += json_string_length(assignment);
		add_quoted(&quoted, json_string_value(assignment));
	}
	REQUIRE(bytes <= size);
	buf_add(&quoted, "", 1);
	REQUIRE(!quoted.failed);
	again = environment_file_parse(quoted.text);
	REQUIRE(json_equal(again, assignments));
	json_decref(again);
	json_decref(assignments);
	free(quoted.text);
	free(text);
	return 0;
}
