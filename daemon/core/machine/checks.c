#include "core/machine/checks.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "core/faults/spawn.h"
#include "effector/hook.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/time_scale.h"

/* A restarted router counts as failing until it has run for this long. */
#define ROUTER_STABLE_MS	policy_time(10000)
#define ROUTER_DOWN_MS		policy_time(20000)
/* Hidden files, and the copies that editors and package managers leave. */
#define IGNORED		"@([.#]*|*~|*.@(bak|orig|old|save|sw?|disabled|" \
			"dpkg-*|ucf-*|rpm@(new|save|orig)))"

static void
on_result(void *context, int status, const char *output)
{
	struct check *check = context;
	int length = (int)strcspn(output, "|");
	char state[40] = "UNKNOWN";

	while (length > 0 && output[length - 1] == ' ')
		length--;
	if (status > 3)
		str_fmt(state, sizeof(state), "UNKNOWN (exit status %d)",
		    status);
	check->spawn = NULL;
	check->critical = status == 2;
	check->text[0] = '\0';
	if (status != 0)
		str_fmt(check->text, sizeof(check->text), "%s: %.*s%s",
		    status == 1 ? "WARNING" : status == 2 ? "CRITICAL" : state,
		    length, output, length == 0 ? "no output" : "");
}

static struct check *
find_check(struct checks *checks, const char *device)
{
	for (size_t i = 0; i < CHECKS_MAX; i++)
		if (strcmp(checks->list[i].device, device) == 0)
			return &checks->list[i];
	return NULL;
}

/* Ignore a README, but report a dangling link or a non-executable script. */
static bool
may_be_script(const char *path)
{
	struct stat status;
	char start[3];

	if (stat(path, &status) != 0)
		return true;
	return S_ISREG(status.st_mode) &&
	    (file_read_text(path, O_NONBLOCK, start, sizeof(start)) ==
	    -EACCES || strcmp(start, "#!") == 0);
}

static void
start_check(struct checks *checks, const char *name)
{
	const struct core_services *core = checks->core;
	char path[PATH_MAX], device[TARGET_BYTES], why[257] = "";
	int error = hook_find(core->config->checks.directory, name, false, path,
	    sizeof(path), why);
	struct check *check;

	if (error == -ENOEXEC && !may_be_script(path))
		return;
	str_setf(device, sizeof(device), "check/%s", CLIP(name, 58));
	if ((check = find_check(checks, device)) == NULL &&
	    (check = find_check(checks, "")) == NULL) {
		checks->problem = "more than 64 checks";
		return;
	}
	str_set(check->device, sizeof(check->device), device);
	check->listed_ms = checks->scanned_ms;
	if (check->spawn != NULL)
		return;
	check->started_ms = checks->scanned_ms;
	if (error != 0)
		on_result(check, 3, why[0] != '\0' ? why : strerror(-error));
	else if ((check->spawn = spawn_capture(core->loop,
	    (char *[]){ path, NULL }, on_result, check, &error)) == NULL)
		on_result(check, 3, error != -ENOENT ? strerror(-error) :
		    "cannot find the interpreter; check the #! line, and "
		    "remove any DOS line endings");
}

static void
scan_directory(struct checks *checks, uint64_t now_ms)
{
	DIR *directory = opendir(checks->core->config->checks.directory);
	const struct dirent *file;

	checks->scanned_ms = now_ms;
	checks->problem = NULL;
	if (directory == NULL) {
		if (errno != ENOENT)
			checks->problem = strerror(errno);
		return;
	}
	while ((file = readdir(directory)) != NULL)
		if (fnmatch(IGNORED, file->d_name, FNM_EXTMATCH) != 0)
			start_check(checks, file->d_name);
	closedir(directory);
}

/* The built-in check reports a router that restarting does not repair. */
static void
check_router(struct checks *checks, const struct child_status *router)
{
	const struct core_services *core = checks->core;
	char text[256];

	if (checks->router_ok_ms == 0 || router->message[0] == '\0' ||
	    (router->state == DROVER_PROCESS_STATE_UP &&
	    llabs(clock_ns(CLOCK_REALTIME) - router->started_ns) >=
	    ROUTER_STABLE_MS * NS_PER_MS))
		checks->router_ok_ms = uv_now(core->loop);
	if ((int64_t)(uv_now(core->loop) - checks->router_ok_ms) <
	    ROUTER_DOWN_MS)
		return;
	str_fmt(text, sizeof(text), "the router is down or keeps "
	    "exiting: %s", router->message);
	faults_confirm(core->faults, FAULT_CHECK_CRITICAL, NULL,
	    "process/router", text);
}

static void
checks_poll(void *state)
{
	struct checks *checks = state;
	const struct core_services *core = checks->core;
	const struct config *config = core->config;
	uint64_t now_ms = uv_now(core->loop);
	struct check *check;
	char text[256];

	if (checks->scanned_ms == 0 ||
	    now_ms - checks->scanned_ms >= config->checks.interval_ms)
		scan_directory(checks, now_ms);
	for (check = checks->list; check < checks->list + CHECKS_MAX; check++) {
		if (check->device[0] != '\0' &&
		    check->listed_ms != checks->scanned_ms) {
			spawn_kill(check->spawn);
			*check = (struct check){ .spawn = NULL };
		} else if (check->spawn != NULL &&
		    now_ms - check->started_ms > config->checks.timeout_ms) {
			/* A dead file system can delay the exit forever. */
			spawn_kill(check->spawn);
			on_result(check, 3, "timed out; see checks.timeout");
		}
		if (check->text[0] != '\0')
			faults_confirm(core->faults, check->critical ?
			    FAULT_CHECK_CRITICAL : FAULT_CHECK_WARNING, NULL,
			    check->device, check->text);
	}
	if (checks->problem != NULL) {
		str_fmt(text, sizeof(text), "UNKNOWN: %s: %s",
		    CLIP(config->checks.directory, 100), checks->problem);
		faults_confirm(core->faults, FAULT_CHECK_WARNING, NULL,
		    "checks", text);
	}
	for (size_t i = 0; i < core->processes->count; i++)
		if (!strcmp(core->processes->process[i].status.name, "router"))
			check_router(checks,
			    &core->processes->process[i].status);
	faults_sweep(core->faults, FAULT_CHECK_WARNING);
	faults_sweep(core->faults, FAULT_CHECK_CRITICAL);
}

static void
checks_stop(void *state)
{
	struct checks *checks = state;

	for (size_t i = 0; i < CHECKS_MAX; i++)
		spawn_kill(checks->list[i].spawn);
}

const struct core_module checks_module = {
	.detect = checks_poll,
	.stop = checks_stop,
};
