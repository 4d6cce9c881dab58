/* Test the charge for a response, wherever the response is split. */
#include <string.h>

#include "lib/str.h"
#include "protocol/token_charge.h"
#include "tests/unit/suite.h"

/* The estimate for this prompt is 4 tokens. */
#define PLAIN	"{'prompt':'hello!'}"

static const struct token_evidence complete = { .complete = true };

static size_t
to_json(char json[512], const char *text)
{
	str_clip(json, 512, text);
	for (char *at = json; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	return strlen(json);
}

/* Check that every split gives the same charge, and compare that. */
static bool
costs(const char *request, const char *response, struct token_evidence evidence,
    uint32_t prompt, uint32_t output, uint32_t estimated)
{
	char body[512], text[512];
	size_t length = to_json(text, response);
	struct request_fields fields;
	struct token_demand demand;
	struct token_charge charge;
	const char *why;

	if (fields_read(&fields, body, to_json(body, request), &why) != 0)
		return false;
	demand = token_charge_demand(&fields);
	for (size_t cut = 0; cut <= length; cut++) {
		struct token_meter meter = { 0 };

		token_meter_scan(&meter, text, cut);
		token_meter_scan(&meter, text + cut, length - cut);
		evidence.meter = &meter;
		charge = token_charge_compute(&demand, &evidence);
		if (charge.prompt != prompt || charge.output != output ||
		    charge.estimated != estimated)
			return false;
	}
	return true;
}

static void
reported_counts_are_used(void)
{
	CU_ASSERT(costs(PLAIN, "{'prompt_eval_count' : 12,'eval_count':\n345,"
	    "'response':'\\'eval_count\\':1 \\\\'}", complete, 12, 345, 0));
	CU_ASSERT(costs(PLAIN, ": 5' wait\n\ndata: {'usage':{'prompt_tokens':7,"
	    "'completion_tokens':20,'total_tokens':527}}", complete,
	    7, 520, 0));
	CU_ASSERT(costs(PLAIN, "{'input_tokens':5,'cache_read_input_tokens':90,"
	    "'output_tokens':1}{'input':{'eval_count':2}}{'input_tokens':0,"
	    "'output_tokens':40}", complete, 95, 40, 0));
	CU_ASSERT(costs(PLAIN, "{'text':'ranked','usage':{'total_tokens':31}}",
	    complete, 31, 0, 0));
}

static void
every_choice_counts(void)
{
	CU_ASSERT(costs("{'n':2}", "[{'prompt_n':9,'predicted_n':30},"
	    "{'cache_n':8,'prompt_n':1,'predicted_n':4}]", complete, 9, 34, 0));
	CU_ASSERT(costs("{'n':2}", "{'prompt_tokens':9,'completion_tokens':30,"
	    "'predicted_n':30}", complete, 9, 60, 60));
	CU_ASSERT(costs("{'n':2}", "{'prompt_tokens':9,'completion_tokens':30}",
	    complete, 9, 30, 0));
}

static void
missing_counts_are_estimated(void)
{
	const struct token_evidence local = { .events = 1 };
	const struct token_evidence hosted = { .events = 1, .hosted = true };
	const struct token_evidence silent = { .unseen = 500 };

	CU_ASSERT(costs(PLAIN, "{'content':'page 12'}", complete, 4, 4, 8));
	CU_ASSERT(costs(PLAIN, "{'content':'a new day'}", local, 4, 1, 5));
	CU_ASSERT(costs(PLAIN, "{'content':'a new day'}", hosted, 4, 3, 7));
	CU_ASSERT(costs(PLAIN, "", silent, 4, 500, 504));
	CU_ASSERT(costs("{'max_tokens':50,'n':2}", "", silent, 2, 100, 102));
	CU_ASSERT(costs("{'input':[[1,2,3],[4]]}", "{}", complete, 5, 0, 5));
}

static uint32_t
limit_of(const char *request)
{
	struct request_fields fields;
	const char *why;
	char body[512];

	CU_ASSERT_FATAL(fields_read(&fields, body, to_json(body, request),
	    &why) == 0);
	return token_charge_demand(&fields).limit;
}

static void
negative_limit_is_none(void)
{
	CU_ASSERT(limit_of("{'options':{'num_predict':12}}") == 12);
	CU_ASSERT(limit_of("{'options':{'num_predict':-1}}") == 0);
	CU_ASSERT(limit_of("{'max_tokens':12,'n_predict':-1}") == 0);
}

static const struct suite_test tests[] = {
	{ "reported counts are used", reported_counts_are_used },
	{ "every choice counts", every_choice_counts },
	{ "missing counts are estimated", missing_counts_are_estimated },
	{ "a negative limit is none", negative_limit_is_none },
};

SUITE_MAIN("router-token-charge", tests)
