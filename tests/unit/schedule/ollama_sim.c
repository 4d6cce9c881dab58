#include "tests/unit/schedule/ollama_sim.h"

#include <assert.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/schedule/bed.h"

#define CLIENTS_MAX	64
#define STEP_MS		10
#define TABLE_MS	1000
#define LOAD_MS		2000
#define MODELS		SIM_MODELS

enum stage { IDLE, HELD, PREPARED, PENDING, ATTACHED, RUNNING };

struct client {
	struct ticket	ticket;
	size_t		group;
	enum stage	stage;
	int64_t		sent_ms, until_ms;
	uint64_t	number;		/* orders the requests in a stage */
	char		user_agent[32];
	unsigned int	requests;
	int64_t		renews_ms;	/* when its keep_alive takes effect */
};

struct runner {
	bool		loaded, unloads;
	uint32_t	context;
	int64_t		ready_ms, expires_ms;
};

static const char *const names[MODELS] = { "tiny:latest", "other:latest",
	"third:latest" };

static struct {
	const struct sim	*sim;
	bool			 routed;
	struct bed		 bed;
	struct client		 clients[CLIENTS_MAX];
	size_t			 count, finished;
	uint64_t		 numbers;
	struct runner		 runners[MODELS];
	unsigned int		 victim;	/* or MODELS */
	struct sim_result	 result;
} run;

#define EACH_CLIENT(client) \
	for ((client) = run.clients; (client) < run.clients + run.count; \
	    (client)++)

static const struct sim_group *
group_of(const struct client *client)
{
	return &run.sim->groups[client->group];
}

static void
enter(struct client *client, enum stage stage, int64_t ms)
{
	client->stage = stage;
	client->until_ms = run.bed.now_ms + ms;
	client->number = ++run.numbers;
}

static const char *
get_user_agent(const struct ticket *ticket)
{
	return ((const struct client *)ticket->context)->user_agent;
}

static void
follow(struct client *client)
{
	if (client->ticket.state == TICKET_RUNS)
		enter(client, PREPARED, run.sim->prepare_ms +
		    (int64_t)(hash_mix(run.numbers) %
		    (uint64_t)(run.sim->jitter_ms + 1)));
	else if (client->ticket.state == TICKET_WAITS)
		enter(client, HELD, 0);
	else {
		run.result.refusals++;
		enter(client, IDLE, TABLE_MS);
	}
}

static void
send_request(struct client *client)
{
	const struct sim_group *group = group_of(client);

	if (group->requests > 0 && client->requests++ >= group->requests) {
		enter(client, IDLE, SIM_MS);
		run.finished++;
		return;
	}
	client->sent_ms = run.bed.now_ms;
	client->renews_ms = 0;
	if (group->user_agent != NULL)
		str_set(client->user_agent, sizeof(client->user_agent),
		    group->user_agent);
	else
		str_setf(client->user_agent, sizeof(client->user_agent), "%ju",
		    (uintmax_t)run.numbers);
	client->ticket = (struct ticket){ .model = names[group->model],
		.kinds = SCHEDULE_ANY, .class = SCHEDULE_NORMAL,
		.prompt_tokens = group->prompt_tokens, .runner = group->runner,
		.non_streaming = !group->streams, .streams = group->streams,
		.pin_backend = group->is_pinned ? "a" : NULL,
		.deadline_ms = INT64_MAX, .caller = group->caller,
		.context = client, .get_user_agent = get_user_agent,
		.state = run.routed ? TICKET_NEW : TICKET_RUNS };
	if (run.routed)
		bed_ask(&run.bed, &client->ticket);
	follow(client);
}

static void
record_latency(const struct client *client)
{
	int64_t *longest_ms = &run.result.groups[client->group].longest_ms;

	*longest_ms = MAX(run.bed.now_ms - client->sent_ms, *longest_ms);
}

