/* Check which of the daemon's rows the doctor reports. */
#include <stdlib.h>
#include <string.h>

#include "answer.h"
#include "doctor.h"
#include "lib/util.h"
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

static void
quarantine_without_a_fault_is_a_warning(void)
{
	struct doctor doctor = { .problems = json_array(), .node = "n1",
		.answers = json_pack("{s:{s:[{ssssss}, {ssssss}]}}",
		    "backends", "backends",
		    "node", "n1", "name", "a", "quarantined", "no",
		    "node", "n1", "name", "b", "quarantined", "yes") };

	doctor_check_daemon(&doctor);
	CU_ASSERT_EQUAL(json_array_size(doctor.problems), 1);
	CU_ASSERT_EQUAL(doctor.errors, 0);
	CU_ASSERT(row_is(json_array_get(doctor.problems, 0), "summary",
	    "n1/b is quarantined"));
	json_decref(doctor.problems);
	json_decref(doctor.answers);
}

static json_t *
make_key(const char *name, int made_day, int last_day)
{
	return json_pack("{s:s, s:I, s:o}", "name", name, "made_wall_ms",
	    (json_int_t)made_day * DAY_MS, "expires", last_day == 0 ?
	    json_null() :
	    json_integer((json_int_t)last_day * DAY_MS * NS_PER_MS));
}

static void
expiring_key_is_a_warning(void)
{
	struct doctor doctor = { .problems = json_array(),
		.answers = json_pack("{s:{s:[ooooo]}}", "keys", "keys",
		    make_key("lasting", 1, 0), make_key("expired", 1, 99),
		    make_key("later", 1, 115), make_key("guest", 99, 106),
		    make_key("shop", 1, 113)) };

	doctor_check_keys(&doctor, (int64_t)100 * DAY_MS);
	CU_ASSERT_EQUAL(json_array_size(doctor.problems), 1);
	CU_ASSERT_EQUAL(doctor.errors, 0);
	CU_ASSERT(row_is(json_array_get(doctor.problems, 0), "detail", "shop"));
	json_decref(doctor.problems);
	json_decref(doctor.answers);
}

#define REPLICA(name, node, members)					\
	"{\"name\":\"" name "\",\"backend\":\"b\",\"node\":\"" node "\"," \
	members "}"

static const char placements[] = "{"
    "\"devices\":{\"devices\":[{\"node\":\"n1\",\"kind\":\"gpu\"}]},"
    "\"faults\":{\"faults\":[{\"class\":\"model.offgpu\",\"state\":\"open\","
    "\"target\":\"n1/b\",\"device\":\"faulty\"}]},"
    "\"models\":{\"models\":["
    REPLICA("whole", "n1", "\"gpu_share\":100") ","
    REPLICA("plain", "n2", "\"gpu_share\":0") ","
    REPLICA("faulty", "n1", "\"gpu_share\":0,\"cpu_reason\":\"context\"") ","
    REPLICA("asked", "n1", "\"gpu_share\":0,\"cpu_reason\":\"requested\"") ","
    REPLICA("split", "n1", "\"gpu_share\":40,\"cpu_reason\":\"context\"") "]}}";

static void
unwanted_placement_without_a_fault_is_a_warning(void)
{
	struct doctor doctor = { .problems = json_array(),
		.notes = json_array(),
		.answers = json_loads(placements, 0, NULL) };

	doctor_check_models(&doctor);
	CU_ASSERT_EQUAL(json_array_size(doctor.problems), 1);
	CU_ASSERT_EQUAL(doctor.errors, 0);
	CU_ASSERT(row_is(json_array_get(doctor.problems, 0), "summary",
	    "split on n1/b is only 40 % in GPU memory (context)"));
	CU_ASSERT_EQUAL(json_array_size(doctor.notes), 1);
	CU_ASSERT(row_is(json_array_get(doctor.notes, 0), "summary",
	    "asked on n1/b runs on the CPU (requested)"));
	json_decref(doctor.problems);
	json_decref(doctor.notes);
	json_decref(doctor.answers);
}

#define QUOTATION	"unexpected EOF"
#define SYMPTOM		"every request fails: " QUOTATION

static json_t *
make_fault(int id, const char *class, const char *symptom)
{
	return json_pack("{s:i, s:i, s:s, s:s, s:s, s:s, s:s, s:s+, s:i, s:s, "
	    "s:s, s:s}", "id", id, "incident", 1, "class", class,
	    "state", "open", "node", "n1", "target", "n1/a", "device", "tiny",
	    "text", symptom, "; not repaired: no plan",
	    "symptom_bytes", (int)strlen(symptom), "summary", "it is damaged",
	    "explanation", "requests fail with " QUOTATION,
	    "quotation", QUOTATION);
}

static void
check_one_quotation(const char *text)
{
	const char *first = strstr(text, QUOTATION);

	CU_ASSERT(first != NULL && strstr(first + 1, QUOTATION) == NULL);
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "tiny on n1 fails every request; not repaired: no plan"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "same cause as F1; symptom: status 500"));
}

static void
server_is_quoted_once(void)
{
	json_t *response = json_pack("{s:[o, o]}", "faults",
	    make_fault(1, "model.failing", SYMPTOM),
	    make_fault(2, "requests.failing", "status 500"));
	struct doctor doctor = { .problems = json_array(), .node = "n1",
		.answers = json_pack("{s:o}", "faults", response) };
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	CU_ASSERT(answer_print(VERB_FAULTS, stream, response));
	fclose(stream);
	check_one_quotation(text);
	free(text);
	doctor_check_daemon(&doctor);
	text = json_dumps(doctor.problems, 0);
	check_one_quotation(text);
	free(text);
	json_decref(doctor.problems);
	json_decref(doctor.answers);
}

static void
explanation_is_not_repeated_before_a_note(void)
{
	json_t *fault = make_fault(1, "requests.failing",
	    "requests fail with " QUOTATION);
	json_t *response = json_pack("{s:[o]}", "faults", fault);
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	json_object_del(fault, "quotation");
	CU_ASSERT(answer_print(VERB_FAULTS, stream, response));
	fclose(stream);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, QUOTATION "; not repaired: "));
	CU_ASSERT_PTR_NULL(strstr(text, "symptom"));
	free(text);
	json_decref(response);
}

static const struct suite_test tests[] = {
	{ "the explanation is not repeated before a note",
	    explanation_is_not_repeated_before_a_note },
	{ "the doctor and the list of faults quote a server once",
	    server_is_quoted_once },
	{ "an unwanted placement without a fault is a warning",
	    unwanted_placement_without_a_fault_is_a_warning },
	{ "a quarantine without a fault is a warning",
	    quarantine_without_a_fault_is_a_warning },
	{ "an expiring key is a warning", expiring_key_is_a_warning },
	{ "only current rows are reported", only_current_rows_are_reported },
};

SUITE_MAIN("ctl-doctor", tests)
