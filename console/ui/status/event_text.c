#include "status/event_text.h"

#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text/fault_text.h"

/* An event and the audit record of the same change are this close in time. */
#define SAME_CHANGE_NS	(5 * NS_PER_S)

#define IS_FULL(field)	(strlen(field) == sizeof(field) - 1)

/*
 * If the text ends with the beginning of "source", append the rest of that and
 * return true.  The overlap must follow "separator", to rule out a coincidence.
 */
static bool
continue_text(char text[EVENT_FULL_BYTES], const char *separator,
    const char *source)
{
	for (const char *at = text; (at = strstr(at, separator)) != NULL;) {
		at += strlen(separator);
		if (source[0] != '\0' && str_has_prefix(source, at)) {
			str_add(text, EVENT_FULL_BYTES, "%s",
			    source + strlen(at));
			return true;
		}
	}
	return false;
}

/*
 * Return true if the text is now complete.  The audit record comes first,
 * because the measurements in the fault's own text may have changed since.
 */
static bool
complete_fault(const struct ui_data *data, const struct drover_event *event,
    const struct drover_fault_row *fault, char text[EVENT_FULL_BYTES])
{
	char summary[FAULT_TEXT_BYTES];
	const char *rest;

	ROW_EACH(row, data, audit)
		if (strcmp(row->object, event->object) == 0 &&
		    llabs(row->time - event->time_ns) < SAME_CHANGE_NS &&
		    (rest = strstr(row->after, fault->target)) != NULL &&
		    continue_text(text, " on ", rest) && !IS_FULL(row->after))
			return true;
	fault_text_summarize(summary, sizeof(summary), fault->explanation, "",
	    fault->text);
	return (continue_text(text, ": ", fault->text) ||
	    continue_text(text, ": ", summary)) && !IS_FULL(fault->text);
}

/* Return the ID in an object such as "plan/7", or 0 for another prefix. */
static int64_t
get_id(const struct drover_event *event, const char *prefix)
{
	return str_has_prefix(event->object, prefix) ?
	    strtoll(event->object + strlen(prefix), NULL, 10) : 0;
}

static bool
complete_plan(const struct drover_plan_row *plan, char text[EVENT_FULL_BYTES])
{
	/* An event omits a prefix of the reason, such as "withdrawn: ". */
	const char *detail = strstr(plan->end_reason, ": ");

	return (continue_text(text, ": ", plan->end_reason) ||
	    (detail != NULL && continue_text(text, ": ", detail + 2))) &&
	    !IS_FULL(plan->end_reason);
}

const char *
event_text_complete(const struct ui_data *data,
    const struct drover_event *event, char text[EVENT_FULL_BYTES])
{
	const struct drover_fault_row *fault;
	const struct drover_plan_row *plan;

	str_clip(text, EVENT_FULL_BYTES, event->text);
	if (!IS_FULL(event->text))
		return text;
	fault = fault_with_id(data, get_id(event, "fault/"));
	plan = plan_find(data, get_id(event, "plan/"));
	if (!(fault != NULL && complete_fault(data, event, fault, text)) &&
	    !(plan != NULL && complete_plan(plan, text)))
		str_add(text, EVENT_FULL_BYTES, " ...");
	return text;
}
