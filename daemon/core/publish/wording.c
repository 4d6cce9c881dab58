#include "core/publish/wording.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include <drover/rows.h>

#include "core/publish/row_text.h"
#include "lib/str.h"
#include "rules/fault.h"

#define DIGITS	"0123456789"

void
wording_copy(char *to, size_t size, const char *text)
{
	(void)fault_text_format(to, size, text, "");
}

const struct drover_fault_row *
wording_find_row(struct table_image *shown, int64_t fault)
{
	char key[24];

	str_setf(key, sizeof(key), "%" PRId64, fault);
	return shown == NULL ? NULL : table_image_row(shown, key);
}

void
wording_get_symptom(char what[FAULT_TEXT_BYTES], struct table_image *shown,
    const struct row_fault *fault)
{
	const struct drover_fault_row *row = wording_find_row(shown, fault->id);

	if (row != NULL)
		(void)fault_text_symptom(what, row->text, row->note_bytes);
	else
		(void)fault_text_symptom(what, fault->text, fault->note_bytes);
}

/* Check whether the text lies within a name, such as "n2" or "qwen3:8b". */
static bool
is_in_name(const char *start, const char *text)
{
	while (text > start && (isalnum((unsigned char)text[-1]) ||
	    strchr(".:-_", text[-1]) != NULL))
		text--;
	return isalpha((unsigned char)*text) != 0;
}

/*
 * Return the length of the number and unit at the start of the text, or 0.  A
 * number at the very end is a limit or a process ID, and does not count.
 */
static size_t
figure_length(const char *start, const char *text)
{
	size_t length = strspn(text, DIGITS ".");

	if (!isdigit((unsigned char)*text) || text[length] == '\0' ||
	    is_in_name(start, text))
		return 0;
	return text[length] != ' ' ? length :
	    length + 1 + strcspn(text + length + 1, " ,;:)");
}

bool
wording_is_same(const char *one, const char *other)
{
	const char *one_start = one, *other_start = other;

	do {
		one += figure_length(one_start, one);
		other += figure_length(other_start, other);
	} while (*one++ == *other++ && one[-1] != '\0');
	return one[-1] == other[-1];
}

/* Round coarsely, because the flight log records every change of the text. */
static void
format_duration(char *text, size_t size, int64_t seconds)
{
	if (seconds < 120)
		str_fmt(text, size, "%" PRId64 " s", seconds / 5 * 5);
	else if (seconds < 7200)
		str_fmt(text, size, "%" PRId64 " min", seconds / 60);
	else
		str_fmt(text, size, "%" PRId64 " h", seconds / 3600);
}

void
wording_of_node(char *text, size_t size, const struct row_node *node,
    int64_t cluster_ms)
{
	const char *reason = node->state_reason;
	int64_t seconds = (cluster_ms - node->state_ms) / 1000;
	size_t end = (size_t)(node->silent_offset + node->silent_bytes);
	char silence[32];

	if (node->silent_bytes == 0 || end > strlen(reason) || seconds < 5 ||
	    node->state == NODE_UP) {
		str_clip(text, size, reason);
		return;
	}
	format_duration(silence, sizeof(silence),
	    seconds + node->silent_ms / 1000);
	str_fmt(text, size, "%.*s%s%s", (int)node->silent_offset, reason,
	    silence, reason + end);
}

const char *
wording_of_fault(char text[FAULT_TEXT_BYTES], struct table_image *shown,
    const struct row_fault *fault)
{
	const struct drover_fault_row *row = wording_find_row(shown, fault->id);
	char symptom[FAULT_TEXT_BYTES], noted[FAULT_TEXT_BYTES];

	wording_get_symptom(symptom, shown, fault);
	(void)fault_text_format(noted, sizeof(noted), symptom,
	    fault_repair_note(fault));
	return fault_text_summarize(text, FAULT_TEXT_BYTES,
	    row != NULL ? row->explanation : "", "", noted, strlen(symptom));
}

const char *
wording_of_hit(char text[FAULT_TEXT_BYTES], const struct row_prediction *hit)
{
	char lead[32];

	format_duration(lead, sizeof(lead),
	    (hit->settled_ms - hit->made_ms) / 1000);
	str_fmt(text, FAULT_TEXT_BYTES,
	    "the prediction came true after %s%s%s", lead,
	    hit->text[0] != '\0' ? "; the forecast was: " : "", hit->text);
	return text;
}
