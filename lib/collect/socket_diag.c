#include <linux/filter.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <sys/stat.h>

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "collect/socket_diag.h"
#include "lib/loopback.h"
#include "lib/str.h"

/* TCP states; <netinet/tcp.h> conflicts with <linux/tcp.h>. */
#define LISTEN		10
#define ESTABLISHED	1
/*
 * A socket counts as sending if it sent data within this time.  Streamed
 * tokens are usually closer together.
 */
#define SENDS_MS	300
/* The maximum size of one netlink response. */
#define ANSWER_BYTES	((size_t)32 << 10)
/* One call reads at most this many events about closed sockets. */
#define CLOSED_MAX	1024

/*
 * The legacy TCPDIAG_GETSOCK request covers both address families, so the
 * kernel walks its table only once.
 */
struct dump_request {
	struct nlmsghdr		 header;
	struct inet_diag_req	 request;
	struct nlattr		 attribute;
	struct inet_diag_bc_op	 filter[3 * SOCKET_DIAG_PORTS_MAX];
};

struct route_request {
	struct nlmsghdr	header;
	struct rtmsg	route;
	struct rtattr	destination;
	struct in6_addr	address;
	struct rtattr	interface;
	uint32_t	index;
};

struct dump {
	struct socket_diag	 *diag;
	void			(*take)(void *context,
				    const struct socket_seen *seen);
	void			 *context;
	bool			  wants_intercepted;
};

int
socket_diag_open(struct socket_diag *diag)
{
	memset(diag, 0, sizeof(*diag));
	diag->fd = -1;
	diag->route_fd = -1;
	diag->bytes = malloc(ANSWER_BYTES);
	return diag->bytes == NULL ? -ENOMEM : 0;
}

