#include "capture/privileged/worker.h"

#include <sys/random.h>
#include <sys/socket.h>

#include <poll.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#include <linux/if_packet.h>

#include "capture/privileged/filter.h"
#include "capture/privileged/sandbox.h"
#include "capture/reader.h"
#include "lib/clock.h"
#include "lib/descriptor.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"

#define BATCH_PACKETS	16
/* A flood must not postpone the statuses. */
#define ROUND_BATCHES	256
/*
 * Packets collect for this long after each round, so that a stream does not
 * wake the reader for every token.  They carry the time of their arrival.
 */
#define PAUSE_MS	20

struct packet_slot {
	struct sockaddr_ll	link;
	struct iovec		vector;
	_Alignas(struct cmsghdr) char
				control[CMSG_SPACE(sizeof(struct timespec))];
};

static void
send_line(json_t *object)
{
	char line[CAPTURE_LINE_BYTES];
	size_t length = json_dumpb(object, line, sizeof(line), JSON_COMPACT);

	json_decref(object);
	/* The core would take the absence of a line for a quiet port. */
	if (length == 0 || length >= sizeof(line))
		_exit(EX_SOFTWARE);
	line[length++] = '\n';
	if (file_write_all(CAPTURE_CORE_FD, line, length) != 0)
		_exit(EX_OK);
}

static void
send_entry(void *context, const struct capture_entry *entry)
{
	(void)context;
	send_line(capture_wire_pack_entry(entry));
}

static void
send_status(void *context, const struct capture_status *status)
{
	(void)context;
	send_line(capture_wire_pack_status(status));
}

void
capture_worker_refuse(const char *format, ...)
{
	struct capture_status status = { 0 };
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(status.refusal, sizeof(status.refusal), format, arguments);
	va_end(arguments);
	send_status(NULL, &status);
}

static int64_t
get_arrival_ns(const struct msghdr *header)
{
	const struct cmsghdr *control = CMSG_FIRSTHDR(header);
	struct timespec time;

	if (control == NULL || control->cmsg_type != SCM_TIMESTAMPNS)
		return clock_ns(CLOCK_REALTIME);
	memcpy(&time, CMSG_DATA(control), sizeof(time));
	return time.tv_sec * NS_PER_S + time.tv_nsec;
}

/* Add some packets, and set *last_ns.  Returns false if there were none. */
static bool
read_batch(struct capture_reader *reader, int fd, int64_t *last_ns)
{
	/* Only the pages that a packet has reached are resident. */
	static uint8_t bytes[BATCH_PACKETS][CAPTURE_PACKET_BYTES];
	struct packet_slot slots[BATCH_PACKETS];
	struct mmsghdr messages[BATCH_PACKETS];
	int count;

	for (size_t i = 0; i < BATCH_PACKETS; i++) {
		slots[i].vector = (struct iovec){ bytes[i], sizeof(bytes[i]) };
		messages[i].msg_hdr = (struct msghdr){
			.msg_name = &slots[i].link,
			.msg_namelen = sizeof(slots[i].link),
			.msg_iov = &slots[i].vector, .msg_iovlen = 1,
			.msg_control = slots[i].control,
			.msg_controllen = sizeof(slots[i].control) };
	}
	count = recvmmsg(fd, messages, BATCH_PACKETS, MSG_DONTWAIT | MSG_TRUNC,
	    NULL);
	for (int i = 0; i < count; i++) {
		const struct capture_packet packet = { .bytes = bytes[i],
			.length = MIN(messages[i].msg_len, sizeof(bytes[i])),
			.sent_length = messages[i].msg_len,
			.ns = get_arrival_ns(&messages[i].msg_hdr),
			.is_outgoing = slots[i].link.sll_pkttype ==
			    PACKET_OUTGOING };

		capture_reader_add(reader, &packet);
		*last_ns = packet.ns;
	}
	return count > 0;
}

/*
 * Add the queued packets, and set *through_ns to the time up to which all have
 * been added.  Returns true if more are waiting.
 */
static bool
read_round(struct capture_reader *reader, int fd, int64_t *through_ns)
{
	struct tpacket_stats counts;
	socklen_t size = sizeof(counts);
	bool has_more = true;

	for (int i = 0; has_more && i < ROUND_BATCHES; i++) {
		*through_ns = clock_ns(CLOCK_REALTIME);
		has_more = read_batch(reader, fd, through_ns);
	}
	/* The query resets the counts. */
	if (getsockopt(fd, SOL_PACKET, PACKET_STATISTICS, &counts,
	    &size) != 0 || counts.tp_drops > 0)
		capture_reader_note_loss(reader, clock_ns(CLOCK_REALTIME));
	return has_more;
}

/* Unlike poll(), ppoll() is the same system call on every architecture. */
static void
wait_for(struct pollfd *slots, size_t count, int ms)
{
	const struct timespec limit = { ms / MS_PER_S,
		ms % MS_PER_S * NS_PER_MS };

	(void)ppoll(slots, count, ms < 0 ? NULL : &limit, NULL);
}

/* Return the next packet socket, or -1 if the parent has closed the link. */
static int
receive_socket(void)
{
	char byte;
	int fd;

	return descriptor_receive(CAPTURE_PARENT_FD, &byte, 1, &fd) == 0 ? fd :
	    -1;
}

/* Read a socket until the parent replaces it, and return the replacement. */
static int
read_socket(struct capture_reader *reader, int fd)
{
	struct pollfd slots[] = { { CAPTURE_PARENT_FD, POLLIN, 0 },
		{ fd, POLLIN, 0 } };
	int64_t through_ns;

	for (;;) {
		bool has_more = read_round(reader, fd, &through_ns);
		int due_ms = capture_reader_poll(reader, through_ns);

		if (has_more)
			continue;
		if (slots[0].revents != 0)
			break;
		wait_for(slots, 1, PAUSE_MS);
		wait_for(slots, 2, due_ms < 0 ? -1 : MAX(due_ms - PAUSE_MS, 0));
	}
	close(fd);
	return receive_socket();
}

/* A server's exit ends its requests, which the core has yet to receive. */
static void
finish(struct capture_reader *reader)
{
	int left_ms = CAPTURE_FINISH_MS, due_ms;

	while ((due_ms = capture_reader_poll(reader,
	    clock_ns(CLOCK_REALTIME))) >= 0 && due_ms < left_ms) {
		wait_for(NULL, 0, due_ms);
		left_ms -= due_ms + 1;
	}
}

void
capture_worker_run(uint16_t port)
{
	static const struct capture_sink sink = { send_entry, send_status,
		NULL };
	struct capture_reader *reader;
	uint64_t secret;
	int fd, error = getrandom(&secret, sizeof(secret), 0) == -1 ? -errno :
	    capture_sandbox_reader();

	if (error != 0) {
		capture_worker_refuse("the reader cannot be confined: %s",
		    strerror(-error));
		_exit(EX_OSERR);
	}
	if ((fd = receive_socket()) < 0 || (reader = capture_reader_new(port,
	    secret, &sink, clock_ns(CLOCK_REALTIME))) == NULL)
		_exit(EX_OSERR);
	while (fd >= 0)
		fd = read_socket(reader, fd);
	finish(reader);
	_exit(EX_OK);
}
