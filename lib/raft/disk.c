#include "raft/disk.h"

#include <inttypes.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "raft/engine.h"
#include "raft/log_directory.h"

struct append {
	struct raft_io_append	 inner;
	struct raft_io_append	*outer;
	struct log_disk		*disk;
	int64_t			 started_ns;
	struct append		*next;		/* in disk->held */
	int			 status;
};

_Static_assert(offsetof(struct log_disk, io) == 0,
    "io must be the first member of struct log_disk");

static inline struct log_disk *
disk_of(struct raft_io *io)
{
	return (struct log_disk *)io;
}

static int
fail_on_error(struct log_disk *disk, int error, const char *what)
{
	char text[RAFT_ERRMSG_BUF_SIZE + 64];

	if (error == 0)
		return 0;
	str_fmt(text, sizeof(text), "cannot write %s: %s", what,
	    disk->io.errmsg[0] != '\0' ? disk->io.errmsg :
	    raft_strerror(error));
	disk->fail(disk->context, text);
	return error;
}

/* The engine's tick timer, which is fast under load and slow when idle. */

/* Number of fast ticks after activity; one sends the new commit index. */
#define QUICK_TICKS	5

static void	disk_tick(struct raft_io *io);

static void
ticker_fired(uv_timer_t *ticker)
{
	disk_tick(ticker->data);
}

static void
tick_every(struct log_disk *disk, uint64_t ms)
{
	if (disk->ticker != NULL && (uv_timer_get_repeat(disk->ticker) != ms ||
	    uv_timer_get_due_in(disk->ticker) > ms))
		uv_timer_start(disk->ticker, ticker_fired, ms, ms);
}

/* Run the owner's tick callback and then the engine's. */
static void
disk_tick(struct raft_io *io)
{
	struct log_disk *disk = disk_of(io);
	struct raft *raft = disk->messages.raft;
	unsigned int heartbeat_ms = engine_heartbeat_ms(raft);
	uint32_t rest_ms = disk->tick(disk->context);

	if (rest_ms <= disk->tick_ms)
		disk_wake(disk);
	else if (disk->quick > 0)
		disk->quick--;
	else
		tick_every(disk, rest_ms);
	if (disk->beats)
		raft_set_heartbeat_timeout(raft, 0);
	disk->beats = false;
	disk->engine_tick(io);
	raft_set_heartbeat_timeout(raft, heartbeat_ms);
}

void
disk_beat(struct log_disk *disk)
{
	disk->beats = true;
	disk_put_off(disk, 0);
}

void
disk_wake(struct log_disk *disk)
{
	disk->quick = QUICK_TICKS;
	tick_every(disk, disk->tick_ms);
}

void
disk_put_off(struct log_disk *disk, uint32_t ms)
{
	if (disk->ticker != NULL)
		uv_timer_start(disk->ticker, ticker_fired, ms, disk->tick_ms);
}

static void
free_ticker(uv_handle_t *ticker)
{
	free(ticker);
}

/* Write snapshots to disk, and read them back for sending to other servers. */

static void
disk_free_snapshot(struct raft_snapshot *snapshot)
{
	unsigned int i;

	raft_configuration_close(&snapshot->configuration);
	for (i = 0; i < snapshot->n_bufs; i++)
		raft_free(snapshot->bufs[i].base);
	raft_free(snapshot->bufs);
	raft_free(snapshot);
}

/* Copy into an initialized configuration.  Returns 0 or a RAFT_ error. */
static int
disk_copy_configuration(const struct raft_configuration *from,
    struct raft_configuration *to)
{
	unsigned int i;
	int error = 0;

	for (i = 0; i < from->n && error == 0; i++)
		error = raft_configuration_add(to, from->servers[i].id,
		    from->servers[i].address, from->servers[i].role);
	return error;
}

struct put {
	struct raft_io_snapshot_put	 inner;
	struct raft_io_snapshot_put	*outer;
	struct raft_snapshot		 snapshot;
	/* Corrected server configuration, or empty. */
	struct raft_configuration	 all;
	struct log_disk			*disk;
	uv_work_t			 work;
	/* The number of entries to keep; 0 for a snapshot from the leader. */
	unsigned int			 trailing;
	int				 error;
	bool				 written;
};