static void
descriptor_close(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

void
socket_diag_close(struct socket_diag *diag)
{
	descriptor_close(&diag->fd);
	descriptor_close(&diag->route_fd);
	free(diag->bytes);
	diag->bytes = NULL;
}

static int
netlink_send(int *fd, int protocol, const struct nlmsghdr *message)
{
	if (*fd < 0)
		*fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
	if (*fd < 0)
		return -errno;
	return send(*fd, message, message->nlmsg_len, MSG_NOSIGNAL) < 0 ?
	    -errno : 0;
}

/* Receive a response.  Returns its length or a negative errno. */
static ssize_t
netlink_receive(int fd, char *bytes)
{
	ssize_t length;

	do
		length = recv(fd, bytes, ANSWER_BYTES,
		    MSG_DONTWAIT | MSG_TRUNC);
	while (length < 0 && errno == EINTR);
	if (length < 0)
		return -errno;
	return (size_t)length > ANSWER_BYTES ? -EMSGSIZE : length;
}

/* Store an endpoint.  An IPv4 address is converted to its mapped form. */
static void
end_set(struct socket_end *end, int family, const void *address,
    uint16_t network_port)
{
	memset(end, 0, sizeof(*end));
	end->port = ntohs(network_port);
	if (family == AF_INET6) {
		memcpy(&end->address, address, sizeof(end->address));
		return;
	}
	memset(&end->address.s6_addr[10], 0xff, 2);
	memcpy(&end->address.s6_addr[12], address, 4);
}

bool
socket_end_of(struct socket_end *end, const struct sockaddr_storage *address)
{
	struct sockaddr_in6 six;
	struct sockaddr_in four;

	switch (address->ss_family) {
	case AF_INET:
		memcpy(&four, address, sizeof(four));
		end_set(end, AF_INET, &four.sin_addr, four.sin_port);
		return true;
	case AF_INET6:
		memcpy(&six, address, sizeof(six));
		end_set(end, AF_INET6, &six.sin6_addr, six.sin6_port);
		return true;
	default:
		return false;
	}
}

bool
socket_ends_of(int fd, struct socket_end *local, struct socket_end *remote)
{
	struct sockaddr_storage own = { 0 }, peer = { 0 };
	socklen_t own_bytes = sizeof(own), peer_bytes = sizeof(peer);

	return getsockname(fd, (struct sockaddr *)&own, &own_bytes) == 0 &&
	    getpeername(fd, (struct sockaddr *)&peer, &peer_bytes) == 0 &&
	    socket_end_of(local, &own) && socket_end_of(remote, &peer);
}

void
socket_end_write(const struct socket_end *end, bool with_port,
    char text[ADDRESS_BYTES])
{
	const struct sockaddr_in6 six = { .sin6_family = AF_INET6,
		.sin6_port = htons(end->port), .sin6_addr = end->address };
	struct sockaddr_in four = { .sin_family = AF_INET,
		.sin_port = htons(end->port) };
	const void *address = &six;

	if (IN6_IS_ADDR_V4MAPPED(&end->address)) {
		memcpy(&four.sin_addr, &end->address.s6_addr[12], 4);
		address = &four;
	}
	(with_port ? address_write : address_write_bare)(address, text);
}

bool
socket_end_is(const struct socket_end *end, const struct socket_end *other)
{
	return end->port == other->port && memcmp(&end->address,
	    &other->address, sizeof(end->address)) == 0;
}

/*
 * Build inet_diag bytecode that tests each port in turn.  A match jumps to the
 * end, which accepts the socket.  A mismatch on the last port jumps past the
 * end, which rejects it.
 */
static size_t
make_filter(struct inet_diag_bc_op *filter, enum socket_diag_end end,
    const uint16_t *ports, size_t count)
{
	const unsigned char is = end == SOCKET_DIAG_LOCAL ?
	    INET_DIAG_BC_S_EQ : INET_DIAG_BC_D_EQ;
	const size_t step = 3 * sizeof(*filter), whole = count * step - 4;
	size_t i;

	for (i = 0; i < count; i++, filter += 3) {
		filter[0] = (struct inet_diag_bc_op){ is, 8,
			(unsigned short)step };
		filter[1] = (struct inet_diag_bc_op){ .no = ports[i] };
		if (i + 1 < count)
			filter[2] = (struct inet_diag_bc_op){
			    INET_DIAG_BC_JMP, 4,
			    (unsigned short)(whole - i * step - 8) };
	}
	return whole;
}

static int
dump_send(struct socket_diag *diag, unsigned int states,
    enum socket_diag_end end, const uint16_t *ports, size_t count)
{
	struct dump_request request;
	size_t filter_bytes = 0;

	memset(&request, 0, sizeof(request));
	request.header.nlmsg_len = offsetof(struct dump_request, attribute);
	if (count > 0) {
		filter_bytes = make_filter(request.filter, end, ports, count);
		request.header.nlmsg_len += (uint32_t)(NLA_HDRLEN +
		    filter_bytes);
	}
	request.header.nlmsg_type = TCPDIAG_GETSOCK;
	request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
	request.header.nlmsg_seq = ++diag->sequence;
	request.request.idiag_states = states;
	if ((states & 1U << ESTABLISHED) != 0)
		request.request.idiag_ext = 1 << (INET_DIAG_INFO - 1);
	request.attribute.nla_len = (uint16_t)(sizeof(request.attribute) +
	    filter_bytes);
	request.attribute.nla_type = INET_DIAG_REQ_BYTECODE;
	return netlink_send(&diag->fd, NETLINK_SOCK_DIAG, &request.header);
}

/* The timestamps cannot order events within one clock tick. */
static bool
waits(const struct tcp_info *info)
{
	return info->tcpi_last_data_recv < info->tcpi_last_data_sent ||
	    (info->tcpi_bytes_received > 0 && info->tcpi_bytes_acked == 0);
}

/* Fields that an older kernel does not report are left 0. */
static void
parse_attributes(const struct nlmsghdr *header, struct socket_seen *seen)
{
	const char *at = (const char *)NLMSG_DATA(header) +
	    NLMSG_ALIGN(sizeof(struct inet_diag_msg));
	const char *end = (const char *)header + header->nlmsg_len;
	struct inet_diag_sockopt options;
	struct tcp_info info = { 0 };
	struct rtattr attribute;
	size_t length;

	while (end - at >= (ptrdiff_t)sizeof(attribute)) {
		memcpy(&attribute, at, sizeof(attribute));
		if (attribute.rta_len < sizeof(attribute) ||
		    attribute.rta_len > end - at)
			break;
		length = attribute.rta_len - RTA_LENGTH(0);
		if (attribute.rta_type == INET_DIAG_INFO) {
			memcpy(&info, at + RTA_LENGTH(0),
			    length < sizeof(info) ? length : sizeof(info));
			seen->waits = waits(&info);
			seen->sends = info.tcpi_bytes_acked > 0 &&
			    info.tcpi_last_data_sent < SENDS_MS;
			seen->silent_ms = info.tcpi_last_data_sent <
			    info.tcpi_last_data_recv ?
			    info.tcpi_last_data_sent :
			    info.tcpi_last_data_recv;
			seen->same_tick = info.tcpi_last_data_sent ==
			    info.tcpi_last_data_recv;
			seen->bytes_out = info.tcpi_bytes_acked;
			seen->segments_in = info.tcpi_data_segs_in;
			seen->segments_out = info.tcpi_data_segs_out;
		} else if (attribute.rta_type == INET_DIAG_SOCKOPT &&
		    length >= sizeof(options)) {
			memcpy(&options, at + RTA_LENGTH(0), sizeof(options));
			seen->intercepted = options.transparent &&
			    seen->state != LISTEN;
		} else if (attribute.rta_type == INET_DIAG_CGROUP_ID &&
		    length == sizeof(seen->cgroup))
			memcpy(&seen->cgroup, at + RTA_LENGTH(0), length);
		at += RTA_ALIGN(attribute.rta_len);
	}
}

static bool
is_poll(const struct socket_seen *seen)
{
	return IN6_IS_ADDR_V4MAPPED(&seen->remote.address) &&
	    ntohl(seen->remote.address.s6_addr32[3]) == SOCKET_POLL_ADDRESS;
}

static void
parse_socket(const struct dump *dump, const struct nlmsghdr *header)
{
	struct inet_diag_msg message;
	struct socket_seen seen = { 0 };

	if (header->nlmsg_len < NLMSG_LENGTH(sizeof(message)))
		return;
	memcpy(&message, NLMSG_DATA(header), sizeof(message));
	end_set(&seen.local, message.idiag_family, message.id.idiag_src,
	    message.id.idiag_sport);
	end_set(&seen.remote, message.idiag_family, message.id.idiag_dst,
	    message.id.idiag_dport);
	seen.state = message.idiag_state;
	seen.uid = message.idiag_uid;
	seen.inode = message.idiag_inode;
	seen.unread = message.idiag_rqueue;
	parse_attributes(header, &seen);
	seen.is_blocked = message.idiag_wqueue > 0 && seen.bytes_out > 0 &&
	    (!seen.sends || message.idiag_retrans > 0);
	if ((!seen.intercepted || dump->wants_intercepted) && !is_poll(&seen))
		dump->take(dump->context, &seen);
}

/* Return the errno in the message that ends a dump, or else "otherwise". */
static int
error_of(const struct nlmsghdr *header, int otherwise)
{
	struct nlmsgerr error;

	if (header->nlmsg_len < NLMSG_LENGTH(sizeof(error.error)))
		return otherwise;
	memcpy(&error.error, NLMSG_DATA(header), sizeof(error.error));
	return error.error < 0 ? error.error : otherwise;
}

/* Like NLMSG_OK(), but without the signed comparison that clang warns about. */
static bool
is_complete_message(const struct nlmsghdr *header, int left)
{
	return left >= (int)sizeof(*header) &&
	    header->nlmsg_len >= sizeof(*header) &&
	    header->nlmsg_len <= (unsigned int)left;
}

/* Parse one response.  Returns 1 if more follow, 0 at the end, or an error. */
static int
parse_response(const struct dump *dump, ssize_t length)
{
	const struct nlmsghdr *header =
	    (const struct nlmsghdr *)(const void *)dump->diag->bytes;
	int left = (int)length;

	for (; is_complete_message(header, left); header = NLMSG_NEXT(header,
	    left)) {
		if (header->nlmsg_seq != dump->diag->sequence)
			continue;
		if (header->nlmsg_type == NLMSG_DONE)
			return error_of(header, 0);
		if (header->nlmsg_type == NLMSG_ERROR)
			return error_of(header, -EBADMSG);
		parse_socket(dump, header);
	}
	return 1;
}

int
socket_diag_dump(struct socket_diag *diag, unsigned int states,
    enum socket_diag_end end, const uint16_t *ports, size_t count,
    void (*take)(void *context, const struct socket_seen *seen),
    void *context)
{
	const struct dump dump = { diag, take, context, false };
	ssize_t length;
	int result;

	assert(count <= SOCKET_DIAG_PORTS_MAX);
	result = dump_send(diag, states, end, ports, count);
	if (result == 0)
		result = 1;
	while (result > 0) {
		length = netlink_receive(diag->fd, diag->bytes);
		result = length < 0 ? (int)length :
		    parse_response(&dump, length);
	}
	/* Close the socket, so that the next query does not read stale data. */
	if (result < 0)
		descriptor_close(&diag->fd);
	return result;
}

static void
copy_socket(void *copy, const struct socket_seen *seen)
{
	*(struct socket_seen *)copy = *seen;
}

int
socket_diag_find(const struct socket_end *local,
    const struct socket_end *remote, struct socket_seen *seen)
{
	size_t skip = IN6_IS_ADDR_V4MAPPED(&local->address) ? 12 : 0;
	struct dump_request query = { .header = { .nlmsg_type = TCPDIAG_GETSOCK,
		.nlmsg_len = offsetof(struct dump_request, attribute),
		.nlmsg_flags = NLM_F_REQUEST },
		.request.idiag_family = skip > 0 ? AF_INET : AF_INET6 };
	struct inet_diag_sockid *id = &query.request.id;
	_Alignas(struct nlmsghdr) char bytes[1024];
	struct socket_diag diag = { .fd = -1, .bytes = bytes };
	const struct dump dump = { &diag, copy_socket, seen, true };
	ssize_t length;
	int result;

	id->idiag_cookie[0] = id->idiag_cookie[1] = INET_DIAG_NOCOOKIE;
	id->idiag_sport = htons(local->port);
	memcpy(id->idiag_src, local->address.s6_addr + skip, 16 - skip);
	if (remote != NULL) {
		id->idiag_dport = htons(remote->port);
		memcpy(id->idiag_dst, remote->address.s6_addr + skip,
		    16 - skip);
	}
	seen->state = 0;
	result = netlink_send(&diag.fd, NETLINK_SOCK_DIAG, &query.header);
	if (result == 0) {
		length = recv(diag.fd, bytes, sizeof(bytes), MSG_DONTWAIT);
		result = length < 0 ? -errno : parse_response(&dump, length);
	}
	descriptor_close(&diag.fd);
	return result < 0 ? result : seen->state != 0 ? 0 : -EBADMSG;
}

/* The filter keeps the events of other services from filling the buffer. */
static int
filter_events(int fd, const uint16_t *ports, size_t count)
{
	struct sock_filter code[2 * SOCKET_DIAG_PORTS_MAX + 2], *at = code;
	struct sock_fprog program = { .filter = code };

	*at++ = (struct sock_filter)BPF_STMT(BPF_LD | BPF_H | BPF_ABS,
	    NLMSG_HDRLEN + offsetof(struct inet_diag_msg, id.idiag_sport));
	for (size_t i = 0; i < count; i++) {
		*at++ = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ,
		    ports[i], 0, 1);
		*at++ = (struct sock_filter)BPF_STMT(BPF_RET, UINT32_MAX);
	}
	*at++ = (struct sock_filter)BPF_STMT(BPF_RET, 0);
	program.len = (unsigned short)(at - code);
	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program,
	    sizeof(program));
}

