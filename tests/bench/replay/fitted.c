#include "tests/bench/replay/fitted.h"

#include <err.h>
#include <stdlib.h>
#include <sysexits.h>

/* The first-token target follows scene.h at a compression of 10. */
#define TARGET_BASE_MS	100
#define TARGET_PROMPTS	4

struct engine_spec
fitted_spec(const double costs[FITTED_COSTS])
{
	return (struct engine_spec){
		.step_ms = costs[FITTED_STEP],
		.stream_ms = costs[FITTED_STREAM],
		.prompt_token_ms = costs[FITTED_PROMPT] / FITTED_SCALE,
		.chunk_tokens = FITTED_BATCH * FITTED_SCALE,
		.slots = FITTED_SLOTS, .places = 1,
		.cache_blocks = UINT32_MAX / SCENE_SERVERS
	};
}

static struct engine_spec
read_spec(const char *text)
{
	double costs[FITTED_COSTS];
	const char *at = text;
	char *end;
	size_t i;

	for (i = 0; i < FITTED_COSTS; i++, at = end + 1) {
		costs[i] = strtod(at, &end);
		if (end == at || !(costs[i] >= 0 && costs[i] < 1e6) ||
		    *end != (i + 1 < FITTED_COSTS ? ',' : '\0'))
			errx(EX_USAGE, "invalid server \"%s\": expected "
			    "STEP,STREAM,PROMPT in milliseconds", text);
	}
	return fitted_spec(costs);
}

void
fitted_apply(struct replay *replay, const char *text, double load)
{
	struct engine_spec spec = read_spec(text);
	double prompts = 0, stretch = replay_work_ms(replay, spec) /
	    (FITTED_SERVERS * load * replay->arrivals[replay->count - 1].at_ms);
	size_t i;

	if (replay->scene != scenes)
		errx(EX_USAGE, "fitted servers support only the scene %s",
		    scenes->name);
	for (i = 0; i < FITTED_SERVERS; i++)
		replay->specs[i] = spec;
	for (i = 0; i < replay->count; i++) {
		replay->arrivals[i].at_ms *= stretch;
		prompts += replay->arrivals[i].request->prompt_tokens;
	}
	replay->first_target_ms = TARGET_BASE_MS + TARGET_PROMPTS *
	    spec.prompt_token_ms * prompts / (double)replay->count;
}
