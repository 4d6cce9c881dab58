#include <sys/random.h>

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "cluster/stun.h"
#include "cluster/stun_message.h"
#include "lib/clock.h"

/* The request count (Rc) and final wait factor (Rm) of RFC 8489, 6.2.1. */
#define REQUESTS	7
#define LAST_WAIT	16

struct question {
	int		 socket;
	unsigned char	 id[STUN_ID_BYTES];
	unsigned char	 request[STUN_REQUEST_BYTES];
};

/* Wait for the response, ignoring other packets.  May return -ETIMEDOUT. */
static int
await_response(const struct question *question, int64_t wait_ms,
    struct sockaddr_storage *outer, int *code)
{
	struct pollfd readable = { question->socket, POLLIN, 0 };
	int64_t left_ms, until_ms = clock_ms(CLOCK_MONOTONIC) + wait_ms;
	unsigned char answer[1500];
	ssize_t length;
	int error;

	while ((left_ms = until_ms - clock_ms(CLOCK_MONOTONIC)) > 0) {
		if (poll(&readable, 1, (int)left_ms) <= 0)
			continue;
		length = recv(question->socket, answer, sizeof(answer),
		    MSG_DONTWAIT);
		if (length == -1 && errno != EAGAIN && errno != EINTR)
			return -errno;
		error = length <= 0 ? -EBADMSG : stun_response_read(answer,
		    (size_t)length, question->id, outer, code);
		if (error != -EBADMSG)
			return error;
	}
	return -ETIMEDOUT;
}

static int
send_requests(const struct question *question, int64_t first_ms,
    struct sockaddr_storage *outer, int *code)
{
	int64_t wait_ms = first_ms;
	int i, error = -ETIMEDOUT;

	for (i = 0; i < REQUESTS && error == -ETIMEDOUT; i++) {
		if (send(question->socket, question->request,
		    sizeof(question->request), MSG_NOSIGNAL) == -1)
			return -errno;
		error = await_response(question, i == REQUESTS - 1 ?
		    LAST_WAIT * first_ms : wait_ms, outer, code);
		wait_ms *= 2;
	}
	return error;
}

int
stun_ask(const struct sockaddr *server, socklen_t length, int64_t first_ms,
    struct sockaddr_storage *outer, int *code)
{
	struct question question;
	int error;

	*code = 0;
	if (getrandom(question.id, sizeof(question.id), 0) !=
	    (ssize_t)sizeof(question.id))
		return -EAGAIN;
	stun_request_write(question.id, question.request);
	question.socket = socket(server->sa_family, SOCK_DGRAM | SOCK_CLOEXEC,
	    0);
	if (question.socket == -1)
		return -errno;
	/* Connecting filters out other senders and reports ICMP errors. */
	if (connect(question.socket, server, length) == 0)
		error = send_requests(&question, first_ms, outer, code);
	else
		error = -errno;
	close(question.socket);
	return error;
}
