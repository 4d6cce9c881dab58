/* Reports a server's log that cannot be used; see docs/dev/server-logs.md. */
#ifndef DROVER_CORE_REACH_LOG_NOTE_H
#define DROVER_CORE_REACH_LOG_NOTE_H

#include "core/reach/access.h"
#include "core/sample/backends.h"
#include "effector/note.h"

struct log_note_input {
	const char			*node;
	const struct backend_status	*status;
	const struct backend_entry	*entry;
	const struct server_access	*access;	/* or NULL */
	bool				 is_intercepted;
	int64_t				 now_ms;	/* UNIX time */
	int64_t				 boot_ms;	/* CLOCK_BOOTTIME */
};

/*
 * Add a note if the log is unusable or lacks the server's errors, and the
 * server may have direct clients.
 */
void	log_note_add(struct note_list *list,
	    const struct log_note_input *input);

#endif
