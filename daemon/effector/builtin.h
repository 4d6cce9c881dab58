/*
 * What the effector can do itself.  Each runs in a process of its own,
 * which it may block and leave by exit; it prints one line for people and
 * returns a code of enum step_code.
 */
#ifndef DROVER_EFFECTOR_BUILTIN_H
#define DROVER_EFFECTOR_BUILTIN_H

#include <stdbool.h>
#include <sys/types.h>

#include <jansson.h>

#include "config/config.h"
#include "config/knob.h"

struct builtin_case {
	const struct config	*config;
	const char		*directory;	/* of place_open() */
	const char		*logs;		/* of backends, likewise */
	const char		*state_directory;
	const char		*runtime_directory;	/* NULL: not known */
	const char		*configuration;	/* its file; "-": none */
	const char		*target;
	const char		*argument;
	int64_t			 started_ms;	/* to probe: CLOCK_BOOTTIME */
	const struct knob_setting *trial;	/* to start with; NULL: none */
};

typedef int	builtin_function(const struct builtin_case *asked);

struct builtin {
	const char		*op;
	builtin_function	*act;
	builtin_function	*probe;		/* NULL: nobody can tell */
};

/* NULL: there is none. */
const struct builtin *builtin_find(const char *op);

/* One line on the standard output; returns code. */
int	builtin_say(int code, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* What the next line begins with: "2 runners ended; " say. */
void	builtin_note(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));
/* The backend that a target names; NULL, and it is said. */
const struct config_backend_entry *builtin_backend(
	    const struct builtin_case *asked);
/* The process that serves at its address; 0: none is seen. */
pid_t	builtin_holder(const struct config_backend_entry *backend);

/*
 * Has the backend pull the model that is the argument; again: from other nodes
 * too, though it has it.  As ask() does.
 */
long	builtin_pull(const struct builtin_case *asked,
	    const struct config_backend_entry *backend, bool again,
	    json_t **object);

/* Of a backend with spread, as supervised_start() does for others. */
int	spread_start_group(const struct builtin_case *asked,
	    const struct config_backend_entry *backend, const char *log);
/* Has the RPC server of this node run, or not, as the configuration says. */
void	spread_start_member(const struct builtin_case *asked);

/* What the backend is about to be started with; that is noted (tuned.h). */
void	tune_command(const struct builtin_case *asked,
	    const struct config_backend_entry *backend,
	    char command[KNOB_COMMAND_BYTES]);

builtin_function	backend_restart;
/* After a hook has done it: has it? */
builtin_function	backend_restarted;
builtin_function	backend_restart_probe;
/* Starts those that have a command and never were started here. */
builtin_function	backend_start;
builtin_function	model_load;
builtin_function	model_keep;
builtin_function	model_load_probe;
builtin_function	model_pull;
builtin_function	model_pull_probe;
builtin_function	model_repair;
builtin_function	model_unload;
builtin_function	model_unload_probe;
builtin_function	disk_clean;
builtin_function	tune_try;
builtin_function	tune_keep;
builtin_function	tune_undo;

#endif
