/* Test what happens to names and texts that exceed their buffers. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/faults_parts.h"
#include "core/heal/hook_env.h"
#include "core/sample/router_reader.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/kind.h"
#include "rules/typed.h"
#include "tests/unit/suite.h"
#include "text/stored/legacy_text.h"

/* Fill a buffer with a prefix, followed by as many two-byte letters as fit. */
static const char *
fill_with_letters(char *text, size_t size, const char *prefix)
{
	str_set(text, size, prefix);
	while (str_extend(text, size, "\xc3\xa9") == 0)
		continue;
	return text;
}

static bool
is_cut_inside_letter(const char *text, size_t size)
{
	return strlen(text) == size - 1 && text[size - 2] == '\xc3';
}

static void
replicated_text_is_cut_at_a_byte(void)
{
	struct cluster_state *state = state_new();
	struct entry entry = { .kind = ENTRY_PLAN_ROLLBACK };
	struct row_plan plan = { .id = 1 };
	struct absence absence;
	char reason[513], text[513];

	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	(void)entry_add_number(&entry, ARGUMENT_END_CODE, PLAN_END_WITHDRAWN);
	typed_set_end_reason(&plan, state, &entry, fill_with_letters(reason,
	    sizeof(reason), strlen(LEGACY_WITHDRAWN) % 2 == 0 ? "x" : ""));
	CU_ASSERT_TRUE(is_cut_inside_letter(plan.end_reason,
	    sizeof(plan.end_reason)));

	str_fmt(text, sizeof(text), "suspended while idle; Wake-on-LAN "
	    "address %s", CLIP(fill_with_letters(reason, 100, "x"), 100));
	absence = legacy_parse_absence(text);
	CU_ASSERT_TRUE(is_cut_inside_letter(absence.wake_address,
	    sizeof(absence.wake_address)));
	state_drop(state);
}

/* Count the findings of a backend that must serve one model and has another. */
static size_t
count_findings(char *wanted, const char *loaded)
{
	struct backend_model model = { .state = DROVER_MODEL_STATE_LOADED };
	struct backend_status status = { .name = "b", .models = &model,
		.model_count = 1, .state = DROVER_BACKEND_STATE_UP };
	struct config_backend_entry entry = { .name = "b", .models = wanted };
	struct config config = { .backends = &entry, .backend_count = 1 };
	struct faults_input seen = { .backends = &status, .backend_count = 1 };
	struct faults *faults = faults_new("n1");
	struct sample sample = { .device_count = 0 };
	size_t count;

	CU_ASSERT_PTR_NOT_NULL_FATAL(faults);
	model_name_shorten(model.name, loaded);
	for (size_t i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	for (size_t i = 0; i < BACKEND_METRICS; i++)
		status.value[i] = NAN;
	status.value[BACKEND_METRIC_models_loaded] = 1;
	faults->wanted = &config;
	for (int second = 100; second < 130; second++) {
		sample.boottime_ns = second * INT64_C(1000000000);
		faults_sample(faults, &sample, &seen);
	}
	count = faults->findings.standing_count;
	faults_free(faults);
	return count;
}

static void
a_configured_model_with_a_long_name_is_found(void)
{
	char name[128], other[128];

	str_setf(name, sizeof(name), "hf.co/team/%0100d:q4", 1);
	str_setf(other, sizeof(other), "hf.co/team/%0100d:q8", 1);
	CU_ASSERT_EQUAL(count_findings(name, name), 0);
	CU_ASSERT_EQUAL(count_findings(name, other), 1);
}

static void
an_inherited_variable_is_not_cut(void)
{
	static struct hook_env variables;
	char list[2 * HOOK_ENV_BYTES];

	fill_with_letters(list, sizeof(list), "");
	CU_ASSERT_EQUAL_FATAL(setenv("DROVER_LIST_OF_HOSTS", list, 1), 0);
	hook_env_inherit(&variables, "DROVER_LIST");
	CU_ASSERT_EQUAL_FATAL(variables.count, 0);
	hook_env_inherit(&variables, "DROVER_LIST_OF_HOSTS");
	CU_ASSERT_EQUAL_FATAL(variables.count, 1);
	CU_ASSERT_STRING_EQUAL(strchr(variables.list[0], '=') + 1, list);
	CU_ASSERT_PTR_NULL(variables.list[1]);
}

static void
a_part_of_a_router_address_is_not_published(void)
{
	char address[16];

	router_rows_address("192.0.2.10:7433", ":7434", address,
	    sizeof(address));
	CU_ASSERT_STRING_EQUAL(address, "192.0.2.10:7434");
	router_rows_address("192.0.2.100:7433", ":7434", address,
	    sizeof(address));
	CU_ASSERT_STRING_EQUAL(address, "");
}

static const struct suite_test tests[] = {
	{ "replicated text is cut at a byte",
	    replicated_text_is_cut_at_a_byte },
	{ "a configured model with a long name is found",
	    a_configured_model_with_a_long_name_is_found },
	{ "an inherited variable is not cut",
	    an_inherited_variable_is_not_cut },
	{ "a part of a router address is not published",
	    a_part_of_a_router_address_is_not_published },
};

SUITE_MAIN("core-long_text", tests)
