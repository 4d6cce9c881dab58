#include "collect/locate.h"

#include <netinet/tcp.h>

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "collect/socket_diag.h"
#include "config/backend_kind.h"
#include "lib/str.h"

#define AMBIGUOUS	(-1)
#define NAMESPACES_MAX	256

/* A listening socket, and the network namespace that it is in. */
struct listen_socket {
	uint64_t	netns;
	uint64_t	inode;		/* 0 if there is no listener */
	uint64_t	cgroup;		/* cgroup ID, or 0 if unknown */
	uint32_t	uid;
	uint16_t	port;
};

/*
 * Recognizes forwarders, the programs that publish a container's port on the
 * host, and finds the destination of the connections from their command lines.
 */

static void
parse_docker_proxy(struct forwarder *forwarder,
    const struct program_line *line, uint16_t host_port)
{
	const char *address = program_line_option(line, "-container-ip");
	const char *protocol = program_line_option(line, "-proto");

	if (address == NULL || strlen(address) >= sizeof(forwarder->address) ||
	    (protocol != NULL && strcmp(protocol, "tcp") != 0) ||
	    program_parse_port(program_line_option(line, "-host-port")) !=
	    host_port)
		return;
	forwarder->port = program_parse_port(program_line_option(line,
	    "-container-port"));
	str_set(forwarder->address, sizeof(forwarder->address), address);
}

/*
 * Map a host port using a list of "[ADDRESS/]FIRST[-LAST][:FIRST[-LAST]]"
 * entries.  Returns the container's port, or 0 if no entry matches.
 */
static uint16_t
map_port(const char *list, uint16_t host_port)
{
	unsigned long first, last, target;
	const char *slash;
	size_t length;
	char *end;

	for (; *list != '\0'; list += length + (list[length] == ',')) {
		length = strcspn(list, ",");
		slash = memchr(list, '/', length);
		first = strtoul(slash != NULL ? slash + 1 : list, &end, 10);
		last = *end == '-' ? strtoul(end + 1, &end, 10) : first;
		target = *end == ':' ? strtoul(end + 1, NULL, 10) : first;
		if (first <= host_port && host_port <= last)
			return (uint16_t)(target + host_port - first);
	}
	return 0;
}

/* Both pasta and slirp4netns accept a pid or a path for the namespace. */
static void
parse_namespace(struct forwarder *forwarder, const char *argument)
{
	if (argument == NULL)
		return;
	if (argument[0] == '/' && strlen(argument) < sizeof(forwarder->netns))
		str_set(forwarder->netns, sizeof(forwarder->netns), argument);
	else if (argument[strspn(argument, "0123456789")] == '\0')
		forwarder->pid = atoi(argument);
}

static void
parse_pasta(struct forwarder *forwarder, const struct program_line *line,
    uint16_t host_port)
{
	const char *previous = line->bytes, *argument;

	while ((argument = program_line_next(line, previous)) != NULL) {
		if (forwarder->port == 0 && (strcmp(previous, "-t") == 0 ||
		    strcmp(previous, "--tcp-ports") == 0))
			forwarder->port = map_port(argument, host_port);
		previous = argument;
	}
	parse_namespace(forwarder, program_line_option(line, "--netns"));
}

/* The command line ends with the namespace and the name of the tap device. */
static void
parse_slirp(struct forwarder *forwarder, const struct program_line *line,
    uint16_t host_port)
{
	const char *before = NULL, *last = line->bytes, *argument;

	(void)host_port;
	while ((argument = program_line_next(line, last)) != NULL) {
		before = last;
		last = argument;
	}
	if (before != line->bytes && last[0] != '-')
		parse_namespace(forwarder, before);
}

/*
 * Known forwarders.  Those without a parser receive their port mappings
 * through a pipe instead of the command line.
 */
static const struct known_forwarder {
	const char	 *name;
	void		(*parse)(struct forwarder *forwarder,
			    const struct program_line *line,
			    uint16_t host_port);
} known_forwarders[] = {
	{ "docker-proxy", parse_docker_proxy },
	{ "pasta", parse_pasta },
	{ "pasta.avx2", parse_pasta },
	{ "rootlesskit", NULL },
	{ "rootlessport", NULL },
	{ "slirp4netns", parse_slirp },
};

