/* Checks where the server listens, who has its port, and who is using it. */
#include "effector/examine/examine.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>

#include <errno.h>
#include <inttypes.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "http/http_url.h"
#include "lib/json_get.h"
#include "lib/loopback.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/dial.h"
#include "net/resolve.h"

#define CONNECT_MS	1200

/* A line of /proc/PID/net/tcp or tcp6. */
struct tcp_entry {
	char		address[INET6_ADDRSTRLEN + 2];
	bool		is_loopback;
	uint16_t	port, remote_port;
	unsigned int	state, unread;
	uint64_t	inode;
};

typedef bool	tcp_test(const struct examination *exam,
		    const struct tcp_entry *entry, uint16_t port);

static bool
parse_entry(struct tcp_entry *entry, const char *line)
{
	char digits[33], text[INET6_ADDRSTRLEN];
	uint32_t words[4] = { 0 };
	int count;

	if (sscanf(line, " %*u: %32[0-9A-F]:%" SCNx16 " %*[0-9A-F]:%" SCNx16
	    " %x %*x:%x %*s %*s %*s %*s %" SCNu64, digits, &entry->port,
	    &entry->remote_port, &entry->state, &entry->unread,
	    &entry->inode) != 6)
		return false;
	count = sscanf(digits, "%8" SCNx32 "%8" SCNx32 "%8" SCNx32 "%8" SCNx32,
	    &words[0], &words[1], &words[2], &words[3]);
	if (inet_ntop(count == 1 ? AF_INET : AF_INET6, words, text,
	    sizeof(text)) == NULL)
		return false;
	str_setf(entry->address, sizeof(entry->address), count == 1 ? "%s" :
	    "[%s]", text);
	entry->is_loopback = loopback_has_host(text);
	return true;
}

/* Find a socket in the network namespace of a process. */
static bool
find_socket(const struct examination *exam, pid_t pid, tcp_test *test,
    uint16_t port, struct tcp_entry *entry)
{
	char path[64], line[256];
	bool found = false;
	FILE *stream;

	for (int i = 0; !found && i < 2; i++) {
		str_setf(path, sizeof(path), "/proc/%d/net/tcp%s", pid,
		    i == 0 ? "" : "6");
		stream = fopen(path, "re");
		if (stream == NULL)
			continue;
		while (!found && fgets(line, sizeof(line), stream) != NULL)
			found = parse_entry(entry, line) &&
			    test(exam, entry, port);
		fclose(stream);
	}
	return found;
}

static bool
is_listener(const struct examination *exam, const struct tcp_entry *entry,
    uint16_t port)
{
	(void)exam;
	return entry->state == TCP_LISTEN && entry->port == port;
}

/* Match a listener of the server on the port, or on any port if that is 0. */
static bool
is_own_listener(const struct examination *exam, const struct tcp_entry *entry,
    uint16_t port)
{
	return entry->state == TCP_LISTEN &&
	    (port == 0 || entry->port == port) &&
	    query_number(exam, QUERY_HOLDS, exam->server, entry->inode) == 1;
}

static pid_t
find_holder(const struct examination *exam, uint64_t inode)
{
	return inode == 0 ? 0 :
	    (pid_t)query_number(exam, QUERY_HOLDER, 0, inode);
}

static uint16_t
get_port(const struct examination *exam)
{
	struct http_url url;

	return http_url_parse(&url, exam->backend->url) == 0 ?
	    program_parse_port(url.port) : 0;
}

static struct clue *
add_address(struct examination *exam)
{
	struct clue *clue = clue_add(exam, DIAGNOSIS_ADDRESS, CLUE_CERTAIN,
	    TOPIC(ADDRESS));

	clue->survives_restart = true;
	return clue;
}

/* Return true if a port that is published at an address serves the URL. */
static bool
serves_url(const char *address, const char *text)
{
	struct http_url url;

	if (address[0] == '\0' || strcmp(address, "0.0.0.0") == 0)
		return true;
	if (http_url_parse(&url, text) != 0)
		return false;
	if (strcmp(url.host, "localhost") == 0)
		return strcmp(address, "127.0.0.1") == 0 ||
		    strcmp(address, "::1") == 0;
	return strcmp(address, url.host) == 0;
}

