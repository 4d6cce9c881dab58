/* Test the frozen formats against texts as release 0.6.0 writes them. */
#include <string.h>

#include "lib/util.h"
#include "tests/unit/suite.h"
#include "text/stored/legacy_text.h"

#define BENCH	"first token 12.50 ms +-1.25%, prompt 900.00 tok/s +-0.00%, " \
	"generation 41.07 tok/s +-3.10%, output correct, GPU 80%, version 1 rc"

static bool
encodes_as(struct measurements set, const char *expected)
{
	char encoded[MEASUREMENTS_BYTES];

	return strcmp(measurements_encode(&set, encoded), expected) == 0;
}

static void
test_measurements(void)
{
	struct measurements set = { .version = "" };
	char encoded[MEASUREMENTS_BYTES];
	int key;

	CU_ASSERT(encodes_as(measurements_decode("lost=0 newer=3 delayed=1x "
	    "output= requests=7 version=a lost=2"),
	    "requests=7 lost=0 version=a lost=2"));
	memset(set.version, 'v', sizeof(set.version) - 1);
	for (key = MEASUREMENT_FIRST_TOKEN; key <= MEASUREMENT_GPU; key++)
		measurements_set(&set, (enum measurement_key)key, INT64_MAX);
	set = measurements_decode(measurements_encode(&set, encoded));
	CU_ASSERT_EQUAL(set.value[MEASUREMENT_GPU], MEASUREMENT_MAX);
	CU_ASSERT_EQUAL(strlen(set.version), sizeof(set.version) - 1);
}

static void
test_absence(void)
{
	struct absence absence = legacy_parse_absence(
	    "cut off, up for 30 s; no contact for 3.2 s, confirmed by n2");

	CU_ASSERT_EQUAL(absence.kind, ABSENCE_CUT_OFF);
	CU_ASSERT_EQUAL(absence.silent_ms, 3200);
	CU_ASSERT_EQUAL(absence.silent_offset, 37);
	CU_ASSERT_EQUAL(absence.silent_bytes, 5);
	CU_ASSERT_EQUAL(legacy_parse_absence("isolated").kind, ABSENCE_NONE);
	CU_ASSERT_EQUAL(legacy_parse_absence("droverd was stopped").kind,
	    ABSENCE_STOPPED);
	absence = legacy_parse_absence(
	    "suspended while idle; Wake-on-LAN address 0a:0b");
	CU_ASSERT_EQUAL(absence.kind, ABSENCE_ASLEEP);
	CU_ASSERT_STRING_EQUAL(absence.wake_address, "0a:0b");
}

static void
test_forecast(void)
{
	static const char *const none[] = { "", "full in 40 min",
	    "x in never: 9 % likely", "x in 5 min (9 min to 12 min): ",
	    "x in 5 min (1 min to", "x in 9999999999999 h: ", "x in 5 d: " };
	size_t i;

	CU_ASSERT(encodes_as(legacy_parse_forecast(
	    "space in /a ends in 2 min (40 s to 3.5 h): 71 % likely"),
	    "expected_ms=120000 soonest_ms=40000 latest_ms=12600000"));
	CU_ASSERT(encodes_as(legacy_parse_forecast("x in 2 s (1 s to never):"),
	    "expected_ms=2000 soonest_ms=1000"));
	for (i = 0; i < ARRAY_SIZE(none); i++)
		CU_ASSERT(encodes_as(legacy_parse_forecast(none[i]), ""));
}

static void
test_why(void)
{
	struct plan_series series;

	CU_ASSERT(encodes_as(legacy_parse_why("{\"arms\":[{\"risk\":3}],"
	    "\"risk\":{\"base\":10},\"slots\":{\"ready\":0}}"),
	    "risk_base=10 slots_ready=0"));
	CU_ASSERT(encodes_as(legacy_parse_why(""), ""));
	legacy_parse_series("{\"series\":{\"rest\":[\"n1/b\",\"n2/a\"],"
	    "\"model\":\"a\\\"b\",\"version\":\"2\",\"tolerance\":9,\"id\":7}}",
	    &series);
	CU_ASSERT_STRING_EQUAL(series.rest, "n1/b n2/a");
	CU_ASSERT_STRING_EQUAL(series.model, "a\"b");
	CU_ASSERT_STRING_EQUAL(series.version, "2");
	CU_ASSERT(series.tolerance == 9 && series.id == 7);
	legacy_parse_series("{\"series\":{\"rest\":", &series);
	CU_ASSERT(series.rest[0] == '\0' && series.id == 0);
}

