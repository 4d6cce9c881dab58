/* Discard the last values of nodes that are down. */
#ifndef DROVER_UI_GAPS_H
#define DROVER_UI_GAPS_H

struct model;

/*
 * Set the measurements of such nodes to NaN, and remove their unfinished
 * requests.  Older daemons and their flight logs keep these values.  Call this
 * after serving_note().
 */
void	gaps_apply(struct model *model);

#endif
