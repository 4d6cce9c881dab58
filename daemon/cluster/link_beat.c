/*
 * Link heartbeats, which show liveness and measure the round-trip time.  The
 * dialing side sends them and the other side responds, so that each side wakes
 * up only once per interval.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "cluster/link.h"
#include "lib/util.h"

#define HEARTBEAT_MS_MAX	60000
/*
 * After this many silent intervals, the peer's kernel should have acknowledged
 * one of our heartbeats.
 */
#define SILENT			2
#define ACKNOWLEDGE_MS		200

static uint64_t
now_us(void)
{
	return uv_hrtime() / 1000;
}

static void
send_beat(struct link *link)
{
	uint64_t now = now_us(), times[3] = { now, link->echo_us,
		link->echo_us != 0 ? now - link->echo_at_us : 0 };
	unsigned char bytes[sizeof(times)];

	link_numbers_write(times, 3, bytes);
	if (link_write(link, LINK_BEAT, bytes, sizeof(bytes), NULL, 0) != 0)
		link_end(link, false, "out of memory");
}

void
link_receive_beat(struct link *link, const struct link_frame *frame)
{
	uint64_t now = now_us(), times[3], took, mean = link->round_trip_us;

	if (link_numbers_read(frame, times, 3) != 0) {
		link_end(link, true, "heartbeat frame has an invalid length");
		return;
	}
	link->echo_us = times[0];
	link->echo_at_us = now;
	took = now - times[1] - times[2];
	/* The peer's timestamps are untrusted. */
	if (times[1] != 0 && took <= UINT32_MAX)
		link->round_trip_us = (uint32_t)(mean == 0 ? took :
		    (7 * mean + took) / 8);
	if (!link->dialed && link->state == LINK_TAKEN)
		send_beat(link);
}

/* Base the timeout on the longer of the two heartbeat intervals. */
void
link_begin_beats(struct link *link)
{
	uint32_t ours = link->common->heartbeat_ms;
	uint32_t theirs = link->hello.heartbeat_ms;

	theirs = MIN(theirs, HEARTBEAT_MS_MAX);
	link->silent_most = theirs <= ours ? LINKS_SILENCE :
	    LINKS_SILENCE * theirs / ours;
	if (link->dialed)
		send_beat(link);
}

bool
link_stands_still(const struct link *link)
{
	struct tcp_info info = { 0 };
	socklen_t length = sizeof(info);
	int descriptor;

	return link->silent > SILENT &&
	    uv_fileno(&link->stream.uv.handle, &descriptor) == 0 &&
	    getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info,
	    &length) == 0 &&
	    info.tcpi_last_ack_recv <= SILENT * link->common->heartbeat_ms +
	    ACKNOWLEDGE_MS;
}

/* Wait longer for a stalled process than for a machine that is unreachable. */
static bool
has_timed_out(const struct link *link)
{
	return link->silent > link->silent_most &&
	    (link->state != LINK_TAKEN ||
	    (link->silent - 1) / LINKS_PATIENCE >= link->silent_most ||
	    !link_stands_still(link));
}

/*
 * Count intervals rather than elapsed time.  If this process was stalled, it
 * then reads pending input before the count can reach the limit.
 */
void
link_beat(struct link *link)
{
	if (link->state != LINK_TAKEN && link->state != LINK_LEAVING)
		return;
	if (!link->held && !link->moved)
		link->silent++;
	if (has_timed_out(link))
		link_end(link, false, "no data received for %u heartbeats",
		    link->silent - 1);
	/* Probe a silent peer, since only sent data can be acknowledged. */
	else if (link->state == LINK_TAKEN &&
	    (link->dialed || link->silent >= SILENT))
		send_beat(link);
}
