/*
 * An incident is a period of the flight log in one file; see drover-flight(5).
 * The file is untrusted, so opening it converts it into a temporary flight log
 * that has this version's schema, valid enumerations and printable text.
 * Functions of type int return 0 or a negative errno.
 */
#ifndef DROVER_INCIDENT_H
#define DROVER_INCIDENT_H

#include <jansson.h>

#include "store/flight_log.h"

#define INCIDENT_TEXT_BYTES	DROVER_ROW_BYTES_MAX

/*
 * Loop over all rows of a trusted image, including ended faults and the rows of
 * nodes that are down.  Released columns never move.
 */
#define INCIDENT_EACH_WITH_DOWN(row, image, table)			\
	for (const struct drover_##table##_row *row = NULL;		\
	    (row = incident_next(image, #table, row)) != NULL;)
const void *incident_next(const struct flight_image *image, const char *table,
	    const void *row);

/* Return true if a table may have changed since *version, and update that. */
bool	incident_is_edited(const struct flight_image *image, const char *table,
	    uint64_t *version);

/* Edit a text of INCIDENT_TEXT_BYTES. "row" is its source row, or NULL. */
typedef void incident_filter(const char *table, const char *column,
	    const void *row, char *text);

/* A zeroed struct is ready for incident_add() or incident_open(). */
struct incident {
	incident_filter		*filter;	/* may be NULL */
	json_t			*about;		/* the file's description */
	char			 directory[200], flight[208], segment[216];
	int64_t			 from_ns, to_ns;
	struct flight_log	*log;
	struct flight_image	 image;		/* the converted state */
	struct flight_table	 seen[SEGMENT_TABLES_MAX];	/* its source */
	struct bits_writer	 bits;
	uint64_t		 source_schema, last_event, bytes, work;
};

/* Append the next state of the same image, which may have any schema. */
int	incident_add(struct incident *incident,
	    const struct flight_image *source);
/* Write the states and the description to a new file. */
int	incident_save(struct incident *incident, const char *path);
/* Unpack a file. "segment" then names an image of its last state. */
int	incident_open(struct incident *incident, const char *path);
/* Remove the temporary files. Call this after a failure too. */
void	incident_close(struct incident *incident);
const char *incident_error(int error);

/* scrub.c: Filters for an export. Pass all texts to scrub_collect() first. */
void	scrub_begin(bool anonymize);
incident_filter	scrub_collect, scrub_filter;
/* Return the well-known failure phrase that a text contains, or NULL. */
const char *scrub_symptom(const char *text);

#endif
