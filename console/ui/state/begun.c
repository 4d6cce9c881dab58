#include "state/begun.h"

#include <stdlib.h>

#include "draw/sign.h"
#include "lib/json_get.h"
#include "state/ui.h"
#include "status/plans.h"

void
begun_keep(struct ui *ui, const struct flow_act *act, const json_t *answer)
{
	if (json_get_integer(json_object_get(answer, "reply"), "number") ==
	    FLOW_ACCEPTED)
		ui->begun = json_get_integer(answer, "index");
	else if (act->verb == VERB_APPROVE || act->verb == VERB_ROLLBACK)
		ui->begun = strtoll(act->name, NULL, 10);
}

void
begun_poll(struct ui *ui, const struct model *model)
{
	const struct drover_plan_row *plan = ui->begun == 0 ? NULL :
	    plan_find(model, ui->begun);

	/* Do not overwrite a message that is still displayed. */
	if (plan == NULL || plan_goes_on(plan) || ui->message[0] != '\0')
		return;
	ui_say(ui, plan->state == DROVER_PLAN_STATE_FAILED,
	    "P%lld %s of %s %s%s%s", (long long)plan->id, plan->strategy,
	    plan->target, sign_plan_state(plan->state).word,
	    plan->end_reason[0] != '\0' ? ": " : "", plan->end_reason);
	/* This message is unsolicited, so do not let it hide the key bar. */
	ui->message_aside = true;
	ui->begun = 0;
}
