/*
 * Format the operator actions that apply to a node: its drain, holds and notes.
 */
#ifndef DROVER_UI_DRAIN_H
#define DROVER_UI_DRAIN_H

#include <stdbool.h>
#include <stddef.h>

#include "data/model.h"

#define DRAIN_LINE_BYTES	512

/*
 * Return the enum drover_node_state to display. A drained node is shown as such
 * unless it is down.
 */
unsigned int drain_state(const struct drover_node_row *node);
/* Return the name of the drain state, or "" if the node is in service. */
const char *drain_word(const struct drover_node_row *node);
/*
 * Format a drain as "draining by alice since 10:02 (until 10:30): new kernel -
 * in flight 3", or as "" if the node is in service. Times on another day
 * include the date.
 */
void	drain_line(const struct drover_node_row *node, int64_t now_ns,
	    char line[DRAIN_LINE_BYTES]);

/*
 * Return true if the hold covers the node, an object on it such as "n1/ollama",
 * or the whole cluster.
 */
bool	hold_concerns(const struct drover_hold_row *hold, const char *node);
/* Format a hold as "hold 17, pause of n1 by alice until 12:00: firmware". */
void	hold_line(const struct drover_hold_row *hold, int64_t now_ns,
	    char line[DRAIN_LINE_BYTES]);
/* Format a note as "note 18 on n1 by bob, 10:02: the text". */
void	note_line(const struct drover_note_row *note, int64_t now_ns,
	    char line[DRAIN_LINE_BYTES]);

#endif
