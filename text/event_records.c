#include "event_records.h"

#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "text/fault_text.h"
#include "text/stored/legacy_text.h"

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
complete_fault(const struct event_records *records,
    const struct drover_event *event, const struct drover_fault_row *fault,
    char text[EVENT_FULL_BYTES])
{
	char summary[FAULT_TEXT_BYTES], symptom[FAULT_TEXT_BYTES];
	const char *rest;
	size_t known;

	for (size_t i = 0; i < records->audit_count; i++) {
		const struct drover_audit_row *row = &records->audit[i];

		if (row->header.generation != 0 &&
		    strcmp(row->object, event->object) == 0 &&
		    llabs(row->time - event->time_ns) < SAME_CHANGE_NS &&
		    (rest = strstr(row->after, fault->target)) != NULL &&
		    continue_text(text, " on ", rest) && !IS_FULL(row->after))
			return true;
	}
	(void)fault_text_symptom(symptom, fault->text, fault->note_bytes);
	fault_text_summarize(summary, sizeof(summary), fault->explanation, "",
	    fault->text, strlen(symptom));
	known = strlen(text);
	if (!continue_text(text, ": ", fault->text) &&
	    !continue_text(text, ": ", summary))
		return false;
	/* Do not attribute a later measurement to the event. */
	if (strpbrk(text + known, "0123456789") != NULL) {
		text[known] = '\0';
		return false;
	}
	return !IS_FULL(fault->text);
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
	/* The event of a withdrawn plan omits the label of its reason. */
	size_t label = strnlen(plan->end_reason, strlen(LEGACY_WITHDRAWN));

	return (continue_text(text, ": ", plan->end_reason) ||
	    continue_text(text, ": ", plan->end_reason + label)) &&
	    !IS_FULL(plan->end_reason);
}

bool
event_records_needed(const struct drover_event *event)
{
	return IS_FULL(event->text);
}

const char *
event_records_complete(const struct event_records *records,
    const struct drover_event *event, char text[EVENT_FULL_BYTES])
{
	int64_t fault = get_id(event, "fault/"), plan = get_id(event, "plan/");

	str_clip(text, EVENT_FULL_BYTES, event->text);
	if (!event_records_needed(event))
		return text;
	for (size_t i = 0; fault != 0 && i < records->fault_count; i++)
		if (records->faults[i].header.generation != 0 &&
		    records->faults[i].id == fault &&
		    complete_fault(records, event, &records->faults[i], text))
			return text;
	for (size_t i = 0; plan != 0 && i < records->plan_count; i++)
		if (records->plans[i].header.generation != 0 &&
		    records->plans[i].id == plan &&
		    complete_plan(&records->plans[i], text))
			return text;
	str_add(text, EVENT_FULL_BYTES, " ...");
	return text;
}

static void *
read_rows(const struct drover_segment *image, enum drover_core_table table,
    size_t row_bytes, size_t *count)
{
	const struct drover_row_header *from;
	struct drover_snapshot snapshot;
	struct drover_binding binding;
	struct drover_row_header *to;
	char *rows = NULL, *grown;

	*count = 0;
	if (drover_binding_make(&binding, image, table) != 0 ||
	    drover_snapshot_begin(image, &snapshot) != 0)
		return NULL;
	for (int part = (int)binding.table; part >= 0;
	    part = drover_table_more(image, (uint32_t)part)) {
		uint32_t slots = drover_rows(&snapshot, (uint32_t)part);

		grown = reallocarray(rows, *count + slots + 1, row_bytes);
		if (grown == NULL)
			break;
		rows = grown;
		for (uint32_t slot = 0; slot < slots; slot++) {
			from = drover_row(&snapshot, (uint32_t)part, slot);
			if (from == NULL)
				continue;
			to = (void *)(rows + (*count)++ * row_bytes);
			drover_binding_decode(&binding, from, to);
			to->generation = from->generation;
		}
	}
	return rows;
}

void
event_records_read(struct event_records *records,
    const struct drover_segment *image)
{
	records->audit = read_rows(image, DROVER_TABLE_AUDIT,
	    sizeof(*records->audit), &records->audit_count);
	records->faults = read_rows(image, DROVER_TABLE_FAULT,
	    sizeof(*records->faults), &records->fault_count);
	records->plans = read_rows(image, DROVER_TABLE_PLAN,
	    sizeof(*records->plans), &records->plan_count);
}

void
event_records_free(struct event_records *records)
{
	free(records->audit);
	free(records->faults);
	free(records->plans);
}
