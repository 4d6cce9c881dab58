/* Track the plan that the user last started, and report its outcome. */
#ifndef DROVER_UI_BEGUN_H
#define DROVER_UI_BEGUN_H

#include <jansson.h>

struct flow_act;
struct model;
struct ui;

/* Remember the plan, if the completed action started one or rolled one back. */
void	begun_keep(struct ui *ui, const struct flow_act *act,
	    const json_t *answer);
/* Report the plan's outcome if it has ended. Call this once per second. */
void	begun_poll(struct ui *ui, const struct model *model);

#endif
