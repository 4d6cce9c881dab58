/*
 * bench-replay-calibrate PORT
 *
 * Fit the costs of struct engine to a real llama-server, and print them with
 * the error of the model on requests that were not used for the fit.  real.sh
 * starts the server and this program.
 *
 * The fit uses batches of equal requests that arrive together.  The check uses
 * requests of random sizes that arrive at random times, so that prompts and
 * responses delay each other.  All prompts share their first block, and some
 * continue an earlier prompt.
 */
#include <err.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "tests/bench/replay/client.h"
#include "tests/bench/replay/fitted.h"

#define REQUESTS_MAX	256
#define GROUP_MAX	6
#define BLOCKS_MAX	96
#define CHECK_GROUPS	24
#define CHECK_GAP_MS	100

/* The requests of a group overlap.  The server is idle between groups. */
struct group {
	size_t	first, count;
};

/* The logarithms of the modelled times divided by the measured times. */
struct errors {
	double	first[REQUESTS_MAX], token[REQUESTS_MAX];
};

static struct trace_request requests[REQUESTS_MAX];
static uint32_t blocks[REQUESTS_MAX][BLOCKS_MAX];
static struct trace trace = { .requests = requests, .block_count = 1 };
static struct arrival measured[REQUESTS_MAX];
static struct group groups[REQUESTS_MAX];
static size_t group_count;

static void
add_group(void)
{
	groups[group_count++].first = trace.count;
}

/* Add a request that continues the prompt of "earlier", unless that is NULL. */
static void
add_request(const struct trace_request *earlier, uint32_t new_blocks,
    uint32_t tokens, double at_ms)
{
	struct trace_request *request = &requests[trace.count];

	request->blocks = blocks[trace.count];
	request->block_count = earlier != NULL ? earlier->block_count : 1;
	if (earlier != NULL)
		memcpy(request->blocks, earlier->blocks, sizeof(blocks[0]));
	while (new_blocks-- > 0 && request->block_count < BLOCKS_MAX)
		request->blocks[request->block_count++] =
		    (uint32_t)trace.block_count++;
	request->prompt_tokens = request->block_count * TRACE_BLOCK_TOKENS;
	measured[trace.count++] = (struct arrival){
		.request = request, .at_ms = at_ms, .tokens = tokens,
		.first_ms = INFINITY, .last_ms = INFINITY
	};
	groups[group_count - 1].count++;
}

static void
add_batches(void)
{
	static const uint32_t lengths[] = { 4, 16, 48 };
	size_t length, batch, i;

	for (length = 0; length < ARRAY_SIZE(lengths); length++)
		for (batch = 1; batch <= FITTED_SLOTS; batch++) {
			add_group();
			for (i = 0; i < batch; i++)
				add_request(NULL, lengths[length], 32, 0);
			add_group();
			for (i = 0; i < batch; i++)
				add_request(&requests[trace.count - batch], 4,
				    32, 0);
		}
}

/* Each prompt is continued at most once, as in a conversation. */
static void
add_random_groups(void)
{
	uint64_t seed = 1;
	size_t group, i, count, next = trace.count;
	const struct trace_request *earlier;
	uint32_t new_blocks;
	double at_ms;

	for (group = 0; group < CHECK_GROUPS; group++) {
		add_group();
		count = 1 + random_draw(&seed) % GROUP_MAX;
		for (i = 0, at_ms = 0; i < count; i++) {
			earlier = next < groups[group_count - 1].first &&
			    random_draw(&seed) % 3 == 0 ?
			    &requests[next++] : NULL;
			new_blocks = 1 + (uint32_t)(random_draw(&seed) %
			    (earlier != NULL ? 8 : 64));
			add_request(earlier, new_blocks,
			    8 + (uint32_t)(random_draw(&seed) % 56), at_ms);
			at_ms += (double)(random_draw(&seed) % CHECK_GAP_MS);
		}
	}
}

static void
measure(int port)
{
	struct replay replay = { .scene = scenes, .trace = &trace };
	size_t i;

	for (i = 0; i < group_count; i++) {
		replay.arrivals = &measured[groups[i].first];
		replay.count = groups[i].count;
		client_run(&replay, port, FITTED_SCALE);
	}
	for (i = 0; i < trace.count; i++)
		if (!isfinite(measured[i].last_ms))
			errx(EX_UNAVAILABLE, "request %zu failed", i);
}

static void
on_token(struct engine_job *job, double now_ms)
{
	struct arrival *arrival = job->context;

	if (job->made == 1)
		arrival->first_ms = now_ms;
	arrival->last_ms = now_ms;
}

/*
 * Simultaneous requests reach the server in any order, so they are submitted
 * in the order of their measured first tokens.
 */
