/*
 * The texts in which releases before 0.7.0 embed values.  This is the only
 * module that parses them.  Call it only where old data enters, such as log
 * entries, databases and flight logs, or where a format still has such a text.
 *
 * These formats are frozen.  The replicated rules use the results, so even a
 * correction would make members diverge.  All functions are pure.
 */
#ifndef DROVER_TEXT_LEGACY_TEXT_H
#define DROVER_TEXT_LEGACY_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/enums.h>

#include "text/stored/measurements.h"
#include "text/stored/typed_values.h"

/* The start of the reason of a withdrawn plan. */
#define LEGACY_WITHDRAWN	"withdrawn: "
/* The same for a halted plan, which has no end code below feature level 27. */
#define LEGACY_HALTED		"halted: "
/* The start of the text of a prediction that was made in shadow mode. */
#define LEGACY_UNPROVEN		"unproven: "
/* The separator between the symptom of a fault and its repair note. */
#define LEGACY_NOT_REPAIRED	"; not mended: "

/* Parse the reason for a node's state. */
struct absence legacy_parse_absence(const char *reason);

/* Parse a fault's text.  Returns the repair note within it, or "". */
const char *legacy_parse_fault(const char *text, size_t *symptom_bytes);

/* Return true if the text is that of a prediction made in shadow mode. */
bool	legacy_is_unproven(const char *text);
/* Parse the times in a prediction's text. */
struct measurements legacy_parse_forecast(const char *text);

/* Return true if a plan's end reason says that it was withdrawn. */
bool	legacy_is_withdrawn(const char *end_reason);
bool	legacy_is_halted(const char *end_reason);
/* Return true if the explanation of a block is about the guard with this ID. */
bool	legacy_explains_guard(const char *text, const char *guard_id);
/* Parse the risk and the slot counts in a plan's "why". */
struct measurements legacy_parse_why(const char *why);
/* Parse the series in a plan's "why".  Zeroes the result if there is none. */
void	legacy_parse_series(const char *why, struct plan_series *series);

/*
 * Format a step's input as its argument, such as "tiny by-force".  People and
 * hooks get this text, and the rules store it.
 */
void	legacy_format_argument(char *text, size_t size, const char *operation,
	    const struct step_input *input);
/* Parse an argument.  The digest of settings.restore stays in the operand. */
struct step_input legacy_parse_argument(const char *operation,
	    const char *argument);
/* Move that digest from the operand of a parsed argument to its number. */
void	legacy_parse_offer(const char *operation, struct step_input *input);
/*
 * Parse the figures in the result of a benchmark or of a drill's step.  A hook
 * that replaces such a step can also report its figures in this way.
 */
struct measurements legacy_parse_result(const char *operation,
	    const char *result);

/* Parse the audit text of a delivery: "night: open P9 as major". */
struct notice_delivery legacy_parse_delivery(const char *text);

/* Return a request's outcome.  If it is unrecorded, derive it from "why". */
enum drover_request_outcome legacy_request_outcome(unsigned int outcome,
	    const char *why, int64_t status);
/* Return the server's message in the "why" of a backend's error, or "". */
const char *legacy_request_error(const char *why);

#endif
