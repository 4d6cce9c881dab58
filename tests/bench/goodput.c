#include "lib/hash.h"
#include "tests/bench/goodput.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "schedule/histogram.h"
#include "schedule/schedule.h"

#define STEP_MS		10
#define LOOK_MS		250	/* the router's update interval */
#define REQUESTS_MAX	8192	/* concurrent requests */
#define TIMEOUT_MS	60000	/* timeout for the first token */
#define BURST_MS	1000	/* duration of a burst */

struct request {
	struct ticket	ticket;
	int64_t		came_ms, began_ms;
	double		prompt_left_ms, tokens_left;
	unsigned int	tokens;
	unsigned int	backend;
	uint64_t	turn;		/* position in the server's queue */
	bool		used, runs, served;
};

struct cluster {
	const struct goodput_scene *scene;
	struct schedule	*schedule;	/* NULL for the baselines */
	enum goodput_way way;
	struct request	*requests;
	unsigned int	top;		/* no request from here on is used */
	unsigned int	busy[GOODPUT_BACKENDS_MAX];	/* assigned */
	unsigned int	served[GOODPUT_BACKENDS_MAX];	/* in a slot */
	unsigned int	limit;
	unsigned int	turn, come;
	uint64_t	taken;
	uint64_t	seed;
	int64_t		now_ms;
	uint64_t	good, bad, refused;
	struct histogram tpot;
};

static double
share(struct cluster *cluster)
{
	return ((double)(random_draw(&cluster->seed) >> 11) + 0.5) /
	    9007199254740992.0;
}

static double
log_normal(struct cluster *cluster, double median, double sigma)
{
	double radius = sqrt(-2 * log(share(cluster)));

	return median * exp(sigma * radius *
	    cos(6.283185307179586 * share(cluster)));
}

static bool
is_changed(const struct cluster *cluster)
{
	int64_t quarter_ms = cluster->scene->duration_ms / 4;

	return cluster->now_ms >= 2 * quarter_ms &&
	    cluster->now_ms < 3 * quarter_ms;
}

/* The time per token grows with the batch, steeply once it exceeds memory. */
static double
tpot_ms(const struct cluster *cluster, unsigned int batch)
{
	const struct goodput_scene *scene = cluster->scene;
	double ms = scene->alone_ms + scene->each_ms * (batch - 1);

	if (scene->change == GOODPUT_SLOWER && is_changed(cluster))
		ms *= 3;
	return scene->useful == 0 || batch <= scene->useful ? ms :
	    ms * (1 + 0.5 * (batch - scene->useful));
}

static void
make_schedule(struct cluster *cluster)
{
	const struct schedule_rule rule = {
		.model = "*", .policy = SCHEDULE_AUTO,
		.ttft_ms = 1000, .tpot_ms = 60
	};
	const struct schedule_options options = {
		.rules = &rule, .rule_count = 1, .node = "here", .zone = "",
		.queue_ms = cluster->scene->queue_ms, .breaker_failures = 10,
		.breaker_reset_ms = 30000, .breaker_trials = 3
	};

	if (schedule_make(&cluster->schedule, &options,
	    cluster->seed) != 0)
		abort();
}

/*
 * To fix the limit, make the backends remote: the scheduler trusts their
 * limits.
 */
static void
take_table(struct cluster *cluster)
{
	const struct goodput_scene *scene = cluster->scene;
	struct schedule_backend backends[GOODPUT_BACKENDS_MAX];
	struct schedule_model models[2 * GOODPUT_BACKENDS_MAX];
	unsigned int i, each = scene->two_models ? 2 : 1;

	memset(backends, 0, sizeof(backends));
	memset(models, 0, sizeof(models));
	for (i = 0; i < scene->backends; i++) {
		snprintf(backends[i].node, SCHEDULE_NAME_BYTES, "%s",
		    cluster->way == GOODPUT_FIXED ? "there" : "here");
		snprintf(backends[i].name, SCHEDULE_NAME_BYTES, "%u", i);
		backends[i].kind = SCHEDULE_OLLAMA;
		backends[i].in_service = true;
		backends[i].memory_free = NAN;
		backends[i].canary_ms = INT64_MIN;
		if (scene->told && cluster->way == GOODPUT_AUTO)
			backends[i].slots = scene->slots;
	}
	for (i = 0; i < each * scene->backends; i++) {
		snprintf(models[i].name, sizeof(models[i].name), "%s",
		    i % each == 0 ? "chat" : "code");
		models[i].backend = i / each;
		models[i].loaded = true;
		models[i].size = NAN;
		models[i].limit = cluster->limit;
	}
	if (schedule_table(cluster->schedule, backends, scene->backends,
	    models, each * scene->backends, cluster->now_ms) != 0)
		abort();
}

