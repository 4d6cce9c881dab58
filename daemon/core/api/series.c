/* Lists the results of benchmarks and rollouts; see drover-rollout(7). */
#include <string.h>

#include "backend/bench.h"
#include "core/api/resources.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/plan_series.h"
#include "rules/strategy.h"

static void
add_figures(json_t *row, const struct bench *bench)
{
	static const char *const members[BENCH_METRICS][2] = {
		{ "first_token_ms", "first_token_noise_ppm" },
		{ "prompt_tokens_per_s", "prompt_noise_ppm" },
		{ "generation_tokens_per_s", "generation_noise_ppm" },
	};
	size_t i;

	for (i = 0; i < BENCH_METRICS && bench->value[i] > 0; i++)
		(void)json_object_update_new(row, json_pack("{s:f, s:I}",
		    members[i][0], bench->value[i], members[i][1],
		    (json_int_t)(1e6 * bench->noise[i])));
	(void)json_object_update_new(row, json_pack("{s:s, s:s, s:o?}",
	    "output", bench_output_words[bench->output], "version",
	    bench->version, "gpu_ppm", bench->gpu_percent < 0 ? NULL :
	    json_integer(10000L * bench->gpu_percent)));
}

/* Add a row for each measurement of a plan that has ended or was given up. */
static void
add_benchmarks(json_t *rows, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const char *when = plan->strategy == STRATEGY_BENCH ? "" : "before";
	const struct row_step *step;
	struct bench bench;
	json_t *row;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++) {
		if (step->operation == OPERATION_BACKEND_RESTART)
			when = "after";
		if (step->operation != OPERATION_MODEL_BENCH ||
		    (step->end_ms == 0 && (when[0] != '\0' ||
		    plan_is_live(plan->state))))
			continue;
		row = json_pack("{s:I, s:I, s:I, s:s, s:s, s:s}", "series",
		    (json_int_t)plan_get_series_id(plan),
		    "plan", (json_int_t)plan->id,
		    "wall_ms", (json_int_t)plan->proposed_wall_ms, "model",
		    plan->device, "target", step->target, "note", when);
		if (bench_decode(&bench, step->measurements))
			add_figures(row, &bench);
		else
			(void)json_object_set_new(row, "note", json_string(
			    step->result[0] != '\0' ? step->result :
			    plan->end_reason));
		(void)json_array_append_new(rows, row);
	}
}

/* Add a row for a plan, and after the last plan one for each later backend. */
static void
add_rollout(json_t *rows, const struct cluster_state *state,
    const struct row_plan *plan)
{
	json_int_t series = plan_get_series_id(plan);
	const char *result = plan->end_reason;
	char passed[sizeof(plan->end_reason) * 2 + 2];
	const struct row_step *step;
	char rest[sizeof(plan->series_rest)], *target, *position;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++) {
		if (step->state == STEP_STATE_RUNNING)
			result = operation_find(step->operation)->help;
		if (step->operation != OPERATION_ROLLOUT_CHECK ||
		    step->undo_of != 0 || plan->state != PLAN_STATE_SUCCEEDED)
			continue;
		str_fmt(passed, sizeof(passed), "%s; %s", step->result,
		    plan->end_reason);
		result = passed;
	}
	(void)json_array_append_new(rows, json_pack("{s:I, s:I, s:I, s:s, s:s, "
	    "s:s, s:s}", "series", series, "plan",
	    (json_int_t)plan->id, "wall_ms", (json_int_t)plan->proposed_wall_ms,
	    "target", plan->target, "version", plan->series_version,
	    "state", plan_state_word(plan->state), "result", result));
	if (plan->successor != 0)
		return;
	memcpy(rest, plan->series_rest, sizeof(rest));
	for (target = strtok_r(rest, " ", &position); target != NULL;
	    target = strtok_r(NULL, " ", &position))
		(void)json_array_append_new(rows, json_pack("{s:I, s:s, s:s}",
		    "series", series, "target", target,
		    "state", "not started"));
}

void
series_warn_of_upgrades(json_t *body, const struct cluster_state *state,
    int64_t id)
{
	const struct row_plan *plan, *stopped = state == NULL ? NULL :
	    state_plan(state, id);
	json_t *warnings;

	if (stopped == NULL)
		return;
	warnings = json_array();
	STATE_EACH(plan, state, PLAN)
		if (plan_shares_rollout(plan, stopped) &&
		    plan_keeps_upgrade(plan))
			(void)json_array_append_new(warnings, json_sprintf(
			    "%s keeps version %s", plan->target,
			    plan->series_version));
	if (json_array_size(warnings) > 0) {
		(void)json_array_append_new(warnings, json_sprintf("to undo "
		    "the whole rollout, run droverctl rollback R%lld",
		    (long long)plan_get_series_id(stopped)));
		(void)json_object_set(body, "warnings", warnings);
	}
	json_decref(warnings);
}

static void
list_series(struct api_exchange *exchange, bool rollouts)
{
	const struct cluster_state *state = resource_state(exchange);
	const char *name = exchange->match.name;
	const struct row_plan *plan;
	json_t *rows;

	if (state == NULL)
		return;
	rows = json_array();
	STATE_EACH(plan, state, PLAN) {
		if ((plan->strategy != STRATEGY_ROLLOUT &&
		    (rollouts || plan->strategy != STRATEGY_BENCH)) ||
		    (name[0] != '\0' && !model_name_same(name, plan->device)))
			continue;
		if (rollouts)
			add_rollout(rows, state, plan);
		else
			add_benchmarks(rows, state, plan);
	}
	exchange_reply(exchange, REPLY_OK, json_pack("{s:o}",
	    rollouts ? "rollouts" : "benchmarks", rows));
}

void
resource_benchmarks(struct api_exchange *exchange)
{
	list_series(exchange, false);
}

void
resource_rollouts(struct api_exchange *exchange)
{
	list_series(exchange, true);
}
