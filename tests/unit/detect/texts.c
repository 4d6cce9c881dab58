/* Render the text of every detector, and check that it is written in words. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "detect/latch.h"
#include "detect/predict/foresee.h"
#include "detect/predict/learned/features.h"
#include "detect/threshold.h"
#include "lib/util.h"
#include "tests/unit/detect/virtual.h"
#include "tests/unit/suite.h"

#define HEADLINE_COLUMNS	60

static double values[VALUES_MAX];
static struct found found;
static const struct finding_sink sink = { found_take, &found };
static int64_t now_ms;

static struct detect *
begin(enum drover_metric_scope scope, enum drover_device_kind kind)
{
	values_unknown(values);
	found.count = 0;
	now_ms = 0;
	return make_detect(scope, kind);
}

static void
run(struct detect *detect, int seconds, double unclaimed_bytes)
{
	while (seconds-- > 0) {
		now_ms += 1000;
		detect_step(detect, &(struct detect_row){ now_ms, values,
		    unclaimed_bytes }, &sink);
	}
}

/* A name such as "temperature" is a word too, unless a number follows it. */
static void
check_text(const char *text, const char *metric)
{
	const char *name = strstr(text, metric);

	printf("%s\n", text);
	CU_ASSERT_PTR_NOT_NULL(strchr(text, ' '));
	CU_ASSERT_PTR_NULL(strpbrk(text, "_{}"));
	CU_ASSERT_PTR_NULL(strstr(text, ", limit"));
	CU_ASSERT_PTR_NULL(strstr(text, "nan"));
	CU_ASSERT(name == NULL ||
	    strspn(name + strlen(metric), " 0123456789") < 2);
	CU_ASSERT(strcspn(text, ";") <= HEADLINE_COLUMNS);
}

static void
check_raised(enum fault_class class)
{
	const struct finding *finding = found_last(&found, FINDING_RAISED,
	    class);

	CU_ASSERT_PTR_NOT_NULL_FATAL(finding);
	check_text(finding->text, finding->metric);
}

static void
every_threshold(void)
{
	const struct threshold_rule *rule;

	for (size_t i = 0; (rule = threshold_rule_at(i)) != NULL; i++) {
		struct detect *detect = begin(rule->scope, rule->kind);

		if (rule->limit.comparison == COMPARISON_RISES) {
			values[rule->limit.metric] = 0;
			run(detect, 1, NAN);
		}
		if (rule->with.comparison != COMPARISON_NONE)
			values[rule->with.metric] =
			    (double)rule->with.raise_milli / 1000;
		values[rule->limit.metric] =
		    (double)rule->limit.raise_milli / 1000;
		run(detect, 2 + (int)(rule->dwell_ms / 1000), NAN);
		check_raised(rule->number);
		detect_free(detect);
	}
}

static void
every_prediction(void)
{
	const struct trend_rule *rule;
	struct finding finding;
	struct latch latch;

	for (size_t i = 0; (rule = trend_rule_at(i)) != NULL; i++) {
		const struct detect_metric *metric = detect_metric(rule->scope,
		    rule->metric);

		latch_init(&latch, rule->number, metric->name, metric->unit);
		latch.value = 96;
		latch_describe(&latch, FINDING_RAISED, &finding);
		check_text(finding.text, metric->name);
	}
	for (int i = 0; i < PREDICTORS; i++)
		check_text(predictor_rule(i)->what, features_metric(i)->name);
}

static void
gpu_leak(void)
{
	struct detect *detect = begin(DROVER_METRIC_SCOPE_DEVICE,
	    DROVER_DEVICE_KIND_GPU);

	for (int minute = 0; minute < 120; minute++)
		run(detect, 60, minute * 1e8);
	check_raised(FAULT_GPU_VRAMLEAK);
	detect_free(detect);
}

static void
every_finding_of_a_backend(void)
{
	static const double peers_ms[] = { 20, 20, 20 };
	const struct judge_row rows[JUDGE_FINDINGS] = {
		[JUDGE_CRASH] = { .state = DROVER_BACKEND_STATE_DOWN },
		[JUDGE_STUCK] = { .state = DROVER_BACKEND_STATE_SILENT },
		[JUDGE_SLOW] = { .peer_tpot_ms = peers_ms,
		    .peer_count = ARRAY_SIZE(peers_ms) },
		[JUDGE_BADOUTPUT] = { .nonsense_ms = 1 },
		[JUDGE_KEY] = { .wants_key = true } };

	for (int i = 0; i < JUDGE_FINDINGS; i++) {
		struct detect *detect = begin(DROVER_METRIC_SCOPE_BACKEND,
		    DROVER_DEVICE_KIND_UNKNOWN);
		struct judge_row row = rows[i];

		row.value = values;
		values[DETECT_BACKEND_slots_busy] = 1;
		values[DETECT_BACKEND_tokens] = i == JUDGE_SLOW ? 5 : 0;
		for (; row.at_ms < 300000; row.at_ms += 1000)
			detect_judge(detect, &row, &sink);
		check_raised(judge_class(i));
		detect_free(detect);
	}
}

static void
a_value_within_its_limit_reads_as_an_improvement(void)
{
	struct detect *detect = begin(DROVER_METRIC_SCOPE_NODE,
	    DROVER_DEVICE_KIND_UNKNOWN);

	values[DETECT_NODE_psi_memory_some] = 40;
	run(detect, 20, NAN);
	values[DETECT_NODE_psi_memory_some] = 7.3;
	run(detect, 200, NAN);
	found.count = 0;
	detect_standing(detect, &sink);
	CU_ASSERT_EQUAL_FATAL(found.count, 1);
	CU_ASSERT_STRING_EQUAL(found.list[0].text,
	    "programs wait for memory 7.3 % of the time, down from 40 %");
	detect_free(detect);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(every_threshold),
	TEST(every_prediction),
	TEST(gpu_leak),
	TEST(every_finding_of_a_backend),
	TEST(a_value_within_its_limit_reads_as_an_improvement),
};

SUITE_MAIN("detect-texts", tests)
