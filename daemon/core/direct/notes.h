/* Publishes the notes about routed and direct requests. */
#ifndef DROVER_CORE_DIRECT_NOTES_H
#define DROVER_CORE_DIRECT_NOTES_H

#include "core/direct/direct.h"

/*
 * Add the notes about routed and direct requests to the local rows of the table
 * server_note.  Returns 0 or -ENOMEM.
 */
int	direct_add_notes(const struct direct *direct,
	    struct table_image *image);

#endif
