#include "tests/bench/replay/virtual.h"

#include <err.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "schedule/schedule.h"
#include "schedule/speed.h"

#define TICK_MS		250	/* the router checks its requests */
#define TABLE_TICKS	4	/* the core polls the servers */

struct flight {
	struct ticket		 ticket;
	struct engine_job	 job;
	struct arrival		*arrival;
	struct cluster		*cluster;
	int			 server;	/* or -1 */
	bool			 ended;
};

struct cluster {
	struct replay		*replay;
	enum virtual_proxy	 proxy;
	unsigned int		 maxconn;
	unsigned int		 servers;
	struct schedule		*schedule;
	struct engine		 engines[SCENE_SERVERS];
	unsigned int		 open[SCENE_SERVERS];
	struct flight		*flights;
	/* The flights before "oldest" have ended; "next" has not arrived. */
	size_t			 oldest, next;
	unsigned int		 turn;
	bool			 failed;	/* the first server is dead */
	double			 now_ms;
	char			 models[ENGINE_MODELS_MAX][8];
	/* The core publishes what it polled one tick earlier. */
	bool			 polled[SCENE_SERVERS][ENGINE_MODELS_MAX];
};

struct request_fields *
virtual_parse(const struct trace *trace)
{
	struct request_fields *fields = checked(calloc(trace->count,
	    sizeof(*fields)));
	char *body = checked(malloc(TRACE_TOKENS_MAX * TRACE_TOKEN_BYTES + 99));
	const char *why;
	char *at;
	size_t i;

	for (i = 0; i < trace->count; i++) {
		at = stpcpy(body, "{\"model\":\"m\",\"messages\":"
		    "[{\"role\":\"user\",\"content\":\"");
		trace_text(&trace->requests[i], at);
		at = stpcpy(at + (size_t)trace->requests[i].prompt_tokens *
		    TRACE_TOKEN_BYTES, "\"}]}");
		if (fields_read(&fields[i], body, (size_t)(at - body),
		    &why) != 0)
			errx(EX_SOFTWARE, "%s", why);
	}
	free(body);
	return fields;
}

/* The scheduler's clock must not start at zero, which means "never". */
static int64_t
clock_of(const struct cluster *cluster)
{
	return 1000000 + (int64_t)cluster->now_ms;
}

static void
send_to(struct flight *flight, int server)
{
	struct cluster *cluster = flight->cluster;

	flight->server = server;
	cluster->open[server]++;
	engine_submit(&cluster->engines[server], &flight->job, cluster->now_ms);
}

/* Carry out the scheduler's decision. */
static void
follow(struct flight *flight)
{
	struct cluster *cluster = flight->cluster;
	struct ticket *ticket = &flight->ticket;

	while (ticket->state == TICKET_RUNS &&
	    ticket->result.backend[0] == '0' && cluster->failed)
		ticket_end(cluster->schedule, ticket, TICKET_UNREACHED, true, 0,
		    clock_of(cluster));
	if (ticket->state == TICKET_RUNS)
		send_to(flight, ticket->result.backend[0] - '0');
	else if (ticket->state != TICKET_WAITS)
		flight->ended = true;
}

/*
 * End an attempt.  Every proxy tries again if nothing has been sent to the
 * client.  That drover can also resume a response is not simulated.
 */
static void
end_attempt(struct flight *flight, enum ticket_outcome outcome)
{
	struct cluster *cluster = flight->cluster;
	int server = flight->server;

	if (server >= 0)
		cluster->open[server]--;
	if (server >= 0 && outcome != TICKET_DONE)
		engine_cancel(&cluster->engines[server], &flight->job,
		    cluster->now_ms);
	flight->server = -1;
	flight->ended = outcome == TICKET_DONE || outcome == TICKET_LEFT ||
	    flight->job.made > 0;
	if (cluster->schedule == NULL)
		return;
	ticket_end(cluster->schedule, &flight->ticket, outcome, !flight->ended,
	    flight->job.made, clock_of(cluster));
	follow(flight);
}

static void
on_token(struct engine_job *job, double now_ms)
{
	struct flight *flight = job->context;
	struct cluster *cluster = flight->cluster;
	const struct engine_spec *spec = &cluster->engines[flight->server].spec;

	flight->ticket.report.stream_events = job->made;
	if (job->made == 1) {
		flight->arrival->first_ms = now_ms;
		flight->arrival->cached_tokens = job->cached_tokens;
		if (cluster->schedule != NULL)
			ticket_began(cluster->schedule, &flight->ticket,
			    clock_of(cluster));
	}
	if (job->made < job->tokens)
		return;
	flight->arrival->last_ms = now_ms;
	flight->ticket.report.prompt_counted = job->request->prompt_tokens;
	if (spec->reports_speed &&
	    job->request->prompt_tokens >= PROMPT_SPEED_TOKENS_MIN)
		flight->ticket.report.prompt_speed =
		    (float)(1000 / spec->prompt_token_ms);
	end_attempt(flight, TICKET_DONE);
}

