#include "protocol/prompt_size.h"

#include <string.h>

#include "lib/util.h"
#include "protocol/token_charge.h"
#include "protocol/token_estimate.h"

/* Larger prompts are judged by their length, to spare the event loop. */
#define SCAN_BYTES_MAX	((size_t)1 << 20)

static bool
is_scannable(const struct request_fields *fields)
{
	static const char audio[] = "\"input_audio\"";
	const struct json_part body = fields->index.json;

	return !fields->has_images && body.length <= SCAN_BYTES_MAX &&
	    memmem(body.at, body.length, audio, sizeof(audio) - 1) == NULL;
}

struct ticket_size
prompt_size_measure(const struct request_fields *fields)
{
	static const char *const names[] = { "system", "instructions", "tools",
		"messages", "input", "prompt", "suffix", "input_prefix",
		"input_suffix", "input_extra" };
	const struct token_demand demand = token_charge_demand(fields);
	struct ticket_size size = {
		.estimate = demand.prompt, .bytes = demand.prompt,
		.limit = demand.limit,
		.results = (uint32_t)MIN((uint64_t)demand.prompts *
		    demand.choices, UINT16_MAX)
	};
	struct json_part values[ARRAY_SIZE(names)];
	uint64_t tokens = 0, bytes = 0;

	if (!is_scannable(fields) || json_index_members(&fields->index, names,
	    values, ARRAY_SIZE(names)) != 0)
		return size;
	/* The JSON syntax counts too, since a template adds about as much. */
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		if (json_part_none(values[i]))
			continue;
		tokens += token_estimate_text(values[i]);
		bytes += json_text_bytes(values[i]);
	}
	size.bytes = (uint32_t)bytes;
	size.estimate = (uint32_t)MIN(tokens, bytes);
	return size;
}