static void
end_put(struct put *put, int status)
{
	struct raft_io_snapshot_put *outer = put->outer;

	raft_configuration_close(&put->all);
	free(put);
	outer->cb(outer, status);
}

/*
 * The slow work before the engine writes a snapshot.  The marker is optional:
 * without it, a crash loses only a log that the leader can resend.
 */
static void
prepare_put(uv_work_t *work)
{
	struct put *put = work->data;

	if (put->trailing == 0)
		(void)log_directory_begin_taking(put->disk->directory);
	else if (put->disk->replica->machine.freeze != NULL &&
	    replica_serialize(put->disk->replica) != 0)
		put->error = RAFT_IOERR;
}

/* The slow work after the engine has written the leader's snapshot. */
static void
stage_put(uv_work_t *work)
{
	struct put *put = work->data;

	log_directory_end_taking(put->disk->directory);
	replica_stage(put->disk->replica, &put->snapshot.bufs[0]);
}

static void	put_done(struct raft_io_snapshot_put *inner, int status);

static void
on_put_work(uv_work_t *work, int status)
{
	struct put *put = work->data;
	struct log_disk *disk = put->disk;

	disk->working = disk->messages.silent = false;
	if (engine_is_closing(disk->messages.raft)) {
		end_put(put, RAFT_CANCELED);
		disk->engine.close(&disk->io, disk->closed);
	} else if (put->written) {
		end_put(put, status);
	} else {
		/* At this point, the engine cannot handle an error. */
		(void)fail_on_error(disk, put->error != 0 ? put->error :
		    disk->engine.snapshot_put(&disk->io, put->trailing,
		    &put->inner, &put->snapshot, put_done), "a snapshot");
	}
}

static void
queue_put_work(struct put *put, uv_work_cb run)
{
	put->work.data = put;
	put->disk->working = true;
	put->disk->messages.silent = put->written;
	if (put->disk->loop != NULL) {
		(void)uv_queue_work(put->disk->loop, &put->work, run,
		    on_put_work);
		return;
	}
	run(&put->work);
	on_put_work(&put->work, 0);
}

static void
put_done(struct raft_io_snapshot_put *inner, int status)
{
	struct put *put = inner->data;

	put->written = status == 0;
	if (put->written && put->trailing == 0 &&
	    !engine_is_closing(put->disk->messages.raft))
		queue_put_work(put, stage_put);
	else
		end_put(put, status);
}

/*
 * The engine takes a snapshot before it has committed the configuration
 * changes that the snapshot covers.  A server that started from it would have
 * an outdated configuration, and might become a sole leader.
 */
static int
correct_servers(const struct raft *raft, struct put *put)
{
	struct raft_snapshot *snapshot = &put->snapshot;
	raft_index index = engine_change_index(raft);
	int error;

	if (index == 0 || index > snapshot->index)
		return 0;
	error = disk_copy_configuration(engine_servers(raft), &put->all);
	snapshot->configuration = put->all;
	snapshot->configuration_index = index;
	return error;
}

static int
disk_snapshot_put(struct raft_io *io, unsigned int trailing,
    struct raft_io_snapshot_put *outer,
    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done)
{
	struct log_disk *disk = disk_of(io);
	struct put *put = calloc(1, sizeof(*put));

	if (put == NULL)
		return RAFT_NOMEM;
	disk->snapshot_starved = false;
	*put = (struct put){ .inner.data = put, .outer = outer, .disk = disk,
		.snapshot = *snapshot, .trailing = trailing };
	outer->cb = done;
	if (trailing > 0)
		put->error = correct_servers(disk->messages.raft, put);
	queue_put_work(put, prepare_put);
	return 0;
}

struct snapshot_fetch {
	struct raft_io_snapshot_get	 inner;
	struct raft_io_snapshot_get	*outer;
	struct log_disk			*disk;
};

/*
 * If the read failed, the engine would free an invalid pointer, and while
 * closing it would still try to send.  In both cases we skip its callback and
 * free its message ourselves.
 */
static void
on_snapshot_read(struct raft_io_snapshot_get *inner,
    struct raft_snapshot *snapshot, int status)
{
	struct snapshot_fetch *fetch = inner->data;
	struct raft_io_snapshot_get *outer = fetch->outer;
	struct log_disk *disk = fetch->disk;