/* Returns -1 if every server has reached its limit. */
static int
balance(struct cluster *cluster, const struct arrival *arrival)
{
	const struct scene *scene = cluster->replay->scene;
	uint64_t key = scene->models > 1 ? arrival->model :
	    arrival->request->session;
	double cost, least = INFINITY;
	int i, server, best = -1;

	cluster->turn++;
	for (i = 0; i < SCENE_SERVERS; i++) {
		server = (int)((cluster->turn + (unsigned int)i) %
		    SCENE_SERVERS);
		cost = cluster->proxy == VIRTUAL_HASH ?
		    (double)hash_mix(hash_mix(key + 1) + (uint64_t)server) :
		    cluster->open[server];
		if (scene->speeds[server] == 0)
			continue;
		if (cluster->proxy == VIRTUAL_INFORMED) {
			if (scene->models > 1 &&
			    (server == 0) != (arrival->model == 0))
				continue;
			cost = (cost + 1) / scene->speeds[server];
		}
		if ((server == 0 && cluster->failed) || cost >= least ||
		    (cluster->maxconn > 0 &&
		    cluster->open[server] >= cluster->maxconn))
			continue;
		least = cost;
		best = server;
	}
	return best;
}

static void
serve_waiting(struct cluster *cluster)
{
	struct flight *flight = cluster->flights + cluster->oldest;
	struct ticket *ticket;
	int server;

	if (cluster->schedule != NULL) {
		while ((ticket = schedule_next(cluster->schedule,
		    clock_of(cluster))) != NULL)
			follow(ticket->context);
		return;
	}
	for (; flight < cluster->flights + cluster->next; flight++) {
		if (flight->ended || flight->server >= 0)
			continue;
		if (cluster->replay->peer_queue_ms > 0 && cluster->now_ms >
		    flight->arrival->at_ms + cluster->replay->peer_queue_ms) {
			flight->ended = true;
			continue;
		}
		server = balance(cluster, flight->arrival);
		if (server >= 0)
			send_to(flight, server);
		else if (cluster->proxy != VIRTUAL_INFORMED)
			return;
	}
}

static void
arrive(struct cluster *cluster, const struct request_fields *all)
{
	struct arrival *arrival = &cluster->replay->arrivals[cluster->next];
	struct flight *flight = &cluster->flights[cluster->next++];
	const struct request_fields *fields;

	arrival->first_ms = arrival->last_ms = INFINITY;
	*flight = (struct flight){
		.arrival = arrival, .cluster = cluster, .server = -1,
		.job = { .request = arrival->request, .model = arrival->model,
		    .tokens = arrival->tokens, .context = flight }
	};
	if (cluster->schedule == NULL)
		return;
	fields = &all[arrival->request - cluster->replay->trace->requests];
	flight->ticket = (struct ticket){
		.model = cluster->models[arrival->model], .context = flight,
		.kinds = SCHEDULE_ANY, .class = SCHEDULE_NORMAL,
		.deadline_ms = INT64_MAX, .streams = true,
		.prompt_tokens = fields->prompt_tokens,
		.affinity = fields->prefix, .marks = &fields->marks,
		.chat = hash_mix(fields->chat + arrival->model) | 1
	};
	ticket_ask(cluster->schedule, &flight->ticket, clock_of(cluster));
	follow(flight);
}

static void
publish_table(struct cluster *cluster)
{
	const struct scene *scene = cluster->replay->scene;
	struct schedule_backend backends[SCENE_SERVERS];
	struct schedule_model models[SCENE_SERVERS * ENGINE_MODELS_MAX];
	const struct engine *engine;
	unsigned int i, model;
	size_t count = 0;

	for (i = 0; i < cluster->servers; i++) {
		engine = &cluster->engines[i];
		backends[i] = (struct schedule_backend){
			.node = "here", .name = { (char)('0' + i) },
			.kind = scene->ollama ? SCHEDULE_OLLAMA :
			    SCHEDULE_LLAMA_SERVER,
			.in_service = i > 0 || !cluster->failed,
			.slots = scene->ollama ? 0 : engine->spec.slots,
			/* As on a GPU server, main memory is plentiful. */
			.memory_free = 1e10, .canary_ms = INT64_MIN
		};
		for (model = 0; model < scene->models; model++) {
			models[count] = (struct schedule_model){
				.backend = i, .size = 1e9,
				.loaded = cluster->now_ms > 0 ?
				    cluster->polled[i][model] :
				    engine->models[model].load != 0
			};
			cluster->polled[i][model] =
			    engine->models[model].load != 0;
			stpcpy(models[count++].name, cluster->models[model]);
		}
	}
	if (schedule_table(cluster->schedule, backends, cluster->servers,
	    models, count, clock_of(cluster)) != 0)
		errx(EX_OSERR, "out of memory");
}

