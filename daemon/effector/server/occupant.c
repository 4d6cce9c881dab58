/*
 * Determines which process the effector may signal as the server of a backend.
 * Holding the backend's port or responding on it is not enough: a proxy does
 * both, and any program can take the port after the server has exited.
 */
#include "effector/builtin.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "collect/locate.h"
#include "collect/process_table.h"
#include "config/backend_kind.h"
#include "effector/server/container.h"
#include "effector/server/occupant.h"
#include "effector/settings/server_state.h"
#include "http/http_url.h"
#include "lib/str.h"
#include "net/listener_address.h"
#include "net/resolve.h"
#include "process/command_line.h"

static bool
find_listener(const char *text, struct socket_seen *listener)
{
	struct resolved found;
	struct http_url url;

	if (http_url_parse(&url, text) != 0 ||
	    resolve_host(&found, url.host, url.port) != 0)
		return false;
	for (size_t i = 0; i < found.count; i++)
		if (holder_find_listener(&found.addresses[i], listener))
			return true;
	return false;
}

/*
 * Compare all arguments, because the program may be an interpreter.  If the
 * command is a script, its interpreter precedes it on the command line.
 */
static bool
runs_command(const struct config_backend_entry *backend, pid_t pid)
{
	char wanted[FAMILY_WORDS_BYTES], words[FAMILY_WORDS_BYTES];
	char *list[COMMAND_WORDS_MAX + 1];
	size_t has = process_read_file(pid, "cmdline", words, sizeof(words));
	size_t length = 0;
	int i;

	if (command_split(backend->command, list) < 0)
		return false;
	for (i = 0; list[i] != NULL; i++) {
		str_set(wanted + length, sizeof(wanted) - length, list[i]);
		length += strlen(list[i]) + 1;
	}
	free(list[0]);
	return has >= length && memcmp(words + has - length, wanted,
	    length) == 0 && (has == length ||
	    words[has - length - 1] == '\0');
}

static bool
is_in_unit(const char *unit, pid_t pid)
{
	char text[4096], name[300];
	const char *at;

	if (unit[0] == '\0' ||
	    process_read_file(pid, "cgroup", text, sizeof(text)) == 0)
		return false;
	if (str_build(name, sizeof(name), "/%s%s", unit,
	    strstr(unit, ".service") == NULL ? ".service" : "") != 0)
		return false;
	at = strstr(text, name);
	return at != NULL && strchr("/\n", at[strlen(name)]) != NULL;
}

static bool
is_configured(const struct config_backend_entry *backend, pid_t pid)
{
	return family_is_started(pid, backend->name) ||
	    runs_command(backend, pid) || is_in_unit(backend->unit, pid);
}

struct occupant
occupant_find(const struct config_backend_entry *backend)
{
	enum drover_backend_kind kind = backend_kind(backend->kind);
	struct process_table table = { 0 };
	struct occupant occupant = { 0 };
	struct program_info program;
	struct socket_seen listener = { 0 };
	struct forwarder forwarder;
	struct container container;
	char name[HOLDER_NAME_BYTES];
	/* A rootless engine could report any process. */
	bool contained = backend->container[0] != '\0' &&
	    container_inspect(&container, backend) && container.pid != 0 &&
	    server_owner_may_run(&container.owner, container.pid);
	pid_t located, first = contained ? container.pid : 0;

	if (!find_listener(backend->url, &listener) && first == 0)
		return occupant;
	occupant.holder = holder_of_socket(listener.inode);
	occupant.forwards = forwarder_read(&forwarder, occupant.holder,
	    listener.local.port);
	occupant.port = listener.local.port;
	occupant.user = listener.uid;
	/* Podman's monitor reserves the ports that the firewall forwards. */
	holder_name(occupant.holder, name);
	if (first == 0 && strcmp(name, "conmon") == 0)
		first = occupant.holder;
	process_table_fill(&table);
	located = locate_server(&table, &(struct locate_query){
	    .inode = listener.inode, .uid = listener.uid,
	    .port = listener.local.port, .holder = occupant.holder,
	    .container = first, .kind = kind });
	process_table_clear(&table);
	/* Through sudo, a user's process can have root's as a descendant. */
	if (contained && located > 1 &&
	    !server_owner_may_run(&container.owner, located))
		located = 0;
	program = program_of_process(located);
	if (located > 1 && program_serves(&program, kind))
		occupant.server = located;
	else if (occupant.holder > 1 && !occupant.forwards &&
	    !holder_is_proxy(occupant.holder) &&
	    is_configured(backend, occupant.holder))
		occupant.server = occupant.holder;
	return occupant;
}

/* droverd keeps the router's sockets open, even while it replaces a router. */
bool
occupant_is_router(const char *listen)
{
	struct process_stat process = { .parent = getppid() };
	struct sockaddr_storage address;
	struct socket_seen seen;
	struct socket_end end;
	int error;

	if (listener_address(listen, &address) != 0 ||
	    !socket_end_of(&end, &address))
		return false;
	/* A kernel without sock_diag does not reveal the holder. */
	if ((error = socket_diag_find(&end, NULL, &seen)) != 0)
		return error == -EPROTONOSUPPORT;
	while (holder_holds(process.parent, seen.inode) != 1)
		if (process.parent <= 1 ||
		    !process_read(process.parent, &process))
			return false;
	return true;
}

pid_t
occupant_find_holder(const char *url)
{
	struct socket_seen listener;

	return find_listener(url, &listener) ?
	    holder_of_socket(listener.inode) : 0;
}
