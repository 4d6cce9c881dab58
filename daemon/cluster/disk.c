#include "cluster/disk_internal.h"

#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/util.h"

struct append {
	struct raft_io_append	 inner;
	struct raft_io_append	*outer;
	struct log_disk		*disk;
	int64_t			 started_us;
};

static int64_t
now_us(void)
{
	return clock_ns(CLOCK_MONOTONIC) / 1000;
}

static int
fail_on_error(struct log_disk *disk, int error, const char *what)
{
	char text[RAFT_ERRMSG_BUF_SIZE + 64];

	if (error == 0)
		return 0;
	snprintf(text, sizeof(text), "cannot write %s: %s", what,
	    disk->io.errmsg[0] != '\0' ? disk->io.errmsg :
	    raft_strerror(error));
	disk->fail(disk->context, text);
	return error;
}

static int
set_term(struct raft_io *io, raft_term term)
{
	struct log_disk *disk = disk_of(io);

	return fail_on_error(disk, disk->engine.set_term(io, term), "the term");
}

static int
set_vote(struct raft_io *io, raft_id id)
{
	struct log_disk *disk = disk_of(io);

	return fail_on_error(disk, disk->engine.set_vote(io, id), "the vote");
}

static void
record_latency(struct log_disk *disk, int64_t us)
{
	disk->append_last_us = (uint32_t)MIN(us, (int64_t)UINT32_MAX);
	disk->append_longest_us = MAX(disk->append_longest_us,
	    disk->append_last_us);
	if (disk->appends++ == 0)
		disk->append_mean_us = disk->append_last_us;
	else
		disk->append_mean_us = (uint32_t)(
		    ((uint64_t)disk->append_mean_us * 15 +
		    disk->append_last_us) / 16);
}

static void
append_done(struct raft_io_append *inner, int status)
{
	struct append *append = inner->data;
	struct raft_io_append *outer = append->outer;
	struct log_disk *disk = append->disk;

	if (status == 0)
		record_latency(disk, now_us() - append->started_us);
	free(append);
	outer->cb(outer, status);
	if (status == 0)
		messages_stored(&disk->messages);
}

static int
append(struct raft_io *io, struct raft_io_append *outer,
    const struct raft_entry entries[], unsigned int count,
    raft_io_append_cb done)
{
	struct log_disk *disk = disk_of(io);
	struct append *measured;
	int error;

	measured = malloc(sizeof(*measured));
	if (measured == NULL)
		return fail_on_error(disk, RAFT_NOMEM, "entries");
	measured->inner.data = measured;
	measured->outer = outer;
	measured->disk = disk;
	measured->started_us = now_us();
	outer->cb = done;
	error = disk->engine.append(io, &measured->inner, entries, count,
	    append_done);
	if (error != 0)
		free(measured);
	disk_wake(disk);
	return fail_on_error(disk, error, "entries");
}

static int
send_message(struct raft_io *io, struct raft_io_send *request,
    const struct raft_message *message, raft_io_send_cb done)
{
	return messages_send(&disk_of(io)->messages, request, message, done);
}

static void
receive_message(struct raft_io *io, struct raft_message *message)
{
	struct log_disk *disk = disk_of(io);

	messages_receive(&disk->messages, message);
	disk->heard(disk->context, message);
}

static int
send_bundled(struct raft_io *io, struct raft_io_send *request,
    const struct raft_message *message, raft_io_send_cb done)
{
	return outbox_send(disk_of(io)->outbox, request, message, done);
}

/* The engine's timer cannot be slowed down, so disable it and use our own. */
static int
start_io(struct raft_io *io, unsigned int ms, raft_io_tick_cb engine_tick,
    raft_io_recv_cb engine_receive)
{
	struct log_disk *disk = disk_of(io);

	disk->engine_tick = engine_tick;
	disk->messages.receive = engine_receive;
	if (disk->loop == NULL)
		return disk->engine.start(io, ms, disk_tick, receive_message);
	disk->outbox = outbox_new(disk->loop, io, disk->engine.send);
	if (disk->outbox == NULL)
		return RAFT_NOMEM;
	disk->messages.send = send_bundled;
	if (!disk_ticker_start(disk, ms))
		return RAFT_NOMEM;
	return disk->engine.start(io, UINT_MAX, NULL, receive_message);
}

static void
close_io(struct raft_io *io, raft_io_close_cb closed)
{
	struct log_disk *disk = disk_of(io);

	disk_ticker_close(disk);
	if (disk->outbox != NULL)
		outbox_close(disk->outbox);
	disk->outbox = NULL;
	disk->messages.send = disk->engine.send;
	disk->engine.close(io, closed);
}

static void
handle_trace(struct log_disk *disk, const char *message)
{
	char text[RAFT_ERRMSG_BUF_SIZE + 64];

	if (strstr(message, "retry failed write") != NULL) {
		snprintf(text, sizeof(text), "cannot write entries: %s",
		    message);
		disk->fail(disk->context, text);
	} else if (strstr(message, "retry creating segment") != NULL) {
		if (!disk->starved)
			disk->notice(disk->context,
			    "no disk space for the replicated log; retrying");
		disk->starved = true;
	} else if (strstr(message, "completed creation of") != NULL) {
		if (disk->starved)
			disk->notice(disk->context, "disk space for the "
			    "replicated log is available again");
		disk->starved = false;
	} else if (strstr(message, "retry snapshot write") != NULL) {
		if (!disk->snapshot_starved)
			disk->notice(disk->context,
			    "cannot write a snapshot of the log; retrying");
		disk->snapshot_starved = true;
	} else if (strstr(message, "non-zero trail") != NULL ||
	    strstr(message, "skip invalid snapshot") != NULL) {
		snprintf(text, sizeof(text), "replicated log: %s", message);
		disk->notice(disk->context, text);
	}
}

static void
trace_emit(struct raft_tracer *tracer, int type, const void *info)
{
	const struct raft_tracer_info *line = info;

	if (type == RAFT_TRACER_DIAGNOSTIC)
		handle_trace(tracer->impl, line->diagnostic.message);
}

void
disk_wrap(struct log_disk *disk, struct raft *raft)
{
	struct raft_io *io = &disk->io;

	disk->engine = *io;
	io->set_term = set_term;
	io->set_vote = set_vote;
	io->append = append;
	io->load = disk_load;
	io->snapshot_put = disk_snapshot_put;
	io->snapshot_get = disk_snapshot_get;
	io->send = send_message;
	io->start = start_io;
	io->close = close_io;
	disk->messages.raft = raft;
	disk->messages.send = disk->engine.send;
	disk->tracer = (struct raft_tracer) {
		.impl = disk,
		.version = 2,
		.emit = trace_emit,
	};
}
