/* API callback that simulates healing. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/core.h"
#include "core/heal/impact.h"
#include "core/plan/simulate.h"
#include "core/provider/provider.h"
#include "text/guard_text.h"

struct collecting {
	struct core	*core;
	json_t		*acts;
	json_t		*plans;
	json_t		*guards;
};

static void
add_action(void *context, int64_t after_ms, const struct row_audit *row)
{
	struct collecting *collecting = context;

	json_array_append_new(collecting->acts, json_pack("{s:I, s:s, s:s, "
	    "s:s, s:s, s:s, s:s}", "after_ms", (json_int_t)after_ms,
	    "actor", row->actor, "verb", row->verb, "object", row->object,
	    "old", row->old, "new", row->new, "note", row->note));
}

static void
add_guard(void *context, const struct row_plan *plan,
    const struct guard_kind *guard, const struct guard_result *response)
{
	struct collecting *collecting = context;
	char reason[GUARD_TEXT_BYTES] = "";

	if (response->guard != GUARD_NONE)
		(void)guard_text(guard->id, response->have, response->need,
		    reason);
	json_array_append_new(collecting->guards, json_pack("{s:I, s:s, "
	    "s:s, s:b, s:I, s:I, s:s}", "plan", (json_int_t)plan->id, "guard",
	    guard->id, "name", guard->name, "lets",
	    response->guard == GUARD_NONE, "have", (json_int_t)response->have,
	    "need", (json_int_t)response->need, "reason", reason));
}

static void
add_plan(void *context, const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct collecting *collecting = context;
	const struct strategy *strategy = strategy_find(
	    (unsigned int)plan->strategy);

	json_array_append_new(collecting->plans, json_pack("{s:I, s:s, s:s, "
	    "s:s, s:I, s:s, s:o*}", "id", (json_int_t)plan->id, "strategy",
	    strategy == NULL ? "?" : strategy->name, "target", plan->target,
	    "mode", plan_mode_word(plan->mode), "risk",
	    (json_int_t)plan->risk, "reason", plan->reason, "impact",
	    impact_preview(&collecting->core->modules.healing.healer, state,
	    plan)));
}

static void
build_case(void *context, const struct cluster_state *state,
    const struct row_fault *fault, struct planner_input *asked)
{
	struct collecting *collecting = context;

	healer_build_case(&collecting->core->modules.healing.healer, state,
	    fault, asked);
	healer_add_offers(&collecting->core->modules.healing.healer, asked);
}

static void
add_facts(void *context, const struct cluster_state *state,
    const struct row_plan *plan, struct entry *entry)
{
	struct collecting *collecting = context;

	healer_add_facts(&collecting->core->modules.healing.healer, state, plan,
	    entry);
}

static enum plan_verdict
parse_verdict(const char *word)
{
	int verdict;

	if (word[0] == '\0')
		return PLAN_VERDICT_HELPED;
	for (verdict = PLAN_VERDICT_HELPED; verdict <= PLAN_VERDICT_UNKNOWN;
	    verdict++)
		if (strcmp(plan_verdict_word(verdict), word) == 0)
			return (enum plan_verdict)verdict;
	return PLAN_VERDICT_NONE;
}

/*
 * Split text such as "backend.restart=30" or "backend.crash@n1/llama" at the
 * separator.  Returns the second part, or NULL if there is no separator.
 */
static char *
split_at(char *text, char by)
{
	char *at = strchr(text, by);

	if (at == NULL)
		return NULL;
	*at = '\0';
	return at + 1;
}

/* Parse an exit code, which may be absent (NULL).  Returns -1 if invalid. */
static int64_t
parse_exit_code(const char *text)
{
	long long code;
	char *end;

	if (text == NULL)
		return STEP_CODE_UNKNOWN;
	code = strtoll(text, &end, 10);
	return end == text || *end != '\0' || code > 255 ? -1 : code;
}

/* Return the node that an injected fault is on; by default, this one. */
static const char *
find_target_node(const struct core *core, const char *target)
{
	const struct row_node *node;

	if (target != NULL)
		STATE_EACH(node, core->shared.current, NODE)
			if (target_is_on(target, node->name))
				return node->name;
	return core->name;
}

static enum reply
build_reply(int end, struct collecting *collecting, json_t **body)
{
	static const char *const ends[] = { "nothing", "waits", "denied",
		"done", "escalated" };

	if (end == -ENOENT)
		return REPLY_BAD_FIELD;
	if (end < 0)
		return REPLY_INTERNAL;
	*body = json_pack("{s:s, s:O, s:O, s:O}", "end", ends[end],
	    "plans", collecting->plans, "guards", collecting->guards,
	    "acts", collecting->acts);
	return *body == NULL ? REPLY_INTERNAL : REPLY_OK;
}

enum reply
provide_simulation(void *context, const struct api_simulate *asked,
    json_t **body)
{
	struct core *core = context;
	struct api_simulate copy = *asked;
	struct collecting collecting = { core, json_array(), json_array(),
		json_array() };
	char *code = split_at(copy.fail, '='), *target = split_at(copy.inject,
	    '@');
	struct simulate_options options = { .plan = asked->plan,
		.approve = asked->approve, .class = copy.inject,
		.target = target == NULL ? "" : target,
		.node = find_target_node(core, target),
		.verdict = parse_verdict(asked->outcome), .fail_op = copy.fail,
		.fail_code = parse_exit_code(code), .measure = build_case,
		.facts = add_facts, .context = &collecting };
	struct simulate_sink sink = { add_action, add_guard, add_plan,
		&collecting };
	enum reply reply = REPLY_BAD_FIELD;

	if (options.verdict != PLAN_VERDICT_NONE &&
	    (copy.inject[0] == '\0') == (target == NULL) &&
	    (asked->fail[0] == '\0' ||
	    (operation_by_name(copy.fail) != NULL && options.fail_code >= 0)))
		reply = build_reply(simulate(core->shared.current,
		    shared_time_ms(&core->shared), &options, &sink),
		    &collecting, body);
	json_decref(collecting.acts);
	json_decref(collecting.plans);
	json_decref(collecting.guards);
	return reply;
}
