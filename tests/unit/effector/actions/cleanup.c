/*
 * Test how disk.clean and model.repair find a model store, and how they report
 * its errors.  The store is simulated; host/stores.c uses real files.
 */
#include <errno.h>
#include <stdarg.h>
#include <unistd.h>

#include <drover/rows.h>

#include "backend/manifest_file.h"
#include "backend/manifests.h"
#include "effector/builtin.h"
#include "effector/rights/server_store.h"
#include "effector/unprivileged/repair_files.h"
#include "rules/plan.h"
#include "tests/unit/effector/actions/trace.h"

static struct scene {
	struct config			 config;
	struct config_backend_entry	 backends[2];
	struct drover_backend_row	 rows[2];
	int64_t				 row_count;
	struct step_context		 step;
	uid_t				 user;
	/* The backends whose stores can be verified, one letter for each. */
	const char			*verified;
	/* The path of the store that has the manifest of the listed models. */
	const char			*manifests;
	int				 path_error, garbage_error;
	struct garbage			 garbage;
	struct damage			 damage;
	size_t				 damage_bytes;
} scene;

MOCK(int FORMATS(2), builtin_report, int code, const char *format, ...)
{
	char text[512];
	va_list list;

	va_start(list, format);
	str_vfmt(text, sizeof(text), format, list);
	va_end(list);
	trace_note("%s", text);
	return code;
}

MOCK(uid_t, geteuid, void)
{
	return scene.user;
}

MOCK(void *, builtin_copy_table, UNUSED const struct step_context *asked,
    UNUSED const char *name, UNUSED size_t row_bytes, int64_t *count)
{
	void *rows = malloc(sizeof(scene.rows));

	*count = scene.row_count;
	return rows == NULL ? NULL : memcpy(rows, scene.rows,
	    sizeof(scene.rows));
}

MOCK(long, ask, const struct config_backend_entry *backend,
    UNUSED const char *path, UNUSED const json_t *body, UNUSED long wait_ms,
    json_t **object)
{
	trace_note("list %s", backend->name);
	*object = json_pack("{s:[{s:s}]}", "models", "name", "m");
	return 200;
}

MOCK(long, ask_with, UNUSED const struct config_backend_entry *backend,
    UNUSED const char *path, json_t *body, UNUSED long wait_ms, json_t **object)
{
	*object = body;
	return 200;
}

MOCK(void, ask_delete, UNUSED const struct config_backend_entry *backend,
    UNUSED const char *model, UNUSED long wait_ms)
{
}

MOCK(long, ask_unload, UNUSED const struct config_backend_entry *backend,
    UNUSED const char *model, UNUSED long wait_ms)
{
	return 200;
}

MOCK(long, builtin_pull, UNUSED const struct step_context *asked,
    UNUSED const struct config_backend_entry *backend, UNUSED bool again,
    json_t **object)
{
	trace_note("pull");
	*object = json_object();
	return 200;
}

MOCK(bool, manifests_find_store, UNUSED const char *runtime,
    UNUSED const char *backend, char store[MANIFEST_STORE_BYTES])
{
	str_set(store, MANIFEST_STORE_BYTES, "/other");
	return trace_error("proposal") == 0;
}

MOCK(int, server_store_find, struct server_store *store,
    UNUSED const char *state, const struct config_backend_entry *backend,
    const char *path, UNUSED bool configured)
{
	trace_note("find %s %s", backend->name, path);
	str_set(store->path, sizeof(store->path), path);
	return strstr(scene.verified, backend->name) != NULL ? 0 : -EACCES;
}

MOCK(int, server_store_of_path, struct server_store *store, const char *path)
{
	trace_note("open %s", path);
	str_set(store->path, sizeof(store->path), path);
	return scene.path_error;
}

MOCK(void, server_store_close, UNUSED struct server_store *store)
{
	trace_note("close");
}

