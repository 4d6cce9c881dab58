/* Print the changes made by a configuration reload, or its errors. */

#include <string.h>

#include "config/idle.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "perform.h"
#include "text.h"
#include "utc.h"

#define TEXT_BYTES	512

static const char *
get_text(const json_t *object, const char *name, char text[TEXT_BYTES])
{
	text_clean(text, TEXT_BYTES, json_get_text(object, name));
	if (text[0] == '\0')
		str_clip(text, TEXT_BYTES, "''");
	return text;
}

static void
print_confirm_by(FILE *stream, json_int_t confirm_by_ns)
{
	char text[UTC_BYTES];

	fprintf(stream, "the change will be rolled back at %s unless you run "
	    "droverctl config confirm\n",
	    utc_text(text, confirm_by_ns / NS_PER_S));
}

void
report_reload(FILE *stream, const json_t *response)
{
	const json_t *reply = json_object_get(response, "reply");
	json_int_t number = json_get_integer(reply, "number");
	const json_t *changes = json_object_get(response, "changes"), *change;
	const json_t *confirm_by = json_object_get(response, "confirm_by");
	char path[TEXT_BYTES], old[TEXT_BYTES], new[TEXT_BYTES];
	size_t i;

	json_array_foreach(changes, i, change) {
		get_text(change, "path", path);
		fprintf(stream, "%s: %s -> %s%s\n", path, get_text(change,
		    "old", old), get_text(change, "new", new),
		    idle_parameter(path) ? "  (" IDLE_WORDS ")" :
		    json_get_flag(change,
		    "live") ? "" : "  (requires a restart of droverd)");
	}
	if (json_array_size(changes) == 0)
		fputs("the file matches the active configuration\n", stream);
	else if (number == 1003)
		fputs("no changes have been applied yet\n", stream);
	else
		fputs("changes applied\n", stream);
	if (json_is_integer(confirm_by) && number == 1002)
		print_confirm_by(stream, json_integer_value(confirm_by));
}

void
report_errors(FILE *stream, const json_t *response)
{
	const json_t *errors = json_object_get(response, "errors"), *error;
	char text[TEXT_BYTES];
	size_t i;

	json_array_foreach(errors, i, error)
		fprintf(stream, "%s\n", get_text(error, "text", text));
}
