/*
 * Measure the benefit of placement in a simulation of ten models on six nodes,
 * each with four slots and memory for three models.  Demand follows Zipf's
 * law, and the most popular model changes every ten minutes.  Goodput is the
 * number of requests that get a slot within ten seconds.  The baseline is the
 * best fixed placement that a random search finds for the same requests.
 *
 * The moves come from plan/placement.c and take as long as real plans.  Only
 * they load models; on-demand loading by the router is not simulated.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/plan/draw.h"
#include "core/plan/placement.h"
#include "detect/fault.h"
#include "rules/fault.h"
#include "rules/plan_rate.h"

#define NODES		6
#define SLOTS		4
#define PLACES		3
#define MODELS		10
#define STEP_MS		250
#define PHASE_MS	600000
#define PHASES		4
#define ANSWER_MS	4000
#define TIMEOUT_MS	10000
#define LOAD_MS		15000
#define UNLOAD_MS	2000
/* The delays before the first step of a plan and after the last. */
#define PLAN_MS		1000
#define VERIFY_MS	5000
#define REQUESTS_MAX	32768
#define SEEDS		5
#define TRIES		500
#define TRIES_SMOKE	20

struct scene {
	const char	*name;
	size_t		 least;
	double		 skew;		/* the Zipf exponent */
	double		 use;		/* demand / total slots */
	int64_t		 lost_ms;	/* when node 0 fails; 0: never */
};

static const struct scene scenes[] = {
	{ "changing demand", 1, 1.2, 0.75, 0 },
	{ "more than there is room for", 1, 1.2, 1.1, 0 },
	{ "rare models have no copy", 0, 3, 0.75, 0 },
	{ "a node is lost", 1, 1.2, 0.65, 900000 },
};

struct request {
	int64_t	at_ms, takes_ms;
	size_t	model;
};

struct layout {
	bool	loaded[NODES][MODELS];
};

struct node {
	int64_t			busy_ms[SLOTS]; /* when each slot is free */
	size_t			busy_with[SLOTS];
	enum placement_kind	acting;
	size_t			model;
	int64_t			acted_ms, free_ms;
};

struct world {
	const struct scene	*scene;
	struct layout		 layout;
	struct node		 nodes[NODES];
	struct placement_history histories[MODELS];
	enum placement_kind	 proposed[NODES][MODELS];
	int64_t			 proposed_ms[NODES][MODELS];
	/* For placement.idle and placement.short. */
	struct flap		 flaps[NODES][MODELS][2];
	int64_t			 ended_ms[NODES][MODELS][2];	/* 0: never */
	size_t			 next[MODELS];	/* first unserved request */
	double			 came[MODELS];
	/* Time with demand but no replica. */
	int64_t			 bare_ms[MODELS];
	int64_t			 worst_ms;
	int64_t			 now_ms;
	size_t			 served, moves;
};

/* The requests for each model, in order of arrival. */
static struct request requests[MODELS][REQUESTS_MAX];
static size_t request_count[MODELS];

static int64_t
exponential_ms(struct draw *draw, double mean_ms)
{
	return (int64_t)(-mean_ms * log(1 - draw_share(draw)));
}

static void
make_requests(const struct scene *scene, struct draw *draw)
{
	double weights[MODELS], sum = 0, share;
	int64_t at_ms = 0;
	size_t rank, model;

	for (rank = 0; rank < MODELS; rank++)
		sum += weights[rank] = pow((double)rank + 1, -scene->skew);
	memset(request_count, 0, sizeof(request_count));
	while ((at_ms += exponential_ms(draw, ANSWER_MS / (scene->use * NODES *
	    SLOTS))) < PHASES * PHASE_MS) {
		share = sum * draw_share(draw);
		for (rank = 0; rank < MODELS - 1 &&
		    (share -= weights[rank]) > 0; rank++)
			continue;
		model = (rank + 3 * (size_t)(at_ms / PHASE_MS)) % MODELS;
		requests[model][request_count[model]++] = (struct request){
			at_ms, exponential_ms(draw, ANSWER_MS), model };
	}
}

static bool
is_up(const struct world *world, size_t node)
{
	return node > 0 || world->scene->lost_ms == 0 ||
	    world->now_ms < world->scene->lost_ms;
}

/* Count a node's requests for one model, or for all if model is MODELS. */
static double
in_flight(const struct world *world, size_t node, size_t model)
{
	const struct node *one = &world->nodes[node];
	double count = 0;
	size_t i;

	for (i = 0; i < SLOTS; i++)
		count += one->busy_ms[i] > world->now_ms &&
		    (model == MODELS || one->busy_with[i] == model);
	return count;
}

static size_t
waiting(const struct world *world, size_t model)
{
	size_t i = world->next[model];

	while (i < request_count[model] &&
	    requests[model][i].at_ms <= world->now_ms)
		i++;
	return i - world->next[model];
}

