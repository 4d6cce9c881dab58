/*
 * Reconciles the detectors' forecasts with the predictions in the shared
 * state.  A forecast creates a prediction, which is settled when its limit is
 * reached or its time expires.  Does no I/O.  The entries point to the
 * caller's strings.
 */
#ifndef DROVER_CORE_PREDICTIONS_H
#define DROVER_CORE_PREDICTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/config.h"
#include "core/faults/findings.h"
#include "rules/cluster_state.h"
#include "rules/entry.h"
#include "text/fault_text.h"

/* Storage for the texts that a prediction.made entry points to. */
struct prediction_texts {
	char	text[sizeof(((struct row_prediction *)NULL)->text)];
	char	forecast[MEASUREMENTS_BYTES];
};

/* A prediction is updated when its probability has changed by this much. */
#define PREDICTIONS_MOVED_PPM	50000

/* Return true if the finding is in shadow mode, and must raise no fault. */
bool	predictions_is_unproven(const struct cluster_state *state,
	    const struct finding_standing *standing);
/* Return true if the fault that a finding predicts has taken its place. */
bool	predictions_is_overtaken(const struct cluster_state *state,
	    const struct finding_standing *standing);
/*
 * Build the entry that creates or updates the prediction for an active
 * finding, with "text" as its buffer.  Returns false if none is due.
 */
bool	predictions_build_update(const struct cluster_state *state,
	    const char *node, const struct finding_standing *standing,
	    struct prediction_texts *texts, struct entry *entry);
/*
 * Return true if a limit-reached event should count towards prediction
 * accuracy.  If the detectors started recently ("fresh"), it counts only if it
 * was predicted, because the limit may have been reached before they started.
 * found_ms is the cluster time of the detection.
 */
bool	predictions_should_count(const struct cluster_state *state,
	    const struct finding_reached *reached, bool fresh,
	    int64_t found_ms);
void	predictions_build_reached(const struct finding_reached *reached,
	    int64_t now_ms, struct entry *entry);
/*
 * Build the entry that settles the prediction for a node that is down, or that
 * counts the outage as unpredicted.  The node cannot report this itself.
 * Returns false if the node is not down, went down long ago, or was drained
 * and had no prediction.
 */
bool	predictions_build_outage(const struct cluster_state *state,
	    const struct row_node *node, int64_t cluster_ms,
	    struct entry *entry);
/*
 * Return the reason why no plan is made for a class whose predictions were
 * wrong too often.  Returns NULL for any other class.
 */
const char *predictions_check_accuracy(const struct config *config,
	    const struct cluster_state *state, int64_t class);

#endif
