#include <math.h>
#include <string.h>

#include "collect/backend_progress.h"

void
backend_progress_reset(struct backend_progress *progress)
{
	memset(progress, 0, sizeof(*progress));
	progress->tokens.high = NAN;
	progress->slot_tokens.high = NAN;
	progress->prompt.high = NAN;
	progress->requests.high = NAN;
	progress->predicted = NAN;
	progress->steps = NAN;
	progress->last_position = NAN;
	progress->last_batches = NAN;
	progress->last_answers = NAN;
}

/*
 * The counter can decrease when a request ends between two polls.  Count
 * nothing until it exceeds its previous maximum, so that the total stays
 * correct.
 */
double
progress_rate(struct progress_counter *counter, double value, uint64_t now_ns)
{
	double rate = NAN;

	if (isnan(value))
		return NAN;
	if (isnan(counter->high))
		counter->high = value;
	else if (now_ns > counter->since_ns)
		rate = fmax(value - counter->high, 0) * 1e9 /
		    (double)(now_ns - counter->since_ns);
	counter->grown += fmax(value - counter->high, 0);
	counter->high = fmax(counter->high, value);
	counter->since_ns = now_ns;
	return rate;
}

static double
decoded_now(const struct llama_slots *slots)
{
	double sum = 0;
	size_t i;

	for (i = 0; slots != NULL && i < slots->count; i++)
		if (slots->slot[i].busy && !isnan(slots->slot[i].decoded))
			sum += slots->slot[i].decoded;
	return sum;
}

static void
follow_slot(struct backend_progress *progress,
    const struct llama_slot *before, const struct llama_slot *now)
{
	bool same = before->task == now->task;
	double start = same && !isnan(before->decoded) ? before->decoded : 0;

	if (!isnan(now->decoded) && now->task >= 0)
		progress->followed += fmax(now->decoded - start, 0);
	/*
	 * A task has ended if its slot is idle or has another task.  Also
	 * count a task that started and ended between two polls.
	 */
	progress->finished += before->busy && !(same && now->busy);
	progress->finished += !same && now->task >= 0 && !now->busy;
}

static void
follow_slots(struct backend_progress *progress, const struct llama_slots *slots)
{
	const struct llama_slots *before = &progress->slots;
	size_t i;

	if (progress->slots_known && before->count == slots->count)
		for (i = 0; i < slots->count; i++)
			if (before->slot[i].id == slots->slot[i].id)
				follow_slot(progress, &before->slot[i],
				    &slots->slot[i]);
	progress->slots = *slots;
	progress->slots_known = true;
}

/* Return true if /slots was skipped because no request is running. */
static bool
all_idle(const struct server_metrics *metrics, const struct llama_slots *slots)
{
	return slots == NULL && metrics != NULL &&
	    metrics->requests_processing == 0;
}

static void
follow_idle(struct backend_progress *progress)
{
	size_t i;

	for (i = 0; i < progress->slots.count; i++) {
		progress->finished += progress->slots.slot[i].busy;
		progress->slots.slot[i].busy = false;
	}
}

/* Return the number of tokens generated since the server started, or NaN. */
static double
tokens_total(const struct backend_progress *progress,
    const struct server_metrics *metrics, const struct llama_slots *slots)
{
	if (metrics == NULL)
		return NAN;
	/* If this poll lacks the slots, the total would be incomplete. */
	if (slots == NULL && progress->slots_known && !all_idle(metrics, slots))
		return NAN;
	return metrics->tokens_predicted_total + decoded_now(slots);
}

static void
step_slots(struct backend_progress *progress, uint64_t now_ns,
    const struct server_metrics *metrics, const struct llama_slots *slots,
    struct backend_rates *rates)
{
	bool known;

	if (slots != NULL)
		follow_slots(progress, slots);
	else if (all_idle(metrics, slots))
		follow_idle(progress);
	known = slots != NULL ||
	    (progress->slots_known && all_idle(metrics, slots));
	rates->tokens_per_s = progress_rate(&progress->slot_tokens,
	    known ? progress->followed : NAN, now_ns);
	rates->requests_per_s = progress_rate(&progress->requests,
	    known ? progress->finished : NAN, now_ns);
}

void
backend_progress_step(struct backend_progress *progress, uint64_t now_ns,
    const struct server_metrics *metrics, const struct llama_slots *slots,
    struct backend_rates *rates)
{
	double rate;

	/* The server has restarted, so discard the history. */
	if (metrics != NULL &&
	    metrics->tokens_predicted_total < progress->predicted)
		backend_progress_reset(progress);
	if (metrics != NULL && !isnan(metrics->tokens_predicted_total))
		progress->predicted = metrics->tokens_predicted_total;
	step_slots(progress, now_ns, metrics, slots, rates);
	rate = progress_rate(&progress->tokens,
	    tokens_total(progress, metrics, slots), now_ns);
	if (!isnan(progress->predicted))
		rates->tokens_per_s = rate;
	rates->tokens_total = progress->tokens.high;
	rates->prompt_per_s = progress_rate(&progress->prompt,
	    metrics != NULL ? metrics->prompt_tokens_total : NAN, now_ns);
}

/* Remember value, and return true if it differs from the one seen before. */
static bool
has_changed(double *last, double value)
{
	bool changed = !isnan(*last) && !isnan(value) && *last != value;

	if (!isnan(value))
		*last = value;
	return changed;
}

static double
slots_position(const struct llama_slots *slots)
{
	double sum = 0;
	size_t i;

	/* fmax() maps NaN to 0. */
	for (i = 0; i < slots->count; i++)
		sum += fmax(slots->slot[i].processed, 0) +
		    fmax(slots->slot[i].decoded, 0) +
		    (double)slots->slot[i].task;
	return sum;
}

/*
 * Older builds respond only between two batches, so a response shows that a
 * batch has ended.  Newer builds also respond during a batch that never ends,
 * but they report the position in the prompt and the number of batches.
 */
static bool
responds_between_batches(const struct server_metrics *metrics,
    const struct llama_slots *slots)
{
	size_t i;

	if (slots == NULL)
		return isnan(metrics->steps);
	for (i = 0; i < slots->count; i++)
		if (slots->slot[i].busy && isnan(slots->slot[i].processed))
			return true;
	return false;
}

/*
 * Each source is compared only with its own last value.  Otherwise a poll that
 * lacks one of them would look like progress.
 */
double
backend_progress_count_steps(struct backend_progress *progress,
    const struct server_metrics *metrics, const struct llama_slots *slots,
    double answers)
{
	bool moved;

	if (metrics == NULL && slots == NULL)
		return progress->steps;
	moved = has_changed(&progress->last_answers, answers) &&
	    responds_between_batches(metrics, slots);
	if (slots != NULL)
		moved |= has_changed(&progress->last_position,
		    slots_position(slots));
	if (metrics != NULL)
		moved |= has_changed(&progress->last_batches, metrics->steps);
	progress->steps = fmax(progress->steps, 0) + moved;
	return progress->steps;
}
