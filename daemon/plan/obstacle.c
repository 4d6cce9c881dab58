#include "plan/obstacle.h"

#include <stdio.h>

#include "rules/plan_work.h"
#include "text/guard_text.h"

void
obstacle_format(const struct guard_answer *answer, char text[OBSTACLE_BYTES])
{
	const struct guard_kind *guard = guard_find(answer->guard);
	char reason[GUARD_TEXT_BYTES];

	snprintf(text, OBSTACLE_BYTES, "%s %s: %s", guard->id, guard->name,
	    guard_text(guard->id, answer->have, answer->need, reason));
}

enum guard_number
obstacle_find(const struct cluster_state *model, const struct row_plan *plan,
    const struct entry *entry, int64_t now_ms, char text[OBSTACLE_BYTES])
{
	struct row_step steps[PLAN_STEPS_MAX];
	struct guard_case asked = { .model = model, .entry = entry,
		.plan = plan, .steps = steps, .now_ms = now_ms,
		.running = plan_is_acting(plan->state) };
	struct guard_answer answer;

	asked.count = model_steps(model, plan->id, steps, PLAN_STEPS_MAX);
	answer = guard_ask(&asked);
	if (answer.guard != GUARD_NONE)
		obstacle_format(&answer, text);
	return answer.guard;
}

void
obstacle_add(const struct cluster_state *model, const struct row_plan *plan,
    struct entry *entry, int64_t now_ms, char text[OBSTACLE_BYTES])
{
	if (plan_has_availability(model) &&
	    obstacle_find(model, plan, entry, now_ms, text) != GUARD_NONE)
		(void)entry_add_text(entry, ARGUMENT_TEXT, text);
}
