/*
 * The catalogue of the errors that servers and their libraries report; see
 * known_errors.def.  It does no I/O, and any thread may use it.  Rows and their
 * texts are constants.
 */
#ifndef DROVER_ERRORS_KNOWN_ERROR_H
#define DROVER_ERRORS_KNOWN_ERROR_H

#include <stdbool.h>
#include <stddef.h>

#include "detect/health/diagnosis.h"
#include "errors/error_action.h"

/* Where an error can appear.  The values are sets of bits. */
enum error_source { ERROR_IN_RESPONSE = 1, ERROR_IN_LOG, ERROR_IN_BOTH };

/* The GPUs that an error concerns. */
enum error_vendor {
	ERROR_VENDOR_NONE,	/* it does not concern a GPU */
	ERROR_VENDOR_ANY,
	ERROR_VENDOR_NVIDIA,
	ERROR_VENDOR_AMD,
	ERROR_VENDOR_NOT_NVIDIA
};

/* Whether a restart of the server can remove an error. */
enum error_restart {
	ERROR_RESTART_MAY_HELP,
	ERROR_RESTART_USELESS,
	/* The error can be due to the state of a running process. */
	ERROR_RESTART_CURES
};

enum error_trait {
	/* The error says what failed, but not why; prefer any other clue. */
	ERROR_VAGUE = 1,
	/* The GPU works, but this server or build cannot use it. */
	ERROR_UNSUPPORTED = 2,
	/* The server logs this on every machine, whatever its GPU. */
	ERROR_ROUTINE = 4,
	/* A working server declines a request in this way. */
	ERROR_OF_REQUEST = 8,
	/* Even a small program on the same GPU can cause this. */
	ERROR_NEEDS_WHOLE_GPU = 16,
	/* The error concerns a model's file or process. */
	ERROR_OF_MODEL = 32
};

/* What a response means for the routing.  The values are bits. */
enum error_effect {
	ERROR_EFFECT_NONE = 0,
	/* The model cannot be loaded, whatever the request's options are. */
	ERROR_EFFECT_LOAD = 0x01,
	/* The model cannot be loaded, possibly because of those options. */
	ERROR_EFFECT_LOAD_OPTIONS = 0x02,
	ERROR_EFFECT_QUOTA = 0x04,
	/* The request does not fit in the context. */
	ERROR_EFFECT_OVERFLOW = 0x08,
	/* The token limit, and not the prompt, is what does not fit. */
	ERROR_EFFECT_TOKEN_LIMIT = 0x10,
	/* The context that all slots share is full. */
	ERROR_EFFECT_EXHAUSTED = 0x20,
	/* The replica lacks the pattern's capability. */
	ERROR_EFFECT_LACKS = 0x40,
	/* The backend may be at fault, although the status is 4xx. */
	ERROR_EFFECT_UNSUPPORTED = 0x80,
	ERROR_EFFECT_UNKNOWN_PATH = 0x100,
	/* Ollama's runner has died during the request. */
	ERROR_EFFECT_CRASH = 0x200,
	/* The runner was dead before the request. */
	ERROR_EFFECT_UNREACHED = 0x400,
	/* The same if the model was loaded; otherwise, its load has failed. */
	ERROR_EFFECT_GONE = 0x800
};

struct error_pattern {
	const char		*text;	/* NULL after a row's last pattern */
	enum error_form {
		ERROR_FORM_PHRASE,
		ERROR_FORM_GLOB,
		ERROR_FORM_EXACT_GLOB	/* the case of letters matters */
	}			 form;
	enum error_effect	 effect;
	int			 least_status, most_status;	/* or 0 */
	unsigned int		 capability;
};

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
	enum error_action	 action;
	const struct error_pattern *patterns;
};

/* Return true if there is a row, and it concerns a GPU or its memory. */
static inline bool
known_error_is_of_gpu(const struct known_error *error)
{
	return error != NULL && error->vendor != ERROR_VENDOR_NONE;
}

/* Return true if there is a row, and it shows that the model exists. */
static inline bool
known_error_implies_model(const struct known_error *error)
{
	return error != NULL && ((error->traits & ERROR_OF_MODEL) != 0 ||
	    error->cause == DIAGNOSIS_MEMORY || known_error_is_of_gpu(error));
}

/* Return true if a row is more specific than another.  Either may be NULL. */
static inline bool
known_error_outranks(const struct known_error *error,
    const struct known_error *other)
{
	return error != NULL && (other == NULL || error < other);
}

/*
 * Return the row for the whole message of a response, or NULL.  The status is
 * 200 for an error within a stream, and 0 if it is unknown.
 */
const struct known_error *known_error_match_response(const char *message,
	    int status);
/* Return the row for a line of a log, or NULL if it is unknown or harmless. */
const struct known_error *known_error_match_log(const char *line);
/* Likewise, but only among the errors of GPUs, including harmless ones. */
const struct known_error *known_error_match_gpu(const char *line);
/* Return a row by its position, or NULL after the last one. */
const struct known_error *known_error_at(size_t index);
/* Return the row with this name, or NULL.  The name may be NULL. */
const struct known_error *known_error_find(const char *name);
/* Write what the operator should do about an error. */
void	known_error_advise(char advice[DIAGNOSIS_ADVICE_BYTES],
	    const struct known_error *error,
	    const struct error_context *context);

/* Test one pattern.  The status of a line of a log is 0. */
bool	known_error_test_pattern(const struct error_pattern *pattern,
	    const char *message, int status);
/* Return the first matching pattern that has one of the effects, or NULL. */
const struct error_pattern *known_error_find_effect(unsigned int effects,
	    const char *message, int status);
/* Return where an unparsed body has a phrase with this effect, or NULL. */
const char *known_error_search_body(enum error_effect effect, const char *body,
	    size_t length);

#endif
