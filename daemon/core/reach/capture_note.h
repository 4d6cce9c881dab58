/* Says whether a server's port is read, or what reading it would add. */
#ifndef DROVER_CORE_REACH_CAPTURE_NOTE_H
#define DROVER_CORE_REACH_CAPTURE_NOTE_H

#include "core/sample/backends.h"
#include "effector/note.h"

void	capture_note_add(struct note_list *list,
	    const struct backend_entry *entry,
	    const struct backend_status *status);

#endif
