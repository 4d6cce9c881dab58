/*
 * Queries and controls systemd units through systemctl.  For a user's unit, the
 * tools run as that user, who controls the other end of their connection.  All
 * functions block.
 */
#ifndef DROVER_EFFECTOR_UNIT_H
#define DROVER_EFFECTOR_UNIT_H

#include <stdint.h>

#include "config/knob.h"
#include "effector/server/owner.h"
#include "effector/settings/server_settings.h"

/* Time that a new server may need before it listens, as vLLM does. */
#define UNIT_STARTUP_MS	600000

struct unit_status {
	enum drover_owner_state	state;
	pid_t	pid;		/* of the main process, or 0 */
	int	restarts;	/* automatic restarts since the last start */
	int	exit_status;	/* or the number of the signal */
	bool	killed;
	bool	enabled;
	bool	masked;
	bool	missing;	/* systemd has no such unit */
	bool	has_job;	/* someone has requested a start or stop */
	int64_t	active_ms;	/* last start in CLOCK_MONOTONIC, or 0 */
	/* How long the main process ran, or at most 0 if it has not exited. */
	int64_t	last_run_ms;
};

/*
 * Run a tool such as systemctl, with --system or --user before its arguments.
 * For a system unit, journalctl gets neither, and reads all journals.
 * Returns the same values as spawn_wait().  The start of its standard output is
 * stored in "output".  If that is NULL, its errors go to our standard output.
 */
int	unit_run_tool(const struct owner *owner, const char *const words[],
	    char *output, size_t size);
/* Run "systemctl VERB UNIT" as unit_run_tool() does. */
int	unit_control(const struct owner *owner, const char *verb);
/* Restart a unit.  Returns an enum step_code, after printing any failure. */
int	unit_restart(const struct owner *owner);
/*
 * Read the state of a unit.  Returns false if it is unknown.  A unit counts as
 * starting for UNIT_STARTUP_MS; the core knows whether it has served since.
 */
bool	unit_read(struct unit_status *status, const struct owner *owner);
/* Validate a status that a parser has returned.  Clears an invalid one. */
bool	unit_check_status(struct unit_status *status);
/*
 * Return true if the unit may be restarted, and its Environment setting decides
 * the value that the variable has in the server.
 */
bool	unit_controls_variable(const struct owner *owner, pid_t server,
	    const char *variable);
/* Write a sentence about the state, or "" if the unit is running. */
void	unit_describe(const struct unit_status *status,
	    const struct owner *owner, char text[OWNER_PROBLEM_BYTES]);

/* unit_parse.c, which does no I/O and runs only without root. */

#define UNIT_CONTROL_BYTES	8192

/*
 * Copy the value of the next line "NAME=VALUE" in the output of "systemctl
 * show", and advance *text.  Returns NULL if there is none.  The caller frees
 * the value.
 */
char	*unit_next_property(const char **text, const char *name);
/*
 * Return the next line of a unit file as systemd reads it, or NULL at the end:
 * without comments and outer blanks, and joined with its continuations.  This
 * modifies the text without moving any of it, and advances *text.
 */
char	*unit_next_line(char **text);
/* Return the value if such a line sets the key, or else NULL. */
char	*unit_get_value(char *line, const char *key);
/* Interpret the output of "systemctl show" at a time in CLOCK_MONOTONIC. */
void	unit_parse(struct unit_status *status, const char *text,
	    int64_t now_ms);
/*
 * Decide unit_controls_variable() from the unit's properties and the contents
 * of /proc/PID/environ, which must be followed by a NUL.
 */
bool	unit_parse_control(const char *text, const char *words, size_t length,
	    const char *variable);
/*
 * Find the file for a unit's errors, or else for its output, in the output of
 * "systemctl cat".  Returns the offset of the ":/" in its setting, or SIZE_MAX.
 */
size_t	unit_parse_output(const char *text, bool *is_for_errors);

/* unit_drop_in.c */

/* Return false if a value could not be kept, as on a read-only /etc. */
bool	unit_can_store_values(const struct owner *owner);

/* What to do if the reload for a change would take GPUs from containers. */
enum unit_urgency {
	UNIT_OPTIONAL,	/* change nothing, and fail */
	UNIT_LOADED,	/* systemd has the values, so only write the files */
	UNIT_REQUIRED	/* reload, and name the containers in the result */
};

/*
 * Make the unit's drop-in files set these values at its next start.  The trial
 * values do not survive a reboot.  "variables" is the server's environment; see
 * struct owner_record.  Returns false after printing the reason.
 */
bool	unit_set_values(const struct owner *owner,
	    const struct knob_values *kept, const struct knob_values *trial,
	    const char *variables, enum unit_urgency urgency);
/* Return false if systemd is known to have the unit's present files. */
bool	unit_needs_reload(const struct owner *owner);
/*
 * Make systemd read the unit files again.  The step's result then names the
 * containers that have lost their GPUs.  Returns false if the reload fails.
 */
bool	unit_reload_files(const struct owner *owner);

/* The drop-in, an environment file, a script and its checksum. */
#define RESTORE_FILES		"zz-drover-restore"
/* This exceeds the number of settings that can be restored. */
#define UNIT_RESTORED_MAX	64

struct restored_setting {
	const struct server_setting	*setting;
	/* NULL to remove a variable from the environment. */
	const char			*value;
};

/*
 * Make the unit start with these settings until the operator edits one of them,
 * or remove the drop-in if there are none.  Settings that server_settings.def
 * does not mark as restored are refused.  "environment_files" is true if the
 * unit has any.  Unless "reloads" is true, systemd keeps the former values
 * until its next reload.  Returns false after printing the reason.
 */
bool	unit_restore(const struct owner *owner,
	    const struct restored_setting *list, size_t count,
	    bool environment_files, bool reloads);
/* Return true if the drop-in of unit_restore() exists. */
bool	unit_is_restored(const struct owner *owner);
/*
 * Run the check that removes that drop-in after an edit, and optionally wait
 * for it.  Returns false if that fails.
 */
bool	unit_check_restored(const struct owner *owner, bool wait);
/* Return true if the setting may be restored to this value. */
bool	unit_may_restore(const struct restored_setting *restored);

#endif
