/* Hedging: send a request to a second backend if its first byte is late. */
#include <stdio.h>

#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"

#define PROMPT_MAX	512	/* tokens */
#define LATE		0.95	/* quantile of the time to first byte */
#define KNOWN_MIN	20	/* minimum samples to estimate LATE */
#define USED_MAX	0.6	/* maximum share of slots in use */
#define SHARE		0.02f	/* maximum share of requests hedged */
#define CREDIT_MAX	2.0f

void
hedge_earn(struct sched_model *model)
{
	model->hedges += SHARE;
	model->hedges = MIN(CREDIT_MAX, model->hedges);
}

static bool
is_late(const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct histogram *firsts = model->firsts;

	return firsts != NULL && firsts->all >= KNOWN_MIN &&
	    (double)(now_ms - ticket->attempt.dispatched_ms) >
	    histogram_quantile(firsts, LATE, now_ms);
}

static bool
has_spare_capacity(const struct sched_model *model)
{
	uint32_t in_flight = 0;
	int class;

	for (class = 0; class < SCHEDULE_CLASSES; class++)
		in_flight += model->in_flight[class];
	return in_flight < USED_MAX * model->limit;
}

bool
ticket_hedge(struct schedule *schedule, const struct ticket *first,
    struct ticket *second, int64_t now_ms)
{
	const struct sched_route *route = first->route;
	struct route_search search;
	struct sched_model *model;

	if (!schedule->options.hedges || first->state != TICKET_RUNS ||
	    first->attempt.began || first->retry.tries > 0 ||
	    ticket_is_pinned(first) || first->retry.is_free ||
	    first->failures.count > 0 || first->prompt_tokens >= PROMPT_MAX)
		return false;
	now_ms = schedule_now(schedule, now_ms);
	model = route->model;
	if (model->hedges < 1 || !is_late(model, first, now_ms) ||
	    !has_spare_capacity(model))
		return false;
	*second = *first;
	second->retry.tried[second->retry.tries++] = route->id;
	second->needs.like = route->replica.identity;
	second->needs.like.server = 0;
	second->attempt.trial = false;
	second->attempt.reserved = 0;
	second->wait.queued_ms = now_ms;
	search = route_search_run(schedule, model, second, now_ms);
	if (search.route == NULL || !search.route->loaded ||
	    !search.has_healthy ||
	    !retry_spend(&model->retry, first->prompt_tokens, false, now_ms))
		return false;
	model->hedges -= 1;
	ticket_give(schedule, second, &search, now_ms);
	str_fmt(second->result.why, sizeof(second->result.why),
	    "hedged because %s on %s was slow to respond",
	    CLIP(first->result.backend, 38), CLIP(first->result.node, 38));
	return true;
}
