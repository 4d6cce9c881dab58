/*
 * Choose the part of a formatted runbook that applies to one class of faults.
 * docs/dev/extending.md describes how a page marks those parts.
 */

#include <string.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "view/fault_panels.h"

#define SUBSECTION_INDENT	3
#define STEP_INDENT_MAX		7

enum line_kind { LINE_TEXT, LINE_STEP, LINE_SUBSECTION, LINE_SECTION };

static enum line_kind
classify_line(const char *text)
{
	size_t indent = strspn(text, " ");
	size_t digits = strspn(text + indent, "0123456789");

	if (text[indent] == '\0')
		return LINE_TEXT;
	if (indent == 0)
		return LINE_SECTION;
	if (indent == SUBSECTION_INDENT)
		return LINE_SUBSECTION;
	return indent <= STEP_INDENT_MAX && digits > 0 &&
	    str_has_prefix(text + indent + digits, ".  ") ? LINE_STEP :
	    LINE_TEXT;
}

/* Return the first line after "line" that is of this kind or a higher one. */
static int
find_end(const struct manual *page, int line, enum line_kind kind)
{
	while (++line < page->line_count &&
	    classify_line(page->lines[line].text) < kind)
		continue;
	return line;
}

/* Return true if the lines name the class or, given NULL, any class. */
static bool
names_class(const struct manual *page, int line, int end, const char *class)
{
	for (; line < end && line < page->line_count; line++) {
		const char *at = page->lines[line].text;
		char word[64];

		while (*(at += strspn(at, " ,;:")) != '\0') {
			int length = (int)strcspn(at, " ,;:");

			str_fmt(word, sizeof(word), "%.*s",
			    length - (at[length - 1] == '.'), at);
			if (class != NULL ? strcmp(word, class) == 0 :
			    fault_kind_by_name(word) != NULL)
				return true;
			at += length;
		}
	}
	return false;
}

/* Return true if a step or a subsection starts by naming only other classes. */
static bool
is_for_others(const struct manual *page, int line, int end, const char *class)
{
	enum line_kind kind = classify_line(page->lines[line].text);

	if (kind != LINE_SUBSECTION && (kind != LINE_STEP ||
	    strstr(page->lines[line].text, "  For ") == NULL))
		return false;
	return names_class(page, line, line + 1 + (kind == LINE_SUBSECTION),
	    NULL) && !names_class(page, line, end, class);
}

void
fault_runbook_select(const struct manual *runbook, const char *class,
    bool blank_lines, struct ui_list *list)
{
	int first = 0, end = runbook->line_count, next;

	for (int i = 0; i < runbook->line_count && first == 0; i++)
		if (strcmp(runbook->lines[i].text, "PROCEDURE") == 0)
			first = i + 1;
	for (int i = first; i < end; i++) {
		const char *text = runbook->lines[i].text;

		if (strcmp(text, "SEE ALSO") == 0) {
			end = i;
		} else if (classify_line(text) == LINE_SUBSECTION) {
			next = find_end(runbook, i, LINE_SUBSECTION);
			if (!names_class(runbook, i, next, class))
				continue;
			first = i;
			end = next;
			break;
		}
	}
	for (int i = first; i < end; i = next) {
		enum line_kind kind = classify_line(runbook->lines[i].text);

		next = find_end(runbook, i, kind == LINE_SUBSECTION ? kind :
		    LINE_STEP);
		if (is_for_others(runbook, i, next, class))
			continue;
		for (int line = i; line < next; line++)
			if (blank_lines || runbook->lines[line].text[0] != '\0')
				list_add(list, 0, (uint32_t)line, 0);
	}
}
