#include "schedule/delay.h"

#include "lib/util.h"

#define SLOW_MS		500	/* a shorter delay is not explained */
#define SLOW_FACTOR	1.5f	/* speeds vary by less than this */
#define MAIN_SHARE	0.2f	/* of the delay, for the main cause */
#define LONG_PROMPT	128	/* tokens */
#define SAMPLE_TOKENS	8	/* fewer tokens do not show a speed */

static const enum { TIMED, HARMFUL, SUSPECT } evidence[DELAY_CAUSES] = {
#define CAUSE(context, NAME, value, word, kind, ...)	[value] = kind,
	DROVER_DELAY_CAUSES(CAUSE, 0)
#undef CAUSE
};

/* The parts of the last attempt, in ms. */
struct phases {
	float	load, prompt, queue, other, generation;
	bool	measured;	/* the start of generation is no estimate */
};

static struct phases
split_attempt(const struct delay_facts *facts, float usual_prompt, float usual)
{
	const struct delay_report *report = &facts->report;
	float work = MAX(0, facts->backend_ms - facts->paused_ms), head = 0;
	bool is_long = facts->prompt_tokens >= LONG_PROMPT;
	struct phases parts = { .measured = facts->first_ms > 0 ||
	    report->generation_ms > 0 };

	if (parts.measured)
		head = facts->first_ms > 0 ? facts->first_ms :
		    work - report->generation_ms;
	else if (facts->complete && (usual > 0 ||
	    facts->tokens < SAMPLE_TOKENS))
		head = work - usual;
	head = MAX(0, MIN(work, MAX(head, facts->loading_ms)));
	parts.generation = work - head;
	if (report->load_ms > 0 || !facts->cold)
		parts.load = MIN(head, report->load_ms > 0 ? report->load_ms :
		    facts->loading_ms);
	else
		parts.load = MAX(0, head - (report->prompt_ms > 0 ?
		    report->prompt_ms : usual_prompt));
	head -= parts.load;
	parts.prompt = MIN(head, report->prompt_ms > 0 ? report->prompt_ms :
	    !is_long ? 0 : facts->ahead > 0 ? usual_prompt : head);
	head -= parts.prompt;
	/* Without a time for a long prompt, it looks like a wait for others. */
	if (facts->ahead > 0 && parts.measured && (!is_long ||
	    parts.prompt > 0))
		parts.queue = head;
	parts.other = head - parts.queue + (is_long ? 0 : parts.prompt);
	parts.prompt *= is_long;
	return parts;
}

/* Follow a faster speed quickly, and a slower one only if it persists. */
static void
learn_baseline(struct delay_baseline *baseline, const struct delay_facts *facts,
    const struct phases *parts)
{
	float ms, *mean = &baseline->prompt_token_ms;

	if (baseline->token_ms > 0 && facts->conditions & ~baseline->conditions)
		return;
	if (facts->conditions != baseline->conditions)
		*baseline = (struct delay_baseline){ 0, 0, facts->conditions };
	/* Here the slower speed is the true one, as a prefix may be cached. */
	if (parts->prompt > 0 && facts->repeated < 0.5f) {
		ms = parts->prompt / (float)facts->prompt_tokens;
		*mean = MAX(ms, 0.8f * *mean + 0.2f * ms);
	}
	if (facts->tokens < SAMPLE_TOKENS || facts->paused_ms > 0 ||
	    (!parts->measured && (facts->cold ||
	    facts->prompt_tokens >= LONG_PROMPT)))
		return;
	mean = &baseline->token_ms;
	ms = (parts->measured ? parts->generation : facts->backend_ms) /
	    (float)facts->tokens;
	*mean = *mean == 0 ? ms : ms < *mean ? (*mean + ms) / 2 :
	    *mean + 0.05f * MIN(ms - *mean, *mean);
}

/*
 * Return the first condition that the baseline does not include, or UNKNOWN.
 * Concurrent requests slow each other down, which is no fault of a suspect.
 */
