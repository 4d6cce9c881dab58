/* Simulated processes of the Raft engine, and their disks. */
#include "tests/sim/host.h"

#include <sys/queue.h>

#include <stdlib.h>
#include <string.h>

#include "tests/sim/copy.h"
#include "tests/sim/link.h"
#include "tests/sim/world.h"

#define ROOM_KIB	4096

enum work_kind { WORK_APPEND, WORK_TRUNCATE, WORK_PUT, WORK_GET };

/* A queued disk operation. */
struct work {
	enum work_kind			 kind;
	raft_index			 index;		/* where to truncate */
	const struct raft_entry		*entries;
	/* Entries, or trailing entries. */
	unsigned int			 count;
	const struct raft_snapshot	*snapshot;
	void				*request; /* the engine's request */
	TAILQ_ENTRY(work)		 next;
};

struct host {
	int			 number;
	/* The disk. */
	raft_term		 term;
	raft_id			 vote;
	raft_index		 start;		/* index of the first entry */
	struct raft_entry	*entries;
	unsigned int		 count;
	unsigned int		 room;
	struct raft_snapshot	*snapshot;
	/* The process. */
	struct raft_io		*io;		/* NULL if not running */
	uint64_t		 life;
	raft_id			 id;
	char			 address[16];
	raft_io_tick_cb		 tick;
	raft_io_recv_cb		 receive;
	unsigned int		 tick_ms;
	TAILQ_HEAD(, work)	 works;
	int64_t			 idle_ms;	/* when the disk becomes idle */
	uint32_t		 operations;	/* until the crash; 0: none */
	bool			 doomed;
	void			(*dies)(int number);
	uint32_t		 disk_ms;
	bool			 full;
};

struct alarm {
	struct host	*host;
	uint64_t	 life;
};

static struct host hosts[HOSTS];

static struct host *
host_of(struct raft_io *io)
{
	return *(struct host **)io->impl;
}

/* Count one operation.  Returns false if the process has died. */
static bool
operate(struct host *host)
{
	if (host->doomed)
		return false;
	if (host->operations == 0 || --host->operations > 0)
		return true;
	host->doomed = true;
	host->dies(host->number);
	return false;
}

/* Remove the entries from index on. */
static void
drop_from(struct host *host, raft_index index)
{
	while (host->count > 0 && host->start + host->count > index)
		raft_free(host->entries[--host->count].buf.base);
}

static void
drop_before(struct host *host, raft_index index)
{
	unsigned int gone = 0;

	while (gone < host->count && host->start + gone < index)
		raft_free(host->entries[gone++].buf.base);
	host->count -= gone;
	host->start += gone;
	memmove(host->entries, host->entries + gone,
	    host->count * sizeof(*host->entries));
}

static void
keep_entries(struct host *host, const struct raft_entry *entries,
    unsigned int count)
{
	unsigned int i;

	if (host->count + count > host->room) {
		host->room = 2 * (host->count + count);
		host->entries = realloc(host->entries,
		    host->room * sizeof(*host->entries));
	}
	for (i = 0; i < count; i++) {
		host->entries[host->count] = entries[i];
		host->entries[host->count++].buf.base = copy_bytes(
		    entries[i].buf.base, entries[i].buf.len);
	}
}

static void
keep_snapshot(struct host *host, const struct work *work)
{
	const struct raft_snapshot *snapshot = work->snapshot;

	free_snapshot(host->snapshot);
	host->snapshot = copy_snapshot(snapshot);
	if (work->count == 0) {
		drop_from(host, 0);	/* installed from the leader */
		host->start = snapshot->index + 1;
	} else if (snapshot->index > work->count) {
		drop_before(host, snapshot->index - work->count + 1);
	}
}

/* Apply an operation to the disk. */
static void
carry_out(struct host *host, const struct work *work)
{
	switch (work->kind) {
	case WORK_APPEND:
		keep_entries(host, work->entries, work->count);
		break;
	case WORK_TRUNCATE:
		drop_from(host, work->index);
		break;
	case WORK_PUT:
		keep_snapshot(host, work);
		break;
	default:
		break;
	}
}