static void
end_request(struct client *client)
{
	const struct sim_group *group = group_of(client);
	struct ticket_report *report = &client->ticket.report;

	if (run.sim->expiry_ms > 0)
		run.runners[group->model].expires_ms =
		    run.bed.now_ms + run.sim->expiry_ms;
	run.result.groups[client->group].responses++;
	run.result.groups[client->group].mean_ms +=
	    run.bed.now_ms - client->sent_ms;
	record_latency(client);
	enter(client, IDLE, group->pause_ms);
	if (!run.routed)
		return;
	if (run.sim->reports_times) {
		report->generation_ms = (float)group->slot_ms - 1;
		report->prompt_counted = group->prompt_tokens;
		report->prompt_speed = 1000 * (float)group->prompt_tokens;
	}
	ticket_began(run.bed.schedule, &client->ticket, run.bed.now_ms);
	ticket_end(run.bed.schedule, &client->ticket, TICKET_DONE, false, 0,
	    run.bed.now_ms);
}

static unsigned int
count_in(enum stage stage, unsigned int model)
{
	const struct client *client;
	unsigned int count = 0;

	EACH_CLIENT(client)
		count += client->stage == stage &&
		    group_of(client)->model == model;
	return count;
}

/* Return the first request of a stage.  The model MODELS stands for any. */
static struct client *
first_in(enum stage stage, unsigned int model)
{
	struct client *client, *first = NULL;

	EACH_CLIENT(client)
		if (client->stage == stage && (model == MODELS ||
		    group_of(client)->model == model) &&
		    (first == NULL || client->number < first->number))
			first = client;
	return first;
}

static bool
is_referenced(unsigned int model)
{
	return count_in(ATTACHED, model) + count_in(RUNNING, model) > 0;
}

static bool
has_runner(const struct sim_group *group)
{
	const struct runner *runner = &run.runners[group->model];

	return runner->loaded && runner->context == group->runner.context;
}

static void
attach(struct client *client)
{
	const struct sim_group *group = group_of(client);

	if (group->runner.keep_alive != KEEP_ALIVE_UNSET)
		run.runners[group->model].unloads =
		    group->runner.keep_alive == KEEP_ALIVE_UNLOADS;
	enter(client, ATTACHED, 0);
}

static void
find_runner(struct client *client)
{
	const struct sim_group *group = group_of(client);

	if (!has_runner(group) || run.sim->loads_in_order) {
		enter(client, PENDING, 0);
		return;
	}
	if (group->runner.keep_alive == KEEP_ALIVE_RENEWS &&
	    is_referenced(group->model)) {
		run.result.cancelled_evictions += run.victim == group->model;
		/* A load holds the runner's lock, which delays the renewal. */
		client->renews_ms = run.runners[group->model].ready_ms;
	}
	attach(client);
}

static bool
awaits_renewal(unsigned int model)
{
	const struct client *client;

	EACH_CLIENT(client)
		if (client->stage == ATTACHED &&
		    group_of(client)->model == model &&
		    run.bed.now_ms < client->renews_ms)
			return true;
	return false;
}

/* Return the runner that must exit before a load, or MODELS. */
static unsigned int
choose_victim(unsigned int wanted)
{
	unsigned int victim = MODELS, loaded = 0;

	if (run.runners[wanted].loaded)
		return wanted;
	for (unsigned int model = 0; model < MODELS; model++) {
		if (!run.runners[model].loaded)
			continue;
		loaded++;
		if (victim == MODELS || !is_referenced(model))
			victim = model;
	}
	return run.sim->evicts && loaded > run.sim->fits_two ? victim : MODELS;
}

static bool
has_expired(const struct runner *runner)
{
	return runner->unloads ||
	    (runner->expires_ms != 0 && run.bed.now_ms >= runner->expires_ms);
}

/* Unload the expired runners.  Returns false while an eviction is pending. */
static bool
expire_runners(void)
{
	for (unsigned int model = 0; model < MODELS; model++)
		if ((model == run.victim || has_expired(&run.runners[model])) &&
		    !is_referenced(model))
			run.runners[model] = (struct runner){ 0 };
	if (run.victim < MODELS && !run.runners[run.victim].loaded)
		run.victim = MODELS;
	return run.victim == MODELS;
}

static void
attach_pending(void)
{
	const struct sim_group *group;
	struct client *client;

	while (expire_runners() &&
	    (client = first_in(PENDING, MODELS)) != NULL) {
		group = group_of(client);
		if (has_runner(group)) {
			attach(client);
			continue;
		}
		run.victim = choose_victim(group->model);
		if (run.victim < MODELS) {
			run.result.cancelled_evictions +=
			    awaits_renewal(run.victim);
			continue;
		}
		run.result.loads++;
		run.runners[group->model] = (struct runner){ .loaded = true,
			.context = group->runner.context,
			.ready_ms = run.sim->evicts ?
			    run.bed.now_ms + LOAD_MS : 0 };
	}
}

