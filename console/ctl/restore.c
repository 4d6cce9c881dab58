/*
 * droverctl restore: replace the state of a stopped droverd with a backup. The
 * Raft log is moved aside too, because it contains later entries. droverd then
 * starts a new log and records the restore in the audit log.
 */

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "act.h"
#include "config/config.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "perform.h"
#include "process/port_user.h"
#include "store/state_backup.h"
#include "store/usage_db.h"
#include "tls/certified_name.h"

struct restoring {
	struct offline	 offline;
	const char	*from;
	sqlite3		*backup;
	char		 path[PATH_MAX];	/* path of the state database */
	/* new path of the old log, or "" */
	char		 aside[PATH_MAX];
	json_t		*revived;	/* see revived_find() */
	json_t		*revocations, *kept, *unreadable;
	/* The backup is of a cluster that does not know this node's name. */
	char		 new_name[64];
};

/* Such a node would discard the restored state, and wait for the others. */
static int
check_standalone(const struct restoring *restoring)
{
	char name[64];

	if (!certified_name_read(restoring->offline.directory, name))
		return 0;
	fprintf(stderr, "droverctl: cannot restore while %s belongs to a "
	    "cluster; run \"droverd leave\" first, and see drover-backup(7)\n",
	    name);
	return CTL_EXIT_REFUSED;
}

/* droverd may be started with another file, so the result is only advice. */
static void
find_new_name(struct restoring *restoring, const struct cluster_state *backup)
{
	struct config_errors errors = { 0 };
	char file[CONFIG_PATH_BYTES], name[64];
	struct config *config;

	if (state_cluster(backup) != NULL && config_load(&config,
	    config_find(file, geteuid() == 0) == 0 ? file : NULL,
	    &errors) == 0) {
		config_node_name(config, name);
		if (state_node(backup, name) == NULL)
			memcpy(restoring->new_name, name, sizeof(name));
		config_free(config);
	}
	config_errors_free(&errors);
}

/* An invalid backup is reported later, by the restore itself. */
static void
inspect_backup(struct restoring *restoring)
{
	struct cluster_state *backup, *present;
	int64_t format;

	if (state_peek(restoring->from, &backup, &format) != 0)
		return;
	restoring->revocations = revocations_find(backup, restoring->path,
	    restoring->unreadable);
	(void)revocations_apply(restoring->revocations, backup, NULL,
	    restoring->kept);
	if (state_peek(restoring->path, &present, &format) != 0)
		present = state_new();
	if (present != NULL)
		restoring->revived = revived_find(backup, present);
	find_new_name(restoring, backup);
	state_drop(present);
	state_drop(backup);
}

static void
print_consequences(FILE *stream, const struct restoring *restoring)
{
	if (restoring->new_name[0] != '\0')
		fprintf(stream, "The backup has no node named %s, which is the "
		    "name in the default configuration,\n"
		    "so droverd will add it as a new node.\n"
		    "To replace a former node instead, set node.name before "
		    "you start droverd.\n", restoring->new_name);
	revocations_print(stream, restoring->kept, restoring->unreadable);
	revived_print(stream, restoring->revived);
}

static bool
confirm_restore(const struct restoring *restoring,
    const struct ctl_options *options)
{
	if (options->call.options[VERB_OPTION_YES] != NULL)
		return true;
	if (!person_is_there()) {
		fputs("droverctl: restore requires --yes when not run on a "
		    "terminal\n", stderr);
		return false;
	}
	fprintf(stderr, "%s will replace the state in %s.\n"
	    "All changes since that backup, except revocations, will be "
	    "undone.  The\n"
	    "current state and log will be kept under different names.\n",
	    restoring->from, restoring->offline.directory);
	print_consequences(stderr, restoring);
	return person_agrees("Proceed? [y/N]");
}

/*
 * Move the log aside before the restored state is installed. Otherwise a
 * droverd that started in between would replay the old log onto the backup.
 */
static int
set_log_aside(struct restoring *restoring)
{
	char log[PATH_MAX];
	time_t now = time(NULL);
	struct tm when;
	char stamp[32];

	str_setf(log, sizeof(log), "%s/cluster/log",
	    restoring->offline.directory);
	if (access(log, F_OK) != 0)
		return 0;
	gmtime_r(&now, &when);
	strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &when);
	str_setf(restoring->aside, sizeof(restoring->aside),
	    "%s/cluster/log.replaced-%s", restoring->offline.directory, stamp);
	if (rename(log, restoring->aside) != 0)
		return -errno;
	return file_sync_name(log);
}

/* A revoked credential must not be valid even for a moment. */
static int
keep_revocations(const struct restoring *restoring)
{
	struct cluster_state *model = state_new();
	struct state_report report;
	struct state *state = NULL;
	char part[PATH_MAX + 16];
	int error;

	str_setf(part, sizeof(part), "%s" STATE_PART, restoring->path);
	error = model == NULL ? -ENOMEM : state_open(&state, part, &report);
	if (error == 0)
		error = state_load(state, model);
	if (error == 0)
		error = revocations_apply(restoring->revocations, model, state,
		    NULL);
	state_close(state);
	state_drop(model);
	str_add(part, sizeof(part), "-lock");
	(void)unlink(part);
	/* The WAL remains only if its changes did not reach the file. */
	str_setf(part, sizeof(part), "%s" STATE_PART "-wal", restoring->path);
	return unlink(part) == 0 && error == 0 ? -EIO : error;
}

