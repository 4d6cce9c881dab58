/*
 * Converts rows of the request table to and from JSON objects, which have the
 * form that the API uses.  Members are matched to columns by name, and
 * enumerated values are words, so the objects outlast changes to the table.
 */
#ifndef DROVER_STORE_REQUEST_JSON_H
#define DROVER_STORE_REQUEST_JSON_H

#include <stdbool.h>

#include <drover/rows.h>

#include "lib/json_writer.h"

/*
 * Append an object, which the caller must close.  A brief one omits the columns
 * that request_json_read() would restore.
 */
void	request_json_write(struct json_writer *text,
	    const struct drover_request_row *row, bool brief);
/*
 * Read an untrusted object.  Unknown members are ignored, and missing ones
 * become NaN, 0 or "".  Returns false if the object has no ID.
 */
bool	request_json_read(struct drover_request_row *row, const json_t *object);

#endif
