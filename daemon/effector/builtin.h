/*
 * The effector's built-in operations.  Each runs in its own process, so it may
 * block or exit.  It prints one line of result text and returns an enum
 * step_code.
 */
#ifndef DROVER_EFFECTOR_BUILTIN_H
#define DROVER_EFFECTOR_BUILTIN_H

#include <stdbool.h>
#include <sys/types.h>

#include <jansson.h>

#include "config/config.h"
#include "config/knob.h"
#include "effector/supervised.h"

struct builtin_case {
	const struct config	*config;
	/* The effector's directory, from place_open(). */
	const char		*directory;
	/* Directory of backend logs, from place_open(). */
	const char		*logs;
	const char		*state_directory;
	const char		*runtime_directory;	/* NULL if unknown */
	const char		*configuration;	/* path, or "-" */
	const char		*target;
	const char		*argument;
	/* For a probe, when the operation began, in CLOCK_BOOTTIME. */
	int64_t			 started_ms;
	/* Setting to try in a tuning trial, or NULL. */
	const struct knob_setting *trial;
};

typedef int	builtin_function(const struct builtin_case *asked);

struct builtin {
	const char		*op;
	builtin_function	*act;
	builtin_function	*probe; /* NULL if the operation has no probe */
};

/* Look up a built-in operation.  Returns NULL if there is none. */
const struct builtin *builtin_find(const char *op);

/* Print one line of result text, and return "code". */
int	builtin_say(int code, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* Set a prefix for the next result line, such as "2 runners killed; ". */
void	builtin_note(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));
/* Return the target's backend, or NULL after printing the reason. */
const struct config_backend_entry *builtin_backend(
	    const struct builtin_case *asked);

/*
 * Pull the model named by the step's argument.  If "again" is set, fetch it
 * from other nodes even if the backend has it.  Returns the same values as
 * ask().
 */
long	builtin_pull(const struct builtin_case *asked,
	    const struct config_backend_entry *backend, bool again,
	    json_t **object);

/* Record the URL of a server that drover runs, for backend_reload(). */
void	backend_record_url(const struct builtin_case *asked,
	    const struct config_backend_entry *backend, bool replace);
/* Start or stop a backend's command, unless that has been done already. */
int	backend_start_command(const struct builtin_case *asked,
	    const struct config_backend_entry *backend);
int	backend_stop_command(const struct builtin_case *asked,
	    const struct config_backend_entry *backend);
/* Stop a process and its family.  Returns the number of leftovers killed. */
size_t	backend_stop_child(const struct supervised_child *child, int *error);

/* Like supervised_start(), for a backend that is spread over several nodes. */
int	spread_start_group(const struct builtin_case *asked,
	    const struct config_backend_entry *backend, const char *log);
/* Start or stop this node's RPC server to match the configuration. */
void	spread_start_member(const struct builtin_case *asked);

/*
 * Build the backend's command line with its tuned settings, and record those
 * settings (see tuned.h).
 */
void	tune_command(const struct builtin_case *asked,
	    const struct config_backend_entry *backend,
	    char command[KNOB_COMMAND_BYTES]);

builtin_function	backend_restart;
/* Verify a backend after a hook has restarted it. */
builtin_function	backend_restarted;
builtin_function	backend_restart_probe;
/* Start the backends that have a command and have not been started yet. */
builtin_function	backend_start;
/* Also stop the servers of backends that were removed or changed their URL. */
builtin_function	backend_reload;
builtin_function	backend_stop;
builtin_function	backend_wake;
builtin_function	node_suspend;
builtin_function	model_load;
builtin_function	model_keep;
builtin_function	model_load_probe;
builtin_function	model_pull;
builtin_function	model_pull_probe;
builtin_function	model_remove;
builtin_function	model_repair;
builtin_function	model_unload;
builtin_function	model_unload_probe;
builtin_function	disk_clean;
builtin_function	tune_try;
builtin_function	tune_keep;
builtin_function	tune_undo;

#endif
