/* Test whether an unreadable model store is a fault or a note. */
#include <unistd.h>

#include "core/faults/faults_parts.h"
#include "core/servers/model_stores.h"
#include "lib/str.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 16];
static struct child_options options = { .runtime_directory = directory,
	.state_directory = directory };
static struct config config = { .collect.model_store = (char[]){ "" } };
static struct backend_model model = { .name = "m" };
static struct backend_status status = { .name = "ollama", .store = path,
	.kind = DROVER_BACKEND_KIND_OLLAMA, .state = DROVER_BACKEND_STATE_UP,
	.models = &model };
static struct backends backends = { .statuses = &status, .published = 1 };
static struct sample sample;
static struct core_services core = { .name = "n1", .options = &options,
	.config = &config, .backends = &backends, .sample = &sample };
/* Each test has its own, because a store is never freed. */
static struct model_stores all_stores[2], *stores = all_stores;
static struct note_list notes;

/* Make the store a link to a missing directory, and measure it here. */
static void
begin(size_t listed_models)
{
	struct model_store *store = stores->list;
	struct filesystem *filesystem;
	struct statvfs space;

	scratch_make(directory, "model-stores");
	str_setf(path, sizeof(path), "%s/models", directory);
	CU_ASSERT_EQUAL_FATAL(symlink("unmounted/models", path), 0);
	CU_ASSERT_EQUAL_FATAL(host_collector_open(&core.collector,
	    &(struct host_options){ .root = directory }), 0);
	core.faults = faults_new("n1");
	status.model_count = listed_models;
	stores->core = &core;
	store->up = true;
	store_reader_init(&store->monitored, directory, status.name, path);
	filesystem = host_collector_store(core.collector);
	filesystem->error = -store_reader_space(&store->monitored, &space);
	model_stores_module.detect(stores);
	notes.count = 0;
	model_stores_add_note(stores, status.name, &notes);
}

static void
end(void)
{
	CU_ASSERT(io_thread_finish(&stores->list[0].unused.thread, 60000));
	stores++;
	faults_free(core.faults);
	host_collector_close(core.collector);
	scratch_remove(directory);
}

static void
broken_link_is_a_note_while_models_are_listed(void)
{
	begin(1);
	CU_ASSERT_EQUAL(core.faults->findings.standing_count, 0);
	CU_ASSERT_EQUAL_FATAL(notes.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(notes.notes[0].text, "cannot follow"));
	end();
}

static void
fault_of_a_broken_link_gives_the_true_reason(void)
{
	const struct findings *findings;

	begin(0);
	findings = &core.faults->findings;
	CU_ASSERT_EQUAL(notes.count, 0);
	CU_ASSERT_EQUAL_FATAL(findings->standing_count, 1);
	CU_ASSERT_EQUAL(findings->standing[0].class, FAULT_MODEL_UNREADABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(findings->standing[0].text,
	    "unusable symbolic link"));
	end();
}

static const struct suite_test tests[] = {
	{ "a broken link is a note while models are listed",
	    broken_link_is_a_note_while_models_are_listed },
	{ "the fault of a broken link gives the true reason",
	    fault_of_a_broken_link_gives_the_true_reason },
};

SUITE_MAIN("core-model_stores", tests)
