/* Run droverctl(8) verbs through the action dialog. */
#ifndef DROVER_UI_FLOW_VERB_H
#define DROVER_UI_FLOW_VERB_H

#include "call.h"
#include "state/ui.h"

/*
 * Start the dialog for a parsed verb. The contents of "call" are copied.
 * Returns 0, or -EINVAL after setting the status message.
 */
int	flow_begin_verb(struct ui *ui, struct verb_call *call);
/* Show the audit records that precede the given entry. */
void	flow_ask_audit(struct ui *ui, int64_t before);

#endif
