#include "collect/listeners.h"

#include <netinet/tcp.h>

#include <stdlib.h>

#include "collect/locate.h"
#include "collect/orphaned_runners.h"
#include "config/backend_kind.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/vec.h"

/* A manager may start its servers through a shell and a wrapper. */
#define ANCESTORS_MAX	3

struct search {
	struct socket_seen	*sockets;
	size_t			 socket_count, socket_capacity;
	struct process_table	 table;
	struct listening_server	*servers;
	size_t			 count;
};

static void
visit_listeners(void (*visit)(void *context, const struct socket_seen *seen),
    void *context)
{
	struct socket_diag diag;

	if (socket_diag_open(&diag) != 0)
		return;
	(void)socket_diag_dump(&diag, 1U << TCP_LISTEN, SOCKET_DIAG_LOCAL, NULL,
	    0, visit, context);
	socket_diag_close(&diag);
}

static void
add_to_digest(void *digest, const struct socket_seen *seen)
{
	*(uint64_t *)digest += hash_mix(seen->inode);
}

uint64_t
listeners_digest(void)
{
	uint64_t digest = 0;

	visit_listeners(add_to_digest, &digest);
	return digest;
}

static void
add_socket(void *context, const struct socket_seen *seen)
{
	struct search *search = context;

	if (!IN6_IS_ADDR_LINKLOCAL(&seen->local.address) &&
	    vec_reserve(&search->sockets, &search->socket_capacity,
	    search->socket_count + 1) == 0)
		search->sockets[search->socket_count++] = *seen;
}

/* Return the listener that a process holds on a port, or on any if it is 0. */
static const struct socket_seen *
find_socket(const struct search *search, int pid, uint16_t port)
{
	const struct socket_seen *seen = search->sockets;

	for (size_t i = 0; i < search->socket_count; i++, seen++)
		if ((port == 0 || seen->local.port == port) &&
		    holder_holds(pid, seen->inode) == 1)
			return seen;
	return NULL;
}

/* llama-swap, Lemonade and desktop applications start and stop servers. */
static bool
has_manager(const struct search *search, const struct process_stat *process)
{
	for (int i = 0; i < ANCESTORS_MAX && process->parent > 1; i++) {
		process = process_table_find(&search->table, process->parent);
		if (process == NULL || holder_is_proxy(process->pid))
			break;
		if (find_socket(search, process->pid, 0) != NULL)
			return true;
	}
	return false;
}

static void
add_server(struct search *search, const struct socket_seen *seen,
    enum drover_backend_kind kind)
{
	struct listening_server *server = &search->servers[search->count];
	char address[ADDRESS_BYTES];

	if (search->count == LISTENERS_SERVERS_MAX)
		return;
	for (size_t i = 0; i < search->count; i++)
		if (search->servers[i].port == seen->local.port)
			return;
	socket_end_write(&seen->local, false, address);
	if (address_is_wildcard(address))
		str_setf(address, sizeof(address), "127.0.0.1:%u",
		    seen->local.port);
	else
		socket_end_write(&seen->local, true, address);
	str_setf(server->url, sizeof(server->url), "http://%s", address);
	server->port = seen->local.port;
	server->kind = kind;
	search->count++;
}

/* vLLM and SGLang also have listeners that do not speak HTTP. */
static void
check_server(struct search *search, const struct process_stat *process,
    const struct program_info *program)
{
	const struct backend_traits *traits = backend_traits(program->kind);
	const struct socket_seen *seen;
	uint16_t port = program->port;

	if (port == 0 && !traits->ollama_api && !traits->llama_api)
		port = program->default_port;
	seen = find_socket(search, process->pid, port);
	if (seen != NULL && !has_manager(search, process) &&
	    !orphaned_runners_is_runner(process->pid))
		add_server(search, seen, program->kind);
}

/* A forwarder that does not name the container's port could lead anywhere. */
static void
check_forwarder(struct search *search, int pid)
{
	const struct socket_seen *seen = search->sockets;
	struct program_info program;
	struct forwarder forwarder;

	if (!forwarder_read(&forwarder, pid, 0))
		return;
	for (size_t i = 0; i < search->socket_count; i++, seen++) {
		if (!forwarder_read(&forwarder, pid, seen->local.port) ||
		    forwarder.port == 0 || holder_holds(pid, seen->inode) != 1)
			continue;
		program = program_of_process(locate_server(&search->table,
		    &(struct locate_query){ .inode = seen->inode,
		    .uid = seen->uid, .port = seen->local.port,
		    .holder = pid }));
		if (program.role == PROGRAM_SERVER &&
		    (program.port == 0 || program.port == forwarder.port))
			add_server(search, seen, program.kind);
	}
}

/* The containers that llama-swap starts are not its descendants. */
static bool
runs_model_swapper(const struct process_table *table)
{
	char name[HOLDER_NAME_BYTES];

	for (size_t i = 0; i < table->count; i++) {
		holder_name(table->list[i].pid, name);
		if (backend_traits(backend_kind_of_name(name))->swaps_models)
			return true;
	}
	return false;
}

size_t
listeners_find_servers(struct listening_server servers[LISTENERS_SERVERS_MAX])
{
	struct search search = { .servers = servers };
	const struct process_stat *process;
	struct program_info program;
	bool has_swapper;

	visit_listeners(add_socket, &search);
	process_table_fill(&search.table);
	has_swapper = runs_model_swapper(&search.table);
	for (size_t i = 0; i < search.table.count; i++) {
		process = &search.table.list[i];
		if (process->pages == 0)
			continue;
		program = program_of_process(process->pid);
		if (program.role == PROGRAM_SERVER)
			check_server(&search, process, &program);
		else if (!has_swapper)
			check_forwarder(&search, process->pid);
	}
	process_table_clear(&search.table);
	free(search.sockets);
	return search.count;
}
