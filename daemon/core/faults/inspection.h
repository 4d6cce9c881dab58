/*
 * Periodic checks that can block on a file system.  Each kind runs on a thread
 * of its own, and its last findings stay active until a round replaces them.
 * The state is static, because a blocked thread may outlive the core.  The
 * caller sweeps the fault classes.
 */
#ifndef DROVER_CORE_INSPECTION_H
#define DROVER_CORE_INSPECTION_H

#include "core/faults/faults.h"
#include "process/child.h"
#include "process/io_thread.h"

#define INSPECTION_FINDINGS_MAX	16

struct inspection_result {
	size_t	count;
	struct inspection_finding {
		enum fault_class	class;
		char			backend[TARGET_BYTES];	/* or "" */
		char			device[TARGET_BYTES];
		char			text[FINDINGS_TEXT_BYTES];
	}	findings[INSPECTION_FINDINGS_MAX];
};

/* Set "run" and interval_ms, and zero the rest. */
struct inspection {
	void				(*run)(void *inspection);
	int64_t				interval_ms;
	int64_t				due_ms;
	bool				pending; /* "next" is not read yet */
	struct io_thread		thread;
	struct inspection_result	next, current;
};

/*
 * Confirm the current findings, and return true if a round is due.  The caller
 * may then change the round's input, and must call inspection_start().
 */
bool	inspection_poll(struct inspection *inspection, struct faults *faults);
void	inspection_start(struct inspection *inspection);
/* From "run": add a finding about a backend, or about the node if it is "". */
void	inspection_add(struct inspection *inspection, enum fault_class class,
	    const char *backend, const char *device, const char *text);

/* inspect_setup.c: check the directories, configuration and certificates. */
void	inspect_setup(struct faults *faults, const struct config *config,
	    const struct child_options *options);
/* Wait for that check, which must not use OpenSSL while the process exits. */
void	inspect_setup_finish(void);

/* inspect_models.c: find the backends that have lost all their models. */
void	inspect_models(struct faults *faults, const char *state_directory,
	    const struct backend_status *backends, size_t count);

#endif
