/*
 * The typed values that accompany texts in entries and rows; see "Typed values"
 * in docs/dev/apply.md.  Proposers always add them.  An entry or a stored row
 * that lacks them is old data, and this module derives them from its texts.
 */
#ifndef DROVER_RULES_TYPED_H
#define DROVER_RULES_TYPED_H

#include "rules/cluster_state.h"
#include "rules/entry.h"
#include "rules/plan.h"
#include "text/stored/measurements.h"
#include "text/stored/typed_values.h"

/* Return true if the feature level allows typed values in the log. */
bool	typed_is_enabled(const struct cluster_state *state);
/* Return true for an argument that only such a log can contain. */
bool	typed_is_argument(unsigned int number);

/* Add values to an entry.  Their texts are not copied. */
void	typed_add_absence(struct entry *entry, const struct absence *absence);
void	typed_add_fault_text(struct entry *entry, const char *symptom,
	    const char *repair_note);
void	typed_add_series(struct entry *entry, const struct plan_series *series);
void	typed_add_delivery(struct entry *entry,
	    const struct notice_delivery *delivery);

/* Return the absence that a node.state entry reports. */
struct absence typed_entry_absence(const struct entry *entry);
/* Return true if the text of a plan.start entry is about this guard. */
bool	typed_explains_guard(const struct entry *entry,
	    const struct guard_kind *guard);

/* Store a text and its values in a row.  The rules call these. */
void	typed_set_absence(struct row_node *node, const char *reason,
	    const struct absence *absence);
void	typed_set_fault_text(struct row_fault *fault,
	    const struct entry *entry);
void	typed_set_prediction(struct row_prediction *prediction,
	    const struct entry *entry);
void	typed_set_why(struct row_plan *plan, const struct entry *entry);
void	typed_set_end_reason(struct row_plan *plan,
	    const struct cluster_state *state, const struct entry *entry,
	    const char *reason);
void	typed_set_result(struct row_step *step, const struct entry *entry,
	    const char *result);
/* Complete the audit row of a notice.sent entry. */
void	typed_set_delivery(struct row_audit *row, const struct entry *entry);

/* Collect the values of a row. */
struct absence typed_get_absence(const struct row_node *node);
void	typed_get_series(const struct row_plan *plan,
	    struct plan_series *series);
struct notice_delivery typed_get_delivery(const struct row_audit *row);
/* Return a plan's end reason without the label of its end code. */
const char *typed_get_end_detail(const struct row_plan *plan);

/* Derive the typed fields of a row that was stored without them. */
void	typed_upgrade_row(enum row_table table, void *row);

#endif
