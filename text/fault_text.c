#include "fault_text.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/util.h"
#include "stored/stored_text.h"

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

size_t
fault_text_join(char *text, size_t size, const char *symptom,
    const char *separator, const char *note)
{
	size_t symptom_bytes = strlen(symptom), length;

	if (symptom_bytes == 0 || note[0] == '\0')
		separator = "";
	str_fmt(text, size, "%s%s%s", symptom, separator, note);
	if (symptom_bytes + strlen(separator) + strlen(note) >= size)
		mark_cut(text, size);
	length = strlen(text);
	return length > symptom_bytes ? length - symptom_bytes : 0;
}

size_t
fault_text_format(char *text, size_t size, const char *symptom,
    const char *repair_note)
{
	return fault_text_join(text, size, symptom, "; not repaired: ",
	    repair_note);
}

const char *
fault_text_symptom(char symptom[FAULT_TEXT_BYTES], const char *text,
    int64_t note_bytes)
{
	size_t length;

	stored_copy(symptom, FAULT_TEXT_BYTES, text);
	length = strlen(symptom);
	if (note_bytes > 0 && (size_t)note_bytes <= length)
		symptom[length - (size_t)note_bytes] = '\0';
	return symptom;
}

const char *
fault_text_omit_advice(char *text, size_t size, const char *symptom,
    const char *advice)
{
	char *clause, *rest;

	str_clip(text, size, symptom);
	for (clause = text; (clause = strstr(clause, "; ")) != NULL; clause++) {
		if (advice[0] == '\0' || !str_has_prefix(clause + 2, advice))
			continue;
		rest = clause + 2 + strlen(advice);
		if (*rest == '\0' || *rest == ';') {
			memmove(clause, rest, strlen(rest) + 1);
			break;
		}
	}
	return text;
}

const char *
fault_text_summarize(char *text, size_t size, const char *explanation,
    const char *advice, const char *symptom)
{
	bool is_explained = explanation[0] != '\0';
	bool has_advice = is_explained && advice[0] != '\0';
	char brief[FAULT_SUMMARY_BYTES];
	const char *parts[] = { explanation,
		has_advice ? "; next action: " : "", has_advice ? advice : "",
		is_explained && symptom[0] != '\0' ? "; symptom: " : "",
		has_advice ? fault_text_omit_advice(brief, sizeof(brief),
		symptom, advice) : symptom };
	size_t length = 0;

	str_fmt(text, size, "%s%s%s%s%s", parts[0], parts[1], parts[2],
	    parts[3], parts[4]);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		length += strlen(parts[i]);
	if (length >= size)
		mark_cut(text, size);
	return text;
}

const char *
fault_text_cause(const char *diagnosis, const char *explanation)
{
	if (strcmp(diagnosis, "pending") == 0)
		return "being examined";
	return explanation[0] != '\0' ? explanation : diagnosis;
}
