/* The console's event loop, which ties together the model, input and output. */
#ifndef DROVER_UI_LOOP_H
#define DROVER_UI_LOOP_H

#include "data/source.h"
#include "state/ui.h"

struct loop_options {
	int		interval_ms;
	int		wait_s;		/* how long --once waits for data */
	/* Where to send actions, or NULL if they are not possible. */
	const struct client_place *place;
};

/* Each returns the exit status of the program. */
int	loop_screen(struct ui *ui, struct ui_source *source,
	    const struct loop_options *options);
int	loop_plain(struct ui *ui, struct ui_source *source,
	    const struct loop_options *options);
int	loop_once(struct ui *ui, struct ui_source *source,
	    const struct loop_options *options);

#endif
