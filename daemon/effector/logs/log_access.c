/*
 * Finds out which logs a droverd without root may read.  It cannot see the
 * descriptors of another user's server, and journalctl silently omits what its
 * caller may not read.
 */
#include "effector/logs/log_tail.h"

#include <errno.h>
#include <unistd.h>

#include "effector/server/unit.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"

#define AS_SERVICE	"run droverd as a service"
#define SET_LOG		"set the backend's log, or " AS_SERVICE
#define CLOSED_JOURNAL	"the journal, which droverd's user may not read"
#define JOIN_GROUP	"add that user to the group systemd-journal, log in " \
			"again and restart droverd"

/* systemd reports the kind of an output, but not the path of a file. */
static void
check_output(struct log_source *source, enum log_output output,
    const char *kind)
{
	if (strcmp(kind, "null") == 0 || strcmp(kind, "tty") == 0)
		log_source_set_missing(source, output, kind[0] == 'n' ?
		    "/dev/null" : "a terminal", "send it to the journal");
	else if (str_lists_word("append file truncate", kind, strlen(kind)))
		log_source_set_missing(source, output,
		    "a file that droverd cannot locate without root", SET_LOG);
}

static void
check_unit_outputs(struct log_source *source, const struct owner *unit)
{
	static const char *const properties[LOG_OUTPUTS] = {
		"--property=StandardOutput", "--property=StandardError" };
	char kind[32];

	for (int i = 0; i < LOG_OUTPUTS; i++) {
		(void)unit_run_tool(unit, (const char *[]){ "systemctl", "show",
		    "--value", properties[i], "--", unit->name, NULL }, kind,
		    sizeof(kind));
		kind[strcspn(kind, "\n")] = '\0';
		check_output(source, i, kind);
	}
}

/*
 * Another user's engine is not used, because that user could link its socket to
 * the system's, and so select the log of any container.
 */
static bool
find_container_log(struct log_source *source, const struct owner *owner,
    char problem[512])
{
	if (owner->of_user ? owner->user != geteuid() :
	    owner->podman && access(owner->socket, W_OK) != 0) {
		str_clip(problem, 512, "the server runs in another user's "
		    "container; " AS_SERVICE);
		return false;
	}
	if (!container_find(&source->container, owner)) {
		str_clip(problem, 512, source->container.problem);
		return false;
	}
	str_setf(source->name, sizeof(source->name), "container %s",
	    source->container.name);
	return true;
}

bool
log_access_find(struct log_source *source, pid_t server, char problem[512])
{
	struct owner_group group;

	if (server == 0) {
		str_clip(problem, 512, "droverd cannot identify the server's "
		    "process without root; set the backend's container or log, "
		    "or " AS_SERVICE);
		return false;
	}
	if (!owner_group_read(&group, server)) {
		str_clip(problem, 512, "droverd cannot locate the output of "
		    "another user's process without root; " SET_LOG);
		return false;
	}
	if (group.owner.kind == DROVER_REPAIR_CONTAINER)
		return find_container_log(source, &group.owner, problem);
	str_set(source->name, sizeof(source->name), group.owner.name);
	source->of_user = group.owner.of_user;
	source->user = group.owner.user;
	source->is_foreign = !source->of_user || source->user != geteuid();
	if (!source->of_user && !group.payload)
		check_unit_outputs(source, &group.owner);
	return true;
}

/* Return 0 if a file of the journal is readable, or else -EACCES or -ENOENT. */
static int
check_journal_file(const char *name)
{
	static const char *const roots[] = { "/run/log", "/var/log" };
	char machine[40], path[128];
	int error = -ENOENT;

	if (file_read_line("/etc/machine-id", machine, sizeof(machine)) != 0)
		return error;
	for (size_t i = 0; i < ARRAY_SIZE(roots); i++) {
		str_setf(path, sizeof(path), "%s/journal/%s/%s.journal",
		    roots[i], machine, name);
		if (euidaccess(path, R_OK) == 0)
			return 0;
		if (errno == EACCES)
			error = -EACCES;
	}
	return error;
}

/* Only a persistent journal has a separate file for each ordinary user. */
static bool
is_journal_closed(const struct log_source *source)
{
	char own[32];

	str_setf(own, sizeof(own), "user-%u", geteuid());
	return check_journal_file("system") == -EACCES &&
	    (source->is_foreign || check_journal_file(own) != 0);
}

bool
log_access_check(struct log_source *source, char problem[512])
{
	bool is_second = source->second_name[0] != '\0' &&
	    source->second_file == -1;

	if (geteuid() == 0 || source->container.id[0] != '\0' ||
	    (source->file != -1 && !is_second) || !is_journal_closed(source))
		return true;
	if (!is_second) {
		str_fmt(problem, 512, "%s logs to " CLOSED_JOURNAL "; "
		    JOIN_GROUP, CLIP(source->name, 64));
		return false;
	}
	source->second_name[0] = '\0';
	log_source_set_missing(source, source->file_output == LOG_STDOUT ?
	    LOG_STDERR : LOG_STDOUT, CLOSED_JOURNAL, JOIN_GROUP);
	return true;
}
