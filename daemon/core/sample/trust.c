#include "core/sample/trust.h"

#include <netinet/tcp.h>

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "collect/locate.h"
#include "effector/owner_record.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "process/identity.h"
#include "process/log.h"
#include "process/port_user.h"

/* packaging/record-installer writes this list of users. */
#define INSTALLERS_PATH	"/etc/drover/installed-by"
#define LIST_BYTES	4096
#define SEPARATORS	", \t\n"
#define RECONSIDER_MS	30000
#define SYSTEM_UID_MAX	999
/* Programs with which a unit may start its server as another user. */
#define LAUNCHERS	"bash dash runuser sh su sudo"

static bool
lists_user(const char *list, uint32_t user)
{
	const struct passwd *entry = getpwuid(user);
	char number[16], word[256];
	size_t length;

	str_setf(number, sizeof(number), "%u", user);
	for (; *list != '\0'; list += length + (list[length] != '\0')) {
		length = strcspn(list, SEPARATORS);
		if (str_build(word, sizeof(word), "%.*s", (int)length,
		    list) == 0 && (strcmp(word, number) == 0 ||
		    (entry != NULL && strcmp(word, entry->pw_name) == 0)))
			return true;
	}
	return false;
}

static bool
file_lists_user(const char *path, uint32_t user)
{
	char list[LIST_BYTES];

	return file_read_text(path, 0, list, sizeof(list)) > 0 &&
	    lists_user(list, user);
}

static void
get_path(const struct trust *trust, const char *name, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/%s", trust->state_directory, name);
}

/* Add a user to the file trusted-users.  With user 0, only create the file. */
static void
keep_user(const struct trust *trust, uint32_t user)
{
	char path[PATH_MAX], list[LIST_BYTES];
	int error;

	get_path(trust, PORT_USERS_KEPT, path);
	error = (int)file_read_text(path, 0, list, sizeof(list));
	if (error < 0 && error != -ENOENT) {
		log_warnx("cannot read %s: %s", path, strerror(-error));
		return;
	}
	if (user != 0 && !lists_user(list, user) &&
	    str_extend(list, sizeof(list), "%u\n", user) == 0)
		log_info("the servers of user %u received requests before the "
		    "upgrade, and remain trusted; see %s", user, path);
	error = file_save(path, 0644,
	    &(struct file_piece){ list, strlen(list) }, 1);
	if (error != 0)
		log_warnx("cannot write %s: %s", path, strerror(-error));
}

static void
inherit_listener(void *context, const struct socket_seen *seen)
{
	struct trust *trust = context;

	if (vec_reserve(&trust->inherited, &trust->inherited_capacity,
	    trust->inherited_count + 1) == 0)
		trust->inherited[trust->inherited_count++] = seen->inode;
}

/* Returns false, so that owner_record_find() visits every record. */
static bool
keep_owner(const struct owner_record *record, const void *trust)
{
	if (record->owner.of_user)
		keep_user(trust, record->owner.user);
	return false;
}

void
trust_start(struct trust *trust, const char *state_directory)
{
	struct owner_record record;
	struct socket_diag diag;
	char path[PATH_MAX];

	trust->state_directory = state_directory;
	get_path(trust, PORT_USERS_KEPT, path);
	if (access(path, F_OK) == 0)
		return;
	keep_user(trust, 0);
	trust->is_unsaved = access(path, F_OK) != 0;
	/* Unlike state.db, this file does not come from a join. */
	get_path(trust, "usage.db", path);
	if (access(path, F_OK) != 0 || socket_diag_open(&diag) != 0)
		return;
	(void)socket_diag_dump(&diag, 1U << TCP_LISTEN, SOCKET_DIAG_LOCAL, NULL,
	    0, inherit_listener, trust);
	socket_diag_close(&diag);
	get_path(trust, OWNER_DIRECTORY, path);
	(void)owner_record_find(&record, path, keep_owner, trust);
}

void
trust_stop(struct trust *trust)
{
	/* If the file is still missing, the next start would trust everyone. */
	if (trust->is_unsaved)
		keep_user(trust, 0);
	free(trust->inherited);
}

static bool
is_in_group_drover(uint32_t user)
{
	const struct group *group = getgrnam("drover");
	gid_t wanted = group != NULL ? group->gr_gid : 0;
	const struct passwd *entry = getpwuid(user);
	struct process_identity identity;
	bool found = false;
	char name[256];

	if (group == NULL || entry == NULL ||
	    str_copy(name, sizeof(name), entry->pw_name) != 0 ||
	    identity_find(&identity, name) != 0)
		return false;
	for (int i = 0; i < identity.group_count; i++)
		found = found || identity.groups[i] == wanted;
	identity_free(&identity);
	return found;
}

static bool
is_trusted_user(const struct trust *trust, uint32_t user, const char *listed)
{
	const char *starter = getenv("SUDO_UID");
	char path[PATH_MAX];

	get_path(trust, PORT_USERS_KEPT, path);
	return user == 0 || user == geteuid() || lists_user(listed, user) ||
	    (starter != NULL && lists_user(starter, user)) ||
	    file_lists_user(INSTALLERS_PATH, user) ||
	    file_lists_user(path, user) || is_in_group_drover(user);
}

