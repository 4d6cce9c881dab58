/* Formats shared state rows as JSON, with keywords for enumerated fields. */
#ifndef DROVER_API_SHARED_JSON_H
#define DROVER_API_SHARED_JSON_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/json_writer.h"
#include "rules/model.h"

struct api_exchange;

/*
 * Append a row as an object, which the caller must close.  Secret hashes are
 * omitted.  Cluster times are in ms, as stored.
 */
void	shared_add_row(struct json_writer *text, enum row_table table,
	    const void *row);
/* Append a member that holds a wall-clock time in ns. */
void	shared_add_wall(struct json_writer *text, const char *name,
	    int64_t wall_ms);
/* Get the provider's local fault.  Returns false if there is none. */
bool	shared_local_fault(const struct api_exchange *exchange,
	    struct row_fault *fault);
/*
 * Add a member with the rows of the table that fits() accepts, or all rows if
 * fits is NULL.  The fault table includes the local fault, and for that table
 * model may be NULL.
 */
void	shared_add_table(struct api_exchange *exchange,
	    struct json_writer *text, const struct cluster_state *model,
	    const char *member, enum row_table table,
	    bool (*fits)(const struct api_exchange *exchange, const void *row));

#endif