int
socket_diag_follow(struct socket_diag *diag, const uint16_t *ports,
    size_t count)
{
	const struct sockaddr_nl groups = { .nl_family = AF_NETLINK,
		.nl_groups = 1 << (SKNLGRP_INET_TCP_DESTROY - 1) |
		    1 << (SKNLGRP_INET6_TCP_DESTROY - 1) };
	bool is_new = diag->fd < 0;
	int error = 0;

	assert(count <= SOCKET_DIAG_PORTS_MAX);
	if (count > 0 && is_new)
		diag->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC,
		    NETLINK_SOCK_DIAG);
	if (count > 0 && (diag->fd < 0 ||
	    filter_events(diag->fd, ports, count) != 0 ||
	    (is_new && bind(diag->fd, (const struct sockaddr *)&groups,
	    sizeof(groups)) != 0)))
		error = -errno;
	if (count == 0 || error != 0)
		descriptor_close(&diag->fd);
	return error;
}

void
socket_diag_read_closed(struct socket_diag *diag,
    void (*take)(void *context, const struct socket_seen *seen), void *context)
{
	const struct dump dump = { diag, take, context, true };
	ssize_t length;

	for (int i = 0; diag->fd >= 0 && i < CLOSED_MAX; i++) {
		length = netlink_receive(diag->fd, diag->bytes);
		if (length > 0)
			(void)parse_response(&dump, length);
		else if (length != -ENOBUFS)
			break;
	}
}

