/* Tests of where replicas are added and when they are removed. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/plan/placement.h"
#include "core/plan/planner.h"
#include "detect/fault.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define SITES	4
#define MODELS	2
#define IDLE_MS	120000

static struct placement_node nodes[SITES];
static struct placement_site sites[SITES];
static struct placement_copy copies[MODELS][SITES];
static struct placement_history histories[MODELS];
static struct placement_model models[MODELS];
static struct placement_move moves[8];
static int64_t now_ms;
static int count;

/*
 * Each model needs 10 units of memory.  The first needs one replica but has
 * none.
 */
static void
begin(void)
{
	size_t i, j;

	memset(histories, 0, sizeof(histories));
	for (j = 0; j < SITES; j++) {
		nodes[j] = (struct placement_node){ .zone = "", .labels = "",
			.memory_free = 100, .disk_free = 100 };
		sites[j] = (struct placement_site){ .node = &nodes[j],
			.slots = 2, .serves = true, .manages = true,
			.listed = true, .fetches = true };
	}
	for (i = 0; i < MODELS; i++) {
		models[i] = (struct placement_model){ .name = i ? "b" : "a",
			.labels = "", .min = i == 0, .max = SITES,
			.idle_ms = IDLE_MS, .memory = 10, .size = 10,
			.can_be_fetched = true, .replicas = copies[i],
			.copy_count = SITES, .history = &histories[i] };
		for (j = 0; j < SITES; j++)
			copies[i][j] = (struct placement_copy){ .site = j };
	}
	now_ms = 1000;
}

static void
load(size_t model, size_t site)
{
	copies[model][site] = (struct placement_copy){ .site = site,
		.stored = true, .loaded = true, .memory = 10 };
}

/*
 * Run a pass every second for ms, and return the last pass's number of moves.
 */
static int
look(int64_t ms)
{
	struct placement_node before[SITES];
	size_t i;

	memcpy(before, nodes, sizeof(before));
	do {
		now_ms += 1000;
		count = placement_plan(&(struct placement_case){ sites, SITES,
		    models, MODELS, now_ms }, moves, 8);
		memcpy(nodes, before, sizeof(before));
		for (i = 0; i < MODELS * SITES; i++)
			copies[i / SITES][i % SITES].proposed = PLACEMENT_NONE;
		for (i = 0; (int)i < count; i++)
			if (moves[i].kind != PLACEMENT_UNMET)
				copies[moves[i].model][moves[i].site].proposed =
				    moves[i].kind;
	} while ((ms -= 1000) > 0);
	return count;
}

/* Return whether this is the only move. */
static bool
does(enum placement_kind kind, size_t model, size_t site)
{
	return count == 1 && moves[0].kind == kind && moves[0].model == model &&
	    moves[0].site == site;
}

static bool
is_unmet(const char *why)
{
	return look(0) == 1 && moves[0].kind == PLACEMENT_UNMET &&
	    strstr(moves[0].text, why) != NULL;
}

static void
labels_are_whole_words_in_any_order_and_case(void)
{
	CU_ASSERT_TRUE(placement_has_labels("", ""));
	CU_ASSERT_TRUE(placement_has_labels("gpu,a100", " A100, gpu,"));
	CU_ASSERT_FALSE(placement_has_labels("gpu,a100", "a10"));
	CU_ASSERT_FALSE(placement_has_labels("a10", "a100"));
	CU_ASSERT_FALSE(placement_has_labels("gpu", "gpu a100"));
}

static void
minimum_replicas_prefer_zones(void)
{
	begin();
	nodes[0].zone = nodes[1].zone = "a";
	nodes[2].zone = nodes[3].zone = "b";
	copies[0][0].stored = copies[0][1].stored = true;
	sites[0].in_flight = sites[2].in_flight = 1;
	models[0].min = 2;
	CU_ASSERT_EQUAL_FATAL(look(0), 2);
	CU_ASSERT_EQUAL(moves[0].site, 1);
	CU_ASSERT_EQUAL(moves[1].site, 3);
	CU_ASSERT_STRING_EQUAL(moves[0].text, "0 of 2 replicas ready");
}

static void
move_kept_until_plan_fails(void)
{
	begin();
	copies[0][2].stored = true;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 2));
	copies[0][1].stored = true;
	sites[2].in_flight = 2;
	look(5000);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 2));
	/*
	 * The move persists although the loading model has used the free
	 * memory.
	 */
	copies[0][2].acting = PLACEMENT_ADD;
	nodes[2].memory_free = 1;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 2));
	nodes[2].memory_free = 100;
	copies[0][2].acting = PLACEMENT_NONE;
	copies[0][2].avoided = true;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 1));
	load(0, 1);
	CU_ASSERT_EQUAL(look(0), 0);
	sites[1].serves = false;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 0));
}