	free(fetch);
	if (status == 0 && !engine_is_closing(disk->messages.raft)) {
		disk->messages.snapshot_index = snapshot->index;
		disk->messages.snapshot_term = snapshot->term;
		outer->cb(outer, snapshot, status);
		return;
	}
	if (status == 0)
		disk_free_snapshot(snapshot);
	else
		raft_free(snapshot);
	raft_free(outer->data);
}

static int
disk_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *outer,
    raft_io_snapshot_get_cb done)
{
	struct log_disk *disk = disk_of(io);
	struct snapshot_fetch *fetch = malloc(sizeof(*fetch));
	int error;

	if (fetch == NULL)
		return RAFT_NOMEM;
	fetch->inner.data = fetch;
	fetch->outer = outer;
	fetch->disk = disk;
	outer->cb = done;
	error = disk->engine.snapshot_get(io, &fetch->inner, on_snapshot_read);
	if (error != 0)
		free(fetch);
	return error;
}

void
disk_release_loaded(struct raft_snapshot *snapshot, struct raft_entry *entries,
    size_t count)
{
	/* Entries of one batch share an allocation. */
	void *batch = NULL;
	size_t i;

	for (i = 0; i < count; i++) {
		if (entries[i].batch == batch)
			continue;
		batch = entries[i].batch;
		raft_free(batch);
	}
	raft_free(entries);
	if (snapshot != NULL)
		disk_free_snapshot(snapshot);
}

int
disk_last_configuration(const struct raft_snapshot *snapshot,
    const struct raft_entry *entries, size_t count,
    struct raft_configuration *all)
{
	raft_configuration_init(all);
	while (count-- > 0)
		if (entries[count].type == RAFT_CHANGE)
			return raft_configuration_decode(
			    &entries[count].buf, all);
	return snapshot == NULL ? 0 : disk_copy_configuration(
	    &snapshot->configuration, all);
}

static bool
is_only_voter(const struct raft_configuration *all, raft_id id)
{
	size_t i, voters = 0;
	bool votes = false;

	for (i = 0; i < all->n; i++) {
		if (all->servers[i].role != RAFT_VOTER)
			continue;
		voters++;
		votes = votes || all->servers[i].id == id;
	}
	return votes && voters == 1;
}

/*
 * A sole voter becomes leader at startup, and C-Raft 0.22.1 then reuses its
 * previous term.  If it lost entries that it had sent to standbys, it would
 * write different ones with the same index and term, and the standbys would
 * keep the old ones.  Start a new term to prevent that.
 */
static int
begin_term(struct raft_io *io, const struct raft_snapshot *snapshot,
    const struct raft_entry *entries, size_t count, raft_term *term,
    raft_id *voted_for)
{
	struct raft_configuration all;
	int error = disk_last_configuration(snapshot, entries, count, &all);

	if (error == 0 && all.n > 1 &&
	    is_only_voter(&all, engine_id(disk_of(io)->messages.raft))) {
		error = io->set_term(io, *term + 1);
		*term += 1;
		*voted_for = 0;
	}
	raft_configuration_close(&all);
	return error;
}

/*
 * Fail if the log ends before the applied index. Every applied entry was once
 * on this disk, so such a log has lost entries.
 */
static int
check_applied_index(struct log_disk *disk)
{
	uint64_t applied = disk->applied(disk->context);

	if (applied <= disk->loaded_index)
		return 0;
	disk->behind = true;
	str_fmt(disk->io.errmsg, sizeof(disk->io.errmsg),
	    "the log ends at entry %" PRIu64 ", but entry %" PRIu64
	    " was applied: entries have been lost", disk->loaded_index,
	    applied);
	return RAFT_CORRUPT;
}

static int
disk_load(struct raft_io *io, raft_term *term, raft_id *voted_for,
    struct raft_snapshot **snapshot, raft_index *start_index,
    struct raft_entry *entries[], size_t *count)
{
	struct log_disk *disk = disk_of(io);
	int error;