static int
route_send(struct socket_diag *diag, const struct socket_end *end,
    uint32_t interface)
{
	bool four = IN6_IS_ADDR_V4MAPPED(&end->address);
	size_t bytes = four ? 4 : 16;
	struct route_request request;

	memset(&request, 0, sizeof(request));
	request.header.nlmsg_type = RTM_GETROUTE;
	request.header.nlmsg_flags = NLM_F_REQUEST;
	request.header.nlmsg_seq = ++diag->sequence;
	request.route.rtm_family = four ? AF_INET : AF_INET6;
	request.route.rtm_dst_len = (unsigned char)(8 * bytes);
	request.destination.rta_type = RTA_DST;
	request.destination.rta_len = (unsigned short)RTA_LENGTH(bytes);
	memcpy(&request.address, &end->address.s6_addr[16 - bytes], bytes);
	request.interface.rta_type = RTA_OIF;
	request.interface.rta_len = RTA_LENGTH(sizeof(request.index));
	request.index = interface;
	request.header.nlmsg_len = interface != 0 ? sizeof(request) :
	    (uint32_t)(offsetof(struct route_request, address) + bytes);
	return netlink_send(&diag->route_fd, NETLINK_ROUTE, &request.header);
}

static bool
is_route_here(const struct socket_diag *diag, ssize_t length)
{
	const struct nlmsghdr *header =
	    (const struct nlmsghdr *)(const void *)diag->bytes;
	struct rtmsg route;

	if (length < (ssize_t)NLMSG_LENGTH(sizeof(route)) ||
	    header->nlmsg_type != RTM_NEWROUTE ||
	    header->nlmsg_seq != diag->sequence)
		return false;
	memcpy(&route, NLMSG_DATA(header), sizeof(route));
	return route.rtm_type == RTN_LOCAL;
}