/* Return the port in the container that a host port leads to, or 0. */
static uint16_t
find_published_port(const struct examination *exam, uint16_t port, char *others,
    size_t size)
{
	json_t *ports = json_object_get(json_object_get(exam->container,
	    "NetworkSettings"), "Ports"), *bindings, *binding;
	const char *inside, *host;
	size_t i;

	json_object_foreach(ports, inside, bindings)
		json_array_foreach(bindings, i, binding) {
			host = json_get_text(binding, "HostIp");
			if (atoi(json_get_text(binding, "HostPort")) == port &&
			    serves_url(host, exam->backend->url))
				return (uint16_t)atoi(inside);
			if (others[0] == '\0')
				str_add(others, size, "%s:%s", host,
				    json_get_text(binding, "HostPort"));
		}
	return 0;
}

static void
check_container_address(struct examination *exam, struct tcp_entry *listener)
{
	const char *url = exam->backend->url;
	uint16_t port = get_port(exam), inside;
	char others[96] = "";
	struct clue *clue;

	/* Another URL may be that of the container itself, or of a proxy. */
	if (strstr(url, "//127.") == NULL && strstr(url, "//localhost") == NULL)
		return;
	inside = find_published_port(exam, port, others, sizeof(others));
	if (inside == 0 && exam->occupant.port == 0) {
		clue = add_address(exam);
		APPEND(clue->text, "%s is running, but does not publish a port "
		    "at %s%s%s", exam->subject, url, others[0] != '\0' ?
		    "; it publishes " : "", others);
		APPEND(clue->summary, "its container does not publish port %u",
		    port);
		APPEND(clue->advice, "create it with -p %u:%u", port,
		    listener->port);
	} else if (inside != 0 && (listener->is_loopback ||
	    listener->port != inside)) {
		struct tcp_entry other;

		if (find_socket(exam, exam->server, is_listener, inside,
		    &other) && !other.is_loopback)
			return;
		clue = add_address(exam);
		APPEND(clue->text, "the server listens on %s:%u inside %s, "
		    "where the published port %u does not lead",
		    listener->address, listener->port, exam->subject, port);
		APPEND(clue->summary, "it listens only on %s:%u in its "
		    "container", listener->address, listener->port);
		APPEND(clue->advice, "let it listen on 0.0.0.0:%u", inside);
	}
}

/* Return the errno of connecting to the backend, or 0 if there is none. */
static int
try_connection(const struct examination *exam)
{
	struct resolved found;
	struct http_url url;
	int error, fd;

	if (http_url_parse(&url, exam->backend->url) != 0 ||
	    resolve_literal(&found, url.host, url.port) != 0 ||
	    (fd = dial_open(&found.addresses[0])) < 0)
		return 0;
	error = dial_start(fd, &found.addresses[0]);
	if (error == 0)
		error = dial_wait(fd, CONNECT_MS);
	close(fd);
	return -error;
}

/* The kernel completes connections for a listener whose queue has space. */
static void
check_filter(struct examination *exam, uint16_t port)
{
	struct tcp_entry before, after;
	struct clue *clue;
	int error;

	if (!find_socket(exam, getpid(), is_listener, port, &before) ||
	    before.unread > 0 || (error = try_connection(exam)) == 0 ||
	    !find_socket(exam, getpid(), is_listener, port, &after) ||
	    after.inode != before.inode || after.unread > 0)
		return;
	clue = clue_add(exam, DIAGNOSIS_FILTER, CLUE_CERTAIN, TOPIC(USER));
	clue->survives_restart = true;
	APPEND(clue->text, "a packet filter blocks port %u: the server "
	    "listens, but connecting fails (%s)", port, strerror(error));
	APPEND(clue->summary, "a packet filter blocks port %u", port);
	APPEND(clue->advice, "check the firewall rules, and IPAddressDeny in "
	    "the server's unit");
}

