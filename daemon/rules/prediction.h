/* Read prediction accuracy from the shared state.  Thread-safe. */
#ifndef DROVER_RULES_PREDICTION_H
#define DROVER_RULES_PREDICTION_H

#include "detect/accuracy.h"
#include "detect/fault.h"
#include "rules/row.h"

/* Convert a row.  The per-decile counts are not stored, and are left zero. */
struct accuracy prediction_accuracy(const struct row_accuracy *row);

#endif