static void
answer(struct host *host, const struct work *work, int status)
{
	struct raft_io_append *append = work->request;
	struct raft_io_snapshot_put *put = work->request;
	struct raft_io_snapshot_get *get = work->request;

	if (work->kind == WORK_APPEND)
		append->cb(append, status);
	else if (work->kind == WORK_PUT)
		put->cb(put, status);
	else if (work->kind == WORK_GET)
		get->cb(get, status == 0 ? copy_snapshot(host->snapshot) :
		    NULL, status);
}

static struct alarm *
make_alarm(struct host *host)
{
	struct alarm *alarm = malloc(sizeof(*alarm));

	if (alarm == NULL)
		abort();
	*alarm = (struct alarm) { host, host->life };
	return alarm;
}

static void
work_is_due(void *context)
{
	struct alarm *alarm = context;
	struct host *host = alarm->host;
	struct work *work;
	bool last;

	if (alarm->life != host->life || host->doomed)
		return;
	if (host->full) {
		world_after(50, work_is_due, make_alarm(host));
		return;
	}
	do {
		work = TAILQ_FIRST(&host->works);
		TAILQ_REMOVE(&host->works, work, next);
		last = work->kind != WORK_TRUNCATE;
		carry_out(host, work);
		answer(host, work, 0);
		free(work);
	} while (!last);
}

static int
queue(struct host *host, const struct work *wanted)
{
	struct work *work = copy_bytes(wanted, sizeof(*wanted));

	TAILQ_INSERT_TAIL(&host->works, work, next);
	if (!operate(host) || work->kind == WORK_TRUNCATE)
		return 0;
	if (host->idle_ms < world_ms())
		host->idle_ms = world_ms();
	host->idle_ms += world_below(host->disk_ms + 1);
	world_after(host->idle_ms - world_ms(), work_is_due,
	    make_alarm(host));
	return 0;
}

static int
io_append(struct raft_io *io, struct raft_io_append *request,
    const struct raft_entry entries[], unsigned int count,
    raft_io_append_cb done)
{
	request->cb = done;
	return queue(host_of(io), &(struct work) { .kind = WORK_APPEND,
		.entries = entries, .count = count, .request = request });
}

static int
io_truncate(struct raft_io *io, raft_index index)
{
	return queue(host_of(io), &(struct work) { .kind = WORK_TRUNCATE,
		.index = index });
}

static int
io_snapshot_put(struct raft_io *io, unsigned int trailing,
    struct raft_io_snapshot_put *request,
    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done)
{
	request->cb = done;
	return queue(host_of(io), &(struct work) { .kind = WORK_PUT,
		.count = trailing, .snapshot = snapshot,
		.request = request });
}

static int
io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
    raft_io_snapshot_get_cb done)
{
	request->cb = done;
	return queue(host_of(io), &(struct work) { .kind = WORK_GET,
		.request = request });
}

static int
io_set_term(struct raft_io *io, raft_term term)
{
	struct host *host = host_of(io);

	if (operate(host)) {
		host->term = term;
		host->vote = 0;
	}
	return 0;
}

static int
io_set_vote(struct raft_io *io, raft_id id)
{
	struct host *host = host_of(io);

	if (operate(host))
		host->vote = id;
	return 0;
}

static bool
arrive(int from, int to, struct raft_message *message)
{
	struct host *host = &hosts[to];

	if (host->io == NULL || host->doomed || host->receive == NULL)
		return false;
	message->server_address = hosts[from].address;
	host->receive(host->io, message);
	return true;
}

static int
io_send(struct raft_io *io, struct raft_io_send *request,
    const struct raft_message *message, raft_io_send_cb done)
{
	struct host *host = host_of(io);
	struct raft_message sent = *message;
	bool leaves = false;
	int i;

	sent.server_id = host->id;
	for (i = 0; i < HOSTS && !leaves && operate(host); i++)
		leaves = hosts[i].io != NULL &&
		    hosts[i].id == message->server_id &&
		    link_send(host->number, i, &sent, arrive);
	done(request, leaves ? 0 : RAFT_NOCONNECTION);
	return 0;
}

static int
io_init(struct raft_io *io, raft_id id, const char *address)
{
	struct host *host = host_of(io);

	host->id = id;
	strncpy(host->address, address, sizeof(host->address) - 1);
	return 0;
}

