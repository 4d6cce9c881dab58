/* Test the operations that move or delete files. */
#include <sys/stat.h>

#include <drover/rows.h>

#include "backend/manifests.h"
#include "effector/journal.h"
#include "lib/json_get.h"
#include "tests/unit/effector/host/host.h"

/* The SHA-256 digests of "abc" and of "". */
#define ABC	"ba7816bf8f01cfea414140de5dae2223" \
	"b00361a396177a9cb410ff61f20015ad"
#define EMPTY	"e3b0c44298fc1c149afbf4c8996fb924" \
	"27ae41e4649b934ca495991b7852b855"
#define BLOB(digest)	"store/blobs/sha256-" digest
#define ASIDE		"store/drover-damaged-sha256-" ABC
#define LIBRARY		"store/manifests/registry.ollama.ai/library/"

WRAP(ask);
WRAP(ask_delete);
WRAP(ask_unload);
WRAP(ask_with);
WRAP(builtin_copy_table);
WRAP(builtin_pull);

/* The scripted Ollama, and its row in the core's table. */
static struct {
	long		 status;
	bool		 has_backup, pull_fails;
	struct drover_backend_row row;
} ollama;

long
__wrap_ask(const struct config_backend_entry *backend, const char *path,
    const json_t *body, long wait_ms, json_t **object)
{
	(void)body;
	(void)wait_ms;
	APPEND(host.commands, "%s%s\n", backend->url, path);
	*object = host_json(host.response);
	if (host.served_path != NULL)
		return strcmp(path, host.served_path) == 0 ? 200 : 404;
	return ollama.status;
}

long
__wrap_ask_with(const struct config_backend_entry *backend, const char *path,
    json_t *body, long wait_ms, json_t **object)
{
	bool restores = str_has_prefix(json_get_text(body, "source"),
	    MANIFEST_KEPT);

	(void)backend;
	(void)wait_ms;
	EXPECT_TEXT(path, "/api/copy");
	EXPECT_TEXT(json_get_text(body, restores ? "destination" : "source"),
	    "tiny");
	json_decref(body);
	*object = json_object();
	if (ollama.status != 200 || (restores && !ollama.has_backup))
		return 404;
	ollama.has_backup = true;
	APPEND(host.commands, "%s ", restores ? "restore" : "save");
	return 200;
}

void
__wrap_ask_delete(const struct config_backend_entry *backend, const char *model,
    long wait_ms)
{
	(void)backend;
	(void)wait_ms;
	CU_ASSERT_TRUE(str_has_prefix(model, MANIFEST_KEPT));
	ollama.has_backup = false;
}

long
__wrap_ask_unload(const struct config_backend_entry *backend, const char *model,
    long wait_ms)
{
	(void)backend;
	(void)wait_ms;
	APPEND(host.commands, "unload %s", model);
	return 200;
}

long
__wrap_builtin_pull(const struct step_context *asked,
    const struct config_backend_entry *backend, bool again, json_t **object)
{
	(void)asked;
	(void)backend;
	CU_ASSERT_TRUE(again);
	/* Ollama would trust a damaged file. */
	EXPECT_TEXT(host_read(BLOB(ABC)), "(missing)");
	APPEND(host.commands, "pull ");
	host_write(ollama.pull_fails ? BLOB(ABC "-partial-0") : BLOB(ABC),
	    "abc");
	*object = host_json(ollama.pull_fails ? "{'error':'offline'}" : "{}");
	return ollama.pull_fails ? 500 : 200;
}

void *
__wrap_builtin_copy_table(const struct step_context *asked, const char *name,
    size_t row_bytes, int64_t *count)
{
	void *rows = ollama.row.name[0] != '\0' ? malloc(row_bytes) : NULL;

	(void)asked;
	EXPECT_TEXT(name, "backend");
	*count = 1;
	return rows != NULL ? memcpy(rows, &ollama.row, row_bytes) : NULL;
}

static void
make_store(void)
{
	host_reset();
	host_remove("store");
	memset(&ollama, 0, sizeof(ollama));
	host_write(LIBRARY "tiny/latest", "{\"layers\":[],\"config\":"
	    "{\"digest\":\"sha256:" ABC "\",\"size\":3}}");
	host_write(LIBRARY "other/latest", "{\"layers\":[],\"config\":"
	    "{\"digest\":\"sha256:" EMPTY "\",\"size\":0}}");
	host_write(BLOB(EMPTY), "damaged");
}

static int
repair(const char *model)
{
	struct config config = host_config;

	config.collect.model_store = (char *)host_path("store");
	return model_repair(&(struct step_context){ .config = &config,
	    .target = "n1/one", .argument = model });
}

#define REPAIRED	"files of tiny downloaded again: 1"
#define STILL_DAMAGED	"a file of tiny is still damaged: "
#define FULL_REPAIR	"save pull restore unload tiny"

