/*
 * The text of the last configuration file that droverd accepted.  A child that
 * starts while the file is invalid uses this copy, so that a mistake in the
 * file cannot keep it down.  The text can hold passwords, so it is passed in a
 * sealed memory file; see process/child.h.
 */
#ifndef DROVER_PROCESS_CONFIG_COPY_H
#define DROVER_PROCESS_CONFIG_COPY_H

#include <stdbool.h>
#include <stddef.h>

#include "process/child.h"

/* In the state directory: the text that an unconfirmed change replaced. */
#define RELOAD_KEPT_NAME	"config.confirmed"

/* Return a close-on-exec descriptor with the text, or a negative errno. */
int	config_copy_create(const char *text, size_t length);
/* Return whether a descriptor can be a copy, which nobody can change. */
bool	config_copy_is_sealed(int fd);
/*
 * Read and close the copy that this process has inherited.  Call this once,
 * before opening any file.  Returns the text, which the caller frees, or NULL
 * if there is no copy.
 */
char   *config_copy_receive(const struct child_options *options,
	    size_t *length);

#endif
