/* Convert the stored text of a fault to the form that operators see. */
#ifndef DROVER_TEXT_FAULT_TEXT_H
#define DROVER_TEXT_FAULT_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#define FAULT_TEXT_BYTES	720
/* The columns that state the cause of a fault. */
#define FAULT_CAUSE_COLUMNS(X)						\
	X(diagnosis) X(explanation) X(evidence) X(server) X(summary)	\
	X(known_error) X(quotation) X(change)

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

/*
 * Copy the text of a row.  Its headline replaces a symptom that would repeat
 * the diagnosis.  Returns the buffer.
 */
const char *fault_text_brief(char text[FAULT_TEXT_BYTES],
	    const struct drover_fault_row *row);
/* Return the advice, or the usual action for an active fault, or "". */
const char *fault_text_action(const struct drover_fault_row *row);

/* Return the cause in one clause, or else the start of the explanation. */
const char *fault_text_clause(char *text, size_t size,
	    const struct drover_fault_row *row);
/* The same, in a buffer that is valid until the end of the block. */
#define FAULT_CLAUSE(row)						\
	fault_text_clause((char[sizeof((row)->summary)]){""},		\
	    sizeof((row)->summary), row)

/* The labelled parts of one fault.  Each may be empty. */
struct fault_details {
	char	cause[448];
	/* The whole explanation, if "cause" is its summary. */
	char	detail[448];
	/* The measurement, and why the fault is not repaired. */
	char	symptom[FAULT_TEXT_BYTES];
	char	evidence[560];
};

/* Divide the texts of a row so that only one part quotes the server. */
void	fault_text_details(struct fault_details *details,
	    const struct drover_fault_row *row);

/* The summary of a fault fits in this size. */
#define FAULT_SUMMARY_BYTES	1536

/*
 * Format one line with the likeliest cause, the next action and the fault's
 * text.  The first symptom_bytes bytes of that text are the symptom, and the
 * rest are notes.  Without an explanation, the line is just the fault's text.
 * A symptom that equals the explanation is not repeated.  Returns the buffer.
 */
const char *fault_text_summarize(char *text, size_t size,
	    const char *explanation, const char *advice, const char *fault_text,
	    size_t symptom_bytes);
/* The same for a row, with the text of fault_text_brief(). */
const char *fault_text_summarize_row(char text[FAULT_SUMMARY_BYTES],
	    const struct drover_fault_row *row);
/* Summarize a row, in a buffer that is valid until the end of the block. */
#define FAULT_SUMMARY(row)						\
	fault_text_summarize_row((char[FAULT_SUMMARY_BYTES]){""}, row)
/* Return the text that stands for the cause, or "" if there is no diagnosis. */
const char *fault_text_cause(const char *diagnosis, const char *explanation);

/* fault_headline.c: What a fault has broken, as in "ollama on n1 is hung". */
#define FAULT_HEADLINE_BYTES	176

/* Returns the buffer.  That of the macro lasts until the end of the block. */
const char *fault_headline_format(char text[FAULT_HEADLINE_BYTES],
	    const struct drover_fault_row *row);
#define FAULT_HEADLINE(row)						\
	fault_headline_format((char[FAULT_HEADLINE_BYTES]){""}, row)
/* Return true if the symptom only repeats the headline and the diagnosis. */
bool	fault_headline_suffices(const struct drover_fault_row *row);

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
