/* The actions that remedy known errors; see error_actions.def.  Does no I/O. */
#ifndef DROVER_ERRORS_ERROR_ACTION_H
#define DROVER_ERRORS_ERROR_ACTION_H

#include <stdbool.h>

#include <drover/enums.h>

#include "detect/health/diagnosis.h"

enum error_action {
#define ACTION(NAME, ...)	ERROR_ACTION_##NAME,
#include "errors/error_actions.def"
#undef ACTION
	ERROR_ACTIONS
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

/* Write an action in the words that suit one server. */
void	error_action_write(char advice[DIAGNOSIS_ADVICE_BYTES],
	    enum error_action action, const struct error_context *context);

#endif
