/* Combines the faults of a response into incidents, and prints them. */
#ifndef DROVER_ANSWER_INCIDENT_LIST_H
#define DROVER_ANSWER_INCIDENT_LIST_H

#include <stdio.h>

#include <jansson.h>

#include "text/fault_incident.h"

struct incident_list {
	/* The incidents are in the order of their first faults. */
	struct fault_incident	*incidents;
	size_t			 count;
	struct drover_fault_row	*rows;
	size_t			 row_count;
};

/*
 * Convert a fault of the segment or of the shared state.  Only the latter has
 * its times set.
 */
void	incident_list_read_row(struct drover_fault_row *row,
	    const json_t *fault);
/*
 * Format the cause and symptom of one of the "faults" of the shared state, so
 * that their list does not repeat a server's error.  Returns the buffer.
 */
const char *incident_list_summarize(char *text, size_t size,
	    const json_t *fault, const json_t *faults);
/*
 * Build the list from the faults that pass the filter, which may be NULL.  It
 * is empty if memory runs out.  Release it with incident_list_free().
 */
void	incident_list_build(struct incident_list *list, const json_t *faults,
	    bool (*filter)(const json_t *fault));
void	incident_list_free(struct incident_list *list);
/* Return the member after "row", the first one for NULL, or NULL at the end. */
const struct drover_fault_row *incident_list_next(
	    const struct incident_list *list,
	    const struct fault_incident *incident,
	    const struct drover_fault_row *row);

/* Return true if a plan needs an operator's approval to start or to resume. */
bool	incident_list_plan_waits(const json_t *plan);
/*
 * Print an incident within "width" columns, after its severity.  The last line
 * ends with the command for those of the plans that belong to it.
 */
void	incident_list_print(FILE *stream, const struct incident_list *list,
	    const struct fault_incident *incident,
	    const struct incident_text *text, const json_t *plans, int width);

#endif
