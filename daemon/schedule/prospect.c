#include "schedule/prospect.h"

#include "schedule/internal.h"
#include "schedule/replica.h"

struct prospect
prospect_of(struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);
	struct offer offer;

	if (model == NULL)
		return (struct prospect){ .slots = 1 };
	offer = schedule_offer(schedule, model, ticket,
	    schedule_now(schedule, now_ms));
	return (struct prospect){
		.known = offer.exists,
		.available = offer.hopeful,
		/*
		 * Count a due trial as healthy, so that the model can recover.
		 */
		.healthy = offer.well ||
		    (offer.route != NULL && offer.reason == BALANCE_TRIAL),
		.suits = replica_any_suits(model, ticket, now_ms),
		.free = offer.route != NULL && model->queue.count == 0,
		.waiting = (unsigned int)model->queue.count,
		.slots = model->limit > 0 ? model->limit : 1,
	};
}