bool
forwarder_parse(struct forwarder *forwarder, const struct program_line *line,
    uint16_t host_port)
{
	const struct known_forwarder *known;
	size_t i;

	memset(forwarder, 0, sizeof(*forwarder));
	for (i = 0; i < sizeof(known_forwarders) / sizeof(*known); i++) {
		known = &known_forwarders[i];
		if (strcmp(known->name, program_line_name(line)) != 0)
			continue;
		if (known->parse != NULL)
			known->parse(forwarder, line, host_port);
		return true;
	}
	return false;
}

bool
forwarder_read(struct forwarder *forwarder, int pid, uint16_t host_port)
{
	struct program_line line;

	return program_line_read(&line, pid) &&
	    forwarder_parse(forwarder, &line, host_port);
}

/* Find the server behind a listening socket. */

/* Combine two results, each of which is a pid, 0 or AMBIGUOUS. */
static int
merge_results(int one, int other)
{
	if (one == 0 || one == other)
		return other;
	return other == 0 ? one : AMBIGUOUS;
}

static void
keep_listener(void *context, const struct socket_seen *seen)
{
	struct listen_socket *listener = context;

	if (listener->inode != 0 && listener->inode != seen->inode)
		return;
	listener->inode = seen->inode;
	listener->uid = seen->uid;
	listener->cgroup = seen->cgroup;
}

/* Find a listener on a port in the network namespace of a process. */
static struct listen_socket
find_listener(int pid, uint16_t port)
{
	struct listen_socket listener = { .netns = netns_of_process(pid),
		.port = port };

	(void)netns_visit_sockets(pid, TCP_LISTEN, port, keep_listener,
	    &listener);
	return listener;
}

static void
read_socket_cgroup(struct listen_socket *listener)
{
	struct socket_diag diag;

	if (socket_diag_open(&diag) != 0)
		return;
	(void)socket_diag_dump(&diag, 1U << TCP_LISTEN, SOCKET_DIAG_LOCAL,
	    &listener->port, 1, keep_listener, listener);
	socket_diag_close(&diag);
}

/* The id of a cgroup is the inode number of its directory. */
bool
locate_is_in_other_cgroup(int pid, uint64_t cgroup)
{
	char text[2048], path[PATH_MAX];
	struct stat status;
	const char *line;

	if (cgroup == 0 ||
	    access("/sys/fs/cgroup/cgroup.controllers", F_OK) != 0 ||
	    process_read_file(pid, "cgroup", text, sizeof(text)) == 0 ||
	    (line = strstr(text, "0::/")) == NULL ||
	    strncmp(line + 3, "/..", 3) == 0)
		return false;
	str_setf(path, sizeof(path), "/sys/fs/cgroup%.*s",
	    (int)strcspn(line + 3, "\n"), line + 3);
	return stat(path, &status) == 0 && status.st_ino != cgroup;
}

/*
 * Return true if a server whose descriptors we cannot read may own the
 * listening socket.  Its port may be set in its environment, which we cannot
 * read either.
 */
static bool
may_listen(const struct process_stat *process,
    const struct program_info *program, const struct listen_socket *listener)
{
	uint16_t newer_port = backend_traits(program->kind)->newer_port;
	struct listen_socket usual;

	if (process->uid != listener->uid)
		return false;
	if (program->port != 0)
		return program->port == listener->port;
	if (locate_is_in_other_cgroup(process->pid, listener->cgroup))
		return false;
	if (program->default_port == listener->port ||
	    newer_port == listener->port)
		return true;
	/*
	 * If the server's user has a listener on the default port, that
	 * listener probably belongs to this server.
	 */
	usual = find_listener(process->pid, program->default_port);
	if (newer_port != 0 && (usual.inode == 0 || usual.uid != process->uid))
		usual = find_listener(process->pid, newer_port);
	return usual.inode == 0 || usual.uid != process->uid;
}

/* Forked workers inherit both the command line and the listening socket. */
static bool
is_forked_worker(const struct process_stat *process,
    const struct program_info *program)
{
	struct program_info parent = program_of_process(process->parent);

	return parent.role == PROGRAM_SERVER && parent.kind == program->kind &&
	    parent.port == program->port;
}

/*
 * Find the server that listens on a socket.  If the listener has no inode, any
 * server of exactly this kind in its namespace matches.
 */
