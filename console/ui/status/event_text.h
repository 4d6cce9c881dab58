/* Complete the text of an event, of which a segment holds only 79 bytes. */
#ifndef DROVER_UI_EVENT_TEXT_H
#define DROVER_UI_EVENT_TEXT_H

#include "data/ui_data.h"
#include "text/event_records.h"

/*
 * Return the event's text, continued from the records of its fault or plan.  It
 * ends with " ..." if a part is still missing.
 */
const char *event_text_complete(const struct ui_data *data,
	    const struct drover_event *event, char text[EVENT_FULL_BYTES]);
/* Return the runbook for a kind of event, or "" if there is none. */
const char *event_page(const char *kind);
/* Say what a kind of event means, or return "" if it is unknown. */
const char *event_help(const char *kind);
/* Return the node name if the event's object is a node, or else NULL. */
const char *event_whole_node(const struct drover_event *event);
/* Return true for the events that every member reports. */
bool	event_is_healing(const struct drover_event *event);
/* Return the node that the event is about, which may not be its sender. */
const char *event_node(const struct drover_event *event);

#endif
