#include "core/publish/wording.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/publish/row_text.h"
#include "lib/utf8.h"

#define BETWEEN	FAULT_TEXT_SEPARATOR
#define DIGITS	"0123456789"
#define CUT	" ..."

/* End a truncated text with an ellipsis. */
static void
mark_cut(char *text, size_t size)
{
	char *end = text + size - sizeof(CUT);

	while (end > text + size / 2 && *end != ' ')
		end--;
	/* Within one long word, cut at a UTF-8 character boundary. */
	end = text + utf8_boundary(text, (size_t)(end - text));
	memcpy(end, CUT, sizeof(CUT));
}

void
wording_join(char *text, size_t size, const char *what, const char *why)
{
	int length = snprintf(text, size, "%s%s%s", what,
	    what[0] != '\0' && why[0] != '\0' ? BETWEEN : "", why);

	if ((size_t)length >= size)
		mark_cut(text, size);
}

void
wording_copy(char *to, size_t size, const char *text)
{
	if ((size_t)snprintf(to, size, "%s", text) >= size)
		mark_cut(to, size);
}

const char *
wording_get_reason(const char *text)
{
	const char *between = strstr(text, BETWEEN);

	return between == NULL ? "" : between + strlen(BETWEEN);
}

void
wording_get_symptom(char what[FAULT_TEXT_BYTES], struct table_image *shown,
    const struct row_fault *fault)
{
	const struct drover_fault_row *row;
	char *end;

	snprintf(what, FAULT_TEXT_BYTES, "%" PRId64, fault->id);
	row = shown == NULL ? NULL : table_image_row(shown, what);
	copy_line(what, FAULT_TEXT_BYTES, row ? row->text : fault->text);
	end = strstr(what, row == NULL ? BETWEEN : FAULT_TEXT_SHOWN);
	if (end != NULL)
		*end = '\0';
}

/*
 * Return the length of the number and unit at the start of the text, or 0.  A
 * number at the very end is a limit or a process ID, and does not count.
 */
static size_t
figure_length(const char *text)
{
	size_t length = strspn(text, DIGITS ".");

	if (!isdigit((unsigned char)*text) || text[length] == '\0')
		return 0;
	return text[length] != ' ' ? length :
	    length + 1 + strcspn(text + length + 1, " ,;:)");
}

bool
wording_is_same(const char *one, const char *other)
{
	do {
		one += figure_length(one);
		other += figure_length(other);
	} while (*one++ == *other++ && one[-1] != '\0');
	return one[-1] == other[-1];
}

/*
 * Find the duration by its decimal place, as in "for 3.2 s".  Round it
 * coarsely, because the flight log records every change of the text.
 */
void
wording_of_node(char *text, size_t size, const struct row_node *node,
    int64_t cluster_ms)
{
	const char *reason = node->state_reason, *at = reason;
	int64_t seconds = (cluster_ms - node->state_ms) / 1000;
	int length = 0;

	copy_line(text, size, reason);
	while (length == 0 && (at = strstr(at, " for ")) != NULL) {
		at += strlen(" for ");
		(void)sscanf(at, "%*9[" DIGITS "].%*1[" DIGITS "] s%n",
		    &length);
	}
	if (at == NULL || seconds < 5 || node->state == NODE_UP)
		return;
	seconds += strtol(at, NULL, 10);
	snprintf(text, size, "%.*s%" PRId64 " %s%s", (int)(at - reason), reason,
	    seconds < 120 ? seconds / 5 * 5 :
	    seconds < 7200 ? seconds / 60 : seconds / 3600,
	    seconds < 120 ? "s" : seconds < 7200 ? "min" : "h", at + length);
}

const char *
wording_of_fault(char text[FAULT_TEXT_BYTES], struct table_image *shown,
    const struct row_fault *fault)
{
	char symptom[FAULT_TEXT_BYTES];

	wording_get_symptom(symptom, shown, fault);
	wording_join(text, sizeof(fault->text), symptom,
	    wording_get_reason(fault->text));
	return text;
}