static void
tick_is_due(void *context)
{
	struct alarm *alarm = context;
	struct host *host = alarm->host;

	if (alarm->life != host->life || host->doomed)
		return;
	world_after(host->tick_ms, tick_is_due, make_alarm(host));
	host->tick(host->io);
}

static int
io_start(struct raft_io *io, unsigned int ms, raft_io_tick_cb tick,
    raft_io_recv_cb receive)
{
	struct host *host = host_of(io);

	host->tick = tick;
	host->receive = receive;
	host->tick_ms = ms;
	world_after(1 + world_below(ms), tick_is_due, make_alarm(host));
	return 0;
}

static int
io_load(struct raft_io *io, raft_term *term, raft_id *vote,
    struct raft_snapshot **snapshot, raft_index *start,
    struct raft_entry *entries[], size_t *count)
{
	struct host *host = host_of(io);

	*term = host->term;
	*vote = host->vote;
	*snapshot = host->snapshot != NULL ? copy_snapshot(host->snapshot) :
	    NULL;
	*start = host->start;
	*entries = copy_entries(host->entries, host->count);
	*count = host->count;
	return 0;
}

static int
io_bootstrap(struct raft_io *io, const struct raft_configuration *all)
{
	struct host *host = host_of(io);
	struct raft_entry entry = { .term = 1, .type = RAFT_CHANGE };

	if (raft_configuration_encode(all, &entry.buf) != 0)
		abort();
	host->term = 1;
	keep_entries(host, &entry, 1);
	raft_free(entry.buf.base);
	return 0;
}

/* The process has exited.  Complete a random prefix of its pending writes. */
static void
io_close(struct raft_io *io, raft_io_close_cb done)
{
	struct host *host = host_of(io);
	struct work *work;
	bool reached = true;

	host->io = NULL;
	host->receive = NULL;
	host->life++;
	while ((work = TAILQ_FIRST(&host->works)) != NULL) {
		TAILQ_REMOVE(&host->works, work, next);
		reached = reached && world_below(3) > 0;
		if (reached)
			carry_out(host, work);
		answer(host, work, RAFT_CANCELED);
		free(work);
	}
	done(io);
}

static raft_time
io_time(struct raft_io *io)
{
	(void)io;
	return (raft_time)world_ms();
}

static int
io_random(struct raft_io *io, int low, int high)
{
	(void)io;
	return low + (int)world_below((uint32_t)(high - low));
}

void
host_make_io(int number, struct raft_io *io)
{
	struct host *host = &hosts[number];

	*io = (struct raft_io) {
		.version = 2, .capacity = host->full ? 0 : ROOM_KIB,
		.impl = copy_bytes(&host, sizeof(host)),
		.init = io_init, .close = io_close, .load = io_load,
		.start = io_start, .bootstrap = io_bootstrap,
		.set_term = io_set_term, .set_vote = io_set_vote,
		.send = io_send, .append = io_append,
		.truncate = io_truncate, .snapshot_put = io_snapshot_put,
		.snapshot_get = io_snapshot_get, .time = io_time,
		.random = io_random,
	};
	host->io = io;
	host->operations = 0;
	host->doomed = false;
	host->idle_ms = 0;
}

void
host_doom(int number, uint32_t operations, void (*dies)(int number))
{
	hosts[number].operations = operations;
	hosts[number].dies = dies;
}

void
host_wipe(int number)
{
	struct host *host = &hosts[number];

	drop_from(host, 0);
	free_snapshot(host->snapshot);
	host->snapshot = NULL;
	host->start = 1;
	host->term = host->vote = 0;
}

void
host_fill(int number, bool full)
{
	hosts[number].full = full;
	if (hosts[number].io != NULL)
		hosts[number].io->capacity = full ? 0 : ROOM_KIB;
}

void
host_slow(int number, uint32_t disk_ms)
{
	hosts[number].disk_ms = disk_ms;
}

void
host_begin(void)
{
	int i;

	memset(hosts, 0, sizeof(hosts));
	links_begin();
	for (i = 0; i < HOSTS; i++) {
		hosts[i].number = i;
		hosts[i].start = 1;
		TAILQ_INIT(&hosts[i].works);
	}
}

void
host_end(void)
{
	int i;

	for (i = 0; i < HOSTS; i++) {
		host_wipe(i);
		free(hosts[i].entries);
		hosts[i].entries = NULL;
	}
}