static void
obstacle_to_placement_named(void)
{
	begin();
	sites[1].serves = sites[2].serves = sites[3].manages = false;
	nodes[0].memory_free = 12;
	CU_ASSERT_TRUE(is_unmet("memory"));
	nodes[0].disk_free = 12;
	CU_ASSERT_TRUE(is_unmet("disk"));
	models[0].only_at = &nodes[0];
	CU_ASSERT_TRUE(is_unmet("can supply"));
	models[0].only_at = NULL;
	models[0].can_be_fetched = false;
	CU_ASSERT_TRUE(is_unmet("can supply"));
	sites[0].listed = false;
	CU_ASSERT_TRUE(is_unmet("drover.conf"));
	models[0].labels = "gpu";
	CU_ASSERT_TRUE(is_unmet("labels"));
	sites[0].serves = false;
	CU_ASSERT_TRUE(is_unmet("in service"));
}

static void
backend_that_cannot_pull_loads_stored_models(void)
{
	size_t i;

	begin();
	for (i = 0; i < SITES; i++)
		sites[i].fetches = false;
	CU_ASSERT_TRUE(is_unmet("in service"));
	copies[0][2].stored = true;
	CU_ASSERT_EQUAL(look(0), 1);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 2));
}

static void
memory_reserved_only_once(void)
{
	size_t i;

	begin();
	for (i = 0; i < SITES; i++)
		nodes[i].memory_free = i == 2 ? 15 : 0;
	models[1].min = 1;
	CU_ASSERT_EQUAL_FATAL(look(0), 2);
	CU_ASSERT_EQUAL(moves[0].kind, PLACEMENT_ADD);
	CU_ASSERT_EQUAL(moves[1].kind, PLACEMENT_UNMET);
	/* Unknown free space is assumed to be enough. */
	nodes[3].memory_free = nodes[3].disk_free = NAN;
	CU_ASSERT_EQUAL_FATAL(look(0), 2);
	CU_ASSERT_EQUAL(moves[1].site, 3);
}

static void
queued_requests_add_replicas_where_slots_free(void)
{
	begin();
	load(0, 0);
	models[0].in_flight = 2;
	sites[0].in_flight = sites[1].in_flight = sites[2].in_flight = 2;
	CU_ASSERT_EQUAL(look(60000), 0);
	models[0].waiting = 50;
	CU_ASSERT_EQUAL(look(PLACEMENT_WAIT_MS), 0);
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 3));
	/*
	 * The move stays proposed while it awaits approval, but only for the
	 * idle time.
	 */
	models[0].waiting = 0;
	look(IDLE_MS / 2);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 3));
	CU_ASSERT_EQUAL(look(IDLE_MS), 0);
	models[0].waiting = 50;
	models[0].max = 1;
	CU_ASSERT_EQUAL(look(60000), 0);
}

static void
surplus_replica_removed_after_idle_time(void)
{
	begin();
	load(0, 0);
	load(0, 1);
	models[0].in_flight = 3;
	CU_ASSERT_EQUAL(look(2 * IDLE_MS), 0);
	models[0].in_flight = copies[0][1].in_flight = 1;
	CU_ASSERT_EQUAL(look(IDLE_MS), 0);
	look(30000);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 0, 0));
	copies[0][0].loaded = false;
	models[0].in_flight = copies[0][1].in_flight = 0;
	CU_ASSERT_EQUAL(look(2 * IDLE_MS), 0);
}

static void
requests_between_checks_prevent_scaling_to_zero(void)
{
	begin();
	models[0].min = 0;
	load(0, 1);
	CU_ASSERT_EQUAL(look(IDLE_MS / 2), 0);
	models[0].requests++;
	CU_ASSERT_EQUAL(look(IDLE_MS - 1000), 0);
	look(5000);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 0, 1));
	copies[0][1].loaded = false;
	CU_ASSERT_EQUAL(look(0), 0);
	models[0].waiting = 1;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 1));
}

static void
router_restart_loads_no_idle_model(void)
{
	begin();
	models[0].min = 0;
	models[0].requests = 40;
	CU_ASSERT_EQUAL(look(0), 0);
	models[0].requests = 0;
	CU_ASSERT_EQUAL(look(0), 0);
}

