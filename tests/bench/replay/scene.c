#include "tests/bench/replay/scene.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"

#define ZIPF	1.5

static const struct engine_spec standard = {
	.step_ms = 20, .stream_ms = 0.5, .prompt_token_ms = 0.1,
	.load_ms = 5000, .chunk_tokens = 2048, .slots = 16,
	.cache_blocks = 2000000 / TRACE_BLOCK_TOKENS
};

const struct scene scenes[] = {
	{ "equal", { 1, 1, 1, 1 }, 1, 1, false, false },
	{ "ollama", { 1, 1, 1, 1 }, 1, 1, true, false },
	{ "unequal", { 2, 1, 1, 0.5 }, 1, 1, false, false },
	{ "swapping", { 1, 1, 1, 1 }, 10, 2, true, false },
	{ "failing", { 1, 1, 1, 1 }, 1, 1, false, true },
	{ .name = NULL }
};

const struct scene *
scene_find(const char *name)
{
	const struct scene *scene;

	for (scene = scenes; scene->name != NULL; scene++)
		if (strcmp(scene->name, name) == 0)
			return scene;
	return NULL;
}

static unsigned int
model_of(const struct scene *scene, uint32_t session)
{
	double sum = 0, left;
	unsigned int i;

	for (i = 1; i <= scene->models; i++)
		sum += pow(i, -ZIPF);
	left = sum * (double)(hash_mix(session + 1) >> 11) / 0x1p53;
	for (i = 1; i < scene->models && (left -= pow(i, -ZIPF)) > 0;)
		i++;
	return i - 1;
}

/* Models that share a server are smaller, so a step of all takes as long. */
static struct engine_spec
spec_of(const struct scene *scene, double speed, double compression)
{
	struct engine_spec spec = standard;

	spec.places = scene->places;
	spec.slots /= scene->places;
	spec.step_ms /= speed * scene->places;
	spec.stream_ms /= speed;
	spec.prompt_token_ms /= speed * compression;
	spec.load_ms /= compression;
	/*
	 * Steps are not compressed.  With the same chunks, they would dominate
	 * the time for a prompt, and with proportional ones, a step would
	 * outlast many responses.
	 */
	spec.chunk_tokens = (unsigned int)(spec.chunk_tokens *
	    sqrt(compression));
	return spec;
}

static void
count_response(struct engine_job *job, double now_ms)
{
	size_t *finished = job->context;

	(void)now_ms;
	*finished += job->made == job->tokens;
}

/*
 * Return how long one such server, with the cache of all servers, needs for the
 * requests if its slots are always busy.
 */
static double
replay_work_ms(const struct replay *replay, struct engine_spec spec)
{
	struct engine_job *jobs = checked(calloc(replay->count, sizeof(*jobs)));
	struct engine engine;
	double now_ms = 0;
	size_t next = 0, finished = 0;

	spec.cache_blocks *= SCENE_SERVERS;
	engine_init(&engine, &spec, replay->trace, count_response);
	engine_preload(&engine, 0);
	while (finished < replay->count) {
		for (; next < replay->count && next <= finished + spec.slots;
		    next++) {
			jobs[next].request = replay->arrivals[next].request;
			jobs[next].tokens = replay->arrivals[next].tokens;
			jobs[next].context = &finished;
			engine_submit(&engine, &jobs[next], now_ms);
		}
		now_ms = engine_due_ms(&engine);
		engine_run(&engine, now_ms);
	}
	engine_free(&engine);
	free(jobs);
	return now_ms;
}

void
replay_init(struct replay *replay, const struct scene *scene,
    const struct trace *trace, size_t first, size_t count, double load,
    double compression)
{
	const struct trace_request *requests = trace->requests + first;
	double span_ms = requests[count - 1].at_ms - requests[0].at_ms;
	double prompts = 0, speed = 0, work_ms;
	struct arrival *arrival;
	size_t i;

	*replay = (struct replay){
		.scene = scene, .trace = trace, .count = count,
		.arrivals = checked(calloc(count, sizeof(*replay->arrivals)))
	};
	for (i = 0; i < SCENE_SERVERS; i++) {
		replay->specs[i] = spec_of(scene, scene->speeds[i],
		    compression);
		speed += scene->speeds[i];
	}
	for (i = 0; i < count; i++) {
		arrival = &replay->arrivals[i];
		*arrival = (struct arrival){
			.request = &requests[i],
			.model = model_of(scene, requests[i].session),
			.tokens = (uint32_t)ceil(requests[i].output_tokens /
			    compression),
			.first_ms = INFINITY, .last_ms = INFINITY
		};
		prompts += requests[i].prompt_tokens;
	}
	work_ms = replay_work_ms(replay, spec_of(&scenes[0], 1, compression));
	for (i = 0; i < count; i++)
		replay->arrivals[i].at_ms = work_ms / (speed * load) *
		    (span_ms > 0 ? (requests[i].at_ms - requests[0].at_ms) /
		    span_ms : (double)i / (double)count);
	replay->first_target_ms = (1000 + 4 * standard.prompt_token_ms *
	    prompts / (double)count) / compression;
	replay->fails_ms = scene->fails ? replay->arrivals[count / 2].at_ms :
	    (double)INFINITY;
}

void
replay_free(struct replay *replay)
{
	free(replay->arrivals);
}

void
replay_engine(const struct replay *replay, unsigned int server,
    struct engine *engine, engine_token *on_token)
{
	unsigned int place;

	engine_init(engine, &replay->specs[server], replay->trace, on_token);
	for (place = 0; place < replay->scene->places; place++)
		engine_preload(engine, (server + place * SCENE_SERVERS) %
		    replay->scene->models);
}

static int
compare_times(const void *left, const void *right)
{
	const double *one = left, *other = right;

	return (*one > *other) - (*one < *other);
}

struct score
replay_score(const struct replay *replay)
{
	double *waits = checked(calloc(replay->count, sizeof(*waits)));
	double prompts = 0;
	const struct arrival *arrival;
	struct score score = { 0 };
	size_t i;

	for (i = 0; i < replay->count; i++) {
		arrival = &replay->arrivals[i];
		waits[i] = SCENE_PATIENCE_MS;
		if (!isfinite(arrival->last_ms))
			continue;
		waits[i] = arrival->first_ms - arrival->at_ms;
		score.served++;
		score.goodput += waits[i] <= replay->first_target_ms &&
		    arrival->last_ms - arrival->first_ms <=
		    SCENE_TOKEN_TARGET_MS * (arrival->tokens - 1);
		score.hit_rate += arrival->cached_tokens;
		prompts += arrival->request->prompt_tokens;
	}
	qsort(waits, replay->count, sizeof(*waits), compare_times);
	score.p50_ms = waits[replay->count / 2];
	score.p99_ms = waits[replay->count * 99 / 100];
	score.served_p99_ms = waits[(size_t)score.served * 99 / 100];
	score.goodput /= (double)replay->count;
	score.served /= (double)replay->count;
	score.hit_rate /= fmax(prompts, 1);
	free(waits);
	return score;
}