bool
socket_diag_is_here(struct socket_diag *diag,
    const struct sockaddr_storage *address)
{
	struct sockaddr_in6 six = { 0 };
	struct socket_end end;
	ssize_t length;

	if (!socket_end_of(&end, address))
		return false;
	if (loopback_has(&end.address))
		return true;
	if (address->ss_family == AF_INET6)
		memcpy(&six, address, sizeof(six));
	length = route_send(diag, &end, six.sin6_scope_id);
	if (length == 0)
		length = netlink_receive(diag->route_fd, diag->bytes);
	if (length > 0)
		return is_route_here(diag, length);
	descriptor_close(&diag->route_fd);
	return false;
}

int
socket_end_fit(const struct socket_end *listener, const struct socket_end *end)
{
	static const struct socket_end four = { .address.s6_addr = {
	    [10] = 0xff, [11] = 0xff } };

	if (listener->port != end->port)
		return 0;
	if (socket_end_is(listener, end))
		return 3;
	if (memcmp(&listener->address, &four.address,
	    sizeof(four.address)) == 0)
		return IN6_IS_ADDR_V4MAPPED(&end->address) ? 2 : 0;
	return IN6_IS_ADDR_UNSPECIFIED(&listener->address) ? 1 : 0;
}

/*
 * The network namespace of another process, as /proc/PID/net shows it to any
 * user.  Reading the socket table takes milliseconds (see socket_diag.h).
 */