bool
check_address(struct examination *exam)
{
	enum drover_backend_state state = exam->symptoms.state;
	uint16_t port = get_port(exam);
	struct tcp_entry listener;
	struct clue *clue;

	if (exam->server == 0 || (state != DROVER_BACKEND_STATE_DOWN &&
	    state != DROVER_BACKEND_STATE_SILENT))
		return false;
	if (!find_socket(exam, exam->server, is_own_listener, port,
	    &listener) &&
	    !find_socket(exam, exam->server, is_own_listener, 0, &listener))
		return true;
	if (exam->occupant.port != 0)
		check_filter(exam, port);
	if ((uint64_t)query_number(exam, QUERY_NETWORK, exam->server, 0) ==
	    netns_of_process(getpid())) {
		/* The server may have started since the port was examined. */
		if (exam->occupant.port != 0 ||
		    query_number(exam, QUERY_HOLDER, 0, 0) != 0)
			return true;
		clue = add_address(exam);
		APPEND(clue->text, "%s is running, but listens on %s:%u "
		    "instead of %s", exam->subject, listener.address,
		    listener.port, exam->backend->url);
		APPEND(clue->summary, "it now listens on %s:%u",
		    listener.address, listener.port);
		APPEND(clue->advice, "set the backend's url to http://%s:%u in "
		    "drover.conf", listener.address, listener.port);
	} else if (exam->container != NULL) {
		check_container_address(exam, &listener);
	} else if (exam->occupant.port == 0) {
		clue = add_address(exam);
		clue->topics |= TOPIC(USER);
		APPEND(clue->text, "%s listens in a network namespace of its "
		    "own, which clients cannot reach", exam->subject);
		APPEND(clue->summary, "it listens in a private network");
		APPEND(clue->advice, "remove PrivateNetwork from its unit");
	}
	return true;
}

static void
describe_holder(struct clue *clue, pid_t holder, uint16_t port)
{
	const struct passwd *user = NULL;
	struct process_stat process;
	struct owner_group group;

	clue->cause = DIAGNOSIS_PORT;
	clue->topics = TOPIC(ADDRESS);
	clue->survives_restart = true;
	APPEND(clue->text, "port %u is held by another program, %s", port,
	    PROCESS_NAME(holder));
	if (process_read(holder, &process))
		user = getpwuid(process.uid);
	if (user != NULL)
		APPEND(clue->text, " of user %s", user->pw_name);
	if (owner_group_read(&group, holder) &&
	    group.owner.kind == DROVER_REPAIR_UNIT)
		APPEND(clue->text, " in %s", group.owner.name);
	APPEND(clue->summary, "%s holds its port %u", PROCESS_NAME(holder),
	    port);
	APPEND(clue->advice, "stop process %d", holder);
}

/*
 * Return the last number in a message that follows a colon, if it is a port.
 * In Docker's "HOST:PORT:CONTAINER:PORT/tcp", only the first port is local.
 */
static uint16_t
find_port(const char *text)
{
	uint16_t port = 0;
	char *end;
	long number;

	while ((text = strchr(text, ':')) != NULL) {
		number = strtol(++text, &end, 10);
		if (number > 0 && number <= UINT16_MAX && *end != '.' &&
		    (*end != '/' || port == 0))
			port = (uint16_t)number;
	}
	return port;
}

bool
network_explain_message(struct examination *exam, struct clue *clue)
{
	uint16_t port = find_port(exam->message);
	struct tcp_entry listener;
	pid_t holder;

	if (exam->known_error == NULL ||
	    exam->known_error->cause != DIAGNOSIS_PORT)
		return false;
	if (port == 0)
		port = get_port(exam);
	if (!find_socket(exam, getpid(), is_listener, port, &listener))
		return false;
	holder = find_holder(exam, listener.inode);
	if (holder == 0 || examine_has_process(exam, holder))
		return false;
	describe_holder(clue, holder, port);
	return true;
}

/* A server that was started by hand has the model directory of its user. */
static void
describe_substitute(const struct examination *exam, struct clue *clue)
{
	APPEND(clue->text, "; it runs instead of %s, and does not have that "
	    "server's models", exam->subject);
	str_fmt(clue->summary, sizeof(clue->summary), "a server that lacks "
	    "the models runs instead of %s", exam->subject);
	APPEND(clue->advice, " and start %s, or give that process the same "
	    "model directory", exam->subject);
}

