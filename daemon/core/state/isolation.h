/*
 * Only an operator ends a quarantine or a drain.  A fault must therefore not
 * end quietly while its server is out of service, and must name the command.
 */
#ifndef DROVER_CORE_STATE_ISOLATION_H
#define DROVER_CORE_STATE_ISOLATION_H

#include "rules/cluster_state.h"

#define ISOLATION_NOTE_BYTES	160

/*
 * Return the ended plan whose quarantine keeps a fault open, or NULL.  A
 * drill's quarantine is ignored, because it is undone when the fault ends.
 */
const struct row_plan *isolation_find_quarantine(
	    const struct cluster_state *state, const struct row_fault *fault);
/*
 * Return the fault's repair note, or write one about its quarantine to the
 * buffer.  is_cleared says that the symptom has gone.  The state may be NULL.
 */
const char *isolation_get_note(char note[ISOLATION_NOTE_BYTES],
	    const struct cluster_state *state, const struct row_fault *fault,
	    bool is_cleared);
/* Return true if an active fault would be over if its node were undrained. */
bool	isolation_is_drained(const struct cluster_state *state,
	    const struct row_fault *fault);

#endif
