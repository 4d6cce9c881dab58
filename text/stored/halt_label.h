/*
 * The label before the reason of a plan that keeps its change but ends its
 * rollout.  A verdict can carry no typed value without a new feature level, so
 * the label is a stored format, and must not change.
 */
#ifndef DROVER_TEXT_HALT_LABEL_H
#define DROVER_TEXT_HALT_LABEL_H

#define HALT_LABEL	"halted: "

/* Return the text after the label, or NULL if the reason has no label. */
const char *halt_label_skip(const char *reason);

#endif
