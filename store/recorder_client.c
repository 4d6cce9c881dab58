/* Client interface to the recorder, for programs that read its files. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "store/flight_record.h"
#include "store/recorder_message.h"

static int
open_socket(const char *directory)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int made, error;

	if (str_build(address.sun_path, sizeof(address.sun_path), "%s/%s",
	    directory, RECORDER_SOCKET) != 0)
		return -ENAMETOOLONG;
	made = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (made == -1)
		return -errno;
	if (connect(made, (struct sockaddr *)&address, sizeof(address)) == 0)
		return made;
	/* The backlog is full if the recorder has stalled. */
	error = errno == EAGAIN ? -ETIMEDOUT : -errno;
	close(made);
	return error;
}

/* Read one complete response before the deadline. */
static int
read_answer(int made, struct recorder_response *response, int64_t until_ns)
{
	struct pollfd ready = { .fd = made, .events = POLLIN };
	size_t got = 0;
	ssize_t some;
	int64_t left_ns;

	while (got < sizeof(*response)) {
		left_ns = until_ns - clock_ns(CLOCK_MONOTONIC);
		if (left_ns <= 0 ||
		    poll(&ready, 1, (int)(left_ns / 1000000) + 1) == 0)
			return -ETIMEDOUT;
		some = read(made, (char *)response + got,
		    sizeof(*response) - got);
		/* A signal has interrupted poll(). */
		if (some == -1 && errno == EAGAIN)
			continue;
		if (some <= 0)
			return some == 0 ? -ECONNRESET : -errno;
		got += (size_t)some;
	}
	return response->magic == RECORDER_MAGIC ? 0 : -EPROTO;
}

int
recorder_flush(const char *directory, int wait_ms)
{
	return recorder_flush_node(directory, "", wait_ms);
}

int
recorder_flush_node(const char *directory, const char *node, int wait_ms)
{
	int64_t until_ns = clock_ns(CLOCK_MONOTONIC) +
	    wait_ms * INT64_C(1000000);
	struct recorder_response response = { 0 };
	struct flight_record *record;
	int made = open_socket(directory), error = 0;

	if (made < 0)
		return made;
	record = flight_record_make((enum flight_kind)RECORDER_FLUSH, NULL,
	    0, node, strlen(node));
	if (record == NULL)
		error = -ENOMEM;
	else if (send(made, record, record->bytes, MSG_NOSIGNAL) !=
	    (ssize_t)record->bytes)
		error = -errno;
	while (error == 0 && response.kind != RECORDER_FLUSHED)
		error = read_answer(made, &response, until_ns);
	free(record);
	close(made);
	if (error != 0)
		return error;
	/* Remap errors that the caller would take to mean "no recorder". */
	return response.error == -ENOENT || response.error == -ECONNREFUSED ?
	    -EIO : response.error;
}
