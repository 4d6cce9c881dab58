/*
 * The fault of a node that the leader does not hear: node.isolated where
 * there is evidence that it runs, else node.down.  The evidence is the reason
 * of its state, so every leader decides alike.  Does no I/O.
 */
#ifndef DROVER_RULES_ABSENCE_H
#define DROVER_RULES_ABSENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/fault.h"
#include "rules/model.h"

/* How such a reason begins; written from MODEL_FEATURE_LEARNING on. */
#define ABSENCE_CUT_OFF	"cut off"
/* A link that is dialed again is back sooner, and no fault. */
#define ABSENCE_PATH_MS	10000

/* Is it one of the two classes? */
bool	absence_is_class(int64_t class);
/* The class of the fault that is due; FAULT_NONE: none. */
enum fault_class absence_class(const struct row_node *node, int64_t now_ms);
/* Does a fault of that class go on?  node NULL: it was removed. */
bool	absence_stands(const struct row_node *node, int64_t class);
/*
 * Is that worth an entry?  Another state is, and so is that a suspect node
 * has turned out to be cut off.
 */
bool	absence_is_news(const struct cluster_state *model,
	    const struct row_node *node, int64_t state, const char *reason);

#endif