/*
 * Other users cannot read /proc/PID/ns/net.  Use an inode number under
 * /proc/PID/net instead, since each namespace has its own files there.
 */
uint64_t
netns_of_process(int pid)
{
	struct stat status;
	char path[64];

	str_setf(path, sizeof(path), "/proc/%d/net/dev", pid);
	return stat(path, &status) == 0 ? status.st_ino : 0;
}

static FILE *
open_table(int pid, const char *name)
{
	char path[64];

	str_setf(path, sizeof(path), "/proc/%d/net/%s", pid, name);
	return fopen(path, "re");
}

/* A line "|-- ADDRESS" is followed by one line for each of its routes. */
bool
netns_has_address(int pid, const char *address)
{
	FILE *stream = open_table(pid, "fib_trie");
	char line[256], leaf[16] = "";
	bool found = false;

	if (stream == NULL)
		return false;
	while (!found && fgets(line, sizeof(line), stream) != NULL)
		if (sscanf(line, " |-- %15s", leaf) != 1)
			found = strstr(line, "/32 host LOCAL") != NULL &&
			    strcmp(leaf, address) == 0;
	fclose(stream);
	return found;
}

/* The kernel prints an address as words in the host's byte order. */
static void
parse_proc_address(struct socket_end *end, const char *digits)
{
	uint32_t words[4] = { 0 };
	int count = sscanf(digits, "%8" SCNx32 "%8" SCNx32 "%8" SCNx32 "%8"
	    SCNx32, &words[0], &words[1], &words[2], &words[3]);

	end_set(end, count == 1 ? AF_INET : AF_INET6, words, htons(end->port));
}

static bool
parse_proc_socket(const char *line, struct socket_seen *seen)
{
	char local[33], remote[33];
	unsigned int state;

	memset(seen, 0, sizeof(*seen));
	if (sscanf(line, " %*u: %32[0-9A-F]:%" SCNx16 " %32[0-9A-F]:%" SCNx16
	    " %x %*x:%" SCNx32 " %*s %*s %" SCNu32 " %*s %" SCNu64, local,
	    &seen->local.port, remote, &seen->remote.port, &state,
	    &seen->unread, &seen->uid, &seen->inode) != 8)
		return false;
	parse_proc_address(&seen->local, local);
	parse_proc_address(&seen->remote, remote);
	seen->state = (int)state;
	return true;
}

bool
netns_visit_sockets(int pid, int state, uint16_t port,
    void (*visit)(void *context, const struct socket_seen *seen),
    void *context)
{
	static const char *const tables[] = { "tcp", "tcp6" };
	struct socket_seen seen;
	char line[256];
	FILE *stream;
	size_t i;

	for (i = 0; i < 2; i++) {
		stream = open_table(pid, tables[i]);
		/* The kernel may have no IPv6. */
		if (stream == NULL)
			return i > 0;
		while (fgets(line, sizeof(line), stream) != NULL) {
			if (!parse_proc_socket(line, &seen))
				continue;
			/* Listening sockets come first. */
			if (state == LISTEN && seen.state != LISTEN)
				break;
			if (seen.state == state && !is_poll(&seen) &&
			    (port == 0 || seen.local.port == port))
				visit(context, &seen);
		}
		fclose(stream);
	}
	return true;
}
