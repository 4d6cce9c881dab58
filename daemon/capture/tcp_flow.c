#include "capture/tcp_flow.h"

#include <netinet/tcp.h>

#include "lib/util.h"

/* This also bounds the work of inserting a segment. */
#define HELD_MAX	512
/* No window is larger (RFC 7323, 2.3). */
#define WINDOW_MAX	(INT32_C(1) << 30)

struct tcp_flow_piece {
	struct tcp_flow_piece	*next;
	struct tcp_segment	 segment;
	char			 bytes[];
};

static void
skip_to(struct tcp_flow *flow, uint32_t sequence)
{
	int32_t length = tcp_flow_distance(flow, sequence);

	if (length <= 0 || flow->has_ended)
		return;
	flow->next = sequence;
	flow->events->gap(flow->context, (size_t)length);
}

/* Report what is new in a segment that does not start after the next byte. */
static void
deliver(struct tcp_flow *flow, const struct tcp_segment *segment)
{
	size_t seen = flow->next - segment->sequence;
	uint32_t end = segment->sequence + (uint32_t)segment->sent_length;

	if (flow->has_ended || seen > segment->sent_length)
		return;
	if (seen < segment->length) {
		flow->next += (uint32_t)(segment->length - seen);
		flow->events->data(flow->context, segment->bytes + seen,
		    segment->length - seen);
	}
	skip_to(flow, end);
	if ((segment->flags & TH_FIN) == 0 || flow->has_ended)
		return;
	flow->next++;
	flow->has_ended = true;
	flow->events->end(flow->context);
}

static struct tcp_flow_piece *
take_first(struct tcp_flow *flow)
{
	struct tcp_flow_piece *piece = flow->held;

	flow->held = piece->next;
	flow->held_count--;
	capture_budget_return(flow->budget,
	    sizeof(*piece) + piece->segment.length);
	return piece;
}

/* Report everything before a number, and what then follows without a gap. */
static void
advance(struct tcp_flow *flow, uint32_t sequence)
{
	struct tcp_flow_piece *piece;

	while (flow->held != NULL &&
	    tcp_flow_distance(flow, flow->held->segment.sequence) <=
	    MAX(tcp_flow_distance(flow, sequence), 0)) {
		piece = take_first(flow);
		skip_to(flow, piece->segment.sequence);
		deliver(flow, &piece->segment);
		free(piece);
	}
	skip_to(flow, sequence);
}

static bool
hold(struct tcp_flow *flow, const struct tcp_segment *segment)
{
	size_t size = sizeof(struct tcp_flow_piece) + segment->length;
	struct tcp_flow_piece **link = &flow->held, *piece;

	if (flow->held_count == HELD_MAX ||
	    !capture_budget_take(flow->budget, size))
		return false;
	if ((piece = malloc(size)) == NULL) {
		capture_budget_return(flow->budget, size);
		return false;
	}
	piece->segment = *segment;
	piece->segment.bytes = memcpy(piece->bytes, segment->bytes,
	    segment->length);
	while (*link != NULL &&
	    tcp_flow_distance(flow, (*link)->segment.sequence) <
	    tcp_flow_distance(flow, segment->sequence))
		link = &(*link)->next;
	piece->next = *link;
	*link = piece;
	flow->held_count++;
	return true;
}

void
tcp_flow_add(struct tcp_flow *flow, const struct tcp_segment *segment)
{
	int32_t distance = tcp_flow_distance(flow, segment->sequence);

	if (flow->has_ended || distance > WINDOW_MAX ||
	    (segment->sent_length == 0 && (segment->flags & TH_FIN) == 0))
		return;
	if (distance > 0) {
		if (hold(flow, segment))
			return;
		advance(flow, segment->sequence);
	}
	deliver(flow, segment);
	advance(flow, flow->next);
}

void
tcp_flow_acknowledge(struct tcp_flow *flow, uint32_t sequence)
{
	int32_t distance = tcp_flow_distance(flow, sequence);

	if (distance > 0 && distance <= WINDOW_MAX)
		advance(flow, sequence);
}

void
tcp_flow_close(struct tcp_flow *flow)
{
	flow->has_ended = true;
	while (flow->held != NULL)
		free(take_first(flow));
}