MOCK(int, server_store_run, const struct server_store *store,
    server_store_work *work, const struct server_task *task)
{
	if (work == repair_files_set_aside)
		return trace_error("set aside");
	if (work == repair_files_put_back)
		return trace_error("put back");
	if (work == repair_files_find) {
		memcpy(task->output->text, &scene.damage, sizeof(scene.damage));
		task->output->length = scene.damage_bytes;
		return trace_error("find");
	}
	if (task->output == NULL)
		return strcmp(store->path, scene.manifests) == 0 ? 0 : -ENOENT;
	memcpy(task->output->text, &scene.garbage, sizeof(scene.garbage));
	return scene.garbage_error;
}

static void
reset(void)
{
	scene = (struct scene){ .config = { .backends = scene.backends,
		.backend_count = 2, .collect.model_store = "" },
		.rows = { { .node = "n1", .name = "a",
		.kind = DROVER_BACKEND_KIND_OLLAMA }, { .node = "n1",
		.name = "b", .kind = DROVER_BACKEND_KIND_OLLAMA } },
		.row_count = 1, .step = { .config = &scene.config,
		.runtime_directory = "run", .target = "n1/a",
		.argument = "/s" }, .verified = "ab", .manifests = "/s",
		.damage = { .seen = 1, .count = 1 },
		.damage_bytes = sizeof(scene.damage) };
	scene.backends[0] = scene.backends[1] = *owner_make_backend("", "");
	scene.backends[0].name = "a";
	scene.backends[1].name = "b";
	trace_failing = "";
}

