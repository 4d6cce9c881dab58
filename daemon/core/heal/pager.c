#include "core/heal/healer.h"

#include <stdlib.h>

#include "core/faults/spawn.h"
#include "core/heal/hook_env.h"
#include "core/publish/wording.h"
#include "core/serving/stops.h"
#include "detect/fault.h"
#include "plan/trial.h"
#include "process/command_line.h"
#include "process/log.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/plan_work.h"
#include "text/fault_text.h"

static void
command_done(void *context, int status, const char *said)
{
	(void)context;
	if (status != 0)
		log_warnx("healing.notify exited with status %d%s%s", status,
		    said[0] != '\0' ? ": " : "", said);
}

static const char *
class_name(int64_t class)
{
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	return kind == NULL ? "" : kind->name;
}

static bool
was_reported(const struct pager *pager, int64_t id, int64_t open_ms)
{
	for (size_t i = 0; i < pager->at && i < PAGER_TOLD_MAX; i++)
		if (pager->reported[i].id == id &&
		    pager->reported[i].open_ms == open_ms)
			return true;
	return false;
}

/* Mark a plan or fault as reported.  Returns false if it already was. */
static bool
is_new(struct pager *pager, int64_t id, int64_t open_ms)
{
	if (was_reported(pager, id, open_ms))
		return false;
	pager->reported[pager->at++ % PAGER_TOLD_MAX] =
	    (struct pager_record){ id, open_ms };
	return true;
}

static void
run_command(struct pager *pager, const char *command,
    const struct hook_env_subject *page)
{
	char *words[COMMAND_WORDS_MAX + 1];
	struct hook_env variables;
	int error = command_split(command, words);

	if (error > 0) {
		hook_env_init(&variables, page);
		(void)spawn_run(pager->loop, words, variables.list, NULL,
		    command_done, NULL, &error);
		free(words[0]);
	}
	if (error != 0 && !pager->complained)
		log_warnx("cannot run healing.notify: %s", uv_strerror(error));
	pager->complained = error != 0;
}

/* Plan and fault IDs are log indexes, so they cannot collide in the history. */
static void
check_plan(struct pager *pager, const char *command,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct hook_env_subject page = { "plan", plan->id,
	    plan_state_word(plan->state), plan->node, plan->target,
	    class_name(plan->class), plan->reason,
	    plan->state == PLAN_STATE_PROPOSED &&
	    drill_of_plan(state, plan) != NULL };
	const struct row_fault *fault = state_fault(state, plan->fault);

	if (plan->kept != 0)
		page.text = plan->end_reason;
	else if (plan->state != PLAN_STATE_PROPOSED ||
	    tuning_plan_is_offer(state, plan) || (fault != NULL &&
	    plan->veto_until_ms == 0 &&
	    stops_delay_alert(pager->stops, fault, pager->now_ms)) ||
	    was_reported(pager, plan->id, 0) || (pager->healer != NULL &&
	    healer_will_replace(pager->healer, state, plan)))
		return;
	if (is_new(pager, plan->kept != 0 ? -plan->id : plan->id, 0))
		run_command(pager, command, &page);
}

static void
check_fault(struct pager *pager, const char *command,
    const struct cluster_state *state, const struct row_fault *fault)
{
	char text[FAULT_TEXT_BYTES];
	const struct hook_env_subject page = { "fault", fault->id,
	    fault_state_word(fault->state), fault->node, fault->target,
	    class_name(fault->class),
	    wording_of_fault(text, pager->published, fault),
	    fault->state == FAULT_STATE_ESCALATED &&
	    drill_explains(state, fault) };

	if (fault->state == FAULT_STATE_ESCALATED &&
	    (fault->class != FAULT_MODEL_UNAVAILABLE ||
	    correlate_cause(state, fault) == NULL) &&
	    !stops_delay_alert(pager->stops, fault, pager->now_ms) &&
	    is_new(pager, fault->id, fault->open_ms))
		run_command(pager, command, &page);
}

void
pager_notify(struct pager *pager, const char *command,
    const struct cluster_state *state)
{
	const struct row_fault *fault;
	const struct row_plan *plan;

	if (command[0] == '\0')
		return;
	STATE_EACH(plan, state, PLAN)
		check_plan(pager, command, state, plan);
	STATE_EACH(fault, state, FAULT)
		check_fault(pager, command, state, fault);
}
