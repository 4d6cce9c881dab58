/* Names the reason for a failed pull; see pull_errors.def.  Does no I/O. */
#ifndef DROVER_ERRORS_PULL_ERROR_H
#define DROVER_ERRORS_PULL_ERROR_H

#include "detect/health/diagnosis.h"

enum pull_error {
	PULL_ERROR_NONE,
#define PULL_ERROR(NAME, ...)	PULL_ERROR_##NAME,
#include "errors/pull_errors.def"
#undef PULL_ERROR
	PULL_ERRORS
};

struct pull_error_row {
	const char		*name;		/* "" for PULL_ERROR_NONE */
	enum diagnosis_cause	 cause;
	const char		*summary, *advice;
	const char *const	*phrases;	/* ends with NULL */
};

const struct pull_error_row *pull_error_get(enum pull_error error);
/* Classify an error message.  Returns PULL_ERROR_OTHER for an unknown one. */
enum pull_error pull_error_match(const char *message);
/* Look up a row's name.  Returns PULL_ERROR_OTHER for an unknown one. */
enum pull_error pull_error_find(const char *name);

#endif
