/* The counterpart of legacy_text.h for the rows of segments and flight logs. */
#ifndef DROVER_TEXT_LEGACY_ROWS_H
#define DROVER_TEXT_LEGACY_ROWS_H

#include <drover/rows.h>

/* Below feature level 27, a plan without a deadline shows one this far away. */
#define LEGACY_NO_DEADLINE_MS	(INT64_C(365) * 24 * 3600 * 1000)

/*
 * Derive the typed columns that the console uses from the row's texts, unless
 * they are already set.
 */
void	legacy_fill_fault(struct drover_fault_row *row);
void	legacy_fill_prediction(struct drover_prediction_row *row);
void	legacy_fill_plan(struct drover_plan_row *row);
void	legacy_fill_step(struct drover_step_row *row);

#endif
