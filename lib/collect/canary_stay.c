#include "collect/canary_stay.h"

#include <string.h>

#include "lib/util.h"
#include "replica/name.h"

/* The end of a failure that is shorter than this is noticed without delay. */
#define BRIEF_FAILURE_MS	60000
#define RESULT_LIFE_MS		120000

/* Return the index of a model's record, or the number of records. */
static size_t
find_stay(const struct canary_stays *stays, const char *model)
{
	uint64_t hash = name_hash_model(model);
	size_t i = 0;

	while (i < stays->count && stays->list[i].model != hash)
		i++;
	return i;
}

/* Keep the order, because the oldest record makes way for a new one. */
static void
remove_stay(struct canary_stays *stays, size_t index)
{
	stays->count--;
	memmove(&stays->list[index], &stays->list[index + 1],
	    (stays->count - index) * sizeof(stays->list[0]));
}

void
canary_stay_begin(struct canary_stays *stays, const char *model,
    int64_t expires_ns, uint64_t now_ms)
{
	size_t index = find_stay(stays, model);
	struct canary_stay *stay;

	if (index == CANARY_STAYS_MAX) {
		remove_stay(stays, 0);
		index--;
	}
	stay = &stays->list[index];
	if (index == stays->count) {
		*stay = (struct canary_stay){ .model = name_hash_model(model),
			.limit_ns = expires_ns, .first_ms = now_ms };
		stays->count++;
	}
	stay->pending = stay->current = true;
	stay->settled = stay->passed = stay->answered = false;
	stay->has_worked = false;
}

void
canary_stay_end(struct canary_stays *stays, bool answered, bool passed,
    uint64_t now_ms)
{
	struct canary_stay *stay = stays->list;

	for (; stay < stays->list + stays->count; stay++) {
		if (!stay->pending)
			continue;
		stay->pending = false;
		stay->answered = answered;
		stay->passed = passed;
		stay->ended_ms = now_ms;
	}
}

static const struct backend_model *
find_loaded(const struct model_list *models, uint64_t hash)
{
	for (size_t i = 0; i < models->count; i++)
		if (models->models[i].state == DROVER_MODEL_STATE_LOADED &&
		    name_hash_model(models->models[i].name) == hash)
			return &models->models[i];
	return NULL;
}

void
canary_stay_compare(struct canary_stays *stays, const struct model_list *models,
    uint64_t polled_ms)
{
	const struct backend_model *model;
	struct canary_stay *stay;

	for (size_t i = stays->count; i-- > 0;) {
		stay = &stays->list[i];
		model = find_loaded(models, stay->model);
		if (model == NULL ||
		    (stay->settled && model->expires_ns != stay->expires_ns)) {
			remove_stay(stays, i);
			continue;
		}
		stay->expires_ns = model->expires_ns;
		stay->settled = !stay->pending &&
		    polled_ms >= stay->ended_ms + CANARY_STAY_SETTLE_MS;
	}
}

void
canary_stay_forget(struct canary_stays *stays, const char *model)
{
	if (model == NULL)
		stays->count = 0;
	else if (canary_stay_is_tested(stays, model))
		remove_stay(stays, find_stay(stays, model));
}

void
canary_stay_doubt(struct canary_stays *stays)
{
	for (size_t i = 0; i < stays->count; i++)
		stays->list[i].current = false;
}

void
canary_stay_age(struct canary_stays *stays, bool is_working, uint64_t now_ms)
{
	struct canary_stay *stay = stays->list;

	for (; stay < stays->list + stays->count; stay++) {
		stay->has_worked |= is_working && stay->settled;
		if (stay->has_worked &&
		    now_ms - stay->ended_ms >= RESULT_LIFE_MS)
			stay->current = false;
	}
}

bool
canary_stay_is_tested(const struct canary_stays *stays, const char *model)
{
	return find_stay(stays, model) < stays->count;
}

int64_t
canary_stay_limit_ns(const struct canary_stays *stays, const char *model,
    int64_t expires_ns)
{
	size_t index = find_stay(stays, model);

	return index == stays->count ? expires_ns :
	    MIN(expires_ns, stays->list[index].limit_ns);
}

bool
canary_stay_rests(const struct canary_stays *stays, const char *model,
    bool hides_timer, uint64_t now_ms)
{
	size_t index = find_stay(stays, model);
	const struct canary_stay *stay = &stays->list[index];

	if (index == stays->count)
		return false;
	if (stay->passed && stay->current)
		return true;
	/* A timeout must be repeated, since a restart requires recent proof. */
	return hides_timer && stay->answered && !stay->passed &&
	    now_ms - stay->ended_ms + BRIEF_FAILURE_MS <
	    stay->ended_ms - stay->first_ms;
}