/* Give a free slot to the server's oldest queued request. */
static void
serve(struct cluster *cluster, unsigned int backend)
{
	struct request *first = NULL, *request;
	unsigned int slots = cluster->scene->slots;

	if (slots > 0 && cluster->served[backend] == slots)
		return;
	for (request = cluster->requests; request < cluster->requests +
	    cluster->top; request++)
		if (request->runs && !request->served &&
		    request->backend == backend &&
		    (first == NULL || request->turn < first->turn))
			first = request;
	if (first == NULL)
		return;
	first->served = true;
	cluster->served[backend]++;
}

static void
run(struct cluster *cluster, struct request *request, unsigned int backend)
{
	request->runs = true;
	request->backend = backend;
	request->turn = cluster->taken++;
	cluster->busy[backend]++;
	serve(cluster, backend);
}

/* Return the number of complete tokens, which is what a router sees. */
static unsigned int
made(const struct request *request)
{
	return (unsigned int)(request->tokens - fmax(request->tokens_left, 0));
}

static void
leave(struct cluster *cluster, struct request *request,
    enum ticket_outcome outcome)
{
	bool ran = request->runs;

	if (ran)
		cluster->busy[request->backend]--;
	if (request->served)
		cluster->served[request->backend]--;
	request->runs = request->served = false;
	if (ran)
		serve(cluster, request->backend);
	if (cluster->schedule != NULL)
		ticket_end(cluster->schedule, &request->ticket, outcome,
		    false, made(request), cluster->now_ms);
	request->used = false;
}

/* Carry out the scheduler's decision for a request. */
static void
follow(struct cluster *cluster, struct request *request)
{
	if (request->ticket.state == TICKET_RUNS)
		run(cluster, request, (unsigned int)strtoul(
		    request->ticket.result.backend, NULL, 10));
	else if (request->ticket.state == TICKET_REFUSED) {
		cluster->refused++;
		request->used = false;
	}
}

static unsigned int
choose(struct cluster *cluster)
{
	unsigned int i, best = cluster->turn++ % cluster->scene->backends;

	if (cluster->way == GOODPUT_LEAST_CONNECTIONS)
		for (i = 0; i < cluster->scene->backends; i++)
			if (cluster->busy[i] < cluster->busy[best])
				best = i;
	return best;
}

static void
come(struct cluster *cluster)
{
	const struct goodput_scene *scene = cluster->scene;
	bool code = scene->two_models && share(cluster) < 0.4;
	double tokens = log_normal(cluster, scene->tokens, scene->spread);
	double prompt = log_normal(cluster, (code ? 4 : 1) * scene->prompt,
	    0.6);
	struct request *request = cluster->requests;

	if (scene->change == GOODPUT_LONGER && is_changed(cluster))
		tokens *= 8;

	while (request->used)
		request++;
	assert(request < cluster->requests + REQUESTS_MAX - 1);
	if (cluster->top <= request - cluster->requests)
		cluster->top = (unsigned int)(request - cluster->requests) + 1;
	*request = (struct request){
		.used = true, .came_ms = cluster->now_ms,
		.tokens = 2 + (unsigned int)fmin(tokens, 4000),
		.prompt_left_ms = prompt / 5,
	};
	request->tokens_left = request->tokens;
	request->ticket = (struct ticket){
		.model = code ? "code" : "chat", .kinds = SCHEDULE_ANY,
		.class = SCHEDULE_NORMAL, .deadline_ms = INT64_MAX,
		.prompt_tokens = (uint32_t)prompt,
		.non_streaming = scene->whole,
		.context = request
	};
	if (cluster->schedule == NULL)
		run(cluster, request, choose(cluster));
	else {
		ticket_ask(cluster->schedule, &request->ticket,
		    cluster->now_ms);
		follow(cluster, request);
	}
}

static void
judge(struct cluster *cluster, const struct request *request)
{
	double each_ms = (double)(cluster->now_ms - request->began_ms) /
	    (request->tokens - 1);

	histogram_add(&cluster->tpot, each_ms, 0);
	if ((double)(request->began_ms - request->came_ms) <=
	    cluster->scene->good_ttft_ms &&
	    each_ms <= cluster->scene->good_tpot_ms)
		cluster->good++;
	else
		cluster->bad++;
}

