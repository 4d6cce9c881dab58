#include "protocol/token_charge.h"

#include <errno.h>
#include <stdlib.h>

#include "lib/util.h"

/* Far above any real count, and low enough for sums not to overflow. */
#define COUNT_MAX		(UINT32_C(1) << 29)
#define CHOICES_MAX		128
/* With more estimated tokens per event, an event is not a single token. */
#define EVENT_TOKENS_MAX	4
/* A chat template adds role markers, and often a default system prompt. */
#define TEMPLATE_TOKENS		32

enum member {
	PROMPT,
	INPUT,
	CHOICES,
	COMPLETIONS,
	/* The rest limit the output. */
	MAX_TOKENS,
	MAX_COMPLETION_TOKENS,
	MAX_OUTPUT_TOKENS,
	PREDICT,
	OPTIONS,
	MEMBERS
};

static const char *const member_names[MEMBERS] = {
	[PROMPT] = "prompt",
	[INPUT] = "input",
	[CHOICES] = "n",
	[COMPLETIONS] = "n_cmpl",
	[MAX_TOKENS] = "max_tokens",
	[MAX_COMPLETION_TOKENS] = "max_completion_tokens",
	[MAX_OUTPUT_TOKENS] = "max_output_tokens",
	[PREDICT] = "n_predict",
	[OPTIONS] = "options",
};

static uint32_t
bounded(uint64_t count)
{
	return (uint32_t)MIN(count, COUNT_MAX);
}

/* Return 0 if absent, and COUNT_MAX for a value that sets no bound. */
static uint32_t
read_count(struct json_part value)
{
	double number;

	if (json_part_none(value))
		return 0;
	number = strtod(value.at, NULL);
	return number >= 1 && number < COUNT_MAX ? (uint32_t)number : COUNT_MAX;
}

/* Servers differ in which member they obey, so use the largest. */
static uint32_t
largest_count(const struct json_part *first, const struct json_part *last)
{
	uint32_t largest = 0, count;

	for (; first <= last; first++) {
		count = first->at != NULL ? read_count(*first) : 0;
		largest = MAX(largest, count);
	}
	return largest;
}

/* Count the token IDs in a list of prompts, or in a list of such lists. */
static uint64_t
count_ids(struct json_part list, bool nested)
{
	struct json_part element;
	uint64_t count = 0;

	JSON_EACH(element, list) {
		if (json_part_starts(element, '{'))
			break;
		if (json_part_starts(element, '[') && !nested)
			count += count_ids(element, true);
		else
			count += !json_part_starts(element, '"');
	}
	return count;
}

struct token_demand
token_charge_demand(const struct request_fields *fields)
{
	struct json_part values[MEMBERS], element;
	struct token_demand demand = { 0 };
	int error = json_index_members(&fields->index, member_names, values,
	    MEMBERS);

	if (values[OPTIONS].at != NULL)
		values[OPTIONS] = json_part_get(values[OPTIONS], "num_predict");
	demand.limit = largest_count(&values[MAX_TOKENS], &values[OPTIONS]);
	if (demand.limit == COUNT_MAX)
		demand.limit = 0;
	demand.choices = largest_count(&values[CHOICES], &values[COMPLETIONS]);
	/* The server may obey the other one of two duplicate members. */
	if (error == -EEXIST)
		demand = (struct token_demand){ .choices = 2 };
	if (demand.choices == 0 || demand.choices == COUNT_MAX)
		demand.choices = 1;
	demand.choices = MIN(demand.choices, CHOICES_MAX);
	if (fields->several)
		JSON_EACH(element, values[PROMPT])
			demand.prompts++;
	demand.prompts = MAX(demand.prompts, 1);
	/* Code and most languages need a third more tokens than English. */
	demand.prompt = bounded(fields->prompt_tokens * UINT64_C(4) / 3 +
	    count_ids(values[PROMPT], false) + count_ids(values[INPUT], false) +
	    (fields->chat != 0 ? TEMPLATE_TOKENS : 0));
	return demand;
}

static uint32_t
estimate_output(const struct token_demand *demand,
    const struct token_evidence *evidence, uint32_t results)
{
	uint64_t tokens = (evidence->meter->quarters + 3) / 4;

	/* Local servers normally send one event for each token. */
	if (!evidence->hosted &&
	    tokens <= (uint64_t)evidence->events * EVENT_TOKENS_MAX)
		tokens = 0;
	tokens = MAX(tokens, (uint64_t)evidence->unseen * results);
	if (demand->limit > 0)
		tokens = MIN(tokens, (uint64_t)demand->limit * results);
	return bounded(MAX(tokens, evidence->events));
}

struct token_charge
token_charge_compute(const struct token_demand *demand,
    const struct token_evidence *evidence)
{
	const struct token_meter *meter = evidence->meter;
	const struct tokens reported = token_meter_reported(meter);
	uint32_t results = bounded((uint64_t)demand->prompts * demand->choices);
	uint32_t estimate = estimate_output(demand, evidence, results);
	struct token_charge charge = { bounded(reported.prompt),
		bounded(reported.generated), 0 };
	/* llama-server's counts cover only one prompt and one choice. */
	bool partial = results > 1 && meter->timings > 0;
	/*
	 * A client may leave between the counts and the end of the stream.
	 * Anthropic's streams start with a count of 1.
	 */
	bool counted = evidence->complete ? charge.output > 0 ||
	    (charge.prompt > 0 && evidence->events == 0) :
	    charge.output > 1 && charge.output >= evidence->events;

	if (partial && meter->timings == results && evidence->complete)
		return (struct token_charge){
			bounded(meter->prompt_sum / demand->choices),
			bounded(meter->generated_sum), 0 };
	if (charge.prompt == 0 || (partial && demand->prompts > 1)) {
		charge.prompt = MAX(charge.prompt, demand->prompt);
		charge.estimated += charge.prompt;
	}
	if (partial && evidence->events == 0)
		charge.output = bounded((uint64_t)charge.output * results);
	if (partial || !counted) {
		charge.output = MAX(charge.output, estimate);
		charge.estimated += charge.output;
	}
	return charge;
}
