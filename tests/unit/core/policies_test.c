/* Test which settings disable which healing strategies. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/policies.h"
#include "core/plan/planner.h"
#include "detect/fault.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "tests/unit/suite.h"

static struct config *
load(const char *text)
{
	struct config_errors errors = { 0 };
	struct config *config = NULL;

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	return config;
}

/* Return the setting that bars the strategy for a fault, or NULL. */
static const char *
find_bar(const struct config *config, enum fault_class class,
    const char *device, enum strategy_number number)
{
	struct cluster_state *state = state_new();
	struct row_fault fault = { .id = 1, .class = class, .node = "n1",
		.target = "n1/a" };
	struct planner_input input = { .state = state, .fault = &fault,
		.models = { "m" }, .model_count = 1, .ready_slots = 8,
		.target_slots = 4, .diagnosis.blames_settings = true,
		.offers = { { .node = "n2", .target = "n2/a", .model = "m" } },
		.offer_count = 1, .backend = { .repair = DROVER_REPAIR_UNIT,
		    .kind = DROVER_BACKEND_KIND_OLLAMA,
		    .state = DROVER_BACKEND_STATE_UP } };
	const struct strategy *strategy;
	size_t i = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	snprintf(fault.device, sizeof(fault.device), "%s", device);
	policies_bar_strategies(config, &input);
	state_drop(state);
	while ((strategy = strategy_for(class, i)) != NULL &&
	    strategy->number != number)
		i++;
	CU_ASSERT_PTR_NOT_NULL_FATAL(strategy);
	return input.bars[i];
}

static void
each_switch_bars_the_strategies_with_its_steps(void)
{
	static const char *const switches[] = { "service_restart",
		"resource_reallocation", "load_redistribution",
		"enable_failover" };
	static const struct {
		enum fault_class	 class;
		enum strategy_number	 strategy;
		const char		*device, *barred_by;
	} cases[] = {
		{ FAULT_BACKEND_CRASH, STRATEGY_WATCH, "", "" },
		{ FAULT_BACKEND_CRASH, STRATEGY_BACKEND_RESTART, "",
		    "service_restart" },
		{ FAULT_MODEL_FAILING, STRATEGY_BACKEND_RECOVER, "gone",
		    "service_restart" },
		{ FAULT_BACKEND_CRASH, STRATEGY_SETTINGS_RESTORE, "",
		    "service_restart" },
		{ FAULT_TUNE_TRIAL, STRATEGY_TUNE, "slots=2",
		    "service_restart" },
		{ FAULT_TUNE_TRIAL, STRATEGY_TUNE, "limit=2", "" },
		{ FAULT_GPU_LOST, STRATEGY_NODE_REBOOT, "", "service_restart" },
		{ FAULT_GPU_ECC, STRATEGY_GPU_RESET, "", "" },
		/* This one applies only if the plain unload is barred. */
		{ FAULT_BACKEND_STUCK, STRATEGY_UNLOAD_RESTART, "",
		    "resource_reallocation" },
		{ FAULT_BACKEND_STUCK, STRATEGY_MODEL_UNLOAD, "",
		    "resource_reallocation" },
		{ FAULT_PLACEMENT_SHORT, STRATEGY_MODEL_PLACE, "m", "" },
		{ FAULT_BACKEND_SLOW, STRATEGY_LIMIT_LOWER, "",
		    "load_redistribution" },
		{ FAULT_BACKEND_BADOUTPUT, STRATEGY_QUARANTINE, "",
		    "load_redistribution" },
		{ FAULT_GPU_THERMAL, STRATEGY_DRAIN, "",
		    "load_redistribution" },
		{ FAULT_NODE_DOWN, STRATEGY_FAILOVER, "", "enable_failover" },
	};
	char text[128], want[128];
	struct config *config;
	const char *why;

	for (size_t i = 0; i < ARRAY_SIZE(switches); i++) {
		snprintf(text, sizeof(text), "fault_tolerance:\n"
		    "  self_healing: {%s: false}\n", switches[i]);
		snprintf(want, sizeof(want),
		    "fault_tolerance.self_healing.%s is false", switches[i]);
		config = load(text);
		for (size_t j = 0; j < ARRAY_SIZE(cases); j++) {
			why = find_bar(config, cases[j].class, cases[j].device,
			    cases[j].strategy);
			CU_ASSERT_STRING_EQUAL(why == NULL ? "" : why, strstr(
			    cases[j].barred_by, switches[i]) ? want : "");
		}
		config_free(config);
	}
}

