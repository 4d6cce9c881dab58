/*
 * Reads the configuration file, and manages the saved text that replaces it
 * until a change is confirmed; see reload.h.
 */
#ifndef DROVER_CORE_RELOAD_TEXT_H
#define DROVER_CORE_RELOAD_TEXT_H

#include "core/state/reload.h"

/* Read the file.  If path is NULL, use the file that config_find() finds. */
int	reload_text_read(const char *path, struct reload_text *text,
	    struct config_errors *errors);
/*
 * Save the active configuration text.  At startup, it is used in place of a
 * file whose contents equal "refused".  Returns 0 or a negative errno.
 */
int	reload_text_keep(const char *directory,
	    const struct reload_text *text,
	    const struct reload_text *refused);
/*
 * Set text->kept to the state of the saved text.  If it was saved for this
 * file, replace the contents of text with it.  Returns 0 or -ENOMEM.
 */
int	reload_text_restore(const char *directory, struct reload_text *text);
/* Remove the saved text.  Returns 0 or a negative errno, which is logged. */
int	reload_text_settle(const char *directory);
/* Return the name of the text for use in messages. */
const char *reload_text_name(const struct reload_text *text);

#endif
