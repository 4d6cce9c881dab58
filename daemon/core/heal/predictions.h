/*
 * What detectors foresee, compared with the predictions of the shared state:
 * what they foresee is made one, a limit that is reached settles it, and so
 * does the end of its time.  Does no I/O; the texts of the entries stay the
 * caller's.
 */
#ifndef DROVER_CORE_PREDICTIONS_H
#define DROVER_CORE_PREDICTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/config.h"
#include "core/heal/findings.h"
#include "rules/entry.h"
#include "rules/model.h"

/* The probability of one that stands is told again when it moved so far. */
#define PREDICTIONS_MOVED_PPM	50000

/*
 * A finding that stands: the entry that makes it a prediction, or brings one
 * up to date.  false: none is due.
 */
bool	predictions_make(const struct cluster_state *model, const char *node,
	    const struct finding_standing *standing, struct entry *entry);
/*
 * Does the limit that was reached count?  fresh: the detectors had begun a
 * short while before, so that what nobody foresaw may have been so already.
 * found_ms: cluster time at which it was found.
 */
bool	predictions_count(const struct cluster_state *model,
	    const struct finding_reached *reached, bool fresh,
	    int64_t found_ms);
void	predictions_tell(const struct finding_reached *reached,
	    int64_t now_ms, struct entry *entry);
/*
 * That a node is down, which it cannot say itself: the entry that settles its
 * prediction, or counts it as unforeseen.  false: it is not, or since long, or
 * was drained without a prediction.
 */
bool	predictions_tell_down(const struct cluster_state *model,
	    const struct row_node *node, int64_t cluster_ms,
	    struct entry *entry);
/*
 * Why no plan is made for a fault of that class: its predictions were wrong
 * too often.  NULL: they were not, or it is no class of predictions.
 */
const char *predictions_bar(const struct config *config,
	    const struct cluster_state *model, int64_t class);
/* Has its time passed, and a while more? */
bool	predictions_is_due(const struct row_prediction *one,
	    int64_t cluster_ms);

#endif
