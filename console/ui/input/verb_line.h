/*
 * Run droverctl(8) verbs from the ':' line or from shortcut keys. A query that
 * has its own screen switches to it, other queries are shown in a dialog, and
 * actions go through the dialog flow in flow.h.
 */
#ifndef DROVER_UI_VERB_LINE_H
#define DROVER_UI_VERB_LINE_H

#include "call.h"
#include "data/model.h"
#include "state/ui.h"
#include "verb.h"
#include "view/keys.h"

/*
 * Return true if "word" abbreviates the first word of a verb that is not also a
 * command. Set *whole if it is exactly the first word of any verb.
 */
bool	verb_line_begins(const char *word, bool *whole);

/*
 * Run a verb; words[0] is the first word of its name. Returns 0, or -EINVAL
 * after setting the status message.
 */
int	verb_line_run(struct ui *ui, int count, char **words);
/* If a pending action names the node "all", apply it to each Ollama backend. */
void	verb_line_expand_all(struct ui *ui, const struct model *model);

/* Show the log of the selected node or backend. */
void	verb_line_log(struct ui *ui, const struct model *model);
/* Handle an action key. Returns false for any other key. */
bool	verb_line_key(struct ui *ui, const struct model *model, enum key key);
/* Replace the approval dialog with one that rejects the same plan. */
void	verb_line_reject(struct ui *ui);

#endif
