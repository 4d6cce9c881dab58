/* Convert the stored text of a fault to the form that operators see. */
#ifndef DROVER_TEXT_FAULT_TEXT_H
#define DROVER_TEXT_FAULT_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#define FAULT_TEXT_BYTES	720

/*
 * Join a symptom and a note, with the separator if neither is empty.  Truncate
 * at a word boundary.  Returns the number of bytes that follow the symptom.
 * The rules store the result, so changing it needs a feature level.
 */
size_t	fault_text_join(char *text, size_t size, const char *symptom,
	    const char *separator, const char *note);
/* Like fault_text_join(), with the separator that operators see. */
size_t	fault_text_format(char *text, size_t size, const char *symptom,
	    const char *repair_note);
/* Copy a joined text without its last note_bytes.  Returns the buffer. */
const char *fault_text_symptom(char symptom[FAULT_TEXT_BYTES], const char *text,
	    int64_t note_bytes);

/* Copy a symptom without a clause that equals the advice.  Returns "text". */
const char *fault_text_omit_advice(char *text, size_t size, const char *symptom,
	    const char *advice);

/* The summary of a fault fits in this size. */
#define FAULT_SUMMARY_BYTES	1536

/*
 * Format one line with the likeliest cause, the next action and the symptom.
 * Without an explanation, this is just the symptom.  Returns the buffer.
 */
const char *fault_text_summarize(char *text, size_t size,
	    const char *explanation, const char *advice, const char *symptom);
/* Summarize a row, in a buffer that is valid until the end of the block. */
#define FAULT_SUMMARY(row)						\
	fault_text_summarize((char[FAULT_SUMMARY_BYTES]){""},		\
	    FAULT_SUMMARY_BYTES, (row)->explanation, (row)->advice, (row)->text)
/* Return the text that stands for the cause, or "" if there is no diagnosis. */
const char *fault_text_cause(const char *diagnosis, const char *explanation);

/*
 * fault_order.c: The display order of faults, shared by the console and
 * droverctl.
 */

/* A set of faults in which causes can be looked up. */
struct fault_set {
	/* Return the fault with this ID, or NULL. */
	const struct drover_fault_row *(*find)(const void *context, int64_t id);
	const void	*context;
};

/* Return true if the fault is cleared, closed or resolved. */
bool	fault_is_over(const struct drover_fault_row *row);
/*
 * Return a fault's cause.  Returns NULL if the fault is over or its cause is
 * not in the set.
 */
const struct drover_fault_row *fault_set_cause(const struct fault_set *set,
	    const struct drover_fault_row *row);
/*
 * Compare two faults.  Active faults come first; ties are broken by higher
 * severity, then higher priority, then newer ID.
 */
int	fault_compare(const struct drover_fault_row *a,
	    const struct drover_fault_row *b);
/* Order faults by root cause, placing each fault after its cause. */
int	fault_set_order(const struct fault_set *set,
	    const struct drover_fault_row *a, const struct drover_fault_row *b);

/* severity.c: Names of the severities of faults and events. */

/* Return the name of a severity, such as "major", or "?" if it is invalid. */
const char *severity_word(int64_t severity);

#endif
