/* Check which of the daemon's rows the doctor reports. */
#include "doctor.h"
#include "tests/unit/suite.h"

static const char responses[] = "{"
    "\"nodes\":{\"nodes\":[{\"name\":\"n1\",\"state\":\"up\"},"
    "{\"name\":\"n2\",\"state\":\"down\"}]},"
    "\"processes\":{\"processes\":["
    "{\"node\":\"n2\",\"name\":\"recorder\",\"state\":\"backoff\"},"
    "{\"node\":\"n1\",\"name\":\"recorder\",\"state\":\"backoff\"}]},"
    "\"backends\":{\"backends\":["
    "{\"node\":\"n2\",\"name\":\"a\",\"repair\":\"none\"}]},"
    "\"routes\":{\"routes\":["
    "{\"node\":\"n2\",\"backend\":\"a\",\"model\":\"m\",\"cache_tokens\":9}]},"
    "\"faults\":{\"faults\":["
    "{\"node\":\"n1\",\"class\":\"disk.full\",\"target\":\"n1\","
    "\"state\":\"resolved\"},"
    "{\"node\":\"n2\",\"class\":\"node.down\",\"target\":\"n2\","
    "\"state\":\"open\"}]}}";

static void
only_current_rows_are_reported(void)
{
	struct doctor doctor = { .problems = json_array(), .node = "n1",
		.answers = json_loads(responses, 0, NULL) };

	doctor_check_daemon(&doctor);
	doctor_check_prompt_caches(&doctor);
	CU_ASSERT_EQUAL(json_array_size(doctor.problems), 2);
	CU_ASSERT(row_is(json_array_get(doctor.problems, 0), "summary",
	    "recorder on n1 is not running"));
	CU_ASSERT(row_is(json_array_get(doctor.problems, 1), "summary",
	    "node.down on n2"));
	json_decref(doctor.problems);
	json_decref(doctor.answers);
}

static const struct suite_test tests[] = {
	{ "only current rows are reported", only_current_rows_are_reported },
};

SUITE_MAIN("ctl-doctor", tests)
