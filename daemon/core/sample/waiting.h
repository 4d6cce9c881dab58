/*
 * Summarize the requests that a backend has, for the hang detector: those that
 * came through this node's router, and those of clients that are connected to
 * the backend directly.  Does no I/O.
 */
#ifndef DROVER_CORE_WAITING_H
#define DROVER_CORE_WAITING_H

#include <stddef.h>
#include <stdint.h>

#include "collect/backend.h"
#include "collect/work.h"
#include "core/sample/router_reader.h"
#include "detect/hang.h"

/* One task is reserved for direct clients. */
#define WAITING_MODELS_MAX	(HANG_TASKS_MAX - 1)

/* The state for one backend; zero it before use. */
struct backend_waiting {
	/* The models that had requests most recently. */
	struct waiting_model {
		char		name[96];
		/* UNIX time of the last response byte. */
		int64_t		output_ns;
		int64_t		asked_ns; /* UNIX time of the last request */
		/*
		 * When the model may have begun loading; 0 once it has
		 * responded.
		 */
		int64_t		unloaded_ns;
		double		tokens; /* tokens of the running requests */
		/* Number of samples in which the model had output. */
		double		output;
		bool		loaded;
	}			models[WAITING_MODELS_MAX];
	size_t			count;
	/* Number of times that any model had output. */
	double			output;
	uint64_t		loaded;		/* hash of the loaded models */
	/* When the set of loaded models last changed. */
	int64_t			changed_ns;
	struct hang_task	tasks[HANG_TASKS_MAX];
	/* The age of the oldest request without output, or 0. */
	double			silent_s;
};

struct waiting_input {
	const struct router_reader	*router;
	const struct backend_status	*status;
	const struct work_report	*processes;
	const struct client_count	*clients;
	int64_t				 now_ns;	/* UNIX time */
};

/*
 * Build the hang detector's sample, which points into "waiting" and the process
 * report.  The time, the canary's outcome and the GPU load are added later.
 */
void	waiting_sample(struct backend_waiting *waiting,
	    const struct waiting_input *input, struct hang_row *row);
/* Return the name of the model with that hang_model_id(), or "". */
const char *waiting_model_name(const struct backend_waiting *waiting,
	    uint64_t model);
/* Return the model that was last seen with a request, or "". */
const char *waiting_latest_model(const struct backend_waiting *waiting);

#endif
