#include "core/direct/own_tasks.h"

#include <math.h>
#include <stdlib.h>

#include "collect/canary.h"
#include "lib/util.h"

/* The router and the canaries report a request within this time. */
#define REPORT_NS	(2500 * NS_PER_MS)

static void
add_sample(struct own_tasks *own, const struct own_tasks_sample *sample)
{
	int64_t second = sample->now_ns / NS_PER_S;
	double ended = own->second != 0 ? sample->ended - own->ended : 0;

	/* A request that the server has refused has no task. */
	for (int64_t each = MAX(own->second, second - OWN_TASKS_SECONDS);
	    each < second; each++)
		own->unmatched[(each + 1) % OWN_TASKS_SECONDS] = 0;
	/* A new router counts from zero. */
	own->unmatched[second % OWN_TASKS_SECONDS] += ended >= 0 ? ended :
	    sample->ended;
	own->second = second;
	own->ended = sample->ended;
	if (ended != 0 || sample->is_routing)
		own->routed_ns = sample->now_ns;
	if (sample->has_plan)
		own->plan_ns = sample->now_ns;
}

static bool
match_routed(struct own_tasks *own)
{
	double *count;

	for (int i = 1; i <= OWN_TASKS_SECONDS; i++) {
		count = &own->unmatched[(own->second + i) % OWN_TASKS_SECONDS];
		if (*count >= 1) {
			(*count)--;
			return true;
		}
	}
	return false;
}

static bool
is_matched(const struct own_tasks *own, const struct own_task *task)
{
	for (size_t i = 0; i < OWN_TASKS_ROUTED_MAX; i++)
		if (own->matched_ns[i] == task->ended_ns)
			return true;
	return false;
}

static bool
match_once(struct own_tasks *own, const struct own_task *task)
{
	if (is_matched(own, task) || !match_routed(own))
		return false;
	own->matched_ns[own->matched_count++ % OWN_TASKS_ROUTED_MAX] =
	    task->ended_ns;
	return true;
}

/* Check whether a task resembles a particular request of drover's. */
static bool
match_exactly(struct own_tasks *own, const struct own_tasks_sample *sample,
    const struct request_report *record)
{
	const struct own_task *task = sample->routed;

	for (size_t i = 0; i < sample->routed_count; i++, task++)
		if (task->tokens == record->output_tokens &&
		    llabs(task->ended_ns - record->ended_ns) < REPORT_NS &&
		    match_once(own, task))
			return true;
	if (sample->canary_ns == own->matched_canary_ns ||
	    record->output_tokens > CANARY_TOKENS ||
	    llabs(sample->canary_ns - record->ended_ns) >= REPORT_NS)
		return false;
	own->matched_canary_ns = sample->canary_ns;
	return true;
}

/*
 * Each input of an embedding is a task, and a cancelled task can end long after
 * its request.  Such tasks count only while the router is idle.
 */
static bool
may_be_own(struct own_tasks *own, const struct request_report *record)
{
	int64_t start_ns = record->ended_ns -
	    (int64_t)(fmax(record->duration_ms, 0) * NS_PER_MS);

	return match_routed(own) || own->plan_ns >= record->ended_ns ||
	    ((record->result == REPORT_STOPPED ||
	    !(record->output_tokens > 0)) &&
	    own->routed_ns >= start_ns - REPORT_NS);
}

/* A routed completion without a task of its length had several prompts. */
static bool
may_be_in_batch(const struct own_tasks *own,
    const struct own_tasks_sample *sample, const struct request_report *record)
{
	const struct own_task *task = sample->routed;

	for (size_t i = 0; i < sample->routed_count; i++, task++)
		if (task->batch_ns != 0 && !is_matched(own, task) &&
		    record->started_ns >= task->batch_ns - NS_PER_S &&
		    record->ended_ns <= task->ended_ns + NS_PER_S)
			return true;
	return false;
}

size_t
own_tasks_remove(struct own_tasks *own, const struct own_tasks_sample *sample,
    struct log_entry *entries, size_t *count)
{
	const struct request_report *record;
	size_t left = 0, direct = 0;
	bool is_due = true;

	add_sample(own, sample);
	for (size_t i = 0; i < *count; i++)
		if (!match_exactly(own, sample, &entries[i].record))
			entries[left++] = entries[i];
	*count = 0;
	for (size_t i = 0; i < left; i++) {
		record = &entries[i].record;
		is_due &= llabs(sample->now_ns - record->ended_ns) >=
		    REPORT_NS && (sample->batch_ns == 0 ||
		    record->started_ns < sample->batch_ns - NS_PER_S ||
		    left >= OWN_TASKS_ROUTED_MAX);
		if (is_due && (may_be_own(own, record) ||
		    may_be_in_batch(own, sample, record)))
			continue;
		entries[(*count)++] = entries[i];
		direct += is_due;
	}
	return direct;
}
