#include "capture/tcp_segment.h"

#include <arpa/inet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>

#include "lib/util.h"

/* An IPv4 address starts here within a mapped one. */
#define MAPPED_AT	12

/* Where the segment is within a packet. */
struct ip_payload {
	size_t	start, end;
};

static void
map_address(struct in6_addr *mapped, struct in_addr address)
{
	mapped->s6_addr[MAPPED_AT - 2] = mapped->s6_addr[MAPPED_AT - 1] = 0xff;
	memcpy(mapped->s6_addr + MAPPED_AT, &address, sizeof(address));
}

static bool
parse_ipv4(struct tcp_segment *segment, struct ip_payload *payload,
    const struct capture_packet *packet)
{
	struct ip header;

	if (packet->length < sizeof(header))
		return false;
	memcpy(&header, packet->bytes, sizeof(header));
	map_address(&segment->from.address, header.ip_src);
	map_address(&segment->to.address, header.ip_dst);
	payload->start = (size_t)header.ip_hl * 4;
	payload->end = ntohs(header.ip_len);
	return header.ip_p == IPPROTO_TCP && payload->start >= sizeof(header) &&
	    (ntohs(header.ip_off) & (IP_MF | IP_OFFMASK)) == 0;
}

static bool
parse_ipv6(struct tcp_segment *segment, struct ip_payload *payload,
    const struct capture_packet *packet)
{
	struct ip6_hdr header;

	if (packet->length < sizeof(header))
		return false;
	memcpy(&header, packet->bytes, sizeof(header));
	segment->from.address = header.ip6_src;
	segment->to.address = header.ip6_dst;
	payload->start = sizeof(header);
	payload->end = header.ip6_plen == 0 ? 0 :
	    sizeof(header) + ntohs(header.ip6_plen);
	return header.ip6_nxt == IPPROTO_TCP;
}

bool
tcp_segment_parse(struct tcp_segment *segment,
    const struct capture_packet *packet)
{
	int version = packet->length > 0 ? packet->bytes[0] >> 4 : 0;
	struct ip_payload payload;
	struct tcphdr header;

	memset(segment, 0, sizeof(*segment));
	if (!(version == 4 ? parse_ipv4(segment, &payload, packet) :
	    version == 6 && parse_ipv6(segment, &payload, packet)) ||
	    packet->length < payload.start + sizeof(header))
		return false;
	/* A stated size excludes the padding of a short Ethernet frame. */
	if (payload.end == 0)
		payload.end = packet->sent_length;
	memcpy(&header, packet->bytes + payload.start, sizeof(header));
	payload.start += (size_t)header.th_off * 4;
	if ((size_t)header.th_off * 4 < sizeof(header) ||
	    payload.end > packet->sent_length ||
	    payload.start > MIN(payload.end, packet->length))
		return false;
	segment->from.port = ntohs(header.th_sport);
	segment->to.port = ntohs(header.th_dport);
	segment->sequence = ntohl(header.th_seq);
	segment->acknowledged = ntohl(header.th_ack);
	segment->flags = header.th_flags;
	segment->bytes = (const char *)packet->bytes + payload.start;
	segment->length = MIN(payload.end, packet->length) - payload.start;
	segment->sent_length = payload.end - payload.start;
	return true;
}

void
tcp_end_write(const struct tcp_end *end, char text[LOG_CLIENT_BYTES])
{
	if (IN6_IS_ADDR_V4MAPPED(&end->address))
		inet_ntop(AF_INET, end->address.s6_addr + MAPPED_AT, text,
		    LOG_CLIENT_BYTES);
	else
		inet_ntop(AF_INET6, &end->address, text, LOG_CLIENT_BYTES);
}
