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

#endif
