/*
 * The setting values that tuning has kept for a backend, and those that the
 * backend was last started with.  The effector writes them to
 * STATE/tuning/NAME, and the core reads them.  Kept values apply only to the
 * command they were measured with, and only to settings (knobs) that the
 * backend's "tune" option still lists.
 */
#ifndef DROVER_EFFECTOR_TUNED_H
#define DROVER_EFFECTOR_TUNED_H

#include <stdbool.h>
#include <stddef.h>

#include "config/knob.h"

#define TUNED_DIRECTORY	"tuning"
/* This limit exceeds the total number of possible values of all knobs. */
#define TUNED_MAX	64

struct tuned {
	/*
	 * The last value of each knob applies.  Earlier ones allow a rollback.
	 */
	struct knob_setting	retained[TUNED_MAX];
	size_t			count;
	struct knob_values	runs;
};

/* Read the values.  An unreadable file yields none. */
void	tuned_read(struct tuned *tuned, const char *directory,
	    const struct config_backend_entry *backend);
/* Write the values atomically and durably.  Returns 0 or a negative errno. */
int	tuned_write(const struct tuned *tuned, const char *directory,
	    const struct config_backend_entry *backend);

void	tuned_keep(struct tuned *tuned, const struct knob_setting *setting);
void	tuned_forget(struct tuned *tuned, const struct knob_setting *setting);
/* Copy the kept values into "values", leaving other knobs unchanged. */
void	tuned_values(const struct tuned *tuned,
	    const struct config_backend_entry *backend,
	    struct knob_values *values);

#endif
