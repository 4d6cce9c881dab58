/*
 * Translates the rows of a node that runs a droverd version with a different
 * schema.  The rows are stored as received, and tables and columns are matched
 * by name.  Columns that the remote node lacks become NaN, 0 or ""; columns
 * that only the remote node has are ignored.
 */
#ifndef DROVER_CORE_SCHEMA_COMPAT_H
#define DROVER_CORE_SCHEMA_COMPAT_H

#include <stddef.h>

#include "store/flight_image.h"
#include "store/flight_record.h"

struct schema_compat;

/*
 * Create a translator for the remote node's schema.  "like" is an image with
 * the local schema, and must outlive the translator.  Returns NULL if out of
 * memory or if the schema is invalid.
 */
struct schema_compat *schema_compat_new(const void *schema, size_t bytes,
	    const struct flight_image *like);
void	schema_compat_free(struct schema_compat *compat);
/*
 * Apply a record from the remote node, and store the node's current rows in an
 * image with the local schema.  Returns 0, -ENOMEM or an error from
 * flight_record_apply().
 */
int	schema_compat_apply(struct schema_compat *compat,
	    const struct flight_record *record, struct flight_image *rows);

#endif
