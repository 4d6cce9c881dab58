/*
 * The text of an escalated fault has two parts: what is wrong, and then why
 * drover does not repair it and what an operator could do.  The separator is
 * stored in the shared state and parsed by other versions, so it must not
 * change.
 */
#ifndef DROVER_CORE_ESCALATION_H
#define DROVER_CORE_ESCALATION_H

#include <stdbool.h>
#include <stddef.h>

#define ESCALATION_TEXT_BYTES	257	/* size of the text in row_fault */

/*
 * Join the two parts.  Text that does not fit is truncated at a word boundary.
 */
void	escalation_join(char text[ESCALATION_TEXT_BYTES], const char *what,
	    const char *why);
/* Copy a text, truncating it in the same way. size must exceed one word. */
void	escalation_copy(char *to, size_t size, const char *text);
/* Return the second part of the text, or "" if it has none. */
const char *escalation_get_reason(const char *text);
/* Return true if "what" is the first part of the text, or is empty. */
bool	escalation_starts_with(const char *text, const char *what);
/* Copy the first part of the text. */
void	escalation_get_symptom(char what[ESCALATION_TEXT_BYTES],
	    const char *text);

#endif