static void
test_arguments(void)
{
	static const struct {
		const char		*operation, *argument;
		struct step_input	 input;
	} cases[] = {
		{ "model.unload", "a b by-force", { "a b", STEP_FORCE, 0 } },
		{ "model.unload", "a unhurried", { "a", STEP_UNHURRIED, 0 } },
		{ "model.bench", "a peer", { "a", STEP_PEER, 0 } },
		{ "model.load", "7b peer", { "7b peer", 0, 0 } },
		{ "drill.begin", "90 freeze a", { "a", STEP_FREEZE, 90 } },
		{ "rollout.check", "10%", { "", 0, 10 } },
	};
	struct step_input input;
	char text[257];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		input = legacy_parse_argument(cases[i].operation,
		    cases[i].argument);
		CU_ASSERT_STRING_EQUAL(input.operand, cases[i].input.operand);
		CU_ASSERT_EQUAL(input.flags, cases[i].input.flags);
		CU_ASSERT_EQUAL(input.number, cases[i].input.number);
		legacy_format_argument(text, sizeof(text), cases[i].operation,
		    &input);
		CU_ASSERT_STRING_EQUAL(text, cases[i].argument);
	}
}

static void
test_results(void)
{
	struct measurements set = legacy_parse_result("model.bench", BENCH);
	char text[] = BENCH;

	CU_ASSERT(encodes_as(set, "first_token_us=12500 "
	    "first_token_noise_ppm=12500 prompt_milli=900000 "
	    "prompt_noise_ppm=0 generation_milli=41070 "
	    "generation_noise_ppm=31000 output=2 gpu_percent=80 version=1 rc"));
	text[60] = '\0';
	CU_ASSERT(encodes_as(legacy_parse_result("model.bench", text), ""));
	CU_ASSERT(encodes_as(legacy_parse_result("model.load", BENCH), ""));
	CU_ASSERT(encodes_as(legacy_parse_result("drill.end", "not avoided; "
	    "restarted after 1.5 s; 2 of 40 requests lost, 0 delayed; thawed"),
	    "restarted_ms=1500 requests=40 lost=2 delayed=0"));
}

static void
test_deliveries(void)
{
	static const struct {
		const char		*text;
		enum delivery_kind	 kind;
		int64_t			 plan, severity;
	} cases[] = {
		{ "night pending", DELIVERY_PENDING, 0, -1 },
		{ "night: over", DELIVERY_OVER, 0, -1 },
		{ "night: again as info", DELIVERY_AGAIN, 0,
		    DROVER_SEVERITY_INFO },
		{ "night: open P9 as major", DELIVERY_OPEN, 9,
		    DROVER_SEVERITY_MAJOR },
	};
	struct notice_delivery delivery;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		delivery = legacy_parse_delivery(cases[i].text);
		CU_ASSERT_STRING_EQUAL(delivery.receiver, "night");
		CU_ASSERT_EQUAL(delivery.kind, cases[i].kind);
		CU_ASSERT_EQUAL(delivery.plan, cases[i].plan);
		CU_ASSERT_EQUAL(delivery.severity, cases[i].severity);
	}
	CU_ASSERT_EQUAL(legacy_parse_delivery("night").kind, DELIVERY_NONE);
}

#define CHECK_OUTCOME(why, status, NAME)				\
	CU_ASSERT_EQUAL(legacy_request_outcome(0, why, status),		\
	    DROVER_REQUEST_OUTCOME_##NAME)

static void
test_request_outcomes(void)
{
	CHECK_OUTCOME("1 of 2 slots free, after another had failed", 200, NONE);
	CHECK_OUTCOME("the queue is full", 503, REFUSED);
	CHECK_OUTCOME("no backend that has the model is in service", 503,
	    NO_BACKEND);
	CHECK_OUTCOME("b on n1 could not be reached", 503, BACKEND_FAILED);
	CHECK_OUTCOME("b on n1: the load failed", 500, BACKEND_ERROR);
	CHECK_OUTCOME("interrupted: b on n1 failed", 200, INTERRUPTED);
	CHECK_OUTCOME("the router ended", 0, ROUTER_ENDED);
	CU_ASSERT_EQUAL(legacy_request_outcome(DROVER_REQUEST_OUTCOME_NONE,
	    "the router ended", 0), DROVER_REQUEST_OUTCOME_NONE);
}

static const struct suite_test tests[] = {
	{ "the outcomes of requests are derived", test_request_outcomes },
	{ "measurements are encoded and decoded", test_measurements },
	{ "absences are parsed", test_absence },
	{ "forecasts are parsed", test_forecast },
	{ "the reasoning of a plan is parsed", test_why },
	{ "step arguments convert both ways", test_arguments },
	{ "step results are parsed", test_results },
	{ "deliveries convert both ways", test_deliveries },
};

SUITE_MAIN("legacy-text", tests)