/* A daemon of root, such as cron or sshd, runs programs for any user. */
static bool
serves_any_user(const struct process_table *table,
    const struct owner_group *group)
{
	const struct process_stat *process = table->list;
	struct program_line line;

	for (; process < table->list + table->count; process++)
		if (process->uid == 0 &&
		    owner_group_contains(group, process->pid) &&
		    program_line_read(&line, process->pid) &&
		    !str_lists_word(LAUNCHERS, program_line_name(&line),
		    strlen(program_line_name(&line))))
			return true;
	return false;
}

/* Only root can read the descriptors of another user's process. */
static bool
may_hold_listener(int pid, const struct client_count *count)
{
	int holds = holder_holds(pid, count->listener_inode);

	return holds >= 0 ? holds == 1 :
	    netns_of_process(pid) == netns_of_process(getpid()) &&
	    !locate_is_in_other_cgroup(pid, count->listener_cgroup);
}

/*
 * Return true if the listener belongs to a system unit, a system container, or
 * a trusted user's container.
 */
static bool
has_trusted_owner(const struct trust *trust, const struct client_count *count,
    const char *listed)
{
	struct process_table table = { 0 };
	bool found = false, is_visible = false;
	struct owner_group group;
	int pid;

	process_table_fill(&table);
	for (size_t i = 0; !found && i < table.count; i++) {
		if (table.list[i].uid != count->listener_uid)
			continue;
		is_visible = true;
		pid = table.list[i].pid;
		if (!may_hold_listener(pid, count) ||
		    !owner_group_read(&group, pid))
			continue;
		if (group.owner.kind == DROVER_REPAIR_CONTAINER)
			found = !group.owner.of_user ||
			    is_trusted_user(trust, group.owner.user, listed);
		else
			found = !group.owner.of_user &&
			    !serves_any_user(&table, &group);
	}
	process_table_clear(&table);
	/*
	 * Units are invisible with hidepid, from a container, or without
	 * systemd.  Only root can start a service under a system account.
	 */
	return found || (count->listener_uid <= SYSTEM_UID_MAX &&
	    (!is_visible || access("/run/systemd/system", F_OK) != 0));
}

static bool
is_trusted(const struct trust *trust, const struct client_count *count,
    const char *listed)
{
	if (is_trusted_user(trust, count->listener_uid, listed) ||
	    has_trusted_owner(trust, count, listed))
		return true;
	for (size_t i = 0; i < trust->inherited_count; i++)
		if (trust->inherited[i] == count->listener_inode) {
			keep_user(trust, count->listener_uid);
			trust->inherited[i] = 0;
			return true;
		}
	return false;
}

void
trust_update(const struct trust *trust, struct server_trust *server,
    const struct client_count *count, const char *listed)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	bool was_stranger = server->is_stranger;
	const struct passwd *entry;

	/* Until a socket is found, the router accepts only one of root. */
	server->is_checked = true;
	if (count->listener_inode == 0 ||
	    (count->listener_inode == server->listener &&
	    (!server->is_stranger || now_ms < server->due_ms)))
		return;
	server->listener = count->listener_inode;
	server->user = count->listener_uid;
	server->is_published = false;
	server->due_ms = now_ms + RECONSIDER_MS;
	server->is_stranger = !is_trusted(trust, count, listed);
	if (!server->is_stranger)
		return;
	entry = getpwuid(server->user);
	if (entry == NULL ||
	    str_copy(server->name, sizeof(server->name), entry->pw_name) != 0)
		str_setf(server->name, sizeof(server->name), "%u",
		    server->user);
	if (!was_stranger)
		log_info("not routing to the server on port %u: user %s is not "
		    "trusted; see drover-owners(7)", count->listener_port,
		    server->name);
}

void
trust_publish(struct server_trust *server, struct drover_backend_row *row,
    const char *runtime_directory)
{
	row->untrusted = server->is_stranger;
	row->discovered = server->is_checked;
	if (server->is_checked && !server->is_published)
		server->is_published = port_user_write(runtime_directory,
		    row->name, server->is_stranger ? 0 : server->user) == 0;
	if (server->is_stranger && row->message[0] == '\0')
		str_clip(row->message, sizeof(row->message), "gets no routed "
		    "requests, because its user is not trusted; see droverctl "
		    "doctor");
}

void
trust_add_note(const struct server_trust *server, struct note_list *list)
{
	struct server_note *note;

	if (!server->is_stranger)
		return;
	note = note_add(list, "trust", true);
	NOTE_SAY(note, "it gets no routed requests, because it belongs to the "
	    "user %s, who could read their prompts", server->name);
	NOTE_ADVISE(note, "if you trust that user, add %s to "
	    "backend.trusted_users in drover.conf on this server's node, and "
	    "run droverctl config reload; see drover-owners(7)", server->name);
}
