/*
 * Keeps the tasks that a log shows as running, and finds the direct ones among
 * them.  Does no I/O.  All times are UNIX times.
 */
#ifndef DROVER_CORE_DIRECT_LOG_RUNNING_H
#define DROVER_CORE_DIRECT_LOG_RUNNING_H

#include "core/direct/log_model.h"

/* Zero it before use. */
struct log_running {
	/* Tasks stay after their end, until their places are needed. */
	struct log_running_task {
		struct log_entry	entry;
		bool			is_announced, is_running, is_direct;
		/* It was running when its follower ended. */
		bool			is_lost;
		/* Its request may have ended at this time. */
		int64_t			doubted_ns;
		char			model[MODEL_NAME_BYTES];
	}			tasks[2 * LOG_RUNNING_MAX];
	/* The result of log_running_update(); the direct ones are unmarked. */
	struct log_entry	list[LOG_RUNNING_MAX];
	size_t			count;
	bool			wants_models;	/* poll them at once */
};

/* Note a task that the follower has reported before its next status. */
void	log_running_announce(struct log_running *running,
	    const struct log_entry *entry);
/* End the tasks that have not been announced since the previous call. */
void	log_running_commit(struct log_running *running);
/* End all tasks, because the log is no longer read. */
void	log_running_clear(struct log_running *running);
/*
 * List the tasks.  Call this at each tick.  sending_ns is the last time
 * at which drover may have had a request on the server.
 */
void	log_running_update(struct log_running *running,
	    const struct log_model *models, const struct backend_status *status,
	    int64_t sending_ns, int64_t now_ns);
/*
 * Give the entry of a task that the server's exit has cut off the ID, times,
 * prompt size and model that the task had while it ran.
 */
void	log_running_restore(struct log_running *running,
	    struct log_entry *entry);
/*
 * Hide the tasks that fell silent during a request, until they advance again.
 * Returns true if there is one.
 */
bool	log_running_doubt(struct log_running *running, int64_t start_ns,
	    int64_t end_ns);
/* Check whether a recent task has been recognized as direct. */
bool	log_running_was_direct(const struct log_running *running, int64_t id);

#endif