static enum drover_delay
find_condition(const struct delay_facts *facts, unsigned int usual, float slow)
{
	for (unsigned int i = 0; i < DELAY_CAUSES; i++)
		if ((facts->conditions & ~usual & 1u << i) != 0 &&
		    (evidence[i] == HARMFUL || slow - 1 > (float)facts->ahead))
			return (enum drover_delay)i;
	return DROVER_DELAY_UNKNOWN;
}

struct delay_verdict
delay_judge(const struct delay_facts *facts,
    const struct delay_baseline *baseline)
{
	struct delay_verdict verdict = { DROVER_DELAY_UNKNOWN,
	    .baseline = *baseline };
	float usual = facts->tokens < SAMPLE_TOKENS ? 0 :
	    baseline->token_ms * (float)facts->tokens;
	float usual_prompt = baseline->prompt_token_ms *
	    (float)facts->prompt_tokens, *ms = verdict.ms, delay, unknown;
	struct phases parts = split_attempt(facts, usual_prompt, usual);
	float running = parts.generation + parts.other, factor = usual == 0 ?
	    0 : (parts.measured ? parts.generation : running) / usual;
	enum drover_delay condition = find_condition(facts,
	    baseline->conditions, factor);

	if (facts->complete)
		learn_baseline(&verdict.baseline, facts, &parts);
	verdict.backend_wait_ms = parts.queue;
	ms[DROVER_DELAY_QUEUE] = facts->wait_ms + parts.queue;
	ms[DROVER_DELAY_RETRY] = facts->retry_ms;
	ms[DROVER_DELAY_CLIENT] = facts->upload_ms + facts->paused_ms;
	ms[DROVER_DELAY_LOAD] = parts.load;
	if (factor > SLOW_FACTOR && condition != DROVER_DELAY_UNKNOWN) {
		/* The condition has slowed the prompt down as well. */
		ms[condition] = (running + parts.prompt) * (1 - 1 / factor);
		parts.prompt /= factor;
	}
	if (facts->report.cached > 0 ? facts->report.cached < facts->repeated *
	    (float)facts->prompt_tokens / 2 : facts->moved || facts->cold ||
	    (usual_prompt > 0 && parts.prompt > usual_prompt / 2))
		ms[DROVER_DELAY_CACHE] = parts.prompt * facts->repeated;
	ms[DROVER_DELAY_PROMPT] = parts.prompt - ms[DROVER_DELAY_CACHE];
	unknown = delay = facts->total_ms - (factor > SLOW_FACTOR ? usual :
	    usual > 0 ? parts.generation : 0);
	for (unsigned int i = DROVER_DELAY_UNKNOWN + 1; i < DELAY_CAUSES; i++) {
		unknown -= ms[i];
		if (ms[i] > ms[verdict.cause])
			verdict.cause = (enum drover_delay)i;
	}
	/* Without a baseline, generation does not outweigh a measured cause. */
	ms[DROVER_DELAY_UNKNOWN] = MAX(0, unknown -
	    (usual == 0 ? parts.generation : 0));
	if (ms[verdict.cause] > MAX(ms[DROVER_DELAY_UNKNOWN],
	    MAIN_SHARE * delay) && delay >= SLOW_MS)
		return verdict;
	/* If the speed without a harmful condition is unknown, assume harm. */
	condition = find_condition(facts, usual > 0 ? ~baseline->conditions : 0,
	    0);
	ms[DROVER_DELAY_UNKNOWN] = MAX(0, unknown);
	verdict.cause = delay < SLOW_MS ? DROVER_DELAY_NONE :
	    DROVER_DELAY_UNKNOWN;
	if (condition != DROVER_DELAY_UNKNOWN && factor <= SLOW_FACTOR &&
	    parts.generation >= MAX(SLOW_MS, parts.other)) {
		ms[DROVER_DELAY_UNKNOWN] = parts.other;
		ms[verdict.cause = condition] = parts.generation;
	}
	return verdict;
}