/* Return the node with the model and the most free slots, or NODES. */
static size_t
freest(const struct world *world, size_t model)
{
	size_t node, best = NODES;
	double least = SLOTS, used;

	for (node = 0; node < NODES; node++) {
		if (!world->layout.loaded[node][model] || !is_up(world, node))
			continue;
		used = in_flight(world, node, MODELS);
		if (used < least) {
			least = used;
			best = node;
		}
	}
	return best;
}

/* Start the oldest request that can run.  Returns false if there is none. */
static bool
serve_one(struct world *world)
{
	const struct request *first = NULL, *request;
	struct node *node;
	size_t model, slot = 0;

	for (model = 0; model < MODELS; model++) {
		request = &requests[model][world->next[model]];
		if (world->next[model] < request_count[model] &&
		    request->at_ms <= world->now_ms && (first == NULL ||
		    request->at_ms < first->at_ms) &&
		    freest(world, model) < NODES)
			first = request;
	}
	if (first == NULL)
		return false;
	node = &world->nodes[freest(world, first->model)];
	while (node->busy_ms[slot] > world->now_ms)
		slot++;
	node->busy_ms[slot] = world->now_ms + first->takes_ms;
	node->busy_with[slot] = first->model;
	world->next[first->model]++;
	world->came[first->model]++;
	world->served++;
	return true;
}

static void
serve(struct world *world)
{
	size_t model, node, copies;

	while (serve_one(world))
		continue;
	for (model = 0; model < MODELS; model++) {
		while (world->next[model] < request_count[model] &&
		    world->now_ms - requests[model][world->next[model]].at_ms >
		    TIMEOUT_MS)
			world->next[model]++;
		for (copies = node = 0; node < NODES; node++)
			copies += world->layout.loaded[node][model] &&
			    is_up(world, node);
		/* Keep counting after the client has given up. */
		if (copies > 0)
			world->bare_ms[model] = 0;
		else if (world->bare_ms[model] > 0 || waiting(world, model) > 0)
			world->bare_ms[model] += STEP_MS;
		if (world->bare_ms[model] > world->worst_ms)
			world->worst_ms = world->bare_ms[model];
	}
}

/*
 * Start a plan if the guards allow it.  G2 permits one plan per node and one
 * removal in the cluster, and G8 blocks flapping faults.
 */
static void
begin_plan(struct world *world, const struct placement_move *move)
{
	struct node *node = &world->nodes[move->site];
	bool adds = move->kind == PLACEMENT_ADD;
	size_t i;

	if (node->acting != PLACEMENT_NONE || world->now_ms -
	    world->proposed_ms[move->site][move->model] < fault_kind_find(adds ?
	    FAULT_PLACEMENT_SHORT : FAULT_PLACEMENT_IDLE)->confirm_ms)
		return;
	if (flap_is_suppressed(&world->flaps[move->site][move->model][adds],
	    world->now_ms))
		return;
	for (i = 0; !adds && i < NODES; i++)
		if (world->nodes[i].acting == PLACEMENT_REMOVE)
			return;
	node->acting = move->kind;
	node->model = move->model;
	node->acted_ms = world->now_ms + PLAN_MS + (adds ? LOAD_MS : UNLOAD_MS);
	node->free_ms = node->acted_ms + VERIFY_MS;
	world->ended_ms[move->site][move->model][adds] = node->free_ms;
	world->moves++;
}

static void
go_on(struct world *world)
{
	struct node *node = world->nodes;
	size_t i;

	for (i = 0; i < NODES; i++, node++) {
		if (node->acting != PLACEMENT_NONE &&
		    world->now_ms >= node->acted_ms)
			world->layout.loaded[i][node->model] =
			    node->acting == PLACEMENT_ADD;
		if (world->now_ms >= node->free_ms)
			node->acting = PLACEMENT_NONE;
	}
}

static void
open_fault(struct world *world, const struct placement_move *move)
{
	bool adds = move->kind == PLACEMENT_ADD;
	struct flap *flap = &world->flaps[move->site][move->model][adds];
	int64_t *ended_ms = &world->ended_ms[move->site][move->model][adds];

	world->proposed_ms[move->site][move->model] = world->now_ms;
	if (*ended_ms != 0 && world->now_ms - *ended_ms < FAULT_QUIET_MS) {
		flap->suppressed = flap_is_suppressed(flap, world->now_ms);
		flap_add(flap, world->now_ms);
	}
	*ended_ms = world->now_ms;
}

static void
take_moves(struct world *world, const struct placement_move *moves, int count)
{
	enum placement_kind before[NODES][MODELS];
	const struct placement_move *move;

	memcpy(before, world->proposed, sizeof(before));
	memset(world->proposed, 0, sizeof(before));
	for (move = moves; move < moves + count; move++) {
		if (move->kind == PLACEMENT_UNMET)
			continue;
		world->proposed[move->site][move->model] = move->kind;
		if (before[move->site][move->model] != move->kind)
			open_fault(world, move);
		begin_plan(world, move);
	}
}

