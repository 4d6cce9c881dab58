#include "intercept/server.h"

#include <netinet/tcp.h>

#include <ifaddrs.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "collect/locate.h"
#include "config/backend_kind.h"
#include "http/http_url.h"
#include "intercept/tool.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/address.h"
#include "net/dial.h"
#include "net/listener_address.h"
#include "net/resolve.h"

#define EXPLAIN(...)	str_fmt(why, INTERCEPT_TEXT_BYTES, __VA_ARGS__)
/* A local handshake completes at once, unless the firewall drops it. */
#define DIAL_MS		10
#define ARGUMENTS_MAX	64

uint64_t
server_listener_at(const struct sockaddr_storage *address)
{
	struct socket_seen listener;

	return holder_find_listener(address, &listener) ? listener.inode : 0;
}

static void
note_listener(void *found, const struct socket_seen *seen)
{
	(void)seen;
	*(bool *)found = true;
}

bool
server_port_is_used(const struct intercept_server *server)
{
	struct socket_diag diag;
	bool found = false;
	int error = socket_diag_open(&diag);

	if (error == 0)
		error = socket_diag_dump(&diag, 1U << TCP_LISTEN,
		    SOCKET_DIAG_LOCAL, &server->listener.local.port, 1,
		    note_listener, &found);
	socket_diag_close(&diag);
	return found || error != 0;
}

static bool
find_listener(struct intercept_server *server, const struct http_url *url)
{
	struct resolved found;

	if (resolve_host(&found, url->host, url->port) != 0)
		return false;
	for (size_t i = 0; i < found.count; i++)
		if (holder_find_listener(&found.addresses[i],
		    &server->listener)) {
			server->address = found.addresses[i];
			return true;
		}
	return false;
}

static bool
check_program(struct intercept_server *server, int holder,
    char why[INTERCEPT_TEXT_BYTES])
{
	struct program_info program = program_of_process(holder);
	char name[HOLDER_NAME_BYTES], address[ADDRESS_BYTES];
	struct forwarder forwarder;

	server->kind = program.kind;
	if (program.role == PROGRAM_SERVER &&
	    backend_traits(program.kind)->interceptable)
		return true;
	holder_name(holder, name);
	socket_end_write(&server->listener.local, true, address);
	if (forwarder_read(&forwarder, holder, server->listener.local.port) ||
	    strcmp(name, "conmon") == 0)
		EXPLAIN("the server runs in a container, whose published port "
		    "has firewall rules of its own; to intercept it, replace "
		    "the container's -p option with: --network host -e "
		    "OLLAMA_HOST=%s (for llama-server, pass that address with "
		    "--host and --port)", address);
	else
		EXPLAIN("process %d, which listens on %s, is neither Ollama "
		    "nor llama-server; if it is another model server, send "
		    "its clients to router.listen instead", holder, address);
	return false;
}

/* Append the units among the parts of a control group's path. */
static size_t
add_units(const char **arguments, size_t count, char *groups)
{
	char *group = strstr(groups, "name=systemd:/"), *part, *rest;

	if (group == NULL && (group = strstr(groups, "0::/")) == NULL)
		return count;
	group[strcspn(group, "\n")] = '\0';
	for (part = strtok_r(group, "/", &rest); part != NULL &&
	    count + 1 < ARGUMENTS_MAX; part = strtok_r(NULL, "/", &rest)) {
		if (str_has_suffix(part, ".slice")) {
			arguments[count++] = part;
		} else if (str_has_suffix(part, ".service") ||
		    str_has_suffix(part, ".scope")) {
			/* The deeper groups are not the system's units. */
			arguments[count++] = part;
			break;
		}
	}
	return count;
}

/* systemd's filters apply only to the sockets of the server's own unit. */
static bool
check_units(int pid, char why[INTERCEPT_TEXT_BYTES])
{
	static const char properties[] = "--property=IPAddressDeny,"
	    "IPIngressFilterPath,IPEgressFilterPath,RestrictNetworkInterfaces,"
	    "BPFProgram";
	const char *arguments[ARGUMENTS_MAX] = { "systemctl", "show", "--value",
		properties, "--", "-.slice" };
	struct tool_result result;
	char groups[4096];
	bool passes;

	if (access("/run/systemd/system", F_OK) != 0)
		return true;
	if (process_read_file(pid, "cgroup", groups, sizeof(groups)) == 0) {
		EXPLAIN("cannot read the control group of process %d", pid);
		return false;
	}
	arguments[add_units(arguments, 6, groups)] = NULL;
	result = tool_run(arguments, TOOL_LIMIT_S);
	/* An empty list of denied interfaces is printed as a tilde. */
	passes = result.succeeded &&
	    result.output[strspn(result.output, "~\n")] == '\0';
	if (!result.succeeded)
		EXPLAIN("cannot query systemd for the server's unit: %s",
		    result.error);
	else if (!passes)
		EXPLAIN("the server's unit or slice filters its clients, with "
		    "IPAddressDeny or a similar setting, and that filter would "
		    "not apply to the router");
	free(result.output);
	return passes;
}