	error = disk->engine.load(io, term, voted_for, snapshot, start_index,
	    entries, count);
	if (error != 0 &&
	    (engine_reports(io->errmsg, ENGINE_LOG_BEHIND_SNAPSHOT) ||
	    engine_reports(io->errmsg, ENGINE_LOG_PAST_SNAPSHOT)) &&
	    log_directory_finish_taking(disk->directory))
		error = disk->engine.load(io, term, voted_for, snapshot,
		    start_index, entries, count);
	/* A truncated file is corruption, not a transient I/O error. */
	if (error == RAFT_IOERR &&
	    engine_reports(io->errmsg, ENGINE_FILE_TRUNCATED))
		return RAFT_CORRUPT;
	if (error != 0)
		return error;
	log_directory_end_taking(disk->directory);
	disk->loaded_index = *start_index + *count - 1;
	error = check_applied_index(disk);
	if (error == 0)
		error = begin_term(io, *snapshot, *entries, *count, term,
		    voted_for);
	if (error == 0)
		return 0;
	disk_release_loaded(*snapshot, *entries, *count);
	*snapshot = NULL;
	*entries = NULL;
	*count = 0;
	return error;
}

/* Wrap the engine's remaining I/O functions. */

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

/*
 * Report finished writes to the engine.  A leader could then commit them, so it
 * holds them back during a pause.
 */
static void
report_appends(struct log_disk *disk)
{
	struct append *append;

	while ((append = disk->held) != NULL && (!disk->messages.paused ||
	    !engine_is_leader(disk->messages.raft))) {
		disk->held = append->next;
		append->outer->cb(append->outer, append->status);
		free(append);
	}
	if (!engine_is_closing(disk->messages.raft))
		messages_stored(&disk->messages);
}

void
disk_pause(struct log_disk *disk, bool paused)
{
	disk->messages.paused = paused;
	if (!paused)
		report_appends(disk);
}

static void
append_done(struct raft_io_append *inner, int status)
{
	struct append *append = inner->data, **last = &append->disk->held;

	if (status == 0)
		record_latency(append->disk,
		    (clock_ns(CLOCK_MONOTONIC) - append->started_ns) / 1000);
	append->status = status;
	while (*last != NULL)
		last = &(*last)->next;
	*last = append;
	report_appends(append->disk);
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
	*measured = (struct append){ .inner.data = measured, .outer = outer,
		.disk = disk, .started_ns = clock_ns(CLOCK_MONOTONIC) };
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
	if (disk->outbox == NULL ||
	    (disk->ticker = calloc(1, sizeof(*disk->ticker))) == NULL)
		return RAFT_NOMEM;
	disk->messages.send = send_bundled;
	uv_timer_init(disk->loop, disk->ticker);
	disk->ticker->data = io;
	disk->tick_ms = ms;
	disk_wake(disk);
	return disk->engine.start(io, UINT_MAX, NULL, receive_message);
}

static void
close_io(struct raft_io *io, raft_io_close_cb closed)
{
	struct log_disk *disk = disk_of(io);

	if (disk->ticker != NULL)
		uv_close((uv_handle_t *)disk->ticker, free_ticker);
	disk->ticker = NULL;
	if (disk->outbox != NULL)
		outbox_close(disk->outbox);
	disk->outbox = NULL;
	disk->messages.send = disk->engine.send;
	disk_pause(disk, false);
	disk->closed = closed;
	if (!disk->working)
		disk->engine.close(io, closed);
}

static void
handle_trace(struct log_disk *disk, const char *message)
{
	char text[RAFT_ERRMSG_BUF_SIZE + 64];

	if (engine_reports(message, ENGINE_WRITE_FAILED)) {
		str_fmt(text, sizeof(text), "cannot write entries: %s",
		    message);
		disk->fail(disk->context, text);
	} else if (engine_reports(message, ENGINE_SEGMENT_FAILED)) {
		if (!disk->starved)
			disk->notice(disk->context,
			    "no disk space for the replicated log; retrying");
		disk->starved = true;
	} else if (engine_reports(message, ENGINE_SEGMENT_CREATED)) {
		if (disk->starved)
			disk->notice(disk->context, "disk space for the "
			    "replicated log is available again");
		disk->starved = false;
	} else if (engine_reports(message, ENGINE_SNAPSHOT_FAILED)) {
		if (!disk->snapshot_starved)
			disk->notice(disk->context,
			    "cannot write a snapshot of the log; retrying");
		disk->snapshot_starved = true;
	} else if (engine_reports(message, ENGINE_SEGMENT_TORN) ||
	    engine_reports(message, ENGINE_SNAPSHOT_SKIPPED)) {
		str_fmt(text, sizeof(text), "replicated log: %s", message);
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
