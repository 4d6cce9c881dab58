#include "intercept/bridged.h"

#include <linux/bpf.h>
#include <netinet/in.h>
#include <sys/syscall.h>

#include <fcntl.h>
#include <ifaddrs.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/loopback.h"
#include "lib/util.h"

#define FIELD(name)	offsetof(struct bpf_sk_lookup, name)
#define ADDRESSES_MAX	256
#define INSTRUCTIONS_MAX (64 + 2 * ADDRESSES_MAX)

/* Helpers take arguments in R1 to R5, return R0, and preserve R6 to R10. */
enum bpf_register { R0, R1, R2, R3, CONTEXT = 6, SOCKET, STACK = 10 };

struct lookup_program {
	struct bpf_insn	code[INSTRUCTIONS_MAX];
	uint32_t	count;
};

/* IPv4 addresses in network byte order. */
struct address_list {
	uint32_t	addresses[ADDRESSES_MAX];
	int		count;
	bool		is_incomplete;
};

static void
emit(struct lookup_program *program, uint8_t code, uint8_t target,
    uint8_t source, int offset, uint32_t value)
{
	program->code[program->count++] = (struct bpf_insn){ .code = code,
		.dst_reg = target & 15, .src_reg = source & 15,
		.off = (int16_t)offset, .imm = (int32_t)value };
}

#define EMIT(...)		emit(program, __VA_ARGS__)
#define SET(to, value)		EMIT(BPF_ALU64 | BPF_MOV, to, 0, 0, value)
#define MOVE(to, from)		EMIT(BPF_ALU64 | BPF_MOV | BPF_X, to, from, \
				    0, 0)
#define LOAD(to, name)		EMIT(BPF_LDX | BPF_MEM, to, CONTEXT, \
				    FIELD(name), 0)
#define CALL(name)		EMIT(BPF_JMP | BPF_CALL, 0, 0, 0, \
				    BPF_FUNC_##name)
/* Skip "count" instructions if a comparison with a constant is true. */
#define SKIP_IF(what, test, value, count) \
	EMIT(BPF_JMP32 | (test), what, 0, count, value)
#define RETURN_LENGTH		2

static void
emit_wide(struct lookup_program *program, uint8_t target, uint8_t kind,
    uint64_t value)
{
	EMIT(BPF_LD | BPF_DW, target, kind, 0, (uint32_t)value);
	EMIT(0, 0, 0, 0, (uint32_t)(value >> 32));
}