static void
damaged_file_is_replaced_or_kept(void)
{
	static const struct {
		/* The contents of the blob, and of its copy set aside. */
		const char	*blob, *aside;
		bool		 has_backup, copy_fails, pull_fails;
		const char	*after, *requests, *report;
	} cases[] = {
		{ "abc", .after = "abc", .requests = "",
		    .report = "the files of tiny are intact" },
		{ "abd", .after = "abc", .requests = FULL_REPAIR,
		    .report = REPAIRED },
		{ NULL, "abd", .has_backup = true, .after = "abc",
		    .requests = "restore " FULL_REPAIR, .report = REPAIRED },
		{ "abd", .pull_fails = true, .after = "abd",
		    .requests = "save pull restore ",
		    .report = STILL_DAMAGED "offline" },
		{ "abd", .copy_fails = true, .after = "abd", .requests = "",
		    .report = STILL_DAMAGED "cannot back up its manifest" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		make_store();
		host_write(cases[i].blob != NULL ? BLOB(ABC) : ASIDE,
		    cases[i].blob != NULL ? cases[i].blob : cases[i].aside);
		host_write(BLOB(EMPTY "-partial"), "other");
		ollama.status = cases[i].copy_fails ? 500 : 200;
		ollama.has_backup = cases[i].has_backup;
		ollama.pull_fails = cases[i].pull_fails;
		CU_ASSERT_EQUAL(repair("tiny"), strcmp(cases[i].after,
		    "abc") == 0 ? STEP_CODE_DONE : STEP_CODE_REFUSED);
		EXPECT_TEXT(host.report, cases[i].report);
		EXPECT_TEXT(host.commands, cases[i].requests);
		EXPECT_TEXT(host_read(BLOB(ABC)), cases[i].after);
		EXPECT_TEXT(host_read(ASIDE), "(missing)");
		EXPECT_TEXT(host_read(BLOB(ABC "-partial-0")), "(missing)");
		EXPECT_TEXT(host_read(BLOB(EMPTY)), "damaged");
		EXPECT_TEXT(host_read(BLOB(EMPTY "-partial")), "other");
		CU_ASSERT_FALSE(ollama.has_backup);
	}
	host_remove(LIBRARY "tiny");
	CU_ASSERT_EQUAL(repair("tiny"), STEP_CODE_REFUSED);
	EXPECT_TEXT(host.report, "cannot find the files of tiny; set "
	    "collect.model_store");
}

#define LISTS(model)	"{'models':[{'name':'other'},{" model "}]}"
#define NO_LIST		"nothing removed: cannot get the list of models"

static void
cleaning_needs_agreement_with_server(void)
{
	static const struct {
		long		 status;
		const char	*models;
		enum drover_backend_state state;
		const char	*refusal;
	} cases[] = {
		{ 200, LISTS("'name':'tiny'"), DROVER_BACKEND_STATE_UP, NULL },
		{ 200, LISTS("'name':'big','remote_host':'a'"),
		    DROVER_BACKEND_STATE_UP, NULL },
		{ 0, NULL, DROVER_BACKEND_STATE_DOWN, NULL },
		{ 0, NULL, DROVER_BACKEND_STATE_ASLEEP, NULL },
		{ 0, NULL, DROVER_BACKEND_STATE_SILENT, NO_LIST },
		{ 500, "{'models':[]}", DROVER_BACKEND_STATE_DOWN, NO_LIST },
		{ 200, "{}", DROVER_BACKEND_STATE_UP, NO_LIST },
		{ 200, LISTS("'name':'big'"), DROVER_BACKEND_STATE_UP,
		    "nothing removed: one lists big, which has no manifest" },
	};
	struct config config = host_config;
	struct step_context step = { .config = &config,
		.runtime_directory = host_scratch, .target = "n1/disk" };

	make_store();
	host_write(BLOB(ABC), "abc");
	step.argument = config.collect.model_store = (char *)host_path("store");
	CU_ASSERT_EQUAL(disk_clean(&step), STEP_CODE_REFUSED);
	EXPECT_TEXT(host.report,
	    "nothing removed: cannot read the list of backends");
	ollama.row = (struct drover_backend_row){ .node = "n1", .name = "one",
		.url = "http://127.0.0.1:2",
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		ollama.status = cases[i].status;
		host.response = cases[i].models;
		ollama.row.state = cases[i].state;
		host.commands[0] = '\0';
		CU_ASSERT_EQUAL(disk_clean(&step), cases[i].refusal == NULL ?
		    STEP_CODE_DONE : STEP_CODE_REFUSED);
		CU_ASSERT(cases[i].refusal == NULL ||
		    str_has_prefix(host.report, cases[i].refusal));
		EXPECT_TEXT(host.commands, HOST_URL "/api/tags\n");
		EXPECT_TEXT(host_read(BLOB(ABC)), "abc");
	}

	/* Other nodes and other kinds of servers do not use this store. */
	strcpy(ollama.row.node, "n2");
	CU_ASSERT_EQUAL(disk_clean(&step), STEP_CODE_DONE);
	strcpy(ollama.row.node, "n1");
	ollama.row.kind = DROVER_BACKEND_KIND_LLAMA_SERVER;
	CU_ASSERT_EQUAL(disk_clean(&step), STEP_CODE_DONE);
}

static void
unsafe_directory_is_set_aside(void)
{
	enum journal { PLAIN, HARD_LINK, SYMBOLIC_LINK };
	static const struct {
		mode_t		 mode;
		enum journal	 journal;
		const char	*kept, *other, *aside;
	} cases[] = {
		{ 0755, PLAIN, "steps", "a", "(missing)" },
		{ 0775, PLAIN, "steps", "(missing)", "a" },
		{ 0757, HARD_LINK, "(missing)", "(missing)", "a" },
		{ 0777, SYMBOLIC_LINK, "(missing)", "(missing)", "a" },
	};
	char path[PLACE_BYTES];
	struct stat status;

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_remove("state");
		host_write("state/a.former.1/other", "older");
		host_write("state/a/other", "a");
		host_write("state/target", "steps");
		CU_ASSERT_EQUAL((cases[i].journal == PLAIN ? rename :
		    cases[i].journal == HARD_LINK ? link : symlink)(
		    host_path("state/target"), host_path("state/a/journal")),
		    0);
		CU_ASSERT_EQUAL(chmod(host_path("state/a"), cases[i].mode), 0);
		CU_ASSERT_EQUAL(place_open(host_path("state"), "a", path), 0);
		CU_ASSERT(stat(path, &status) == 0 &&
		    (status.st_mode & 022) == 0);
		EXPECT_TEXT(host_read("state/a/journal"), cases[i].kept);
		EXPECT_TEXT(host_read("state/a/other"), cases[i].other);
		EXPECT_TEXT(host_read("state/a.former.1/other"), "older");
		EXPECT_TEXT(host_read("state/a.former.2/other"),
		    cases[i].aside);
	}
	CU_ASSERT_EQUAL(symlink("a.former.1", host_path("state/b")), 0);
	CU_ASSERT_EQUAL(place_open(host_path("state"), "b", path), 0);
	CU_ASSERT(lstat(host_path("state/b"), &status) == 0 &&
	    S_ISDIR(status.st_mode));
}