static int
find_listening_server(const struct process_table *table,
    const struct listen_socket *listener, enum drover_backend_kind kind)
{
	const struct process_stat *process;
	struct program_info program;
	int found = 0, holds;
	size_t i;

	for (i = 0; i < table->count; i++) {
		process = &table->list[i];
		if (process->pages == 0 ||
		    (listener->inode != 0 && process->uid != listener->uid) ||
		    netns_of_process(process->pid) != listener->netns)
			continue;
		program = program_of_process(process->pid);
		if (program.role != PROGRAM_SERVER ||
		    is_forked_worker(process, &program))
			continue;
		holds = listener->inode == 0 ? program.kind == kind :
		    holder_holds(process->pid, listener->inode);
		if (holds == 1 || (holds < 0 &&
		    program_serves(&program, kind) &&
		    may_listen(process, &program, listener)))
			found = merge_results(found, process->pid);
	}
	return found;
}

/*
 * The processes of a rootless container have subordinate uids, but its
 * monitor, conmon, runs as the user who started it.
 */
static bool
was_started_by_user(const struct process_table *table,
    const struct process_stat *process, uint32_t uid)
{
	size_t steps;

	for (steps = 0; process != NULL && steps < table->count; steps++) {
		if (process->uid == uid)
			return true;
		process = process_table_find(table, process->parent);
	}
	return uid == 0;
}

/* Return 1 if path is the namespace of the process, 0 if not, -1 if unknown. */
static int
is_in_named_netns(int pid, const char *path)
{
	struct stat named, actual;
	char link[64];

	str_setf(link, sizeof(link), "/proc/%d/ns/net", pid);
	/* Outside the mount namespace of Podman, path is a plain file. */
	if (path[0] == '\0' || stat(link, &actual) != 0 ||
	    stat(path, &named) != 0 || named.st_dev != actual.st_dev)
		return -1;
	return named.st_ino == actual.st_ino;
}

/* Return true if the forwarder may lead to the process's namespace. */
static bool
may_forward_to(const struct forwarder *forwarder, int pid)
{
	return is_in_named_netns(pid, forwarder->netns) != 0 &&
	    (forwarder->address[0] == '\0' ||
	    netns_has_address(pid, forwarder->address)) &&
	    (forwarder->port == 0 ||
	    find_listener(pid, forwarder->port).inode != 0);
}

static bool
add_namespace(uint64_t *list, size_t *count, uint64_t netns)
{
	size_t i;

	for (i = 0; i < *count; i++)
		if (list[i] == netns)
			return false;
	list[(*count)++] = netns;
	return true;
}

/*
 * Find the one other network namespace that the forwarder may forward to.
 * Returns a process in it, 0 if there is none, or AMBIGUOUS if there are
 * several.  Namespaces without a known server count too, because the backend
 * may be an unknown server in one of them.
 */
static int
find_container(const struct process_table *table,
    const struct process_stat *owner, const struct forwarder *forwarder,
    bool descendants_only)
{
	/* The main thread of rootlessport can be in the container too. */
	uint64_t checked[NAMESPACES_MAX] = { 0, netns_of_process(
	    forwarder->port == 0 ? getpid() : owner->pid) };
	const struct process_stat *process;
	size_t i, count = 2;
	int found = 0;

	for (i = 0; i < table->count && found != AMBIGUOUS; i++) {
		process = &table->list[i];
		if (count == NAMESPACES_MAX)
			return AMBIGUOUS;
		if (process->pages == 0 || !(descendants_only ?
		    process_table_descends(table, process, owner->pid) :
		    was_started_by_user(table, process, owner->uid)))
			continue;
		if (add_namespace(checked, &count,
		    netns_of_process(process->pid)) &&
		    may_forward_to(forwarder, process->pid))
			found = merge_results(found, process->pid);
	}
	return found;
}

static int
follow_forwarder(const struct process_table *table,
    const struct process_stat *owner, const struct forwarder *forwarder,
    enum drover_backend_kind kind)
{
	struct listen_socket listener = { 0 };
	int inside = forwarder->pid;

	/*
	 * rootlessport, and pasta when given a command, have a child process
	 * inside the container's namespace.
	 */
	if (inside == 0)
		inside = find_container(table, owner, forwarder, true);
	if (inside == 0 &&
	    (forwarder->port != 0 || forwarder->netns[0] != '\0'))
		inside = find_container(table, owner, forwarder, false);
	if (inside <= 0)
		return inside;
	if (forwarder->port == 0)
		listener.netns = netns_of_process(inside);
	else if ((listener = find_listener(inside, forwarder->port)).inode == 0)
		return 0;
	return find_listening_server(table, &listener, kind);
}