static int
prepare_replacement(void *context)
{
	struct restoring *restoring = context;
	int error = json_array_size(restoring->kept) == 0 ? 0 :
	    keep_revocations(restoring);

	return error != 0 ? error : set_log_aside(restoring);
}

/* Print the reason for an error, if there is one, and return an exit status. */
static int
report_result(const struct restoring *restoring, int error,
    const struct state_report *report)
{
	if (error == 0)
		return 0;
	if (error == -EBUSY)
		return offline_complain_runs(&restoring->offline, 0);
	if (error == -EUCLEAN) {
		fprintf(stderr, "droverctl: %s is not a valid backup: %s\n",
		    restoring->from, report->why[0] != '\0' ? report->why :
		    "not a drover state database");
		return CTL_EXIT_WRONG;
	}
	fprintf(stderr, "droverctl: cannot restore %s into %s: %s\n",
	    restoring->from, restoring->offline.directory, error == -ENOTSUP ?
	    "it was written by a newer version of drover" : strerror(-error));
	return CTL_EXIT_OUTPUT;
}

/*
 * Leave a note that droverd adds to the audit log at its next start. droverd
 * also treats the note as a sign that the state is valid again, so write it
 * last.
 */
static int
write_audit_note(const struct restoring *restoring)
{
	const char *name = strrchr(restoring->from, '/');
	char text[320];

	str_fmt(text, sizeof(text), "restored from %s by %s\n",
	    CLIP(name == NULL ? restoring->from : name + 1, 128),
	    CLIP(person_name(), 128));
	return offline_write(&restoring->offline, "state.restored", text);
}

/* Counters only grow, so tokens that were used since the backup still count. */
static int
restore_usage(const struct restoring *restoring)
{
	struct usage_db db = { .directory = restoring->offline.directory };
	char path[PATH_MAX];

	/* droverd must not take a new directory for an earlier release's. */
	str_setf(path, sizeof(path), "%s/usage.db", db.directory);
	if (access(path, F_OK) != 0) {
		str_setf(path, sizeof(path), "%s/" PORT_USERS_KEPT,
		    db.directory);
		if (access(path, F_OK) != 0 && offline_write(
		    &restoring->offline, PORT_USERS_KEPT, "") != 0)
			return CTL_EXIT_OUTPUT;
	}
	if (usage_db_import(&db, restoring->backup))
		return 0;
	fprintf(stderr, "droverctl: restored the state, but cannot restore "
	    "%s/usage.db: %s; run the command again\n", db.directory, db.error);
	return CTL_EXIT_OUTPUT;
}

/* Root may have created these files, which are modified in place. */
static int
give_files(const struct offline *offline)
{
	static const char *const names[] = { "state.db-lock", "usage.db" };
	char path[PATH_MAX];
	int status = 0;

	for (size_t i = 0; status == 0 && i < ARRAY_SIZE(names); i++) {
		str_setf(path, sizeof(path), "%s/%s", offline->directory,
		    names[i]);
		status = offline_give(offline, path);
	}
	return status;
}

/*
 * Write with the rights of the directory's owner, who can turn any name in it
 * into a link.  The backup is already open, since that user may not read it.
 */
static int
install_backup(struct restoring *restoring, struct state_report *report)
{
	int status = give_files(&restoring->offline);

	if (status == 0)
		status = offline_limit_writes(&restoring->offline);
	if (status != 0)
		return status;
	status = report_result(restoring, state_install_backup(restoring->path,
	    restoring->backup, prepare_replacement, restoring, report), report);
	if (status == 0)
		status = write_audit_note(restoring);
	if (status == 0)
		status = restore_usage(restoring);
	offline_unlimit_writes(&restoring->offline);
	return status;
}

int
act_restore(const struct ctl_options *options)
{
	struct restoring restoring = { .from = options->call.arguments[0],
		.kept = json_array(), .unreadable = json_array() };
	struct state_report report;
	int status = offline_open(&restoring.offline, options);

	str_setf(restoring.path, sizeof(restoring.path), "%s/state.db",
	    restoring.offline.directory);
	if (status == 0)
		status = check_standalone(&restoring);
	if (status == 0)
		inspect_backup(&restoring);
	if (status == 0 && !confirm_restore(&restoring, options))
		status = CTL_EXIT_REFUSED;
	if (status == 0)
		status = report_result(&restoring, state_open_backup(
		    restoring.from, &restoring.backup, &report), &report);
	if (status == 0)
		status = install_backup(&restoring, &report);
	sqlite3_close(restoring.backup);
	if (status == 0 && options->json) {
		act_print_json(json_pack(
		    "{s:s, s:s, s:s, s:s, s:O?, s:O, s:O}",
		    "restored", restoring.path, "from", restoring.from,
		    "kept_state", report.aside, "kept_log", restoring.aside,
		    "credentials", restoring.revived, "revocations",
		    restoring.kept, "unreadable", restoring.unreadable));
	} else if (status == 0) {
		printf("restored %s from %s\n", restoring.path, restoring.from);
		if (report.aside[0] != '\0')
			printf("the previous state is kept as %s\n",
			    report.aside);
		if (restoring.aside[0] != '\0')
			printf("the previous log is kept as %s\n",
			    restoring.aside);
		print_consequences(stdout, &restoring);
	}
	json_decref(restoring.revived);
	json_decref(restoring.revocations);
	json_decref(restoring.kept);
	json_decref(restoring.unreadable);
	offline_close(&restoring.offline);
	return status != 0 ? status : act_flush();
}
