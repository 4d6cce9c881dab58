/*
 * The catalogue of the errors that servers and their libraries report; see
 * known_errors.def.  It does no I/O, and any thread may use it.  Rows and their
 * texts are constants.
 */
#ifndef DROVER_ERRORS_KNOWN_ERROR_H
#define DROVER_ERRORS_KNOWN_ERROR_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/enums.h>

#include "detect/health/diagnosis.h"

/* Where an error can appear.  A row has a set of these. */
enum error_source { ERROR_IN_RESPONSE = 1, ERROR_IN_LOG = 2 };

/* The GPUs that an error concerns.  An error of no GPU has NONE. */
enum error_vendor {
	ERROR_VENDOR_NONE,
	ERROR_VENDOR_ANY,
	ERROR_VENDOR_NVIDIA,
	ERROR_VENDOR_AMD
};

/* Whether a restart of the server can remove an error. */
enum error_restart {
	ERROR_RESTART_MAY_HELP,
	ERROR_RESTART_USELESS
};

enum error_trait {
	/* The error says what failed, but not why; prefer any other clue. */
	ERROR_VAGUE = 1,
	/* The GPU works, but this server or build cannot use it. */
	ERROR_UNSUPPORTED = 2,
	/* Healthy servers log this too. */
	ERROR_ROUTINE = 4
};

struct error_action;
struct error_pattern;

struct known_error {
	/* The name is published and stored, so it must not change. */
	const char		*name;
	/* One clause for people, such as "the GPU is out of memory". */
	const char		*summary;
	enum diagnosis_cause	 cause;
	enum error_vendor	 vendor;
	enum error_restart	 restart;
	unsigned int		 sources, traits;
	/* The topics of the changes that can lead to this error. */
	unsigned int		 topics;
	const struct error_action *action;
	const struct error_pattern *patterns;
};

/* What an action's wording depends on.  Members that are unknown are 0. */
struct error_context {
	enum drover_backend_kind kind;
	/* The error itself, which may name the GPU. */
	const char		*message;
	bool			 is_contained;
	bool			 has_nvidia_gpu, has_other_gpu;
	/* Shell commands, such as "systemctl stop ollama.service". */
	const char		*stop_command, *start_command;
};

/*
 * Return the row for the whole message of a response, or NULL.  The status is
 * 200 for an error within a stream, and 0 if it is unknown.
 */
const struct known_error *known_error_match_response(const char *message,
	    int status);
/* Return the row for a line of a log, or NULL. */
const struct known_error *known_error_match_log(const char *line);
/* Return the row with this name, or NULL.  The name may be NULL. */
const struct known_error *known_error_find(const char *name);
/* Write what the operator should do about an error. */
void	known_error_advise(char advice[DIAGNOSIS_ADVICE_BYTES],
	    const struct known_error *error,
	    const struct error_context *context);

#endif
