/*
 * What tuning has kept for a backend, and what that was last started with: the
 * file STATE/tuning/NAME, which the effector writes and the core reads too.
 * What was kept counts for the command that it was measured with, and for the
 * knobs that tune still names.
 */
#ifndef DROVER_EFFECTOR_TUNED_H
#define DROVER_EFFECTOR_TUNED_H

#include <stdbool.h>
#include <stddef.h>

#include "config/knob.h"

#define TUNED_DIRECTORY	"tuning"
/* More than all knobs have values. */
#define TUNED_MAX	64

struct tuned {
	/* The last of a knob counts; those before it are for a rollback. */
	struct knob_setting	kept[TUNED_MAX];
	size_t			count;
	struct knob_values	runs;
};

/* What cannot be read is empty. */
void	tuned_read(struct tuned *tuned, const char *directory,
	    const struct config_backend_entry *backend);
/* On disk when it returns, whole or not at all.  A negative errno. */
int	tuned_write(const struct tuned *tuned, const char *directory,
	    const struct config_backend_entry *backend);

void	tuned_keep(struct tuned *tuned, const struct knob_setting *setting);
void	tuned_forget(struct tuned *tuned, const struct knob_setting *setting);
/* Sets those that were kept, and leaves the others. */
void	tuned_values(const struct tuned *tuned,
	    const struct config_backend_entry *backend,
	    struct knob_values *values);

#endif
