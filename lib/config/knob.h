/*
 * Tuning parameters (knobs) of model servers and routers, as defined in
 * include/drover/tables/knobs.def, and the command lines that apply them.
 * Does no I/O and is safe to call from any thread.
 */
#ifndef DROVER_CONFIG_KNOB_H
#define DROVER_CONFIG_KNOB_H

#include <stdbool.h>

#include "config/config.h"

#define KNOB_VALUE_BYTES	12
/* Size of a setting such as "slots=8". */
#define KNOB_SETTING_BYTES	24
/* Size of the configured command plus all options that knobs add. */
#define KNOB_COMMAND_BYTES	1280
/* Ollama ignores the type of the KV cache unless this variable is set. */
#define KNOB_FLASH_VARIABLE	"OLLAMA_FLASH_ATTENTION"

enum knob_number {
#define KNOB(NAME, ...)	KNOB_##NAME,
#include <drover/tables/knobs.def>
#undef KNOB
	KNOBS
};

enum knob_way { KNOB_WAY_BOTH, KNOB_WAY_UP, KNOB_WAY_QUEUE, KNOB_WAY_FREE };

struct knob {
	const char	*name;
	const char	*option;
	const char	*brief;
	const char	*variable;
	const char	*default_value;
	const char	*values;
	enum knob_way	 way;
	const char	*help;
};

extern const struct knob knobs[KNOBS];

struct knob_setting {
	enum knob_number	knob;
	char			value[KNOB_VALUE_BYTES];
};

/* The value of each knob, or "" if it is unset or unknown. */
struct knob_values {
	char	of[KNOBS][KNOB_VALUE_BYTES];
};

/* Look up a knob by name.  Returns KNOBS if there is none. */
enum knob_number knob_find(const char *name);
/* Return true for a router knob, which changes without a backend restart. */
bool	knob_is_of_router(enum knob_number knob);
/* Return true if text is a valid setting of a router knob, like "limit=3". */
bool	knob_sets_router(const char *text);
/*
 * Return true if the knob applies to the backend.  A server knob applies only
 * if drover starts the server, or can set it in the environment of a unit.
 */
bool	knob_is_of(enum knob_number knob,
	    const struct config_backend_entry *backend);
/*
 * Return true if the knob applies to the backend and is listed in the
 * backend's "tune" setting.
 */
bool	knob_is_tuned(enum knob_number knob,
	    const struct config_backend_entry *backend);

/*
 * Return the entry of a discovered backend as tuning sees it: a server that is
 * tuned by variables, and whose "tune" setting lists the slots.
 */
struct config_backend_entry knob_tune_discovered(
	    struct config_backend_entry backend);

/* Parse "NAME=VALUE".  Returns false if the name or the value is invalid. */
bool	knob_read(struct knob_setting *setting, const char *text);
void	knob_write(const struct knob_setting *setting,
	    char text[KNOB_SETTING_BYTES]);
/*
 * Store a setting.  Changing the slot count clears the concurrency limit,
 * which was tuned for the old count.
 */
void	knob_set(struct knob_values *values,
	    const struct knob_setting *setting);
/* Compare two values like strcmp().  Returns 0 if either is invalid. */
int	knob_compare(enum knob_number knob, const char *value,
	    const char *other);
/*
 * Find the knob's next value above or below "from".  Returns false if there is
 * none.
 */
bool	knob_step(enum knob_number knob, const char *from, bool up,
	    struct knob_setting *next);

/*
 * Get each knob's value from the backend's command line, or else its default.
 * The context knob is left out, unless a variable sets it.
 */
void	knob_given(const struct config_backend_entry *backend,
	    struct knob_values *values);
/*
 * Build the backend's command line with these values.  If the slot count
 * changes, the context length per request is preserved.
 */
void	knob_command(const struct config_backend_entry *backend,
	    const struct knob_values *values, char command[KNOB_COMMAND_BYTES]);

#endif