static void
journal_keeps_start_time_until_next_boot(void)
{
	static struct journal journal;
	const struct effector_message message = { .token = 1, .op = "a",
		.node = "n1", .target = "n1/a" };
	const char *line;

	host_reset();
	CU_ASSERT_FATAL(journal_open(&journal, host_scratch) == 0 &&
	    journal_accept(&journal, &message, 1) == 0 &&
	    journal_start(&journal, journal.jobs, 4321) == 0 &&
	    journal_finish(&journal, journal.jobs, STEP_CODE_UNKNOWN, "") == 0);
	/* The reader of older versions accepts the line. */
	line = strstr(host_read("journal"), "started {") + strlen("started ");
	CU_ASSERT_EQUAL(effector_message_read(&(struct effector_message){ 0 },
	    line, strcspn(line, "\n")), 0);
	/* Each opening rewrites the file. */
	for (int i = 0; i < 3; i++) {
		if (i == 2)
			host_put("/proc/sys/kernel/random/boot_id", "other\n");
		journal_close(&journal);
		CU_ASSERT_FATAL(journal_open(&journal, host_scratch) == 0);
		CU_ASSERT_EQUAL(journal.jobs[0].started_ms, i < 2 ? 4321 : 0);
	}
	journal_close(&journal);
	host_remove("journal");
}

/* A message as release 0.11.0 writes it, without the closing brace. */
#define RELEASED_MESSAGE "{\"type\":\"dispatch\",\"plan\":7,\"step\":1," \
	"\"attempt\":1,\"token\":12,\"timeout_ms\":0,\"code\":0,"	\
	"\"op\":\"backend.restart\",\"node\":\"n1\",\"target\":\"n1/a\"," \
	"\"argument\":\"\",\"text\":\"\""

static void
journal_of_an_older_version_is_read(void)
{
	static struct journal journal;

	host_reset();
	host_put("/proc/sys/kernel/random/boot_id", "b\n");
	host_write("journal", "accepted " RELEASED_MESSAGE "}\n"
	    "started " RELEASED_MESSAGE "}\n");
	CU_ASSERT_FATAL(journal_open(&journal, host_scratch) == 0 &&
	    journal.job_count == 1);
	CU_ASSERT_EQUAL(journal.jobs[0].state, JOB_STARTED);
	CU_ASSERT_EQUAL(journal.jobs[0].started_ms, 0);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/a"), 12);
	journal_close(&journal);
	host_remove("journal");
}

const struct suite_test stores_tests[] = {
	{ "the journal of an older version is read",
	    journal_of_an_older_version_is_read },
	{ "the journal keeps a start time until the next boot",
	    journal_keeps_start_time_until_next_boot },
	{ "a damaged file is replaced or kept",
	    damaged_file_is_replaced_or_kept },
	{ "cleaning needs agreement with the server",
	    cleaning_needs_agreement_with_server },
	{ "an unsafe directory is set aside", unsafe_directory_is_set_aside },
	{ NULL, NULL }
};
