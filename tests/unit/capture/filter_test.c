/*
 * Run the filter on chosen packets, in an interpreter for its instructions.
 * process-capture-scope tests it in the kernel.
 */
#include <arpa/inet.h>

#include <linux/if_ether.h>
#include <linux/if_packet.h>

#include "capture/privileged/filter.h"
#include "lib/str.h"
#include "tests/unit/suite.h"

#define PORT	11434
#define CLIENT	40000

struct test_packet {
	uint8_t		bytes[128];
	size_t		length;
	uint16_t	protocol;
	uint8_t		type;
};

static struct capture_scope scope;

static void
set_scope(const char *one, const char *other)
{
	scope = (struct capture_scope){ .port = PORT, .count = 2 };
	CU_ASSERT(inet_pton(AF_INET6, one, &scope.addresses[0]) == 1);
	CU_ASSERT(inet_pton(AF_INET6, other, &scope.addresses[1]) == 1);
}

static struct test_packet
make_packet(uint8_t type, const char *from, uint16_t from_port, const char *to,
    uint16_t to_port)
{
	const uint16_t ports[] = { htons(from_port), htons(to_port) };
	bool is_six = strchr(from, ':') != NULL;
	int family = is_six ? AF_INET6 : AF_INET;
	struct test_packet packet = { .bytes = { is_six ? 0x60 : 0x45 },
		.length = is_six ? 60 : 40, .type = type,
		.protocol = is_six ? ETH_P_IPV6 : ETH_P_IP };

	packet.bytes[is_six ? 6 : 9] = IPPROTO_TCP;
	CU_ASSERT(inet_pton(family, from, packet.bytes + (is_six ? 8 : 12)));
	CU_ASSERT(inet_pton(family, to, packet.bytes + (is_six ? 24 : 16)));
	memcpy(packet.bytes + packet.length - 20, ports, sizeof(ports));
	return packet;
}

/* As in the kernel, a load beyond the end rejects the packet. */
static bool
load(const struct test_packet *packet, uint16_t code, uint32_t offset,
    uint32_t *value)
{
	size_t size = BPF_SIZE(code) == BPF_W ? 4 :
	    BPF_SIZE(code) == BPF_H ? 2 : 1;

	*value = 0;
	if (offset == (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL))
		*value = packet->protocol;
	else if (offset == (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE))
		*value = packet->type;
	else if (offset + size > packet->length)
		return false;
	else
		for (size_t i = 0; i < size; i++)
			*value = *value << 8 | packet->bytes[offset + i];
	return true;
}

static bool
admits(struct test_packet packet)
{
	uint32_t a = 0, x = 0, memory[BPF_MEMWORDS] = { 0 };
	static struct capture_filter filter;

	capture_filter_build(&filter, &scope);
	CU_ASSERT(filter.length <= CAPTURE_FILTER_LENGTH);
	for (size_t i = 0; i < filter.length; i++) {
		const struct sock_filter *at = &filter.code[i];

		switch (at->code) {
		case BPF_LD | BPF_MEM:	a = memory[at->k]; break;
		case BPF_ST:		memory[at->k] = a; break;
		case BPF_LDX | BPF_IMM:	x = at->k; break;
		case BPF_ALU | BPF_AND:	a &= at->k; break;
		case BPF_ALU | BPF_RSH:	a >>= at->k; break;
		case BPF_JMP | BPF_JA:	i += at->k; break;
		case BPF_RET:		return at->k > 0;
		case BPF_JMP | BPF_JEQ:
			i += a == at->k ? at->jt : at->jf;
			break;
		case BPF_LDX | BPF_B | BPF_MSH:
			x = 4 * (packet.bytes[at->k] & 15U);
			break;
		default:
			CU_ASSERT(BPF_CLASS(at->code) == BPF_LD);
			if (!load(&packet, at->code, at->k +
			    (BPF_MODE(at->code) == BPF_IND ? x : 0), &a))
				return false;
		}
	}
	CU_FAIL("the filter runs past its end");
	return false;
}

#define ADMITS(TYPE, ...)	admits(make_packet(PACKET_##TYPE, __VA_ARGS__))