static void
mislabelled_replica_removed_once_replaced(void)
{
	begin();
	load(0, 0);
	models[0].labels = nodes[3].labels = "gpu";
	look(2 * IDLE_MS);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 3));
	load(0, 3);
	look(IDLE_MS + 1000);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 0, 0));
}

static void
model_yields_capacity_down_to_minimum(void)
{
	const struct placement_case all = { sites, SITES, models, MODELS, 0 };
	size_t i;

	begin();
	for (i = 0; i < SITES; i++)
		nodes[i].memory_free = 5;
	load(1, 1);
	load(1, 2);
	sites[1].in_flight = 1;
	models[1].min = 2;
	CU_ASSERT_TRUE(is_unmet("memory"));
	CU_ASSERT_FALSE(placement_has_place(&all, 0));
	models[1].min = 1;
	CU_ASSERT_TRUE(placement_has_place(&all, 0));
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 1, 2));
	CU_ASSERT_STRING_EQUAL(moves[0].text, "its memory is needed for a");
	copies[1][2].acting = PLACEMENT_REMOVE;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 1, 2));
	copies[1][2].loaded = false;
	nodes[2].memory_free = 15;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 2));
}

/* Two replicas are needed, and a backend can hold only one of them. */
static void
memory_freed_once_per_backend(void)
{
	struct placement_history history = { .started = false };
	struct placement_model three[3];
	size_t i;

	begin();
	for (i = 0; i < SITES; i++)
		nodes[i].memory_free = i == 0 ? 15 : 5;
	models[0].min = 2;
	load(1, 0);
	CU_ASSERT_EQUAL_FATAL(look(0), 2);
	CU_ASSERT_EQUAL(moves[0].kind, PLACEMENT_ADD);
	CU_ASSERT_EQUAL(moves[1].kind, PLACEMENT_UNMET);
	nodes[0].memory_free = 5;
	three[0] = models[0];
	three[1] = three[2] = models[1];
	three[2].history = &history;
	CU_ASSERT_EQUAL_FATAL(placement_plan(&(struct placement_case){ sites,
	    SITES, three, 3, now_ms }, moves, 8), 2);
	CU_ASSERT_EQUAL(moves[0].kind, PLACEMENT_REMOVE);
	CU_ASSERT_EQUAL(moves[1].kind, PLACEMENT_UNMET);
}

static void
two_busy_models_do_not_evict_each_other(void)
{
	size_t i;

	begin();
	for (i = 0; i < SITES; i++)
		nodes[i].memory_free = 5;
	load(0, 0);
	load(1, 1);
	load(1, 2);
	models[0].waiting = 10;
	models[1].in_flight = 3;
	CU_ASSERT_EQUAL(look(IDLE_MS), 0);
	models[1].in_flight = 1;
	CU_ASSERT_EQUAL(look(30000), 0);
	CU_ASSERT_EQUAL(look(60000), 1);
	CU_ASSERT_EQUAL(moves[0].kind, PLACEMENT_REMOVE);
}

static void
unplaceable_models_do_not_block_others(void)
{
	enum { MANY = 100, ROOM = 64 };
	static struct placement_history their[MANY];
	struct placement_model many[MANY];
	struct placement_move all[ROOM];
	size_t i;

	begin();
	for (i = 0; i < MANY; i++) {
		many[i] = models[0];
		many[i].labels = i < MANY - 1 ? "none" : "";
		many[i].history = &their[i];
	}
	CU_ASSERT_EQUAL_FATAL(placement_plan(&(struct placement_case){ sites,
	    SITES, many, MANY, now_ms }, all, ROOM), PLACEMENT_UNMET_MAX + 1);
	CU_ASSERT_EQUAL(all[PLACEMENT_UNMET_MAX].kind, PLACEMENT_ADD);
}

static void
a_plan_that_failed_is_tried_again_after_a_while(void)
{
	static struct planner_plan made;
	struct cluster_state *state = state_of_level(FEATURE_NEWEST);
	const struct row_fault fault = { .id = 4, .target = "n1/a",
		.class = FAULT_PLACEMENT_SHORT, .device = "llama3" };
	struct planner_input asked = { .state = state, .fault = &fault,
		.seed = "", .store = "", .again = true,
		.policy = { .name = "", .allow = "" },
		.backend.lacks_model = true };
	struct row_plan *plan = malloc(sizeof(*plan));

	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	*plan = (struct row_plan){ .id = 5, .fault = 4, .class = fault.class,
		.strategy = STRATEGY_MODEL_PLACE, .state = PLAN_STATE_FAILED };
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_PLAN, plan), 0);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	asked.now_ms = PLANNER_RETRY_MS;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.steps[0].operation, OPERATION_MODEL_PULL);
	CU_ASSERT_EQUAL(made.steps[1].operation, OPERATION_MODEL_KEEP);
	plan->state = PLAN_STATE_REJECTED;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	state_drop(state);
}

