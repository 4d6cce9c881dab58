/* Adds the core's own records to the usage spool; see drover-usage(7). */
#ifndef DROVER_CORE_USAGE_RECORDS_H
#define DROVER_CORE_USAGE_RECORDS_H

#include <stdbool.h>

#include <jansson.h>

#include "store/request_batch.h"
#include "store/usage_file.h"

/*
 * Write the values of an object to a file whose name includes "source".  On
 * success, *records is released and set to NULL.
 */
void	usage_records_write(json_t **records, struct usage_file *file,
	    const char *state_directory, const char *source);
/*
 * Write the finished requests, if any.  On failure, the batch keeps them, or
 * the runtime directory does if this is the last call.
 */
void	usage_records_write_requests(struct request_batch *batch,
	    const char *state_directory, bool last);

#endif
