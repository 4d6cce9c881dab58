/*
 * Runs the site's check scripts, which follow the conventions of Nagios
 * plugins, and raises faults from their results; see drover-checks(7).
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>

#include "core/core.h"
#include "core/faults/spawn.h"
#include "effector/hook.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/time_scale.h"

#define CHECKS_MAX	64
/* A restarted router counts as failing until it has run for this long. */
#define ROUTER_STABLE_MS	policy_time(10000)
#define ROUTER_DOWN_MS		policy_time(20000)
/* Hidden files, and the copies that editors and package managers leave. */
#define IGNORED		"@([.#]*|*~|*.@(bak|orig|old|save|sw?|disabled|" \
			"dpkg-*|ucf-*|rpm@(new|save|orig)))"

static struct check {
	char		 device[TARGET_BYTES];	/* "" if the entry is free */
	char		 text[256];		/* "" if the result is OK */
	bool		 critical;
	struct spawn	*spawn;			/* NULL if not running */
	uint64_t	 listed_ms;		/* last scan that found it */
	uint64_t	 started_ms;
} checks[CHECKS_MAX];
static const char	*problem;		/* with the directory */
static uint64_t		 scanned_ms;
static uint64_t		 router_ok_ms;	/* when it was last healthy */

static void
on_result(void *context, int status, const char *output)
{
	struct check *check = context;
	int length = (int)strcspn(output, "|");
	char state[40] = "UNKNOWN";

	while (length > 0 && output[length - 1] == ' ')
		length--;
	if (status > 3)
		snprintf(state, sizeof(state), "UNKNOWN (exit status %d)",
		    status);
	check->spawn = NULL;
	check->critical = status == 2;
	check->text[0] = '\0';
	if (status != 0)
		snprintf(check->text, sizeof(check->text), "%s: %.*s%s",
		    status == 1 ? "WARNING" : status == 2 ? "CRITICAL" : state,
		    length, output, length == 0 ? "no output" : "");
}

static struct check *
find_check(const char *device)
{
	for (size_t i = 0; i < CHECKS_MAX; i++)
		if (strcmp(checks[i].device, device) == 0)
			return &checks[i];
	return NULL;
}

static void
start_check(struct core *core, const char *name)
{
	char path[PATH_MAX], device[TARGET_BYTES], why[257] = "", start[3];
	int error = hook_find(core->config->checks.directory, name, false, path,
	    sizeof(path), why);
	struct check *check;

	/* Ignore a README, but report a script that lacks its execute bit. */
	if (strstr(why, "not an executable") != NULL && file_read_text(path,
	    O_NONBLOCK, start, sizeof(start)) != -EACCES &&
	    strcmp(start, "#!") != 0)
		return;
	snprintf(device, sizeof(device), "check/%.58s", name);
	if ((check = find_check(device)) == NULL &&
	    (check = find_check("")) == NULL) {
		problem = "more than 64 checks";
		return;
	}
	strcpy(check->device, device);
	check->listed_ms = scanned_ms;
	if (check->spawn != NULL)
		return;
	check->started_ms = scanned_ms;
	if (error != 0)
		on_result(check, 3, why[0] != '\0' ? why : strerror(-error));
	else if ((check->spawn = spawn_capture(&core->loop,
	    (char *[]){ path, NULL }, on_result, check, &error)) == NULL)
		on_result(check, 3, error != -ENOENT ? strerror(-error) :
		    "cannot find the interpreter; check the #! line, and "
		    "remove any DOS line endings");
}

/* The built-in check reports a router that restarting does not repair. */
static void
check_router(struct core *core, const struct child_status *router)
{
	char text[256];

	if (router_ok_ms == 0 || router->message[0] == '\0' ||
	    (router->state == DROVER_PROCESS_STATE_UP &&
	    llabs(clock_ns(CLOCK_REALTIME) - router->started_ns) >=
	    ROUTER_STABLE_MS * NS_PER_MS))
		router_ok_ms = uv_now(&core->loop);
	if ((int64_t)(uv_now(&core->loop) - router_ok_ms) < ROUTER_DOWN_MS)
		return;
	snprintf(text, sizeof(text), "the router is down or keeps "
	    "exiting: %s", router->message);
	faults_confirm(core->faults, FAULT_CHECK_CRITICAL, NULL,
	    "process/router", text);
}

void
checks_poll(struct core *core)
{
	const struct config *config = core->config;
	uint64_t now_ms = uv_now(&core->loop);
	const struct dirent *file;
	struct check *check;
	char text[256];
	DIR *directory;

	if (scanned_ms == 0 ||
	    now_ms - scanned_ms >= config->checks.interval_ms) {
		scanned_ms = now_ms;
		directory = opendir(config->checks.directory);
		problem = directory == NULL && errno != ENOENT ?
		    strerror(errno) : NULL;
		while (directory != NULL && (file = readdir(directory)) != NULL)
			if (fnmatch(IGNORED, file->d_name, FNM_EXTMATCH) != 0)
				start_check(core, file->d_name);
		if (directory != NULL)
			closedir(directory);
	}
	for (check = checks; check < checks + CHECKS_MAX; check++) {
		if (check->device[0] != '\0' &&
		    check->listed_ms != scanned_ms) {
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
	if (problem != NULL) {
		snprintf(text, sizeof(text), "UNKNOWN: %.100s: %s",
		    config->checks.directory, problem);
		faults_confirm(core->faults, FAULT_CHECK_WARNING, NULL,
		    "checks", text);
	}
	for (size_t i = 0; i < core->processes.count; i++)
		if (!strcmp(core->processes.process[i].status.name, "router"))
			check_router(core, &core->processes.process[i].status);
	faults_sweep(core->faults, FAULT_CHECK_WARNING);
	faults_sweep(core->faults, FAULT_CHECK_CRITICAL);
}

void
checks_stop(void)
{
	for (size_t i = 0; i < CHECKS_MAX; i++)
		spawn_kill(checks[i].spawn);
}
