/*
 * Describes an incident, which is a set of faults that share a cause, for the
 * overview, "droverctl status" and the report.  The core decides which faults
 * belong together; see daemon/core/faults/incidents.h.
 */
#ifndef DROVER_TEXT_FAULT_INCIDENT_H
#define DROVER_TEXT_FAULT_INCIDENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "text/fault_tally.h"

#define INCIDENT_LINES		3
#define INCIDENT_PART_BYTES	384
#define INCIDENT_LINE_BYTES	1024

/* The pointers refer to the caller's rows. */
struct fault_incident {
	/* The fault that represents it, or NULL if it has no members. */
	const struct drover_fault_row	*lead;
	const struct drover_fault_row	*worst;
	/* The member whose diagnosis or text gives the cause. */
	const struct drover_fault_row	*source;
	struct fault_tally		 tally;
	/* The number of further members that have the class of the lead. */
	size_t				 alike;
	/* The ID of its group if it spans several servers or nodes, or 0. */
	int64_t				 group;
	/* The caller sets this; see fault_incident_divides_group(). */
	bool				 is_partial;
};

/* What is broken, why, and what to do.  The last two may be empty. */
struct incident_text {
	char	title[INCIDENT_PART_BYTES];
	char	cause[INCIDENT_PART_BYTES];
	char	action[INCIDENT_PART_BYTES];
};

struct incident_lines {
	char	line[INCIDENT_LINES][INCIDENT_LINE_BYTES];
	int	count;
	bool	is_cut;		/* some of the text is omitted */
};

/* Return the member after "row", the first one for NULL, or NULL at the end. */
typedef const struct drover_fault_row *fault_incident_next(const void *context,
	    const struct drover_fault_row *row);

/* Return the ID of a fault's incident, even in the row of an older version. */
int64_t	fault_incident_id(const struct drover_fault_row *row);
void	fault_incident_collect(struct fault_incident *incident,
	    fault_incident_next *next, const void *context);
/* Return true if a fault is in the lead's group, but in another incident. */
bool	fault_incident_divides_group(const struct fault_incident *incident,
	    const struct drover_fault_row *row);
/* The incident must have a member. */
void	fault_incident_describe(const struct fault_incident *incident,
	    struct incident_text *text);
/*
 * Fit the text into lines of "width" columns, of which the last leaves
 * "reserve" columns free.  Each part gets a line of its own, unless one would
 * be cut.  The lines are sanitized for a terminal.
 */
void	fault_incident_wrap(const struct incident_text *text, int width,
	    int reserve, struct incident_lines *lines);

#endif
