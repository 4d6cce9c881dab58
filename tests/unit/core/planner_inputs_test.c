/*
 * Test saving, loading and pruning the files that hold planner inputs, and the
 * validation of a simulation's input.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/core.h"
#include "core/heal/healer.h"
#include "core/provider/provider.h"
#include "lib/json_get.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char place[SCRATCH_BYTES];

static int
count(void)
{
	char path[96];
	struct dirent *entry;
	int found = 0;
	DIR *stream;

	snprintf(path, sizeof(path), "%s/inputs", place);
	stream = opendir(path);
	while (stream != NULL && (entry = readdir(stream)) != NULL)
		found += entry->d_name[0] != '.';
	if (stream != NULL)
		closedir(stream);
	return found;
}

static void
saved_inputs_found_by_name(void)
{
	json_t *value = json_pack("{s:i}", "number", 7), *read;

	scratch_make(place, "core-planner_inputs");
	CU_ASSERT_PTR_NULL(planner_inputs_load(place, "41"));
	CU_ASSERT_EQUAL(planner_inputs_save(place, "41", value), 0);
	CU_ASSERT_EQUAL(planner_inputs_save(place, "f4", value), 0);
	read = planner_inputs_load(place, "41");
	CU_ASSERT_TRUE(json_equal(read, value));
	json_decref(read);
	read = planner_inputs_load(place, "f4");
	CU_ASSERT_TRUE(json_equal(read, value));
	json_decref(read);
	CU_ASSERT_EQUAL(count(), 2);
	CU_ASSERT_EQUAL(planner_inputs_save("/nowhere/at/all", "41", value),
	    -ENOENT);
	json_decref(value);
	scratch_remove(place);
}

static void
name_cannot_escape_directory(void)
{
	CU_ASSERT_TRUE(planner_inputs_is_name("1"));
	CU_ASSERT_TRUE(planner_inputs_is_name("f123"));
	CU_ASSERT_FALSE(planner_inputs_is_name(""));
	CU_ASSERT_FALSE(planner_inputs_is_name("f"));
	CU_ASSERT_FALSE(planner_inputs_is_name("../state"));
	CU_ASSERT_FALSE(planner_inputs_is_name("1/2"));
	CU_ASSERT_FALSE(planner_inputs_is_name("ff1"));
	CU_ASSERT_FALSE(planner_inputs_is_name("1234567890123456789012345"));
}

static void
oldest_files_pruned(void)
{
	json_t *value = json_object();
	char name[16];
	int i;

	scratch_make(place, "core-planner_inputs");
	for (i = 0; i < PLANNER_INPUTS_MAX + 200; i++) {
		snprintf(name, sizeof(name), "%d", i);
		CU_ASSERT_EQUAL_FATAL(planner_inputs_save(place, name, value),
		    0);
	}
	CU_ASSERT_TRUE(count() <= PLANNER_INPUTS_MAX + 64);
	CU_ASSERT_TRUE(count() >= PLANNER_INPUTS_MAX);
	CU_ASSERT_PTR_NULL(planner_inputs_load(place, "0"));
	json_decref(value);
	value = planner_inputs_load(place, name);
	CU_ASSERT_PTR_NOT_NULL(value);
	json_decref(value);
	scratch_remove(place);
}

static void
save_and_expect(const char *name, int wall_ms)
{
	json_t *value = json_pack("{s:i}", "wall_ms", wall_ms);

	CU_ASSERT_EQUAL(planner_inputs_save(place, name, value), 0);
	json_decref(value);
	value = provider_load_decision(place, "f5", 11);
	CU_ASSERT_EQUAL(json_get_integer(value, "wall_ms"), wall_ms);
	CU_ASSERT_EQUAL(json_get_integer(value, "last_plan"), 11);
	json_decref(value);
}

static void
newest_decision_explains_fault(void)
{
	scratch_make(place, "core-planner_inputs");
	save_and_expect("f5", 1000);
	save_and_expect("11", 2000);
	/* The plan has failed, and no strategy is left. */
	save_and_expect("f5", 3000);
	scratch_remove(place);
}