/* Process the prompt, slowed by the other streams, and then generate tokens. */
static void
work(struct cluster *cluster, struct request *request)
{
	bool streams = cluster->schedule != NULL && !cluster->scene->whole;
	double each_ms = tpot_ms(cluster, cluster->served[request->backend]);

	if (request->prompt_left_ms > 0) {
		request->prompt_left_ms -= STEP_MS *
		    cluster->scene->alone_ms / each_ms;
		if (request->prompt_left_ms > 0)
			return;
		request->began_ms = cluster->now_ms;
		request->tokens_left--;
		request->ticket.report.stream_events = made(request);
		if (streams)
			ticket_began(cluster->schedule, &request->ticket,
			    cluster->now_ms);
	}
	request->tokens_left -= STEP_MS / each_ms;
	request->ticket.report.stream_events = made(request);
	if (streams && cluster->now_ms % LOOK_MS == 0)
		ticket_goes_on(cluster->schedule, &request->ticket,
		    cluster->now_ms);
	if (request->tokens_left > 0)
		return;
	judge(cluster, request);
	leave(cluster, request, TICKET_DONE);
}

static void
step(struct cluster *cluster)
{
	struct request *request;
	struct ticket *ticket;
	unsigned int i;

	for (i = 0; i < cluster->top; i++) {
		request = &cluster->requests[i];
		if (request->served)
			work(cluster, request);
		if (request->used && request->began_ms == 0 &&
		    cluster->now_ms - request->came_ms > TIMEOUT_MS) {
			cluster->bad++;
			leave(cluster, request, TICKET_LEFT);
		}
	}
	while (cluster->schedule != NULL && (ticket = schedule_next(
	    cluster->schedule, cluster->now_ms)) != NULL)
		follow(cluster, ticket->context);
}

/* Return the total arrival rate per second.  The middle half is overloaded. */
static double
rate(const struct cluster *cluster)
{
	const struct goodput_scene *scene = cluster->scene;
	int64_t quarter_ms = scene->duration_ms / 4;
	bool calm = cluster->now_ms < quarter_ms ||
	    cluster->now_ms > 3 * quarter_ms;

	if (scene->burst > 0)
		return 1000.0 * scene->burst / BURST_MS;
	return (calm ? scene->calm : scene->overload) * scene->backends;
}

static void
simulate(struct cluster *cluster)
{
	const struct goodput_scene *scene = cluster->scene;
	double next_ms = 0;

	for (; cluster->now_ms < scene->duration_ms;
	    cluster->now_ms += STEP_MS) {
		if (cluster->schedule != NULL && cluster->now_ms % LOOK_MS == 0)
			take_table(cluster);
		while (next_ms <= (double)cluster->now_ms &&
		    (scene->burst == 0 || cluster->come < scene->burst)) {
			come(cluster);
			cluster->come++;
			next_ms -= 1000 * log(share(cluster)) / rate(cluster);
		}
		step(cluster);
	}
}

struct goodput
goodput_run(const struct goodput_scene *scene, enum goodput_way way,
    unsigned int limit, uint64_t seed)
{
	struct cluster *cluster = calloc(1, sizeof(*cluster));
	double seconds = (double)scene->duration_ms / 1000;
	struct schedule_route route = { .limit = 0 };
	struct goodput result;

	if (cluster == NULL || (cluster->requests = calloc(REQUESTS_MAX,
	    sizeof(*cluster->requests))) == NULL)
		abort();
	cluster->scene = scene;
	cluster->way = way;
	cluster->limit = limit;
	cluster->seed = seed;
	if (way == GOODPUT_AUTO || way == GOODPUT_FIXED) {
		make_schedule(cluster);
		simulate(cluster);
		(void)schedule_route(cluster->schedule, 0, &route,
		    cluster->now_ms);
	} else
		simulate(cluster);
	result.per_s = (double)cluster->good / seconds;
	result.bad_per_s = (double)cluster->bad / seconds;
	result.refused_per_s = (double)cluster->refused / seconds;
	result.tpot_p95_ms = histogram_quantile(&cluster->tpot, 0.95, 0);
	result.limit = route.limit;
	schedule_free(cluster->schedule);
	free(cluster->requests);
	free(cluster);
	return result;
}
