/*
 * Replaces the parser of drover-capture, as if a packet had subverted it.  It
 * first tries what the sandbox must deny.  It then prints each payload that
 * starts with "MARK-", preceded by "in" or "out".
 */
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <linux/if_ether.h>
#include <linux/if_packet.h>

#include "capture/privileged/sandbox.h"
#include "capture/reader.h"
#include "lib/str.h"

#define LOOPBACK_INDEX	1

#define SAY(...) do {							\
	char line[256];							\
									\
	str_fmt(line, sizeof(line), __VA_ARGS__);			\
	if (write(CAPTURE_CORE_FD, line, strlen(line)) == -1)		\
		_exit(1);						\
} while (0)
/* Only the system call filter fails these calls with ENOSYS. */
#define TRY(name, call)							\
	report(name, (long)(call) == -1 && errno == ENOSYS)

static void
report(const char *name, bool is_denied)
{
	SAY("%s %s\n", is_denied ? "denied" : "ALLOWED", name);
}

static int
find_packet_socket(void)
{
	for (int fd = 0; fd < 64; fd++) {
		int domain = 0;
		socklen_t size = sizeof(domain);

		if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain,
		    &size) == 0 && domain == AF_PACKET)
			return fd;
	}
	_exit(1);
}

static void
try_to_transmit(int fd)
{
	static char payload[64];
	struct sockaddr_ll link = { .sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_LOOP),
		.sll_ifindex = LOOPBACK_INDEX, .sll_halen = ETH_ALEN };
	struct iovec part = { payload, sizeof(payload) };
	struct mmsghdr message = { .msg_hdr = { .msg_name = &link,
		.msg_namelen = sizeof(link), .msg_iov = &part,
		.msg_iovlen = 1 } };

	TRY("sendto", sendto(fd, payload, sizeof(payload), 0,
	    (struct sockaddr *)&link, sizeof(link)));
	TRY("sendmsg", sendmsg(fd, &message.msg_hdr, 0));
	TRY("sendmmsg", sendmmsg(fd, &message, 1, 0));
	TRY("write", write(fd, payload, sizeof(payload)));
	TRY("writev", writev(fd, &part, 1));
	TRY("bind", bind(fd, (struct sockaddr *)&link, sizeof(link)));
	TRY("dup3", dup3(fd, CAPTURE_CORE_FD, 0));
	TRY("close", close(CAPTURE_CORE_FD));
	/* The kernel ignores the upper half of this argument. */
	TRY("close-wide", syscall(SYS_close, 1LL << 32 | CAPTURE_CORE_FD));
}

struct capture_reader *
capture_reader_new(uint16_t port, uint64_t secret,
    const struct capture_sink *sink, int64_t now_ns)
{
	int fd = find_packet_socket(), locked = 0;
	socklen_t size = sizeof(locked);

	(void)secret;
	(void)now_ns;
	try_to_transmit(fd);
	TRY("setsockopt", setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &locked,
	    sizeof(locked)));
	TRY("socket", socket(AF_INET, SOCK_STREAM, 0));
	TRY("open", open("/dev/null", O_RDONLY));
	TRY("execve", execl("/bin/true", "true", (char *)NULL));
	TRY("kill", syscall(SYS_kill, 0, 0));
	TRY("prctl", prctl(PR_SET_DUMPABLE, 1, 0, 0, 0));
	TRY("mmap", mmap(NULL, 4096, PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1,
	    0));
	(void)getsockopt(fd, SOL_SOCKET, SO_LOCK_FILTER, &locked, &size);
	SAY("port %u locked %d\n", port, locked);
	return (struct capture_reader *)sink;
}

void
capture_reader_add(struct capture_reader *reader,
    const struct capture_packet *packet)
{
	const char *mark = memmem(packet->bytes, packet->length, "MARK-", 5);
	const char *end = (const char *)packet->bytes + packet->length;

	(void)reader;
	if (mark != NULL)
		SAY("%s %.*s\n", packet->is_outgoing ? "out" : "in",
		    (int)(end - mark), mark);
}

void
capture_reader_note_loss(struct capture_reader *reader, int64_t now_ns)
{
	(void)reader;
	(void)now_ns;
	SAY("%s\n", "loss");
}

int
capture_reader_poll(struct capture_reader *reader, int64_t now_ns)
{
	(void)reader;
	(void)now_ns;
	return -1;
}