static void
serve_waiting(void)
{
	struct ticket *ticket;

	while ((ticket = schedule_next(run.bed.schedule, run.bed.now_ms)) !=
	    NULL)
		follow(ticket->context);
}

static void
check_timeout(struct client *client)
{
	const struct sim_group *group = group_of(client);

	if (client->stage == IDLE || group->timeout_ms == 0 ||
	    run.bed.now_ms - client->sent_ms < group->timeout_ms)
		return;
	if (run.routed)
		bed_end(&run.bed, &client->ticket, TICKET_LEFT, false);
	enter(client, IDLE, group->pause_ms);
}

static void
start_response(struct client *client)
{
	enter(client, RUNNING, group_of(client)->slot_ms);
	if (run.routed && group_of(client)->streams)
		ticket_began(run.bed.schedule, &client->ticket, run.bed.now_ms);
}

static void
step(void)
{
	struct client *client;

	EACH_CLIENT(client) {
		check_timeout(client);
		if (client->until_ms > run.bed.now_ms)
			continue;
		if (client->stage == IDLE)
			send_request(client);
		else if (client->stage == RUNNING)
			end_request(client);
		else if (client->stage == PREPARED)
			find_runner(client);
		else
			continue;
		serve_waiting();
	}
	serve_waiting();
	attach_pending();
	for (unsigned int model = 0; model < MODELS; model++)
		while (run.bed.now_ms >= run.runners[model].ready_ms &&
		    (client = first_in(ATTACHED, model)) != NULL &&
		    count_in(RUNNING, model) < run.sim->slots)
			start_response(client);
}

static void
publish_table(void)
{
	for (size_t i = 0; i < MODELS; i++) {
		run.bed.models[i] = (struct schedule_model){ .size = 1e9,
			.loaded = run.runners[i].loaded,
			.context = run.runners[i].context,
			.slots = run.sim->hides_slots ? 0 : run.sim->slots };
		str_set(run.bed.models[i].name, MODEL_NAME_BYTES, names[i]);
	}
	bed_take(&run.bed);
}

static void
begin_run(const struct sim *sim, bool routed)
{
	struct client *client;

	memset(&run, 0, sizeof(run));
	run.sim = sim;
	run.routed = routed;
	run.runners[0].loaded = true;
	run.victim = MODELS;
	bed_make(&run.bed, 1);
	run.bed.rule.ttft_ms = sim->ttft_ms;
	run.bed.rule.tpot_ms = 0;
	run.bed.options.queue_ms = sim->queue_ms > 0 ? sim->queue_ms :
	    SCHEDULE_PATIENT;
	run.bed.options.silence_ms = 3600000;
	run.bed.backends[0].slots = 0;
	run.bed.backends[0].loads_in_order = sim->loads_in_order;
	run.bed.model_count = MODELS;
	for (size_t group = 0; group < SIM_GROUPS; group++)
		for (size_t i = 0; i < sim->groups[group].clients; i++) {
			assert(run.count < CLIENTS_MAX);
			client = &run.clients[run.count++];
			client->group = group;
			enter(client, IDLE, sim->groups[group].start_ms);
		}
}

struct sim_result
sim_run(const struct sim *sim, bool through_drover)
{
	struct client *client;

	begin_run(sim, through_drover);
	for (int64_t ms = 0; ms < SIM_MS && run.finished < run.count;
	    ms += STEP_MS) {
		if (ms % TABLE_MS == 0)
			publish_table();
		step();
		run.bed.now_ms += STEP_MS;
	}
	EACH_CLIENT(client) {
		if (client->stage == IDLE)
			continue;
		record_latency(client);
		if (through_drover)
			bed_end(&run.bed, &client->ticket, TICKET_LEFT, false);
	}
	bed_free(&run.bed);
	for (size_t i = 0; i < SIM_GROUPS; i++)
		run.result.groups[i].mean_ms /=
		    MAX(1, run.result.groups[i].responses);
	return run.result;
}