bool
check_port(struct examination *exam)
{
	const struct occupant *occupant = &exam->occupant;
	const struct clue *best = clue_find_best(exam);

	/* Without an owner, any program on the port could be the server. */
	if ((exam->unit != NULL || exam->container != NULL) &&
	    exam->server == 0 && occupant->holder > 1 && !occupant->forwards &&
	    !holder_is_proxy(occupant->holder) &&
	    (best == NULL || best->cause != DIAGNOSIS_PORT)) {
		struct clue *clue = clue_add(exam, DIAGNOSIS_PORT, CLUE_STRONG,
		    0);

		/* A unit may start a server that outlives its main process. */
		if (occupant->server != 0 && exam->exit.count == 0 &&
		    exam->owner_state == DROVER_OWNER_STATE_RUNNING)
			clue->weight = CLUE_CONTEXT;
		describe_holder(clue, occupant->holder, occupant->port);
		if (exam->symptoms.class == FAULT_BACKEND_EMPTY &&
		    clue->weight == CLUE_STRONG)
			describe_substitute(exam, clue);
	}
	return occupant->port != 0 ||
	    exam->owner.kind != DROVER_REPAIR_UNKNOWN;
}

struct activity_search {
	uint16_t	client_port;
	bool		found;
};

static void
note_activity(void *context, const struct socket_seen *seen)
{
	struct activity_search *search = context;

	search->found |= seen->remote.port == search->client_port &&
	    (seen->waits || seen->sends);
}

/* Return true if the server owes the client a response, or is sending one. */
static bool
has_request(uint16_t port, uint16_t client_port)
{
	struct activity_search search = { .client_port = client_port };
	struct socket_diag diag;

	if (socket_diag_open(&diag) != 0)
		return false;
	(void)socket_diag_dump(&diag, 1U << TCP_ESTABLISHED, SOCKET_DIAG_LOCAL,
	    &port, 1, note_activity, &search);
	socket_diag_close(&diag);
	return search.found;
}

/* Check whether a process is neither drover's nor the port's holder. */
static bool
is_outside_client(const struct examination *exam, pid_t pid)
{
	char name[HOLDER_NAME_BYTES];

	holder_name(pid, name);
	return pid != 0 && !str_has_prefix(name, "drover") &&
	    pid != exam->occupant.holder;
}

/* Match the client's end of a busy connection that is not one of drover's. */
static bool
is_direct_client(const struct examination *exam, const struct tcp_entry *entry,
    uint16_t port)
{
	if (entry->state != TCP_ESTABLISHED || entry->remote_port != port ||
	    !has_request(port, entry->port))
		return false;
	return is_outside_client(exam, find_holder(exam, entry->inode));
}

pid_t
network_find_direct_client(const struct examination *exam)
{
	struct tcp_entry client;

	return find_socket(exam, getpid(), is_direct_client, get_port(exam),
	    &client) ? find_holder(exam, client.inode) : 0;
}

/* A client has stopped reading if this much data has waited for this long. */
#define UNREAD_BYTES	4096
#define UNREAD_MS	10000

struct unread_search {
	const struct examination *exam;
	pid_t			  client;
};

/* Check whether a socket is a client's end of a connection to this server. */
static bool
leads_to_server(const struct examination *exam, const struct socket_seen *seen)
{
	struct sockaddr_storage address = { .ss_family = AF_INET6 };
	struct sockaddr_in6 *end = (struct sockaddr_in6 *)&address;
	struct socket_seen listener;

	end->sin6_addr = seen->remote.address;
	end->sin6_port = htons(seen->remote.port);
	return IN6_ARE_ADDR_EQUAL(&seen->local.address, &end->sin6_addr) &&
	    holder_find_listener(&address, &listener) &&
	    find_holder(exam, listener.inode) == exam->occupant.holder;
}

static void
note_unread(void *context, const struct socket_seen *seen)
{
	struct unread_search *search = context;
	pid_t holder;

	if (search->client != 0 || seen->unread < UNREAD_BYTES ||
	    seen->silent_ms < UNREAD_MS || !leads_to_server(search->exam, seen))
		return;
	holder = find_holder(search->exam, seen->inode);
	if (is_outside_client(search->exam, holder) && !holder_is_proxy(holder))
		search->client = holder;
}

pid_t
network_find_stalled_client(const struct examination *exam)
{
	struct unread_search search = { .exam = exam };
	uint16_t port = get_port(exam);
	struct socket_diag diag;

	if (socket_diag_open(&diag) != 0)
		return 0;
	(void)socket_diag_dump(&diag, 1U << TCP_ESTABLISHED, SOCKET_DIAG_REMOTE,
	    &port, 1, note_unread, &search);
	socket_diag_close(&diag);
	return search.client;
}
