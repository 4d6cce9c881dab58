/* Which open faults explain the requests that fail at a router. */
#include <stdio.h>
#include <string.h>

#include "core/faults/faults_parts.h"
#include "core/faults/router_faults.h"
#include "core/publish/row_text.h"
#include "lib/util.h"
#include "rules/strategy.h"
#include "shm/schema.h"
#include "tests/unit/suite.h"

static struct table_image tables[DROVER_TABLES];
static struct router_faults state;
static struct finding_list list;
static struct faults *faults;
static int64_t now_ms, death_ms;

static void
add_replica(const char *node)
{
	struct drover_backend_row backend = { .name = "ollama",
		.state = DROVER_BACKEND_STATE_UP };
	struct drover_model_row model = { .name = "tiny:latest",
		.backend = "ollama", .state = DROVER_MODEL_STATE_LOADED };

	COPY(backend.node, node);
	COPY(model.node, node);
	table_image_name(&tables[DROVER_TABLE_BACKEND], node, &backend);
	table_image_name(&tables[DROVER_TABLE_MODEL], node, &model);
}

static void
open_fault(const char *class, const char *target, const char *device)
{
	struct drover_fault_row row = { .state = DROVER_FAULT_STATE_OPEN,
		.severity = DROVER_SEVERITY_MAJOR };

	COPY(row.class, class);
	COPY(row.target, target);
	COPY(row.device, device);
	table_image_name(&tables[DROVER_TABLE_FAULT], class, &row);
}

static void
start_outage(void)
{
	for (uint32_t i = 0; i < DROVER_TABLES; i++) {
		table_image_free(&tables[i]);
		table_image_init(&tables[i], i, &segment_core_schema.tables[i]);
	}
	faults_free(faults);
	faults = faults_new("n1");
	state = (struct router_faults){ 0 };
	death_ms = 0;
	list.count = 1;
	list.rows[0] = (struct finding_row){ .class = FAULT_REQUESTS_FAILING,
		.device = "tiny", .node = "n2", .backend = "ollama" };
	add_replica("n2");
}

static bool
has_finding_after(int seconds, bool still_failing)
{
	const struct router_faults_view view = { &tables[DROVER_TABLE_NODE],
		&tables[DROVER_TABLE_BACKEND], &tables[DROVER_TABLE_MODEL],
		&tables[DROVER_TABLE_FAULT], "n1", death_ms };

	for (int i = 0; i < seconds; i++) {
		now_ms += 1000;
		if (still_failing)
			list.rows[0].last = list.rows[1].last = now_ms;
		router_faults_confirm(&state, faults, &list, &view, now_ms);
		faults_sweep(faults, FAULT_REQUESTS_FAILING);
	}
	return faults->findings.standing_count > 0;
}

static bool
raises_fault(bool still_failing)
{
	return has_finding_after(30, still_failing);
}

