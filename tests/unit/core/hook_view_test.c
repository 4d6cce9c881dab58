/*
 * Test which hooks the effector finds, and that the core learns the same.  Root
 * can search every directory, so the checks run as another user.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/heal/hook_view.h"
#include "core/sample/backends.h"
#include "effector/hook.h"
#include "lib/util.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define NOBODY	65534

static char place[SCRATCH_BYTES];
static struct config config;
static struct hook_view view;
static int queries;
static bool effector_responds;

void	__wrap_log_reader_ask(struct log_reader *reader, const json_t *request,
	    log_reader_done *done, void *context);

/* Like root, this effector can search the directory whatever its mode. */
void
__wrap_log_reader_ask(struct log_reader *reader, const json_t *request,
    log_reader_done *done, void *context)
{
	bool is_closed = access("hooks/.", F_OK) != 0 && errno == EACCES;
	json_t *response;
	char *text;

	(void)reader;
	CU_ASSERT_TRUE(json_is_true(json_object_get(request, "hooks")));
	queries++;
	if (is_closed)
		CU_ASSERT_EQUAL(chmod("hooks", 0700), 0);
	response = hook_list(config.healing.hooks);
	if (is_closed)
		CU_ASSERT_EQUAL(chmod("hooks", 0), 0);
	text = json_dumps(response, 0);
	done(context, effector_responds ? text : NULL);
	free(text);
	json_decref(response);
}

static void
set_up(void)
{
	scratch_make(place, "hook-view");
	CU_ASSERT_EQUAL_FATAL(chdir(place), 0);
	if (getuid() == 0)
		CU_ASSERT_FATAL(chown(".", NOBODY, NOBODY) == 0 &&
		    setresuid(NOBODY, NOBODY, 0) == 0);
	CU_ASSERT_EQUAL_FATAL(mkdir("hooks", 0755), 0);
	config.healing.hooks = "hooks";
	view = (struct hook_view){ 0 };
	queries = 0;
	effector_responds = true;
}

static void
tear_down(void)
{
	uid_t real, effective, saved;

	(void)chmod("hooks", 0755);
	CU_ASSERT_EQUAL(getresuid(&real, &effective, &saved), 0);
	CU_ASSERT_EQUAL(setresuid(saved, saved, saved), 0);
	CU_ASSERT_EQUAL(chdir("/"), 0);
	scratch_remove(place);
}

static void
install(const char *path)
{
	CU_ASSERT_EQUAL(close(open(path, O_WRONLY | O_CREAT, 0700)), 0);
}

static int
find_restart(const char *directory)
{
	char path[PATH_MAX], why[257] = "";
	int error = hook_find(directory, "backend.restart", false, path,
	    sizeof(path), why);

	CU_ASSERT_EQUAL(why[0] != '\0', error != 0 && error != -ENOENT);
	return error;
}

static enum drover_repair
get_method(uint64_t now_ms)
{
	hook_view_update(&view, &config, NULL, now_ms);
	return hook_view_get_method(&view, &config, "a");
}

static void
a_broken_link_is_a_hook_that_fails(void)
{
	static const char *const targets[] = { "missing", "backend.restart",
		"../file/restart", "../closed/restart" };

	set_up();
	install("file");
	CU_ASSERT_EQUAL(mkdir("closed", 0), 0);
	for (size_t i = 0; i < ARRAY_SIZE(targets); i++) {
		CU_ASSERT_EQUAL(symlink(targets[i], "hooks/backend.restart"),
		    0);
		CU_ASSERT_EQUAL(find_restart("hooks"), -ENOEXEC);
		CU_ASSERT_EQUAL(get_method(0), DROVER_REPAIR_HOOK);
		CU_ASSERT_FALSE(hook_view_can_run(&view,
		    OPERATION_BACKEND_RESTART));
		CU_ASSERT_EQUAL(unlink("hooks/backend.restart"), 0);
		CU_ASSERT_EQUAL(get_method(0), DROVER_REPAIR_UNLISTED);
	}
	CU_ASSERT_EQUAL(rmdir("closed"), 0);
	tear_down();
}

static void
an_unreachable_directory_may_hold_a_hook(void)
{
	static const char *const unreachable[] = { "hooks", "hooks/below",
		"dangling", "dangling/below", "loop", "file" };
	static const char *const absent[] = { ".", "missing", "missing/below",
		"file/below" };
	char long_name[PATH_MAX];

	set_up();
	install("file");
	CU_ASSERT(symlink("missing", "dangling") == 0 &&
	    symlink("loop", "loop") == 0 && chmod("hooks", 0) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(unreachable); i++)
		CU_ASSERT_EQUAL(find_restart(unreachable[i]), -ENOEXEC);
	for (size_t i = 0; i < ARRAY_SIZE(absent); i++)
		CU_ASSERT_EQUAL(find_restart(absent[i]), -ENOENT);
	memset(long_name, '/', sizeof(long_name) - 1);
	long_name[sizeof(long_name) - 1] = '\0';
	CU_ASSERT_EQUAL(find_restart(long_name), -ENOEXEC);
	tear_down();
}

static void
the_core_asks_about_a_closed_directory(void)
{
	set_up();
	CU_ASSERT_EQUAL(chmod("hooks", 0), 0);
	CU_ASSERT_EQUAL(get_method(0), DROVER_REPAIR_UNLISTED);
	CU_ASSERT_FALSE(hook_view_can_run(&view, OPERATION_BACKEND_UPGRADE));
	CU_ASSERT_EQUAL(chmod("hooks", 0700), 0);
	install("hooks/backend.restart");
	CU_ASSERT_EQUAL(chmod("hooks", 0), 0);
	(void)get_method(1000);
	CU_ASSERT_EQUAL(get_method(60000), DROVER_REPAIR_HOOK);
	/* The last response holds while the effector is restarted. */
	effector_responds = false;
	(void)get_method(61000);
	CU_ASSERT_EQUAL(get_method(120000), DROVER_REPAIR_HOOK);
	tear_down();
}

static void
an_open_directory_is_not_polled(void)
{
	set_up();
	CU_ASSERT_EQUAL(get_method(0), DROVER_REPAIR_UNLISTED);
	CU_ASSERT_EQUAL(queries, 0);
	install("hooks/backend.restart");
	for (uint64_t now_ms = 0; now_ms < 600000; now_ms += 60000)
		CU_ASSERT_EQUAL(get_method(now_ms), DROVER_REPAIR_HOOK);
	CU_ASSERT_EQUAL(queries, 1);
	CU_ASSERT_TRUE(hook_view_can_run(&view, OPERATION_BACKEND_RESTART));
	CU_ASSERT_EQUAL(chmod("hooks/backend.restart", 0777), 0);
	CU_ASSERT_EQUAL(get_method(600000), DROVER_REPAIR_HOOK);
	CU_ASSERT_FALSE(hook_view_can_run(&view, OPERATION_BACKEND_RESTART));
	tear_down();
}

static const struct suite_test tests[] = {
	{ "a broken link is a hook that fails",
	    a_broken_link_is_a_hook_that_fails },
	{ "an unreachable directory may hold a hook",
	    an_unreachable_directory_may_hold_a_hook },
	{ "the core asks about a closed directory",
	    the_core_asks_about_a_closed_directory },
	{ "an open directory is not polled", an_open_directory_is_not_polled },
};

SUITE_MAIN("hook_view", tests)
