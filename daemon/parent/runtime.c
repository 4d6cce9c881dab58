#include "parent/runtime.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/same_file.h"
#include "lib/str.h"
#include "process/grant.h"
#include "process/log.h"

/* One miss proves nothing, because a process removes its files as it exits. */
#define MISSES	2

/* The router is last, because its replacement needs the core's files. */
static const struct runtime_file {
	enum process_index	 process;
	const char		*name;
} files[RUNTIME_FILES] = {
	{ PROCESS_core, "core.seg" },
	{ PROCESS_core, "core.sock" },
	{ PROCESS_core, "inner.sock" },
	{ PROCESS_effector, "effector.sock" },
	{ PROCESS_recorder, "recorder.sock" },
	{ PROCESS_gpu, "gpu.seg" },
	{ PROCESS_router, "router.seg" },
};

struct directory_owner
runtime_get_owner(const struct process_identity *service)
{
	if (service == NULL)
		return (struct directory_owner){ geteuid(), getegid(), 0700 };
	return (struct directory_owner){ service->uid, service->gid, 0750 };
}

static bool
has_lock(const struct runtime_watch *watch)
{
	struct stat held, named;
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/droverd.pid",
	    watch->setup->runtime_directory);
	return fstat(watch->lock, &held) == 0 && lstat(path, &named) == 0 &&
	    is_same_file(&held, &named);
}

static int
recreate_directory(struct runtime_watch *watch,
    struct directory_diagnostic *diagnostic)
{
	const char *path = watch->setup->runtime_directory;
	const struct directory_owner owner = runtime_get_owner(
	    watch->setup->identities[SERVICE]);
	int lock, error = directory_make(path, &owner, diagnostic);

	if (error == 0)
		error = directory_lock(path, &lock, diagnostic);
	if (error != 0)
		return error;
	log_warnx("recreated the runtime directory %s", path);
	close(watch->lock);
	watch->lock = lock;
	watch->unfurnished = true;
	return 0;
}

/* Recreate what the unprivileged processes of a service need from root. */
static int
furnish_directory(struct runtime_watch *watch,
    struct directory_diagnostic *diagnostic)
{
	const struct process_setup *setup = watch->setup;
	struct lend *lend = watch->settings->lend;
	int error = lend == NULL ? 0 : lend_restore(lend,
	    setup->runtime_directory);

	if (error != 0) {
		str_fmt(diagnostic->text, sizeof(diagnostic->text),
		    "cannot give the router access: %s", strerror(-error));
		return error;
	}
	if (lend != NULL)
		lend_configuration(lend, watch->settings->config);
	if (watch->broker != -1)
		close(watch->broker);
	if (setup->identities[SERVICE] != NULL)
		watch->broker = broker_listen(setup->runtime_directory,
		    setup->identities[SERVICE]);
	watch->unfurnished = false;
	return 0;
}

static bool
is_missing(const struct runtime_watch *watch, const struct runtime_file *file)
{
	const char *directory = watch->setup->runtime_directory;
	char path[PATH_MAX];

	if (file->process == PROCESS_router)
		(void)grant_segment(directory, path, sizeof(path));
	else
		str_setf(path, sizeof(path), "%s/%s", directory, file->name);
	return access(path, F_OK) != 0 && errno == ENOENT;
}

/*
 * Restart only a process that once had its file.  One that never managed to
 * create it would otherwise be restarted forever.
 */
static bool
restore_files(struct runtime_watch *watch, struct process *processes)
{
	bool core_ready = processes[PROCESS_core].supervised.state ==
	    DROVER_PROCESS_STATE_UP;
	pid_t restarted = 0;

	for (size_t i = 0; i < RUNTIME_FILES; i++) {
		struct process *process = &processes[files[i].process];
		struct runtime_sighting *seen = &watch->files[i];
		bool is_router = files[i].process == PROCESS_router;

		if (!is_missing(watch, &files[i])) {
			*seen = (struct runtime_sighting){ process->pid, 0 };
			continue;
		}
		if (files[i].process == PROCESS_core)
			core_ready = false;
		if (process->pid == 0 || process->pid != seen->owner ||
		    process->pid == restarted || (is_router && !core_ready) ||
		    ++seen->misses < MISSES)
			continue;
		seen->misses = 0;
		log_warnx("%s: %s was removed; restarting the process",
		    process->name, files[i].name);
		if (is_router)
			return true;
		restarted = process->pid;
		process_act(process, SUPERVISE_TERMINATE, 0);
	}
	return false;
}

bool
runtime_restore(struct runtime_watch *watch,
    struct process processes[PROCESSES])
{
	struct directory_diagnostic diagnostic;
	int error = 0;

	if (!has_lock(watch)) {
		/* Include the processes that started since the last check. */
		for (size_t i = 0; i < RUNTIME_FILES; i++)
			watch->files[i].owner = processes[files[i].process].pid;
		error = recreate_directory(watch, &diagnostic);
	}
	if (error == 0 && watch->unfurnished)
		error = furnish_directory(watch, &diagnostic);
	if (error != 0 && error != watch->error)
		log_warnx("cannot restore the runtime directory: %s; retrying",
		    diagnostic.text);
	watch->error = error;
	return error == 0 && restore_files(watch, processes);
}