enum server_verdict
server_examine(struct intercept_server *server, const char *url,
    char why[INTERCEPT_TEXT_BYTES])
{
	struct http_url parsed;
	int holder;

	if (http_url_parse(&parsed, url) != 0 || parsed.secure ||
	    parsed.prefix[0] != '\0') {
		EXPLAIN("the backend's URL must be plain HTTP without a path");
		return SERVER_REFUSED;
	}
	if (!find_listener(server, &parsed)) {
		EXPLAIN("no process of this machine listens on %s",
		    parsed.authority);
		return SERVER_ABSENT;
	}
	holder = holder_of_socket(server->listener.inode);
	return check_program(server, holder, why) && check_units(holder, why) &&
	    firewall_check(why) ? SERVER_ACCEPTED : SERVER_REFUSED;
}

int
server_dial(const struct sockaddr_storage *address)
{
	return dial_any(address, 1, DIAL_MS);
}

static void
add_address(struct diversion *diversion, const struct intercept_server *server,
    const struct sockaddr *local)
{
	char host[LISTENER_HOST_BYTES], text[ADDRESS_BYTES];
	struct sockaddr_storage address = { 0 };
	int probe;

	if (local == NULL || !listener_host(local, host) ||
	    diversion->count == FIREWALL_ADDRESSES_MAX)
		return;
	str_setf(text, sizeof(text), "%s:%u", host, diversion->port);
	if (listener_address(text, &address) != 0 ||
	    server_listener_at(&address) != server->listener.inode)
		return;
	for (size_t i = 0; i < diversion->count; i++)
		if (memcmp(&diversion->addresses[i], &address,
		    address_length(&address)) == 0)
			return;
	probe = server_dial(&address);
	if (probe < 0) {
		diversion->blocked++;
		return;
	}
	close(probe);
	diversion->addresses[diversion->count++] = address;
}

void
server_find_addresses(const struct intercept_server *server,
    struct diversion *diversion)
{
	struct sockaddr_storage named;
	struct ifaddrs *list;

	diversion->count = diversion->blocked = 0;
	diversion->port = server->listener.local.port;
	add_address(diversion, server, (const void *)&server->address);
	/* On Debian and Ubuntu, the host's own name has this address. */
	if (address_of_literal(&named, "127.0.1.1", 0) == 0)
		add_address(diversion, server, (const void *)&named);
	if (getifaddrs(&list) != 0)
		return;
	for (const struct ifaddrs *one = list; one != NULL; one = one->ifa_next)
		add_address(diversion, server, one->ifa_addr);
	freeifaddrs(list);
}

/* Only the status is read, so that root parses nothing that a server sends. */
enum server_key
server_test_key(const struct intercept_server *server, int limit_ms)
{
	struct pollfd wait = { server_dial(&server->address), POLLIN, 0 };
	char request[128], status[sizeof("HTTP/1.1 200")] = "";

	if (wait.fd < 0)
		return SERVER_KEY_UNKNOWN;
	str_setf(request, sizeof(request), "GET %s HTTP/1.1\r\n"
	    "Host: localhost\r\nConnection: close\r\n\r\n",
	    backend_traits(server->kind)->ollama_api ? "/api/ps" : "/props");
	if (send(wait.fd, request, strlen(request), MSG_NOSIGNAL) > 0 &&
	    poll(&wait, 1, limit_ms) == 1)
		(void)recv(wait.fd, status, sizeof(status) - 1, 0);
	close(wait.fd);
	if (strcmp(status, "HTTP/1.1 200") == 0)
		return SERVER_KEY_NONE;
	return strcmp(status, "HTTP/1.1 401") == 0 ? SERVER_KEY_REQUIRED :
	    SERVER_KEY_UNKNOWN;
}

void
server_describe_addresses(const struct diversion *diversion,
    char text[INTERCEPT_TEXT_BYTES])
{
	char address[ADDRESS_BYTES];

	text[0] = '\0';
	for (size_t i = 0; i < diversion->count; i++) {
		address_write((const void *)&diversion->addresses[i], address);
		if (str_extend(text, INTERCEPT_TEXT_BYTES / 2, "%s%s",
		    i > 0 ? ", " : "", address) != 0) {
			str_add(text, INTERCEPT_TEXT_BYTES, " and others");
			break;
		}
	}
	if (diversion->blocked > 0)
		str_add(text, INTERCEPT_TEXT_BYTES, " (but not %zu more, which "
		    "the firewall blocks on the interface lo)",
		    diversion->blocked);
}
