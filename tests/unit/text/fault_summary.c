/* The line that combines a fault's cause, next action and symptom. */
#include <string.h>

#include "fault_text.h"
#include "tests/unit/suite.h"

static const char *
summarize(const char *explanation, const char *advice, const char *symptom)
{
	static char text[FAULT_SUMMARY_BYTES];

	return fault_text_summarize(text, sizeof(text), explanation, advice,
	    symptom, strlen(symptom));
}

static void
parts_are_labelled(void)
{
	CU_ASSERT_STRING_EQUAL(summarize("it hangs", "restart it", "no reply"),
	    "it hangs; next action: restart it; symptom: no reply");
	CU_ASSERT_STRING_EQUAL(summarize("", "restart it", "no reply"),
	    "no reply");
	CU_ASSERT_STRING_EQUAL(summarize("it hangs", "", ""), "it hangs");
}

static void
explanation_is_not_repeated(void)
{
	struct drover_fault_row row = { .explanation = "it failed",
		.advice = "retry" };

	row.note_bytes = (int64_t)fault_text_format(row.text, sizeof(row.text),
	    row.explanation, "no strategy");
	CU_ASSERT_STRING_EQUAL(summarize("it failed", "", "it failed"),
	    "it failed");
	CU_ASSERT_STRING_EQUAL(FAULT_SUMMARY(&row),
	    "it failed; next action: retry; not repaired: no strategy");
	CU_ASSERT_STRING_EQUAL(summarize("it failed", "", "it failed twice"),
	    "it failed; symptom: it failed twice");
}

static const struct suite_test tests[] = {
	{ "the parts are labelled", parts_are_labelled },
	{ "the explanation is not repeated", explanation_is_not_repeated },
};

SUITE_MAIN("fault summary", tests)
