/*
 * The text of a fault has two parts: the symptom, and optionally why drover
 * does not repair it.  The figures in the symptom change too often for the log,
 * so each member takes them from the nodes' reports and publishes them.
 */
#ifndef DROVER_CORE_PUBLISH_WORDING_H
#define DROVER_CORE_PUBLISH_WORDING_H

#include "core/publish/table_image.h"
#include "rules/model.h"
#include "text/fault_text.h"

/* Join the two parts, truncating the text at a word boundary if necessary. */
void	wording_join(char *text, size_t size, const char *what,
	    const char *why);
/* Copy a text, truncating it in the same way. size must exceed one word. */
void	wording_copy(char *to, size_t size, const char *text);
/* Return the second part of the text, or "" if it has none. */
const char *wording_get_reason(const char *text);
/* Copy the symptom from the fault table "shown", or if NULL the stored one. */
void	wording_get_symptom(char what[FAULT_TEXT_BYTES],
	    struct table_image *shown, const struct row_fault *fault);
/* Return true if the texts differ at most in their measurements. */
bool	wording_is_same(const char *one, const char *other);
/* Copy the reason for a node's state, with its silence counted until now. */
void	wording_of_node(char *text, size_t size,
	    const struct row_node *node, int64_t cluster_ms);
/* Return the stored text of a fault, but with the published symptom. */
const char *wording_of_fault(char text[FAULT_TEXT_BYTES],
	    struct table_image *shown, const struct row_fault *fault);

#endif
