/*
 * bench-replay-cpu [--smoke]: simulate single requests to servers that gain
 * little from batching.  The first workloads are those of tests/bench/routers.
 * Every run starts with a scheduler that has learned nothing, while the peer
 * knows the speeds and has the best of several connection limits.
 *
 * With --smoke, it uses fewer seeds, and fails if the scheduler falls behind.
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

/* The runs of a workload are repeated until they have this many requests. */
#define REQUESTS	6000
#define SMOKE_REQUESTS	1500
#define SMOKE_RATIO	0.95
#define MAXCONN_MAX	4

/* This is fitted to the llama-servers of tests/bench/routers. */
static const struct engine_spec one_thread = {
	.step_ms = 26, .stream_ms = 24, .prompt_token_ms = 10.2, .load_ms = 1200
};
/* The same servers on a machine whose memory is slower. */
static const struct engine_spec slow_memory = {
	.step_ms = 70, .stream_ms = 15, .prompt_token_ms = 12, .load_ms = 1800
};
/* These speeds are assumed.  Batching gains more here. */
static const struct engine_spec many_threads = {
	.step_ms = 60, .stream_ms = 8, .prompt_token_ms = 6, .load_ms = 4000
};

static const struct workload {
	struct scene	 scene;
	const struct engine_spec *server;
	unsigned int	 slots, requests;
	double		 seconds;
	double		 prompt, output;	/* median tokens */
	double		 target_ms;		/* for the complete response */
	double		 peer_queue_ms;
} workloads[] = {
	{ { "unequal", { 1.5, 0.5 }, 1, 1, false, false },
	    &one_thread, 4, 28, 20, 64, 8, 3300, 0 },
	{ { "failing", { 1, 1 }, 1, 1, false, true },
	    &one_thread, 4, 16, 18, 36, 12, 3000, 0 },
	{ { "overload", { 1, 1 }, 1, 1, false, false },
	    &one_thread, 2, 100, 28, 39, 4, 2000, 500 },
	{ { "swapping", { 1, 1 }, 3, 1, true, false },
	    &one_thread, 2, 24, 22, 28, 8, 4000, 0 },
	{ { "unequal, slow memory", { 1.5, 0.5 }, 1, 1, false, false },
	    &slow_memory, 4, 28, 25, 70, 8, 4125, 0 },
	{ { "failing, slow memory", { 1, 1 }, 1, 1, false, true },
	    &slow_memory, 4, 16, 22.5, 42, 12, 3750, 0 },
	{ { "overload, slow memory", { 1, 1 }, 1, 1, false, false },
	    &slow_memory, 2, 100, 35, 42, 4, 2500, 625 },
	{ { "swapping, slow memory", { 1, 1 }, 3, 1, true, false },
	    &slow_memory, 2, 24, 27.5, 60, 8, 5000, 0 },
	{ { "four unequal servers", { 3, 1, 1, 0.3 }, 1, 1, false, false },
	    &one_thread, 4, 300, 200, 150, 20, 6000, 0 },
	{ { "long replies", { 1, 1, 1 }, 1, 1, false, false },
	    &one_thread, 4, 300, 400, 30, 80, 12000, 0 },
	{ { "unknown slots", { 1, 0.5 }, 1, 1, true, false },
	    &one_thread, 4, 300, 400, 100, 10, 5000, 0 },
	{ { "many threads", { 1, 1 }, 1, 1, false, false },
	    &many_threads, 8, 300, 600, 300, 40, 14000, 0 },
	{ { "many threads, short replies", { 2, 1 }, 1, 1, false, false },
	    &many_threads, 8, 300, 450, 500, 10, 8000, 0 },
	{ { "swapping, slow loads", { 1, 1 }, 3, 1, true, false },
	    &many_threads, 2, 24, 40, 28, 8, 8000, 0 },
};

struct summary {
	double	goodput, served;	/* shares of the requests */
	double	mean_ms, p99_ms;	/* of the served requests */
};

static double
draw_uniform(uint64_t *seed)
{
	return (double)(random_draw(seed) % 100000 + 1) / 100001;
}

/* Use the log-normal distribution of tests/bench/routers/scenes.py. */
static uint32_t
draw_length(uint64_t *seed, double median)
{
	double radius = sqrt(-2 * log(draw_uniform(seed)));
	double normal = radius * cos(2 * M_PI * draw_uniform(seed));

	return (uint32_t)fmax(2, round(median * exp2(0.7 * normal)));
}

/* The first model gets two thirds of the requests. */
static unsigned int
draw_model(uint64_t *seed, unsigned int models)
{
	if (models <= 1 || random_draw(seed) % 3 != 0)
		return 0;
	return 1 + (unsigned int)(random_draw(seed) % (models - 1));
}

static int
compare_doubles(const void *left, const void *right)
{
	const double *one = left, *other = right;

	return (*one > *other) - (*one < *other);
}

static void
draw_requests(const struct workload *load, struct replay *replay,
    struct request_fields *fields, uint64_t seed)
{
	struct trace_request *request = replay->trace->requests;
	double at_ms = 0;
	size_t i;