/* A restart applies to a hung model only once its unload has been barred. */
static void
a_strategy_that_replaces_a_barred_one_is_checked(void)
{
	struct config *config = load("fault_tolerance: {self_healing: "
	    "{service_restart: false, resource_reallocation: false}}");

	CU_ASSERT_PTR_NOT_NULL(find_bar(config, FAULT_BACKEND_STUCK, "",
	    STRATEGY_BACKEND_RESTART));
	config_free(config);
}

static void
healing_of_predicted_faults_can_be_disabled(void)
{
	static const char *const texts[] = {
		"fault_tolerance: {self_healing: {enable_predictive: no}}",
		"fault_tolerance: {self_healing: {enable_proactive: no}}" };
	const struct row_fault there = { .class = FAULT_DISK_FULL,
		.confidence_ppm = 990000 };
	const struct row_fault foreseen = { .confidence_ppm = 990000,
		.class = FAULT_PREDICTED_DISK_FULL };
	struct config *config = load("");
	size_t i;

	CU_ASSERT_FALSE(policies_ignore(config, &foreseen));
	CU_ASSERT_PTR_NULL(policies_check_strategy(config,
	    FAULT_PREDICTED_DISK_FULL, STRATEGY_DISK_CLEAN));
	config_free(config);
	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		config = load(texts[i]);
		CU_ASSERT_TRUE(policies_ignore(config, &foreseen));
		CU_ASSERT_PTR_NOT_NULL(policies_check_strategy(config,
		    FAULT_PREDICTED_DISK_FULL, STRATEGY_DISK_CLEAN));
		CU_ASSERT_FALSE(policies_ignore(config, &there));
		CU_ASSERT_PTR_NULL(policies_check_strategy(config,
		    FAULT_DISK_FULL, STRATEGY_DISK_CLEAN));
		config_free(config);
	}
}

static void
prediction_without_remedy_not_escalated(void)
{
	static const struct {
		enum fault_class	class;
		bool			ignored;
	} cases[] = {
		{ FAULT_PREDICTED_GPU_THERMAL, false },
		{ FAULT_PREDICTED_BACKEND_SLOW, true },
		{ FAULT_PREDICTED_NET_FLAP, true },
		{ FAULT_PREDICTED_GPU_LOST, false },
		{ FAULT_PREDICTED_NODE_DOWN, false },
		{ FAULT_NET_FLAP, false },
	};
	struct row_fault fault = { .confidence_ppm = 990000 };
	struct config *config = load("");
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		fault.class = cases[i].class;
		CU_ASSERT_EQUAL(policies_ignore(config, &fault),
		    cases[i].ignored);
	}
	config_free(config);
}

static void
uncertain_faults_healed_unless_threshold_set(void)
{
	struct row_fault fault = { .class = FAULT_BACKEND_SLOW,
		.confidence_ppm = 600000 };
	struct config *config = load("");

	CU_ASSERT_FALSE(policies_ignore(config, &fault));
	config_free(config);
	config = load("fault_tolerance: {self_healing: "
	    "{healing_threshold: 0.8}}");
	CU_ASSERT_TRUE(policies_ignore(config, &fault));
	fault.confidence_ppm = 800000;
	CU_ASSERT_FALSE(policies_ignore(config, &fault));
	config_free(config);
}

