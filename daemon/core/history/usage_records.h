/* Adds the core's own records to the usage spool; see drover-usage(7). */
#ifndef DROVER_CORE_USAGE_RECORDS_H
#define DROVER_CORE_USAGE_RECORDS_H

#include <jansson.h>

/*
 * Write the values of an object to a file whose name includes "source".  On
 * success, *records is released and set to NULL.
 */
void	usage_records_write(json_t **records, const char *state_directory,
	    const char *source);

#endif
