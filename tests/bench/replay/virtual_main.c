/*
 * bench-replay-virtual TRACE [COMPRESSION]: replay every window of 2,000
 * requests in every scene, in virtual time.  It prints drover's mean results
 * as ratios to the best simulated peer of each window.
 *
 * With --smoke, it uses a generated trace, and fails if the scheduler falls
 * behind the peers.
 */
#include <err.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "tests/bench/replay/virtual.h"

#define WINDOW		2000
#define REQUESTS_MAX	100000
#define CHATS		200	/* that are active in the generated trace */
#define CHAT_BLOCKS	64

static void
generate_trace(struct trace *trace)
{
	struct { uint32_t first, count; } chats[CHATS] = { { 0, 0 } }, *chat;
	struct trace_request *request;
	uint64_t seed = 1;
	uint32_t i;
	double at_ms = 0;

	*trace = (struct trace){ .count = WINDOW, .block_count = 1,
	    .requests = calloc(WINDOW, sizeof(*request)) };
	if (trace->requests == NULL)
		errx(EX_OSERR, "out of memory");
	for (request = trace->requests; request < trace->requests + WINDOW;
	    request++) {
		chat = &chats[random_draw(&seed) % CHATS];
		if (chat->count == 0 || chat->count > CHAT_BLOCKS / 2 ||
		    random_draw(&seed) % 3 == 0) {
			chat->first = (uint32_t)trace->block_count;
			chat->count = (uint32_t)(random_draw(&seed) % 24);
			trace->block_count += CHAT_BLOCKS;
		}
		chat->count += 2;
		at_ms -= log((double)(random_draw(&seed) % 1000 + 1) / 1001);
		*request = (struct trace_request){
			.at_ms = at_ms, .session = chat->first + 1,
			.prompt_tokens = chat->count * TRACE_BLOCK_TOKENS,
			.output_tokens = 50 + random_draw(&seed) % 500,
			.block_count = chat->count,
			.blocks = calloc(chat->count, sizeof(*request->blocks))
		};
		if (request->blocks == NULL)
			errx(EX_OSERR, "out of memory");
		/* All conversations share their first block. */
		for (i = 1; i < chat->count; i++)
			request->blocks[i] = chat->first + i;
	}
}

/* Combine the best value of each figure, whichever peer has it. */
static struct score
run_peers(struct replay *replay)
{
	static const unsigned int limits[] = { 0, 0, 8, 12, 16, 24, 32 };
	struct score one, best = { .served_p99_ms = INFINITY };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(limits); i++) {
		one = virtual_run(replay, NULL, i == 0 ? VIRTUAL_LEAST_CONN :
		    i == 1 ? VIRTUAL_HASH : VIRTUAL_MAXCONN, limits[i]);
		best.goodput = fmax(best.goodput, one.goodput);
		best.served = fmax(best.served, one.served);
		best.served_p99_ms = fmin(best.served_p99_ms,
		    one.served_p99_ms);
		best.hit_rate = fmax(best.hit_rate, one.hit_rate);
	}
	return best;
}

static void
add_score(struct score *mean, struct score one, size_t count)
{
	mean->goodput += one.goodput / (double)count;
	mean->served += one.served / (double)count;
	mean->served_p99_ms += one.served_p99_ms / (double)count;
	mean->hit_rate += one.hit_rate / (double)count;
}

static void
print_figure(const struct scene *scene, double load, const char *name,
    const char *unit, double value, double peer)
{
	printf("{\"name\": \"%s at %.0f%%: %s\", \"value\": %.3f, \"unit\": "
	    "\"%s\", \"peer\": \"best simulated proxy\", \"ratio\": %.2f}\n",
	    scene->name, 100 * load, name, value, unit,
	    peer > 0 ? value / peer : 1);
}

/* Returns the ratio of the goodputs. */
static double
compare(const struct trace *trace, const struct request_fields *fields,
    const struct scene *scene, double load, double compression)
{
	struct score ours = { 0 }, best = { 0 };
	struct replay replay;
	size_t i, count = MIN(WINDOW, trace->count);
	size_t windows = trace->count / count;

	for (i = 0; i < windows; i++) {
		replay_init(&replay, scene, trace, i * count, count, load,
		    compression);
		add_score(&ours, virtual_run(&replay, fields, VIRTUAL_DROVER,
		    0), windows);
		add_score(&best, run_peers(&replay), windows);
		replay_free(&replay);
	}
	print_figure(scene, load, "goodput", "share", ours.goodput,
	    best.goodput);
	print_figure(scene, load, "served", "share", ours.served, best.served);
	print_figure(scene, load, "p99 first token if served", "ms",
	    ours.served_p99_ms, best.served_p99_ms);
	print_figure(scene, load, "cache hits", "share", ours.hit_rate,
	    best.hit_rate);
	return ours.goodput / best.goodput;
}

int
main(int argc, char **argv)
{
	double compression = argc == 3 ? strtod(argv[2], NULL) : 1, ratio;
	bool smoke = argc == 2 && strcmp(argv[1], "--smoke") == 0;
	const struct scene *scene;
	struct request_fields *fields;
	struct trace trace;
	int status = 0;

	if (argc < 2 || argc > 3 || !(compression >= 1 && compression <= 100))
		errx(EX_USAGE, "usage: bench-replay-virtual TRACE "
		    "[COMPRESSION from 1 to 100]");
	if (smoke)
		generate_trace(&trace);
	else
		trace_read(&trace, argv[1], REQUESTS_MAX);
	fields = virtual_parse(&trace);
	for (scene = scenes; scene->name != NULL; scene++) {
		ratio = fmin(compare(&trace, fields, scene, 0.7, compression),
		    compare(&trace, fields, scene, 1.1, compression));
		if (!smoke || ratio >= 0.95)
			continue;
		warnx("%s: the goodput is only %.2f of the best peer's",
		    scene->name, ratio);
		status = 1;
	}
	free(fields);
	trace_free(&trace);
	return status;
}