/*
 * If the process forwards the port, find the server that it forwards to.
 * Unless the process is known to hold the socket, a command line must name the
 * port.
 */
static int
find_forwarded_server(const struct process_table *table,
    const struct process_stat *owner, const struct locate_query *query)
{
	const struct process_stat *process;
	struct forwarder forwarder, inner;
	int found = 0;
	size_t i;

	if (!forwarder_read(&forwarder, owner->pid, query->port))
		return 0;
	/* Rootless Docker runs a docker-proxy for each port in rootlesskit. */
	for (i = 0; forwarder.port == 0 && i < table->count; i++) {
		process = &table->list[i];
		if (process_table_descends(table, process, owner->pid) &&
		    forwarder_read(&inner, process->pid, query->port) &&
		    inner.port != 0)
			return follow_forwarder(table, process, &inner,
			    query->kind);
	}
	if (forwarder.port != 0 || owner->pid == query->holder)
		found = follow_forwarder(table, owner, &forwarder, query->kind);
	/* The port is forwarded, so no server on the host is the backend. */
	return found == 0 && forwarder.port != 0 ? AMBIGUOUS : found;
}

/* Try every forwarder that could be the socket's invisible holder. */
static int
find_behind_hidden_holder(const struct process_table *table,
    const struct locate_query *query, const struct listen_socket *listener)
{
	const struct process_stat *process;
	int found = 0;
	size_t i;

	for (i = 0; i < table->count; i++) {
		process = &table->list[i];
		if (process->uid == query->uid && process->pages > 0 &&
		    netns_of_process(process->pid) == listener->netns)
			found = merge_results(found,
			    find_forwarded_server(table, process, query));
	}
	return found;
}

/*
 * Find the outermost server in a known container.  A rootless engine could
 * report any pid, so the container must belong to the owner of the port.
 */
static int
find_in_container(const struct process_table *table,
    const struct locate_query *query)
{
	const struct process_stat *process = table->list;
	struct program_info program;
	int found = 0;

	for (; process < table->list + table->count; process++) {
		if ((process->pid != query->container &&
		    !process_table_descends(table, process,
		    query->container)) ||
		    !was_started_by_user(table, process, query->uid))
			continue;
		program = program_of_process(process->pid);
		if (program_serves(&program, query->kind) &&
		    program_of_process(process->parent).role != PROGRAM_SERVER)
			found = merge_results(found, process->pid);
	}
	return found;
}

/*
 * If the holder is invisible or belongs to a container engine, any server in
 * another network namespace may be behind the port.
 */
bool
locate_is_contained(const struct process_table *table,
    const struct locate_query *query, int server)
{
	const struct process_stat *process = table->list;
	uint64_t own = netns_of_process(getpid());
	char name[HOLDER_NAME_BYTES];
	struct program_info program;

	holder_name(query->holder, name);
	if (server != 0 || (query->holder != 0 && !str_lists_word(
	    "conmon dockerd rootlessport", name, strlen(name))))
		return server != 0 && netns_of_process(server) != own;
	for (; process < table->list + table->count; process++) {
		if (netns_of_process(process->pid) == own)
			continue;
		program = program_of_process(process->pid);
		if (program_serves(&program, query->kind))
			return true;
	}
	return false;
}

int
locate_server(const struct process_table *table,
    const struct locate_query *query)
{
	struct listen_socket listener = { .netns = netns_of_process(getpid()),
		.inode = query->inode, .uid = query->uid, .port = query->port };
	const struct process_stat *holder = process_table_find(table,
	    query->holder);
	struct program_info program;
	int found = query->container > 1 ? find_in_container(table, query) : 0;

	if (found > 0 || query->inode == 0)
		return found > 0 ? found : 0;
	if (holder == NULL) {
		read_socket_cgroup(&listener);
		found = find_behind_hidden_holder(table, query, &listener);
		if (found == 0)
			found = find_listening_server(table, &listener,
			    query->kind);
		return found > 0 ? found : 0;
	}
	/* After pids wrap around, the first holder may be a forked worker. */
	if (program_of_process(holder->parent).role == PROGRAM_SERVER &&
	    holder_holds(holder->parent, query->inode) == 1)
		return holder->parent;
	program = program_of_process(holder->pid);
	if (program.role == PROGRAM_SERVER)
		return holder->pid;
	found = find_forwarded_server(table, holder, query);
	return found > 0 ? found : 0;
}