/* Change the scene, run an operation, and check its code and its calls. */
#define STEP(operation, CODE, expected, ...)				\
	do {								\
		reset();						\
		(void)(__VA_ARGS__);					\
		CHECK(STEP_CODE_##CODE, operation(&scene.step));	\
		TRACED(expected "<close>");				\
	} while (0)
#define CLEAN(...)	STEP(disk_clean, __VA_ARGS__)
#define REPAIR(CODE, expected, ...)					\
	STEP(model_repair, CODE, expected, scene.step.argument = "m",	\
	    __VA_ARGS__)

#define CONFIGURED	scene.config.collect.model_store = "/s"
#define UNVERIFIED	scene.verified = ""
#define FINDS		"<find a /s>"
#define OPENS		FINDS "<close><open /s>"
#define LISTS		FINDS "<list a>"
#define REMOVED		"<removed 0 files, 0 bytes (0)>"
#define NOTHING(why)	"<nothing removed: " why ">"

static void
cleaning_needs_a_verified_store(void)
{
	CLEAN(DONE, LISTS REMOVED, 0);
	CLEAN(DONE, FINDS "<close><find b /s><list a><list b>" REMOVED,
	    scene.row_count = 2, scene.verified = "b");
	CLEAN(REFUSED, FINDS "<close>" NOTHING("cannot verify that /s is a "
	    "server's model store; set collect.model_store"), UNVERIFIED);
	CLEAN(DONE, OPENS "<list a>" REMOVED, UNVERIFIED, CONFIGURED);
	CLEAN(DONE, OPENS "<list a>" REMOVED, UNVERIFIED, scene.user = 7);
	CLEAN(DONE, "<open /s>" REMOVED, CONFIGURED, scene.row_count = 0);
	CLEAN(DONE, "<open /s>" REMOVED, CONFIGURED,
	    scene.step.runtime_directory = NULL);
	CLEAN(REFUSED, OPENS NOTHING("the server of /s is unknown, so "
	    "collect.model_store must not contain a symbolic link"), UNVERIFIED,
	    CONFIGURED, scene.path_error = -ENOTDIR);
	CLEAN(REFUSED, OPENS NOTHING("cannot read /s: Input/output error"),
	    UNVERIFIED, CONFIGURED, scene.path_error = -EIO);
	CLEAN(REFUSED, NOTHING("cannot read the list of backends"),
	    scene.row_count = -EAGAIN);
	CLEAN(REFUSED, NOTHING("c is not a configured backend"),
	    scene.row_count = 2, scene.rows[1].name[0] = 'c');
}

#define OTHER		"<find a /other><close>"
#define NO_MANIFEST	NOTHING("a lists m, which has no manifest in /s")

static void
model_may_be_in_another_store(void)
{
	CLEAN(DONE, LISTS OTHER REMOVED, scene.manifests = "/other");
	CLEAN(REFUSED, LISTS OTHER NO_MANIFEST, scene.manifests = "",
	    scene.row_count = 2);
	CLEAN(REFUSED, LISTS NO_MANIFEST, scene.manifests = "/other",
	    trace_failing = "proposal");
	CLEAN(REFUSED, OPENS "<list a>" OTHER NO_MANIFEST, UNVERIFIED,
	    CONFIGURED, scene.manifests = "/other");
}

static void
failed_cleaning_is_explained(void)
{
	CLEAN(REFUSED, LISTS NOTHING("\"x\" in /s is not part of a known "
	    "layout"), scene.garbage_error = -EPROTO,
	    scene.garbage.unknown[0] = 'x');
	CLEAN(REFUSED, LISTS NOTHING("cannot read /s or one of its manifests: "
	    "Input/output error"), scene.garbage_error = -EIO);
	CLEAN(REFUSED, LISTS NOTHING("Read-only file system; droverd cannot "
	    "write to /s"), scene.garbage.error = -EROFS);
	CLEAN(REFUSED, LISTS NOTHING("Permission denied; the server's user "
	    "cannot write to /s"), scene.garbage.error = -EACCES);
	CLEAN(DONE, LISTS "<removed 1 file, 0 bytes (0): x (0)>",
	    scene.garbage.error = -EACCES, scene.garbage.files = 1,
	    scene.garbage.largest[0].name[0] = 'x');
}

#define PROPOSED	"<find a /other>"
#define REPAIRED	"<pull><files of m downloaded again: 1>"
#define NO_FILES	"<cannot find the files of m; set collect.model_store>"
#define DAMAGED(why)	"<a file of m is still damaged: " why ">"

static void
repair_needs_a_store_and_a_valid_list(void)
{
	REPAIR(DONE, PROPOSED REPAIRED, 0);
	REPAIR(DONE, FINDS REPAIRED, CONFIGURED);
	REPAIR(DONE, OPENS REPAIRED, CONFIGURED, UNVERIFIED);
	REPAIR(REFUSED, PROPOSED NO_FILES, UNVERIFIED);
	REPAIR(REFUSED, NO_FILES, trace_failing = "proposal");
	REPAIR(REFUSED, NO_FILES, scene.step.runtime_directory = NULL);
	REPAIR(REFUSED, PROPOSED NO_FILES, trace_failing = "find");
	REPAIR(REFUSED, PROPOSED NO_FILES, scene.damage_bytes--);
	REPAIR(REFUSED, PROPOSED NO_FILES, scene.damage.seen = 0);
	REPAIR(REFUSED, PROPOSED NO_FILES,
	    scene.damage.count = DAMAGED_MAX + 1);
	REPAIR(REFUSED, PROPOSED DAMAGED("cannot move it aside: Input/output "
	    "error"), trace_failing = "set aside",
	    scene.damage.count = DAMAGED_MAX);
	REPAIR(REFUSED, PROPOSED "<pull>" DAMAGED("no other node has the file; "
	    "the model that was downloaded has different files"),
	    trace_failing = "put back");
}

static const struct suite_test tests[] = {
	{ "cleaning needs a verified store", cleaning_needs_a_verified_store },
	{ "a model may be in another store", model_may_be_in_another_store },
	{ "a failed cleaning is explained", failed_cleaning_is_explained },
	{ "a repair needs a store and a valid list",
	    repair_needs_a_store_and_a_valid_list },
};

SUITE_MAIN("effector-cleanup", tests)