static void
either_switch_disables_healing(void)
{
	static const char *const texts[] = {
		"fault_tolerance: {enabled: false}",
		"fault_tolerance: {self_healing: {enabled: false}}" };
	const struct row_fault fault = { .class = FAULT_BACKEND_CRASH,
		.confidence_ppm = 990000 };
	struct config *config;
	size_t i;

	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		config = load(texts[i]);
		CU_ASSERT_TRUE(policies_ignore(config, &fault));
		config_free(config);
	}
}

static void
anomalies_alone_not_healed(void)
{
	struct config *config = load("");
	struct row_fault fault = { .class = FAULT_UNUSUAL };

	CU_ASSERT_TRUE(policies_ignore(config, &fault));
	fault.class = FAULT_BACKEND_UNUSUAL;
	CU_ASSERT_TRUE(policies_ignore(config, &fault));
	fault.class = FAULT_TUNE_TRIAL;
	CU_ASSERT_FALSE(policies_ignore(config, &fault));
	CU_ASSERT_PTR_NULL(policies_check_strategy(config, FAULT_TUNE_TRIAL,
	    STRATEGY_TUNE));
	config_free(config);
	config = load("fault_tolerance: {config_adaptation: {enabled: no}}");
	CU_ASSERT_PTR_NOT_NULL(policies_check_strategy(config, FAULT_TUNE_TRIAL,
	    STRATEGY_TUNE));
	config_free(config);
}

static void
changed_intervals_take_effect(void)
{
	const struct row_fault fault = { .target = "n1/a" };
	struct cluster_state *state = state_new();
	struct row_plan *plan = calloc(1, sizeof(*plan));
	struct config *config = load("");

	if (state == NULL || plan == NULL)
		abort();
	*plan = (struct row_plan){ .id = 1, .class = FAULT_BACKEND_CRASH,
		.strategy = STRATEGY_BACKEND_RESTART, .target = "n1/a",
		.state = PLAN_STATE_FAILED, .start_ms = 1000 };
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_PLAN, plan), 0);
	CU_ASSERT_FALSE(policies_is_early(config, state, &fault, 1001));
	CU_ASSERT_EQUAL(policies_monitoring_ms(config), 0);
	CU_ASSERT_EQUAL(policies_learning_ms(config), 0);
	config_free(config);
	config = load("fault_tolerance: {self_healing: {healing_interval: 80s, "
	    "monitoring_interval: 20s, learning_interval: 2m}}");
	CU_ASSERT_TRUE(policies_is_early(config, state, &fault, 80999));
	CU_ASSERT_FALSE(policies_is_early(config, state, &fault, 81000));
	CU_ASSERT_FALSE(policies_is_early(config, state,
	    &(struct row_fault){ .target = "n1/b" }, 1001));
	CU_ASSERT_EQUAL(policies_monitoring_ms(config), 20000);
	CU_ASSERT_EQUAL(policies_learning_ms(config), 120000);
	config_free(config);
	state_drop(state);
}