static void
check_flights(struct cluster *cluster)
{
	struct flight *flight = cluster->flights + cluster->oldest;

	for (; flight < cluster->flights + cluster->next; flight++) {
		if (flight->ended)
			continue;
		if (flight->server == 0 && cluster->failed)
			end_attempt(flight, TICKET_FAILED);
		else if (flight->job.made == 0 && cluster->now_ms -
		    flight->arrival->at_ms > SCENE_PATIENCE_MS)
			end_attempt(flight, TICKET_LEFT);
		else if (cluster->schedule == NULL || flight->server < 0)
			continue;
		else if (flight->job.made > 0)
			ticket_goes_on(cluster->schedule, &flight->ticket,
			    clock_of(cluster));
		else if (ticket_check(cluster->schedule, &flight->ticket, false,
		    clock_of(cluster)) == TICKET_MOVE)
			end_attempt(flight, TICKET_MOVED);
	}
}

static double
next_event_ms(const struct cluster *cluster, double tick_ms)
{
	const struct replay *replay = cluster->replay;
	double ms = tick_ms;
	int i;

	for (i = 0; i < SCENE_SERVERS; i++)
		ms = fmin(ms, engine_due_ms(&cluster->engines[i]));
	if (cluster->next < replay->count)
		ms = fmin(ms, replay->arrivals[cluster->next].at_ms);
	if (cluster->schedule != NULL)
		ms = fmin(ms, cluster->now_ms + fmax(1,
		    (double)schedule_wake_ms(cluster->schedule) -
		    (double)clock_of(cluster)));
	return cluster->failed ? ms : fmin(ms, replay->fails_ms);
}

static void
simulate(struct cluster *cluster, const struct request_fields *fields)
{
	const struct replay *replay = cluster->replay;
	unsigned int i, ticks = 0;

	while (cluster->oldest < replay->count) {
		cluster->now_ms = next_event_ms(cluster, ticks * TICK_MS);
		for (i = 0; i < SCENE_SERVERS; i++)
			engine_run(&cluster->engines[i], cluster->now_ms);
		if (!cluster->failed && cluster->now_ms >= replay->fails_ms) {
			cluster->failed = true;
			check_flights(cluster);
		}
		if (cluster->now_ms >= ticks * TICK_MS) {
			if (ticks++ % TABLE_TICKS == 0 &&
			    cluster->schedule != NULL)
				publish_table(cluster);
			check_flights(cluster);
		}
		serve_waiting(cluster);
		if (cluster->next < replay->count && cluster->now_ms >=
		    replay->arrivals[cluster->next].at_ms) {
			arrive(cluster, fields);
			serve_waiting(cluster);
		}
		while (cluster->oldest < cluster->next &&
		    cluster->flights[cluster->oldest].ended)
			cluster->oldest++;
	}
}

struct score
virtual_run(struct replay *replay, const struct request_fields *fields,
    enum virtual_proxy proxy, unsigned int maxconn)
{
	/* Goodput is scored against targets, so drover is given them. */
	const struct schedule_rule rule = {
		.model = "*", .ttft_ms = 1000, .tpot_ms = SCENE_TOKEN_TARGET_MS
	};
	const struct schedule_options options = {
		.rules = &rule, .rule_count = 1,
		.node = "here", .zone = "", .queue_ms = 30000,
		.breaker_failures = 10, .breaker_reset_ms = 30000,
		.breaker_trials = 3
	};
	struct cluster cluster = {
		.replay = replay, .proxy = proxy, .maxconn = maxconn,
		.flights = checked(calloc(replay->count,
		    sizeof(*cluster.flights)))
	};
	unsigned int i;

	for (i = 0; i < ENGINE_MODELS_MAX; i++)
		snprintf(cluster.models[i], sizeof(cluster.models[i]), "m%u",
		    i);
	for (i = 0; i < SCENE_SERVERS; i++) {
		replay_engine(replay, i, &cluster.engines[i], on_token);
		cluster.servers += replay->scene->speeds[i] > 0;
	}
	if (proxy == VIRTUAL_DROVER &&
	    schedule_make(&cluster.schedule, &options, 1) != 0)
		errx(EX_OSERR, "out of memory");
	simulate(&cluster, fields);
	schedule_free(cluster.schedule);
	for (i = 0; i < SCENE_SERVERS; i++)
		engine_free(&cluster.engines[i]);
	free(cluster.flights);
	return replay_score(replay);
}