static void
check_family(const char *server, const char *other)
{
	CU_ASSERT(ADMITS(HOST, other, CLIENT, server, PORT));
	CU_ASSERT(ADMITS(OUTGOING, server, PORT, other, CLIENT));
	/* Another port of this machine, and the same port of another. */
	CU_ASSERT(!ADMITS(HOST, other, CLIENT, server, PORT + 1));
	CU_ASSERT(!ADMITS(OUTGOING, server, PORT + 1, other, CLIENT));
	CU_ASSERT(!ADMITS(OUTGOING, server, CLIENT, other, PORT));
	CU_ASSERT(!ADMITS(HOST, other, PORT, server, CLIENT));
	/* Forwarded packets, and those for a neighbour. */
	CU_ASSERT(!ADMITS(HOST, other, CLIENT, other, PORT));
	CU_ASSERT(!ADMITS(OUTGOING, other, PORT, other, CLIENT));
	CU_ASSERT(!ADMITS(OTHERHOST, other, CLIENT, server, PORT));
	/* A forged response. */
	CU_ASSERT(!ADMITS(HOST, server, PORT, other, CLIENT));
	/* The loopback interface shows each packet with both types. */
	CU_ASSERT(ADMITS(HOST, server, CLIENT, server, PORT));
	CU_ASSERT(!ADMITS(OUTGOING, server, CLIENT, server, PORT));
	CU_ASSERT(ADMITS(OUTGOING, server, PORT, server, CLIENT));
	CU_ASSERT(!ADMITS(HOST, server, PORT, server, CLIENT));
}

static void
admits_only_the_server(void)
{
	static const char *const others[] = { "fd01:1:2:3:4:5:6:7",
		"fd00:1:9:3:4:5:6:7", "fd00:1:2:3:9:5:6:7",
		"fd00:1:2:3:4:5:6:9", "::ffff:10.0.0.1" };

	set_scope("::ffff:10.0.0.1", "fd00:1:2:3:4:5:6:7");
	check_family("10.0.0.1", "10.0.0.2");
	check_family("10.0.0.1", "0.6.0.7");
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		check_family("fd00:1:2:3:4:5:6:7", others[i]);
}

static void
admits_the_loopback_network(void)
{
	set_scope("::ffff:127.0.0.1", "::ffff:10.0.0.1");
	check_family("127.0.0.1", "127.0.1.1");
	scope.has_loopback_network = true;
	check_family("127.0.1.1", "128.0.1.1");
	check_family("10.0.0.1", "10.0.0.2");
}

static void
finds_the_ports(void)
{
	const struct test_packet four = make_packet(PACKET_HOST, "10.0.0.2",
	    CLIENT, "10.0.0.1", PORT);
	struct test_packet packet = four;

	set_scope("::ffff:10.0.0.1", "::1");
	/* IP options move the TCP header. */
	packet.bytes[0] = 0x46;
	CU_ASSERT(!admits(packet));
	memcpy(packet.bytes + 24, four.bytes + 20, 4);
	CU_ASSERT(admits(packet));
	/* "Don't fragment" is harmless, unlike the offset of a fragment. */
	packet.bytes[6] = 0x40;
	CU_ASSERT(admits(packet));
	packet.bytes[7] = 1;
	CU_ASSERT(!admits(packet));

	packet = four;
	packet.bytes[9] = IPPROTO_UDP;
	CU_ASSERT(!admits(packet));
	packet = make_packet(PACKET_HOST, "::1", CLIENT, "::1", PORT);
	packet.protocol = ETH_P_LOOP;
	CU_ASSERT(!admits(packet));
	packet.protocol = ETH_P_IPV6;
	packet.bytes[6] = IPPROTO_UDP;
	CU_ASSERT(!admits(packet));
}

/* The instructions for one family then exceed the reach of a short jump. */
static void
holds_the_most_addresses(void)
{
	char text[64];

	for (int is_six = 0; is_six < 2; is_six++) {
		set_scope("::ffff:10.0.0.1", "::1");
		while (scope.count < CAPTURE_ADDRESSES_MAX) {
			str_setf(text, sizeof(text), "%s10.1.0.%zu",
			    is_six ? "fd00::" : "::ffff:", scope.count);
			CU_ASSERT(inet_pton(AF_INET6, text,
			    &scope.addresses[scope.count++]) == 1);
		}
		check_family("10.0.0.1", "10.0.0.2");
		check_family("::1", "::2");
		check_family(is_six ? text : text + strlen("::ffff:"),
		    is_six ? "::2" : "10.0.0.2");
	}
}

static const struct suite_test tests[] = {
	{ "only the server's packets pass", admits_only_the_server },
	{ "a wildcard covers the loopback network",
	    admits_the_loopback_network },
	{ "only a TCP header counts", finds_the_ports },
	{ "the largest scope fits", holds_the_most_addresses },
};

SUITE_MAIN("capture-filter", tests)