	for (i = 0; i < replay->count; i++, request++) {
		request->prompt_tokens = draw_length(&seed, load->prompt);
		fields[i].prompt_tokens = request->prompt_tokens;
		fields[i].prefix = fields[i].chat = random_draw(&seed);
		replay->arrivals[i].request = request;
		replay->arrivals[i].at_ms = at_ms;
		replay->arrivals[i].model = draw_model(&seed,
		    load->scene.models);
		replay->arrivals[i].tokens = draw_length(&seed, load->output);
		at_ms -= log(draw_uniform(&seed));
	}
	for (i = 0; i < replay->count; i++)
		replay->arrivals[i].at_ms *= 1000 * load->seconds / at_ms;
}

static void
set_servers(const struct workload *load, struct replay *replay)
{
	const double *speeds = load->scene.speeds;
	size_t i;

	for (i = 0; i < SCENE_SERVERS && speeds[i] > 0; i++)
		replay->specs[i] = (struct engine_spec){
			.step_ms = load->server->step_ms / speeds[i],
			.stream_ms = load->server->stream_ms / speeds[i],
			.prompt_token_ms =
			    load->server->prompt_token_ms / speeds[i],
			.load_ms = load->server->load_ms,
			.reports_speed = !load->scene.ollama,
			.chunk_tokens = 2048,
			.slots = load->slots,
			.places = load->scene.places
		};
	replay->fails_ms = INFINITY;
	if (load->scene.fails)
		replay->fails_ms = 1000 * load->seconds / 2;
}

static struct summary
summarize(double *latencies, size_t count, double target_ms)
{
	struct summary summary = { 0 };
	size_t served;

	qsort(latencies, count, sizeof(*latencies), compare_doubles);
	for (served = 0; served < count && isfinite(latencies[served]);
	    served++) {
		summary.goodput += latencies[served] <= target_ms;
		summary.mean_ms += latencies[served];
	}
	summary.goodput /= (double)count;
	summary.served = (double)served / (double)count;
	summary.mean_ms /= (double)served;
	summary.p99_ms = latencies[served * 99 / 100];
	return summary;
}

static struct summary
measure(const struct workload *load, enum virtual_proxy proxy,
    unsigned int maxconn, size_t total)
{
	size_t i, count = load->requests, done = 0;
	struct request_fields *fields = checked(calloc(count, sizeof(*fields)));
	double *latencies = checked(calloc(total + count, sizeof(*latencies)));
	struct trace trace = {
		.requests = checked(calloc(count, sizeof(*trace.requests)))
	};
	struct replay replay = {
		.scene = &load->scene, .trace = &trace, .count = count,
		.arrivals = checked(calloc(count, sizeof(*replay.arrivals))),
		.peer_queue_ms = load->peer_queue_ms
	};
	struct summary summary;

	set_servers(load, &replay);
	while (done < total) {
		draw_requests(load, &replay, fields, hash_mix(done + 1));
		(void)virtual_run(&replay, fields, proxy, maxconn);
		for (i = 0; i < count; i++)
			latencies[done++] = replay.arrivals[i].last_ms -
			    replay.arrivals[i].at_ms;
	}
	summary = summarize(latencies, done, load->target_ms);
	replay_free(&replay);
	free(trace.requests);
	free(latencies);
	free(fields);
	return summary;
}

static void
print_figure(const struct workload *load, const char *name, const char *unit,
    double value, double peer)
{
	printf("{\"name\": \"%s: %s\", \"value\": %.3f, \"unit\": \"%s\", "
	    "\"peer\": \"best simulated proxy\", \"ratio\": %.2f}\n",
	    load->scene.name, name, value, unit, value / peer);
}

/* Print the results, and return the ratio of the goodputs. */
static double
compare(const struct workload *load, size_t total)
{
	struct summary ours = measure(load, VIRTUAL_DROVER, 0, total);
	struct summary peer, best = { 0 };
	unsigned int maxconn;

	for (maxconn = 1; maxconn <= MAXCONN_MAX; maxconn++) {
		peer = measure(load, VIRTUAL_INFORMED, maxconn, total);
		if (peer.goodput > best.goodput)
			best = peer;
	}
	print_figure(load, "goodput", "share", ours.goodput, best.goodput);
	print_figure(load, "served", "share", ours.served, best.served);
	print_figure(load, "mean latency", "ms", ours.mean_ms, best.mean_ms);
	print_figure(load, "p99 latency", "ms", ours.p99_ms, best.p99_ms);
	return ours.goodput / best.goodput;
}

int
main(int argc, char **argv)
{
	bool smoke = argc == 2 && strcmp(argv[1], "--smoke") == 0;
	double ratio;
	int status = 0;
	size_t i;

	if (argc > 1 && !smoke)
		errx(EX_USAGE, "usage: bench-replay-cpu [--smoke]");
	for (i = 0; i < ARRAY_SIZE(workloads); i++) {
		ratio = compare(&workloads[i],
		    smoke ? SMOKE_REQUESTS : REQUESTS);
		if (!smoke || ratio >= SMOKE_RATIO)
			continue;
		warnx("%s: the goodput is only %.2f of the peer's",
		    workloads[i].scene.name, ratio);
		status = 1;
	}
	return status;
}
