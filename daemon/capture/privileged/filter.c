#include "capture/privileged/filter.h"

#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <linux/if_ether.h>
#include <linux/if_packet.h>

/*
 * The kernel doubles this, and uses memory only for queued packets.  A ring
 * would be resident at all times, and its timer would run on a quiet port.
 */
#define QUEUE_BYTES	(32 * 1024 * 1024)

#define IPV4(member)	offsetof(struct iphdr, member)
#define IPV6(member)	offsetof(struct ip6_hdr, member)
#define METADATA(name)	((uint32_t)(SKF_AD_OFF + (name)))

static void
emit(struct capture_filter *filter, uint16_t code, uint32_t value, uint8_t yes,
    uint8_t no)
{
	filter->code[filter->length++] = (struct sock_filter)BPF_JUMP(code,
	    value, yes, no);
}

#define EMIT(code, value)	emit(filter, code, value, 0, 0)
#define LOAD(mode, value)	EMIT(BPF_LD | (mode), value)
#define RETURN(bytes)		EMIT(BPF_RET | BPF_K, bytes)
/* Skip "yes" instructions if the accumulator has the value, and else "no". */
#define SKIP(value, yes, no)	emit(filter, BPF_JMP | BPF_JEQ, value, yes, no)

static void
require(struct capture_filter *filter, uint32_t value)
{
	SKIP(value, 1, 0);
	RETURN(0);
}

/*
 * Check the port at the local end, and store the words of that end's address in
 * the scratch memory.  The index register holds the offset of the TCP header.
 */
static void
load_local_end(struct capture_filter *filter, uint16_t port, uint32_t source,
    uint32_t words)
{
	LOAD(BPF_ABS, METADATA(SKF_AD_PKTTYPE));
	SKIP(PACKET_OUTGOING, 0, 3);
	LOAD(BPF_H | BPF_IND, offsetof(struct tcphdr, source));
	EMIT(BPF_LDX | BPF_IMM, source);
	EMIT(BPF_JMP | BPF_JA, 4);

	require(filter, PACKET_HOST);
	LOAD(BPF_H | BPF_IND, offsetof(struct tcphdr, dest));
	/* In both families, the destination follows the source. */
	EMIT(BPF_LDX | BPF_IMM, source + 4 * words);

	require(filter, port);
	for (uint32_t i = 0; i < words; i++) {
		LOAD(BPF_W | BPF_IND, 4 * i);
		EMIT(BPF_ST, i);
	}
}

/* Admit the packet if the stored words are the last ones of an address. */
static void
admit_addresses(struct capture_filter *filter,
    const struct capture_scope *scope, uint32_t words)
{
	for (size_t i = 0; i < scope->count; i++) {
		const struct in6_addr *address = &scope->addresses[i];

		if (IN6_IS_ADDR_V4MAPPED(address) != (words == 1))
			continue;
		for (uint32_t word = 0; word < words; word++) {
			LOAD(BPF_MEM, word);
			SKIP(ntohl(address->s6_addr32[4 - words + word]), 0,
			    (uint8_t)(2 * (words - word) - 1));
		}
		RETURN(CAPTURE_PACKET_BYTES);
	}
}

static void
admit_ipv4(struct capture_filter *filter, const struct capture_scope *scope)
{
	LOAD(BPF_B | BPF_ABS, IPV4(protocol));
	require(filter, IPPROTO_TCP);
	/* A later fragment has data where the ports would be. */
	LOAD(BPF_H | BPF_ABS, IPV4(frag_off));
	EMIT(BPF_ALU | BPF_AND, IP_OFFMASK);
	require(filter, 0);
	EMIT(BPF_LDX | BPF_B | BPF_MSH, 0);
	load_local_end(filter, scope->port, IPV4(saddr), 1);
	if (scope->has_loopback_network) {
		EMIT(BPF_ALU | BPF_RSH, IN_CLASSA_NSHIFT);
		SKIP(IN_LOOPBACKNET, 0, 1);
		RETURN(CAPTURE_PACKET_BYTES);
	}
	admit_addresses(filter, scope, 1);
	RETURN(0);
}

static void
admit_ipv6(struct capture_filter *filter, const struct capture_scope *scope)
{
	LOAD(BPF_B | BPF_ABS, IPV6(ip6_nxt));
	require(filter, IPPROTO_TCP);
	EMIT(BPF_LDX | BPF_IMM, sizeof(struct ip6_hdr));
	load_local_end(filter, scope->port, IPV6(ip6_src), 4);
	admit_addresses(filter, scope, 4);
	RETURN(0);
}

void
capture_filter_build(struct capture_filter *filter,
    const struct capture_scope *scope)
{
	unsigned short ipv4;

	filter->length = 0;
	LOAD(BPF_ABS, METADATA(SKF_AD_PROTOCOL));
	SKIP(ETH_P_IP, 1, 0);
	/* Only this kind of jump can pass more than 255 instructions. */
	EMIT(BPF_JMP | BPF_JA, 0);
	ipv4 = filter->length;
	admit_ipv4(filter, scope);
	filter->code[ipv4 - 1].k = filter->length - ipv4;
	require(filter, ETH_P_IPV6);
	admit_ipv6(filter, scope);
}

static int
bind_protocol(int fd, uint16_t protocol)
{
	const struct sockaddr_ll address = { .sll_family = AF_PACKET,
		.sll_protocol = htons(protocol) };

	return bind(fd, (const struct sockaddr *)&address, sizeof(address));
}

static int
set_option(int fd, int name, int value)
{
	return setsockopt(fd, SOL_SOCKET, name, &value, sizeof(value));
}

int
capture_filter_open(const struct capture_scope *scope)
{
	/* Without a protocol, the socket receives nothing until it is bound. */
	int error, fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct capture_filter filter;
	struct sock_fprog program;

	if (fd == -1)
		return -errno;
	capture_filter_build(&filter, scope);
	memset(&program, 0, sizeof(program));
	program.len = filter.length;
	program.filter = filter.code;
	/* Root of a user namespace may not exceed net.core.rmem_max. */
	if (set_option(fd, SO_RCVBUFFORCE, QUEUE_BYTES) != 0)
		(void)set_option(fd, SO_RCVBUF, QUEUE_BYTES);
	if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program,
	    sizeof(program)) == 0 && set_option(fd, SO_LOCK_FILTER, 1) == 0 &&
	    set_option(fd, SO_TIMESTAMPNS, 1) == 0 &&
	    bind_protocol(fd, ETH_P_ALL) == 0)
		return fd;
	error = -errno;
	close(fd);
	return error;
}

/* A socket cannot be unbound, but the filter rejects this protocol. */
void
capture_filter_close(int fd)
{
	(void)bind_protocol(fd, ETH_P_LOOP);
	close(fd);
}