/* Emit a return.  Without an assignment, the kernel does its normal lookup. */
static void
emit_return(struct lookup_program *program)
{
	SET(R0, SK_PASS);
	EMIT(BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
}

/*
 * Emit checks that accept only connections from other hosts to the server,
 * until the lease expires.  The router's connections can come from any local
 * address, because Docker's NAT rules also apply to them.
 */
static void
emit_conditions(struct lookup_program *program, uint16_t port,
    const struct address_list *server, const struct address_list *own)
{
	MOVE(CONTEXT, R1);
	LOAD(R1, local_port);
	SKIP_IF(R1, BPF_JEQ, port, RETURN_LENGTH);
	emit_return(program);

	LOAD(R1, remote_ip4);
	LOAD(R2, local_ip4);
	for (int i = own->count - 1; i >= 0; i--)
		SKIP_IF(R1, BPF_JEQ, own->addresses[i], i + server->count);
	for (int i = server->count - 1; i >= 0; i--)
		SKIP_IF(R2, BPF_JEQ, server->addresses[i], i + RETURN_LENGTH);
	emit_return(program);

	CALL(ktime_get_ns);
	emit_wide(program, R1, 0, (uint64_t)(clock_ns(CLOCK_MONOTONIC) +
	    FIREWALL_LEASE_MS * NS_PER_MS));
	EMIT(BPF_JMP | BPF_JLT | BPF_X, R0, R1, RETURN_LENGTH, 0);
	emit_return(program);
}

/* Assign the map's only socket.  The kernel refuses that for UDP. */
static void
emit_assignment(struct lookup_program *program, int map)
{
	const int key_offset = -(int)sizeof(uint32_t);

	EMIT(BPF_ST | BPF_MEM, STACK, 0, key_offset, 0);
	emit_wide(program, R1, BPF_PSEUDO_MAP_FD, (uint64_t)map);
	MOVE(R2, STACK);
	EMIT(BPF_ALU64 | BPF_ADD, R2, 0, 0, (uint32_t)key_offset);
	CALL(map_lookup_elem);
	EMIT(BPF_JMP | BPF_JNE, R0, 0, RETURN_LENGTH, 0);
	emit_return(program);

	MOVE(SOCKET, R0);
	MOVE(R1, CONTEXT);
	MOVE(R2, SOCKET);
	SET(R3, BPF_SK_LOOKUP_F_NO_REUSEPORT);
	CALL(sk_assign);
	MOVE(R1, SOCKET);
	CALL(sk_release);
	emit_return(program);
}

/* Add an IPv4 address, unless it is a loopback address, which nft handles. */
static void
add_address(struct address_list *list, const void *address)
{
	const struct sockaddr_in *four = address;

	if (four == NULL || four->sin_family != AF_INET ||
	    loopback_has_ipv4(&four->sin_addr))
		return;
	if (list->count == ADDRESSES_MAX)
		list->is_incomplete = true;
	else
		list->addresses[list->count++] = four->sin_addr.s_addr;
}

static bool
list_own_addresses(struct address_list *own)
{
	struct ifaddrs *list;

	if (getifaddrs(&list) != 0)
		return false;
	for (const struct ifaddrs *one = list; one != NULL; one = one->ifa_next)
		add_address(own, one->ifa_addr);
	freeifaddrs(list);
	return !own->is_incomplete;
}

/* The kernel requires unused bytes to be zero, so clear them for next time. */
static int
call_bpf(enum bpf_cmd command, union bpf_attr *request)
{
	int result = (int)syscall(SYS_bpf, command, request, sizeof(*request));

	memset(request, 0, sizeof(*request));
	return result;
}

/* Each of the next three functions returns a descriptor, or -1. */
static int
create_map(union bpf_attr *request, int listener)
{
	const uint64_t value = (uint64_t)listener;
	const uint32_t key = 0;
	int map;

	request->map_type = BPF_MAP_TYPE_SOCKMAP;
	request->key_size = sizeof(key);
	request->value_size = sizeof(value);
	request->max_entries = 1;
	if ((map = call_bpf(BPF_MAP_CREATE, request)) == -1)
		return -1;
	request->map_fd = (uint32_t)map;
	request->key = (uintptr_t)&key;
	request->value = (uintptr_t)&value;
	if (call_bpf(BPF_MAP_UPDATE_ELEM, request) == 0)
		return map;
	close(map);
	return -1;
}

static int
load_program(union bpf_attr *request, struct lookup_program *program,
    int listener)
{
	int loaded, map = create_map(request, listener);

	if (map == -1)
		return -1;
	emit_assignment(program, map);
	request->prog_type = BPF_PROG_TYPE_SK_LOOKUP;
	request->expected_attach_type = BPF_SK_LOOKUP;
	request->insns = (uintptr_t)program->code;
	request->insn_cnt = program->count;
	request->license = (uintptr_t)"";
	loaded = call_bpf(BPF_PROG_LOAD, request);
	close(map);
	return loaded;
}

static int
attach_program(struct lookup_program *program, int listener)
{
	int loaded, link = -1;
	int network = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	union bpf_attr request;

	if (network == -1)
		return -1;
	memset(&request, 0, sizeof(request));
	loaded = load_program(&request, program, listener);
	if (loaded != -1) {
		request.link_create.prog_fd = (uint32_t)loaded;
		request.link_create.target_fd = (uint32_t)network;
		request.link_create.attach_type = BPF_SK_LOOKUP;
		link = call_bpf(BPF_LINK_CREATE, &request);
		close(loaded);
	}
	close(network);
	return link;
}

bool
bridged_divert(int *link, const struct diversion *diversion, int listener)
{
	struct address_list server = { .count = 0 }, own = { .count = 0 };
	struct lookup_program program = { .count = 0 };
	int attached = -1;

	/* This directory exists while br_netfilter is loaded. */
	if (access("/proc/sys/net/bridge", F_OK) == 0)
		for (size_t i = 0; i < diversion->count; i++)
			add_address(&server, &diversion->addresses[i]);
	if (server.count > 0 && list_own_addresses(&own)) {
		emit_conditions(&program, diversion->port, &server, &own);
		attached = attach_program(&program, listener);
	}
	bridged_withdraw(link);
	*link = attached;
	return server.count == 0 || attached != -1;
}

void
bridged_withdraw(int *link)
{
	if (*link != -1)
		close(*link);
	*link = -1;
}
