/* Reports what has happened in the whole cluster; see drover-post-mortem(7). */
#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "rules/strategy.h"

#define DAY_S		(DAY_MS / MS_PER_S)
/* Nothing is kept for longer, so a longer period is shortened to this. */
#define PERIOD_MAX_S	(400 * DAY_S)

/* Return the start of the period in UNIX milliseconds, or -1 if invalid. */
static int64_t
get_start_ms(const struct api_exchange *exchange)
{
	unsigned long long last_s;

	if (route_query_number(&exchange->request, "last", 1, INT64_MAX, DAY_S,
	    &last_s) != 0)
		return -1;
	return MAX(0, clock_ms(CLOCK_REALTIME) -
	    MIN((int64_t)last_s, PERIOD_MAX_S) * MS_PER_S);
}

/* A symptom that was never confirmed is not an incident. */
static bool
is_fault_in_period(const struct api_exchange *exchange, const void *row)
{
	const struct row_fault *fault = row;

	if (fault->end_ms == 0)
		return fault->open_ms != 0 ||
		    fault->state != DROVER_FAULT_STATE_SUSPECTED;
	return fault->open_ms != 0 &&
	    fault->end_wall_ms >= get_start_ms(exchange);
}

/* A plan that only watched a fault has repaired nothing, and has not failed. */
static bool
is_plan_in_period(const struct api_exchange *exchange, const void *row)
{
	const struct row_plan *plan = row;

	return plan->state != DROVER_PLAN_STATE_SUPERSEDED &&
	    !strategy_has(plan->strategy, TRAIT_WAITS) &&
	    (plan->end_ms == 0 || plan->end_wall_ms >= get_start_ms(exchange));
}

void
resource_report(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	int64_t start_ms = get_start_ms(exchange);
	int64_t now_ms = clock_ms(CLOCK_REALTIME);
	struct json_writer text = { 0 };
	json_t *body;

	if (state == NULL)
		return;
	if (start_ms < 0) {
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    "last: expected a positive number of seconds");
		return;
	}
	json_writer_text(&text, "{\"since_wall_ms\":");
	json_writer_integer(&text, start_ms);
	json_writer_text(&text, ",\"until_wall_ms\":");
	json_writer_integer(&text, now_ms);
	shared_add_table(exchange, &text, state, "faults", ROW_TABLE_FAULT,
	    is_fault_in_period);
	shared_add_table(exchange, &text, state, "plans", ROW_TABLE_PLAN,
	    is_plan_in_period);
	json_writer_text(&text, "}");
	body = text.failed ? NULL :
	    json_loadb(text.bytes, text.length, 0, NULL);
	json_writer_free(&text);
	if (body == NULL) {
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return;
	}
	shared_add_age(exchange, body);
	resource_report_reply(exchange, body, start_ms / MS_PER_S,
	    now_ms / MS_PER_S);
}