static int
compare_arrivals(const void *left, const void *right)
{
	const struct arrival *one = left, *other = right;
	double difference = one->at_ms != other->at_ms ?
	    one->at_ms - other->at_ms : one->first_ms - other->first_ms;

	return (difference > 0) - (difference < 0);
}

static void
simulate_group(struct engine *engine, const struct group *group,
    struct errors *errors)
{
	const struct arrival *real = &measured[group->first];
	struct arrival model[GROUP_MAX] = { 0 };
	struct engine_job jobs[GROUP_MAX];
	size_t i;

	for (i = 0; i < group->count; i++) {
		model[i] = real[i];
		jobs[i] = (struct engine_job){
			.request = real[i].request, .tokens = real[i].tokens,
			.context = &model[i]
		};
		engine_run(engine, real[i].at_ms);
		engine_submit(engine, &jobs[i], real[i].at_ms);
	}
	while (isfinite(engine_due_ms(engine)))
		engine_run(engine, engine_due_ms(engine));
	for (i = 0; i < group->count; i++) {
		errors->first[group->first + i] =
		    log((model[i].first_ms - real[i].at_ms) /
		    (real[i].first_ms - real[i].at_ms));
		errors->token[group->first + i] =
		    log((model[i].last_ms - model[i].first_ms) /
		    (real[i].last_ms - real[i].first_ms));
	}
}

/* Return the total error of the requests from 1 up to "end". */
static double
simulate(const double costs[FITTED_COSTS], size_t end, struct errors *errors)
{
	struct engine_spec spec = fitted_spec(costs);
	struct engine engine;
	double sum = 0;
	size_t i;

	engine_init(&engine, &spec, &trace, on_token);
	engine_preload(&engine, 0);
	for (i = 0; i < group_count; i++)
		simulate_group(&engine, &groups[i], errors);
	engine_free(&engine);
	for (i = 1; i < end; i++)
		sum += fabs(errors->first[i]) + fabs(errors->token[i]);
	return sum;
}

/* Try every combination of smaller and larger costs, in shrinking steps. */
static void
fit(double costs[FITTED_COSTS], size_t end, struct errors *errors)
{
	double best = INFINITY, factor = 2, tried[FITTED_COSTS], error;
	int move, digits, i;
	bool improved;

	while (factor > 1.002) {
		improved = false;
		for (move = 0; move < 3 * 3 * 3; move++) {
			for (i = 0, digits = move; i < FITTED_COSTS; i++) {
				tried[i] = costs[i] * pow(factor,
				    digits % 3 - 1);
				digits /= 3;
			}
			error = simulate(tried, end, errors);
			if (error < best - 1e-6) {
				best = error;
				memcpy(costs, tried, sizeof(tried));
				improved = true;
			}
		}
		if (!improved)
			factor = sqrt(factor);
	}
}

static int
compare_numbers(const void *left, const void *right)
{
	const double *one = left, *other = right;

	return (*one > *other) - (*one < *other);
}

static void
print_errors(const char *name, double *errors, size_t count)
{
	size_t i;

	qsort(errors, count, sizeof(*errors), compare_numbers);
	printf(",\"%s_bias\":%.3f", name, expm1(errors[count / 2]));
	for (i = 0; i < count; i++)
		errors[i] = fabs(expm1(errors[i]));
	qsort(errors, count, sizeof(*errors), compare_numbers);
	printf(",\"%s_error_p50\":%.3f,\"%s_error_p90\":%.3f", name,
	    errors[count / 2], name, errors[count * 9 / 10]);
}

int
main(int argc, char **argv)
{
	static struct errors errors;
	double costs[FITTED_COSTS] = { 1, 1, 0.1 };
	size_t i, fitted;

	if (argc != 2)
		errx(EX_USAGE, "usage: bench-replay-calibrate PORT");
	signal(SIGPIPE, SIG_IGN);
	/* The first request warms the server up, and is not scored. */
	add_group();
	add_request(NULL, 16, 8, 0);
	add_batches();
	fitted = trace.count;
	add_random_groups();
	measure(atoi(argv[1]));
	for (i = 0; i < group_count; i++)
		qsort(&measured[groups[i].first], groups[i].count,
		    sizeof(*measured), compare_arrivals);
	fit(costs, fitted, &errors);
	simulate(costs, fitted, &errors);
	printf("{\"server\":\"%.3f,%.3f,%.4f\",\"fitted\":%zu,\"checked\":%zu",
	    costs[FITTED_STEP], costs[FITTED_STREAM], costs[FITTED_PROMPT],
	    fitted - 1, trace.count - fitted);
	print_errors("first_token", errors.first + fitted,
	    trace.count - fitted);
	print_errors("per_token", errors.token + fitted, trace.count - fitted);
	puts("}");
	return 0;
}