static void
restart_commands_are_listed_without_secrets(void)
{
	static const char *const cases[][2] = {
		{ "/bin/ollama serve", "ollama serve" },
		{ "s --api-key abc -p 1", "s --api-key *** -p 1" },
		{ "s --api-key x y -p 1", "s --api-key *** *** -p 1" },
		{ "HF_TOKEN=abc s --Password=x",
		    "HF_TOKEN=*** s --Password=***" },
		{ "s http://u:p@h/x -hft abc", "s http://***@h/*** -hft ***" },
		{ "s http://u:p@h/?key=abc", "s http://***@h/***" },
		{ "s --env=HF_TOKEN=quince i", "s --env=HF_TOKEN=*** i" },
		{ "s --setenv=A_API_KEY=quince", "s --setenv=A_API_KEY=***" },
		{ "s --url=http://h/m?token=quince", "s --url=http://h/***" },
		{ "env OPENAIKEY=quince s", "env OPENAIKEY=*** s" },
		{ "s --adminkey quince", "s --adminkey ***" },
		{ "s --embedding-key quince", "s --embedding-key ***" },
		{ "s --auth-header quince", "s --auth-header ***" },
		{ "s -x quince --api-key quince", "s -x *** --api-key ***" },
		{ "s --secret 'a b' -v", "s --secret ..." },
		{ "s -m /a/very/long/path/to/the/weights/of/a/model.gguf -v",
		    "s -m ..." },
	};
	struct config *config;
	char yaml[256], text[64], expected[64];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(yaml, sizeof(yaml), "backends: [{name: a, kind: ollama"
		    ", url: 'http://127.0.0.1:1', unit: a.service}, {name: b, "
		    "kind: ollama, url: 'http://127.0.0.1:2', "
		    "command: \"%s\"}]", cases[i][0]);
		config = load(yaml);
		repair_list_launchers(config, text, sizeof(text));
		snprintf(expected, sizeof(expected), "a=a.service;b=%s",
		    cases[i][1]);
		CU_ASSERT_STRING_EQUAL(text, expected);
		config_free(config);
	}
}

static bool
is_repairable(const char *yaml, enum drover_repair repair, int64_t repairs)
{
	struct drover_backend_row row = { .node = "n1", .name = "a",
		.repair = (uint8_t)repair };
	struct cluster_state *state = state_new();
	struct config *config = load(yaml);
	bool result;

	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	for (int64_t id = 1; id <= repairs; id++) {
		struct row_plan *plan = malloc(sizeof(*plan));

		CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
		*plan = (struct row_plan){ .id = id, .fault = id, .start_ms = 1,
			.class = FAULT_BACKEND_STUCK, .target = "n1/a",
			.strategy = STRATEGY_BACKEND_RESTART };
		CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_PLAN, plan), 0);
	}
	result = policies_repair_at_once(config, state, &row, 2);
	state_drop(state);
	config_free(config);
	return result;
}

#define POLICY(rest)	"policies: [{name: p, class: 'backend.*', " rest "}]\n"

static void
hang_is_risked_only_with_repairs_to_spare(void)
{
	static const char *const others[] = { "{}", POLICY("stage: veto"),
		POLICY("stage: auto, auto_below: 5"),
		POLICY("stage: auto, allow: watch"),
		POLICY("stage: auto") "fault_tolerance: "
		    "{self_healing: {service_restart: false}}" };
	const char *automatic = POLICY("stage: auto");

	CU_ASSERT_TRUE(is_repairable(automatic, DROVER_REPAIR_UNIT, 2));
	CU_ASSERT_FALSE(is_repairable(automatic, DROVER_REPAIR_UNIT, 3));
	CU_ASSERT_FALSE(is_repairable(automatic, DROVER_REPAIR_NONE, 0));
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		CU_ASSERT_FALSE(is_repairable(others[i], DROVER_REPAIR_UNIT,
		    0));
}

static const struct suite_test tests[] = {
	{ "a hang is risked only with repairs to spare",
	    hang_is_risked_only_with_repairs_to_spare },
	{ "restart commands are listed without secrets",
	    restart_commands_are_listed_without_secrets },
	{ "anomalies alone are not healed", anomalies_alone_not_healed },
	{ "changed intervals take effect", changed_intervals_take_effect },
	{ "each switch bars the strategies with its steps",
	    each_switch_bars_the_strategies_with_its_steps },
	{ "a strategy that replaces a barred one is checked",
	    a_strategy_that_replaces_a_barred_one_is_checked },
	{ "healing of predicted faults can be disabled",
	    healing_of_predicted_faults_can_be_disabled },
	{ "a prediction without a remedy is not escalated",
	    prediction_without_remedy_not_escalated },
	{ "uncertain faults are healed unless a threshold is set",
	    uncertain_faults_healed_unless_threshold_set },
	{ "either switch disables healing", either_switch_disables_healing },
};

SUITE_MAIN("core-policies", tests)