static void
deaths_explain_only_their_own_errors(void)
{
	static const struct {
		const char	*error, *quotation;
		int		 status, flags;
		bool		 is_explained;
	} cases[] = {
		{ "runner_exited", "", 200, FINDING_LOGGED, true },
		{ "runner_crashed", "EOF", 500, 0, true },
		{ "", "", 200, 0, true },
		{ "", "", 500, FINDING_AMBIGUOUS, true },
		{ "", "", 0, FINDING_TIMEOUTS, false },
		{ "", "invalid tool call", 200, 0, false },
		{ "", "", 503, 0, false },
		{ "gpu_out_of_memory", "", 500, 0, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		start_outage();
		open_fault("backend.unstable", "n2/ollama", "");
		COPY(list.rows[0].error.name, cases[i].error);
		COPY(list.rows[0].error.quotation, cases[i].quotation);
		list.rows[0].status = cases[i].status;
		list.rows[0].flags = cases[i].flags;
		CU_ASSERT_EQUAL(raises_fault(true), !cases[i].is_explained);
	}
}

static void
an_outage_waits_for_the_third_death(void)
{
	for (int dies = 0; dies <= 1; dies++) {
		start_outage();
		list.count = 0;
		CU_ASSERT(!raises_fault(false));
		list.count = 1;
		death_ms = now_ms;
		CU_ASSERT(!has_finding_after(9, true));
		if (dies)
			open_fault("backend.unstable", "n2/ollama", "");
		CU_ASSERT_EQUAL(has_finding_after(2, true), !dies);
	}
}

/* Deaths have failed some direct requests, and five minutes have passed. */
static void
start_after_deaths(enum fault_class class)
{
	start_outage();
	list.rows[0] = (struct finding_row){ .class = class,
		.device = "backend/n1/ollama", .node = "n1",
		.backend = "ollama", .status = 500,
		.flags = FINDING_LOGGED | FINDING_AMBIGUOUS };
	open_fault("backend.unstable", "n1/ollama", "");
	death_ms = ++now_ms;
	CU_ASSERT(!has_finding_after(40, true));
	CU_ASSERT(!has_finding_after(300, false));
}

static void
old_deaths_explain_no_new_failures(void)
{
	start_after_deaths(FAULT_REQUESTS_REJECTED);
	CU_ASSERT(raises_fault(true));
	start_after_deaths(FAULT_REQUESTS_FAILING);
	CU_ASSERT(raises_fault(true));

	/* Another death is recognized after the request that it has failed. */
	start_after_deaths(FAULT_REQUESTS_FAILING);
	CU_ASSERT(!has_finding_after(5, true));
	death_ms = now_ms - 5000;
	CU_ASSERT(!raises_fault(true));
}

static void
unrelated_faults_explain_nothing(void)
{
	start_outage();
	open_fault("backend.crash", "n3/ollama", "");
	open_fault("model.failing", "n2/ollama", "other");
	open_fault("disk.full", "n2", "filesystem/state");
	CU_ASSERT(raises_fault(true));
	open_fault("node.down", "n2", "");
	CU_ASSERT(raises_fault(true));
}

static void
a_worker_explains_its_group(void)
{
	static const char *const classes[] = { "model.unavailable",
		"node.down" };
	const struct drover_backend_row head = { .name = "ollama", .node = "n2",
		.state = DROVER_BACKEND_STATE_UP, .spread = "n3, n4" };

	for (size_t i = 0; i < 2 * ARRAY_SIZE(classes); i++) {
		start_outage();
		table_image_name(&tables[DROVER_TABLE_BACKEND], "n2", &head);
		open_fault(classes[i / 2], i % 2 == 0 ? "n4" : "n5", "");
		CU_ASSERT_EQUAL(raises_fault(true), i % 2 != 0);
	}
}

static void
each_replica_needs_a_fault(void)
{
	start_outage();
	open_fault("peer.unreachable", "n1", "peer/n2");
	CU_ASSERT(!raises_fault(true));
	add_replica("n3");
	CU_ASSERT(raises_fault(true));
}

static void
a_repair_leaves_no_new_fault(void)
{
	start_outage();
	open_fault("backend.crash", "n2/ollama", "");
	CU_ASSERT(!raises_fault(true));
	table_image_forget(&tables[DROVER_TABLE_FAULT], "backend.crash");
	CU_ASSERT(!raises_fault(false));
	CU_ASSERT(raises_fault(true));
}

/* No client has tried again, and no canary tests a model that is not loaded. */
static void
restored_files_leave_no_new_fault(void)
{
	for (int is_damaged = 0; is_damaged <= 1; is_damaged++) {
		const char *class = is_damaged ? "model.damaged" :
		    "backend.crash";

		start_outage();
		list.rows[0].flags = FINDING_LOGGED;
		open_fault("model.damaged", "n3/ollama", "tiny:latest");
		open_fault(class, "n2/ollama", is_damaged ? "tiny:latest" : "");
		CU_ASSERT(!raises_fault(true));
		table_image_forget(&tables[DROVER_TABLE_FAULT], class);
		CU_ASSERT_EQUAL(has_finding_after(60, false), !is_damaged);
		CU_ASSERT(has_finding_after(1, true));
	}
}

static void
an_explained_streak_does_not_become_a_fault(void)
{
	start_outage();
	list.rows[0].class = FAULT_NONE;
	CU_ASSERT(!raises_fault(true));
	open_fault("backend.crash", "n2/ollama", "");
	CU_ASSERT(!raises_fault(true));
	table_image_forget(&tables[DROVER_TABLE_FAULT], "backend.crash");
	list.rows[0].class = FAULT_REQUESTS_REJECTED;
	CU_ASSERT(!raises_fault(false));
	CU_ASSERT(raises_fault(true));
}

/* Let requests fail, and then stop them while a plan is being verified. */
static void
repair_outage(enum drover_canary during_outage, int64_t flags)
{
	struct drover_node_row node = { .name = "n2", .sampled = 5000000000 };
	struct drover_fault_row fault = { .class = "requests.failing",
		.target = "n1", .device = "tiny",
		.severity = DROVER_SEVERITY_MAJOR,
		.state = DROVER_FAULT_STATE_OPEN };
	struct drover_backend_row backend = { .name = "ollama", .node = "n2",
		.state = DROVER_BACKEND_STATE_UP,
		.canary = (uint8_t)during_outage, .canary_ended = 4000000000 };

	start_outage();
	table_image_name(&tables[DROVER_TABLE_NODE], "n2", &node);
	table_image_name(&tables[DROVER_TABLE_BACKEND], "n2", &backend);
	table_image_name(&tables[DROVER_TABLE_FAULT], "1", &fault);
	list.rows[0].flags = flags;
	CU_ASSERT(raises_fault(true));
	now_ms += 1000;
	backend.canary = DROVER_CANARY_GOOD;
	table_image_name(&tables[DROVER_TABLE_BACKEND], "n2", &backend);
	CU_ASSERT(raises_fault(false));
	fault.state = DROVER_FAULT_STATE_VERIFYING;
	table_image_name(&tables[DROVER_TABLE_FAULT], "1", &fault);
}

static void
a_canary_confirms_a_repair(void)
{
	repair_outage(DROVER_CANARY_NONE, 0);
	CU_ASSERT(!raises_fault(false));
	list.rows[0].flags = FINDING_UNTESTED;
	CU_ASSERT(!raises_fault(false));
	CU_ASSERT_EQUAL(faults->findings.unverified_count, 0);
	list.rows[0].flags = 0;
	CU_ASSERT(raises_fault(true));
}

static void
a_canary_of_another_model_confirms_nothing(void)
{
	static const char *const devices[] = { "big", "backend/n2/ollama" };
	const struct drover_model_row big = { .name = "big", .node = "n2",
		.backend = "ollama", .state = DROVER_MODEL_STATE_STORED };
	struct drover_fault_row *fault;

	for (size_t i = 0; i < ARRAY_SIZE(devices); i++) {
		repair_outage(DROVER_CANARY_NONE, 0);
		table_image_name(&tables[DROVER_TABLE_MODEL], "big", &big);
		COPY(list.rows[0].device, devices[i]);
		TABLE_IMAGE_EACH(fault, &tables[DROVER_TABLE_FAULT]) {
			COPY(fault->device, devices[i]);
			fault->state = DROVER_FAULT_STATE_HEALING;
		}
		CU_ASSERT(has_finding_after(60, false));
		TABLE_IMAGE_EACH(fault, &tables[DROVER_TABLE_FAULT])
			fault->state = DROVER_FAULT_STATE_VERIFYING;
		CU_ASSERT(!has_finding_after(40, false));
		CU_ASSERT(faults->findings.unverified_count > 0);
	}
}

static void
a_canary_that_never_failed_confirms_nothing(void)
{
	for (int i = 0; i < 2; i++) {
		if (i == 0)
			repair_outage(DROVER_CANARY_GOOD, 0);
		else
			repair_outage(DROVER_CANARY_NONE, FINDING_SELECTIVE);
		CU_ASSERT(raises_fault(false));
		CU_ASSERT(!raises_fault(false));
		CU_ASSERT(faults->findings.unverified_count > 0);
	}
}

static void
another_kind_of_request_counts_as_a_canary(void)
{
	for (int passed = 0; passed <= 1; passed++) {
		repair_outage(passed ? DROVER_CANARY_GOOD : DROVER_CANARY_NONE,
		    0);
		list.rows[0].flags = FINDING_UNTESTED | FINDING_RESPONDS;
		CU_ASSERT(!raises_fault(false));
		CU_ASSERT_EQUAL(faults->findings.unverified_count > 0, passed);
	}
}

static void
an_expired_outage_is_not_verified(void)
{
	start_outage();
	CU_ASSERT(raises_fault(true));
	list.rows[0].flags = FINDING_UNTESTED;
	CU_ASSERT(!raises_fault(false));
	CU_ASSERT(faults->findings.unverified_count > 0);
}

static void
an_outage_has_no_second_fault(void)
{
	start_outage();
	list.rows[list.count++] = list.rows[0];
	list.rows[0].class = FAULT_REQUESTS_REJECTED;
	CU_ASSERT_FATAL(raises_fault(true));
	CU_ASSERT_EQUAL(faults->findings.standing_count, 1);
	CU_ASSERT_EQUAL(faults->findings.standing->class,
	    FAULT_REQUESTS_FAILING);
	list.count--;
	CU_ASSERT(!raises_fault(false));
	CU_ASSERT(raises_fault(true));
}

static void
other_classes_are_ignored(void)
{
	start_outage();
	list.rows[0].class = FAULT_GPU_LOST;
	CU_ASSERT(!raises_fault(true));
}

static void
the_longest_target_has_its_fault(void)
{
	static const char node[] =
	    "a-node-whose-name-has-57-bytes-so-that-its-target-has-64b";
	char target[80];

	start_outage();
	open_fault("peer.unreachable", "n1", "peer/n2");
	add_replica(node);
	snprintf(target, sizeof(target), "%s/ollama", node);
	CU_ASSERT_EQUAL(strlen(target), 64);
	open_fault("backend.crash", target, "");
	CU_ASSERT(!raises_fault(true));
}

static void
check_remedy(enum fault_class class, enum strategy_number strategy)
{
	if (class == FAULT_REQUESTS_FAILING ||
	    class == FAULT_REQUESTS_REJECTED || class == FAULT_PROMPT_TRUNCATED)
		CU_ASSERT(strategy_has(strategy, TRAIT_ATTENDED));
}

static void
logged_findings_have_no_automatic_repair(void)
{
#define REMEDY(CLASS, STRATEGY)						\
	check_remedy(FAULT_##CLASS, STRATEGY_##STRATEGY);
#define LATER_REMEDY	REMEDY
#include <drover/tables/remedies.def>
#undef REMEDY
}

static const struct suite_test tests[] = {
	{ "logged findings have no automatic repair",
	    logged_findings_have_no_automatic_repair },
	{ "deaths explain only their own errors",
	    deaths_explain_only_their_own_errors },
	{ "old deaths explain no new failures",
	    old_deaths_explain_no_new_failures },
	{ "an outage waits for the third death",
	    an_outage_waits_for_the_third_death },
	{ "an explained streak does not become a fault",
	    an_explained_streak_does_not_become_a_fault },
	{ "a fault of the longest target",
	    the_longest_target_has_its_fault },
	{ "unrelated faults", unrelated_faults_explain_nothing },
	{ "a worker explains its group", a_worker_explains_its_group },
	{ "each replica needs a fault", each_replica_needs_a_fault },
	{ "a repair leaves no new fault", a_repair_leaves_no_new_fault },
	{ "restored files leave no new fault",
	    restored_files_leave_no_new_fault },
	{ "a canary confirms a repair", a_canary_confirms_a_repair },
	{ "a canary of another model confirms nothing",
	    a_canary_of_another_model_confirms_nothing },
	{ "a canary that never failed confirms nothing",
	    a_canary_that_never_failed_confirms_nothing },
	{ "another kind of request counts as a canary",
	    another_kind_of_request_counts_as_a_canary },
	{ "an expired outage is not verified",
	    an_expired_outage_is_not_verified },
	{ "an outage has no second fault", an_outage_has_no_second_fault },
	{ "other classes are ignored", other_classes_are_ignored },
};

SUITE_MAIN("router_faults", tests)
