/*
 * The knobs of model servers and of the routers before them,
 * include/drover/tables/knobs.def as code, and the command that starts a server
 * with other values of them.  Does no I/O; any thread.
 */
#ifndef DROVER_CONFIG_KNOB_H
#define DROVER_CONFIG_KNOB_H

#include <stdbool.h>

#include "config/config.h"

#define KNOB_VALUE_BYTES	12
/* "slots=8" */
#define KNOB_SETTING_BYTES	24
/* That of the configuration, and all that knobs add. */
#define KNOB_COMMAND_BYTES	1280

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
	const char	*usual;
	const char	*values;
	enum knob_way	 way;
	const char	*help;
};

extern const struct knob knobs[KNOBS];

struct knob_setting {
	enum knob_number	knob;
	char			value[KNOB_VALUE_BYTES];
};

/* "": not set, or not known. */
struct knob_values {
	char	of[KNOBS][KNOB_VALUE_BYTES];
};

/* KNOBS: there is none. */
enum knob_number knob_find(const char *name);
/* Then it changes while the server runs on. */
bool	knob_is_of_router(enum knob_number knob);
/* The same of "limit=3"; false too where it is no setting. */
bool	knob_sets_router(const char *text);
/* Has it such a knob?  One of a server needs drover to start that. */
bool	knob_is_of(enum knob_number knob,
	    const struct config_backend_entry *backend);
/* Has it, and does tune name it? */
bool	knob_is_tuned(enum knob_number knob,
	    const struct config_backend_entry *backend);

/* False: it is not the name of a knob, "=" and one of its values. */
bool	knob_read(struct knob_setting *setting, const char *text);
void	knob_write(const struct knob_setting *setting,
	    char text[KNOB_SETTING_BYTES]);
/* Other slots end a limit, which was measured with those before them. */
void	knob_set(struct knob_values *values,
	    const struct knob_setting *setting);
/* Above 0: value is the greater one; 0 also where one is not known. */
int	knob_compare(enum knob_number knob, const char *value,
	    const char *other);
/* The neighbour of any value among those of the knob; false: it has none. */
bool	knob_step(enum knob_number knob, const char *from, bool up,
	    struct knob_setting *next);

/* As its command has them, or as they are usually; the context is left out. */
void	knob_given(const struct config_backend_entry *backend,
	    struct knob_values *values);
/*
 * Its command with those values.  With other slots each request has room for
 * as many tokens as before.
 */
void	knob_command(const struct config_backend_entry *backend,
	    const struct knob_values *values, char command[KNOB_COMMAND_BYTES]);

#endif