/* An input includes every plan on its target that the state still has. */
static void
the_largest_input_is_loaded(void)
{
	const struct row_fault fault = { .id = 1, .target = "n1/a" };
	struct cluster_state *state = state_new();
	struct row_plan *plan;
	json_t *saved, *loaded;

	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	for (int64_t i = 0; i < RULES_PLANS_MAX; i++) {
		plan = calloc(1, sizeof(*plan));
		CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
		plan->id = i + 2;
		strcpy(plan->target, fault.target);
		memset(plan->end_reason, 'x', sizeof(plan->end_reason) - 1);
		CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_PLAN, plan), 0);
	}
	saved = snapshot_write(&(struct planner_input){ .state = state,
	    .fault = &fault, .seed = "n1", .store = "",
	    .policy = { .name = "default", .allow = "" } });
	CU_ASSERT_PTR_NOT_NULL_FATAL(saved);
	scratch_make(place, "core-planner_inputs");
	CU_ASSERT_EQUAL(planner_inputs_save(place, "41", saved), 0);
	loaded = planner_inputs_load(place, "41");
	CU_ASSERT_TRUE(json_equal(loaded, saved));
	json_decref(loaded);
	json_decref(saved);
	state_drop(state);
	scratch_remove(place);
}

static enum reply
simulate_failure(const char *fail)
{
	static struct core core;
	struct api_simulate asked = { .plan = 0 };
	struct cluster_state *state = state_new();
	json_t *body = NULL;
	enum reply reply;

	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	core.shared.current = state;
	snprintf(asked.fail, sizeof(asked.fail), "%s", fail);
	reply = provide_simulation(&core, &asked, &body);
	json_decref(body);
	state_drop(state);
	return reply;
}

static void
simulated_exit_code_must_be_number(void)
{
	CU_ASSERT_EQUAL(simulate_failure(""), REPLY_OK);
	CU_ASSERT_EQUAL(simulate_failure("backend.restart"), REPLY_OK);
	CU_ASSERT_EQUAL(simulate_failure("backend.restart=20"), REPLY_OK);
	CU_ASSERT_EQUAL(simulate_failure("backend.restart=refused"),
	    REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(simulate_failure("backend.restart="), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(simulate_failure("=20"), REPLY_BAD_FIELD);
}

static void
total_size_is_limited(void)
{
	json_t *value = json_object();
	char path[SCRATCH_BYTES + 32];

	scratch_make(place, "core-planner_inputs");
	CU_ASSERT_EQUAL(planner_inputs_save(place, "1000", value), 0);
	/* Make 200 old, sparse files of 2 MiB each. */
	for (int i = 1; i <= 200; i++) {
		const struct timespec times[2] = { { i, 0 }, { i, 0 } };
		int fd;

		snprintf(path, sizeof(path), "%s/inputs/%d.json", place, i);
		fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
		if (fd == -1)
			abort();
		CU_ASSERT_EQUAL(ftruncate(fd, 2 << 20), 0);
		CU_ASSERT_EQUAL(futimens(fd, times), 0);
		close(fd);
	}
	for (int i = 0; i < 64; i++)
		CU_ASSERT_EQUAL(planner_inputs_save(place, "1000", value), 0);
	CU_ASSERT_EQUAL(count(), 128);
	CU_ASSERT_EQUAL(access(path, F_OK), 0);
	json_decref(value);
	scratch_remove(place);
}

static const struct suite_test tests[] = {
	{ "the total size is limited",
	    total_size_is_limited },
	{ "a simulated exit code must be a number",
	    simulated_exit_code_must_be_number },
	{ "the largest input is loaded", the_largest_input_is_loaded },
	{ "the newest decision explains a fault",
	    newest_decision_explains_fault },
	{ "saved inputs are found by name", saved_inputs_found_by_name },
	{ "a name cannot escape the directory", name_cannot_escape_directory },
	{ "the oldest files are pruned", oldest_files_pruned },
};

SUITE_MAIN("core-planner_inputs", tests)