static void
place(struct world *world)
{
	struct placement_copy copies[MODELS][NODES];
	struct placement_move moves[NODES * MODELS];
	struct placement_model models[MODELS];
	struct placement_site sites[NODES];
	struct placement_node nodes[NODES];
	const struct node *node;
	size_t i, j;

	for (j = 0; j < NODES; j++) {
		nodes[j] = (struct placement_node){ "", "", PLACES + 0.5, NAN,
			0 };
		sites[j] = (struct placement_site){ .node = &nodes[j],
			.slots = SLOTS, .serves = is_up(world, j),
			.in_flight = in_flight(world, j, MODELS),
			.manages = true, .listed = true, .fetches = true };
	}
	for (i = 0; i < MODELS; i++) {
		models[i] = (struct placement_model){ .name = "", .labels = "",
			.min = world->scene->least, .max = NODES,
			.idle_ms = 120000, .memory = 1, .can_be_fetched = true,
			.waiting = (double)waiting(world, i),
			.requests = world->came[i], .replicas = copies[i],
			.copy_count = NODES, .history = &world->histories[i] };
		for (j = 0, node = world->nodes; j < NODES; j++, node++) {
			copies[i][j] = (struct placement_copy){ .site = j,
				.stored = true, .memory = 1,
				.loaded = world->layout.loaded[j][i],
				.proposed = world->proposed[j][i],
				.acting = node->model == i ? node->acting :
				    PLACEMENT_NONE,
				.in_flight = in_flight(world, j, i) };
			nodes[j].memory_free -= copies[i][j].loaded;
			models[i].in_flight += copies[i][j].in_flight;
		}
	}
	take_moves(world, moves, placement_plan(&(struct placement_case){ sites,
	    NODES, models, MODELS, world->now_ms }, moves, NODES * MODELS));
}

static struct world
run(const struct scene *scene, const struct layout *layout, bool placed)
{
	struct world world = { .scene = scene, .layout = *layout };

	for (; world.now_ms < PHASES * PHASE_MS; world.now_ms += STEP_MS) {
		go_on(&world);
		serve(&world);
		if (placed && world.now_ms % 1000 == 0)
			place(&world);
	}
	return world;
}

/* Hill-climb by replacing one model on a node.  Returns the best goodput. */
static size_t
best_fixed(const struct scene *scene, struct draw *draw, int tries)
{
	struct layout best = { 0 }, tried;
	size_t most, served, node, from, to;

	for (node = 0; node < NODES * PLACES; node++)
		best.loaded[node / PLACES][node % MODELS] = true;
	most = run(scene, &best, false).served;
	while (tries > 0) {
		node = (size_t)(draw_share(draw) * NODES);
		from = (size_t)(draw_share(draw) * MODELS);
		to = (size_t)(draw_share(draw) * MODELS);
		if (!best.loaded[node][from] || best.loaded[node][to])
			continue;
		tries--;
		tried = best;
		tried.loaded[node][from] = false;
		tried.loaded[node][to] = true;
		served = run(scene, &tried, false).served;
		if (served >= most) {
			most = served;
			best = tried;
		}
	}
	return most;
}

static void
measure(const struct scene *scene, int seeds, int tries)
{
	double placed = 0, fixed = 0, moves = 0, worst_ms = 0;
	struct layout first = { 0 };
	struct world world;
	struct draw draw;
	size_t model;
	int seed;

	for (model = 0; model < MODELS; model++)
		first.loaded[model % NODES][model] = true;
	for (seed = 0; seed < seeds; seed++) {
		if (draw_seed(&draw, (const char *)&seed, sizeof(seed)) != 0)
			exit(1);
		make_requests(scene, &draw);
		world = run(scene, &first, true);
		placed += (double)world.served / seeds;
		moves += (double)world.moves / seeds;
		worst_ms = fmax(worst_ms, (double)world.worst_ms);
		fixed += (double)best_fixed(scene, &draw, tries) / seeds;
	}
	printf("{\"name\":\"placement, %s: goodput\",\"value\":%.0f,"
	    "\"unit\":\"requests\",\"peer\":\"best fixed\",\"ratio\":%.3f}\n",
	    scene->name, placed, placed / fixed);
	printf("{\"name\":\"placement, %s: longest without a copy\","
	    "\"value\":%.1f,\"unit\":\"s\",\"peer\":\"load time + 10 s\","
	    "\"ratio\":%.3f}\n", scene->name, worst_ms / 1000,
	    worst_ms / (LOAD_MS + 10000));
	printf("{\"name\":\"placement, %s: plans\",\"value\":%.0f,"
	    "\"unit\":\"plans\",\"peer\":null,\"ratio\":null}\n", scene->name,
	    moves);
}

int
main(int argc, char **argv)
{
	bool smoke = argc > 1 && strcmp(argv[1], "--smoke") == 0;
	size_t i;

	for (i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i++)
		measure(&scenes[i], smoke ? 1 : SEEDS,
		    smoke ? TRIES_SMOKE : TRIES);
	return 0;
}