static void
predicted_saturation_adds_one_replica(void)
{
	begin();
	load(0, 0);
	load(1, 0);
	models[0].in_flight = sites[0].in_flight = 1.5;
	CU_ASSERT_EQUAL(look(10000), 0);
	sites[0].saturating = true;
	look(10000);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 1));
	load(0, 1);
	CU_ASSERT_EQUAL(look(10000), 0);
}

static void
the_last_replica_is_on_a_safe_node(void)
{
	begin();
	nodes[0].failure_risk = 3;
	look(0);
	CU_ASSERT_TRUE(does(PLACEMENT_ADD, 0, 1));
	load(0, 0);
	load(0, 1);
	look(IDLE_MS + 2000);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 0, 0));
}

static void
a_broken_replica_is_replaced_and_then_removed(void)
{
	begin();
	load(0, 0);
	copies[0][0].broken = true;
	CU_ASSERT_TRUE(look(0) == 1 && moves[0].kind == PLACEMENT_ADD);
	CU_ASSERT_NOT_EQUAL(moves[0].site, 0);
	load(0, 1);
	look(2 * IDLE_MS);
	CU_ASSERT_TRUE(does(PLACEMENT_REMOVE, 0, 0));
	CU_ASSERT_STRING_EQUAL(moves[0].text, "the replica does not work");
	copies[0][1].broken = true;
	CU_ASSERT_TRUE(is_unmet("fails wherever it is loaded"));
}

static void
a_model_that_breaks_its_servers_is_not_spread(void)
{
	begin();
	for (size_t i = 0; i < 2; i++) {
		load(0, i);
		copies[0][i].broken = true;
		sites[i].serves = false;
	}
	/* Backends that are merely drained say nothing about the model. */
	CU_ASSERT_TRUE(look(0) == 1 && moves[0].kind == PLACEMENT_ADD);
	sites[0].fails = sites[1].fails = true;
	CU_ASSERT_TRUE(is_unmet("fails wherever it is loaded"));
}

static const struct suite_test tests[] = {
	{ "a model that breaks its servers is not spread",
	    a_model_that_breaks_its_servers_is_not_spread },
	{ "a broken replica is replaced and then removed",
	    a_broken_replica_is_replaced_and_then_removed },
	{ "the last replica is on a safe node",
	    the_last_replica_is_on_a_safe_node },
	{ "predicted saturation adds one replica",
	    predicted_saturation_adds_one_replica },
	{ "labels are whole words in any order and case",
	    labels_are_whole_words_in_any_order_and_case },
	{ "minimum replicas prefer zones over stored copies",
	    minimum_replicas_prefer_zones },
	{ "a move is kept until its plan fails", move_kept_until_plan_fails },
	{ "the obstacle to a placement is named", obstacle_to_placement_named },
	{ "memory is reserved only once", memory_reserved_only_once },
	{ "a backend that cannot pull loads stored models",
	    backend_that_cannot_pull_loads_stored_models },
	{ "queued requests add replicas where slots are free",
	    queued_requests_add_replicas_where_slots_free },
	{ "a surplus replica is removed after the idle time",
	    surplus_replica_removed_after_idle_time },
	{ "requests between checks prevent scaling to zero",
	    requests_between_checks_prevent_scaling_to_zero },
	{ "a router restart loads no idle model",
	    router_restart_loads_no_idle_model },
	{ "a mislabelled replica is removed once replaced",
	    mislabelled_replica_removed_once_replaced },
	{ "a model yields capacity down to its minimum",
	    model_yields_capacity_down_to_minimum },
	{ "memory is freed once per backend", memory_freed_once_per_backend },
	{ "two busy models do not evict each other",
	    two_busy_models_do_not_evict_each_other },
	{ "unplaceable models do not block others",
	    unplaceable_models_do_not_block_others },
	{ "a plan that failed is tried again after a while",
	    a_plan_that_failed_is_tried_again_after_a_while },
};

SUITE_MAIN("plan-placement", tests)
