#include "raft/replica.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "raft/engine.h"

/*
 * The header that precedes the payload of each log entry and snapshot.  Fields
 * are little-endian, at the byte offsets below.  There is no checksum, because
 * the engine has a CRC-32 for each batch of entries, and the state machine
 * verifies its snapshots.
 *
 *	entry		0 magic 4 version 8 term 16 time_ms 24 wall_ms
 *	snapshot	0 magic 4 version 8 index 16 time_ms 24 length
 */

#define ENTRY_MAGIC	UINT32_C(0x65727664)	/* "dvre" */
#define SNAPSHOT_MAGIC	UINT32_C(0x73727664)	/* "dvrs" */
#define FRAME_VERSION	1

struct frame_head {
	uint32_t	magic;
	uint32_t	version;
	uint64_t	first;
	uint64_t	second;
	uint64_t	third;
};

_Static_assert(sizeof(struct frame_head) == FRAME_BYTES,
    "struct frame_head must have no padding");

static void
head_write(struct frame_head head, unsigned char *bytes)
{
	head.magic = htole32(head.magic);
	head.version = htole32(FRAME_VERSION);
	head.first = htole64(head.first);
	head.second = htole64(head.second);
	head.third = htole64(head.third);
	memcpy(bytes, &head, sizeof(head));
}

static int
head_read(const void *bytes, size_t length, uint32_t magic,
    struct frame_head *head)
{
	if (length < sizeof(*head))
		return -EBADMSG;
	memcpy(head, bytes, sizeof(*head));
	if (le32toh(head->magic) != magic ||
	    le32toh(head->version) != FRAME_VERSION)
		return -EBADMSG;
	head->first = le64toh(head->first);
	head->second = le64toh(head->second);
	head->third = le64toh(head->third);
	return 0;
}

void
frame_entry_write(const struct consensus_entry *entry,
    unsigned char bytes[FRAME_BYTES])
{
	head_write((struct frame_head) {
		.magic = ENTRY_MAGIC,
		.first = entry->term,
		.second = (uint64_t)entry->time_ms,
		.third = (uint64_t)entry->wall_ms,
	}, bytes);
}

int
frame_entry_read(const void *frame, size_t length,
    struct consensus_entry *entry)
{
	struct frame_head head;
	int error;

	error = head_read(frame, length, ENTRY_MAGIC, &head);
	if (error != 0)
		return error;
	*entry = (struct consensus_entry) {
		.term = head.first,
		.time_ms = (int64_t)head.second,
		.wall_ms = (int64_t)head.third,
		.bytes = (const unsigned char *)frame + FRAME_BYTES,
		.length = length - FRAME_BYTES,
	};
	return 0;
}

void
frame_snapshot_write(const struct frame_snapshot *snapshot,
    unsigned char bytes[FRAME_BYTES])
{
	head_write((struct frame_head) {
		.magic = SNAPSHOT_MAGIC,
		.first = snapshot->index,
		.second = (uint64_t)snapshot->time_ms,
		.third = snapshot->length,
	}, bytes);
}

int
frame_snapshot_read(const void *frame, size_t length,
    struct frame_snapshot *snapshot)
{
	struct frame_head head;
	int error;

	error = head_read(frame, length, SNAPSHOT_MAGIC, &head);
	if (error != 0)
		return error;
	if (head.third != length - FRAME_BYTES)
		return -EBADMSG;
	*snapshot = (struct frame_snapshot) {
		.index = head.first,
		.time_ms = (int64_t)head.second,
		.bytes = (const unsigned char *)frame + FRAME_BYTES,
		.length = length - FRAME_BYTES,
	};
	return 0;
}

/* The state machine's callbacks for the engine. */

static int
report_failure(struct replica *replica, const char *what, uint64_t index,
    int error)
{
	char text[160];

	str_fmt(text, sizeof(text), "%s %" PRIu64 ": %s", what, index,
	    strerror(-error));
	replica->damaged = error == -EUCLEAN || error == -EBADMSG;
	replica->fail(replica->context, text);
	return RAFT_IOERR;
}

static int
apply(struct raft_fsm *fsm, const struct raft_buffer *buffer, void **result)
{
	struct replica *replica = fsm->data;
	struct consensus_machine *machine = &replica->machine;
	struct consensus_result unwanted, *wanted;
	struct consensus_entry entry;
	int error;

	*result = NULL;
	error = frame_entry_read(buffer->base, buffer->len, &entry);
	/* The engine advances last_applied only after this returns. */
	entry.index = engine_applied_index(replica->raft) + 1;
	if (error != 0)
		return report_failure(replica, "cannot read entry", entry.index,
		    error);
	if (entry.time_ms > replica->time_ms)
		replica->time_ms = entry.time_ms;
	entry.time_ms = replica->time_ms;
	/* An entry without a payload only records the time. */
	if (entry.length == 0 ||
	    entry.index <= machine->applied(machine->context))
		return 0;
	wanted = replica->slot(replica->context, entry.index, entry.term);
	if (wanted == NULL)
		wanted = &unwanted;
	wanted->length = 0;
	error = machine->apply(machine->context, &entry, wanted);
	if (error != 0)
		return report_failure(replica, "cannot apply entry",
		    entry.index, error);
	assert(machine->applied(machine->context) == entry.index);
	assert(wanted->length <= CONSENSUS_RESULT_BYTES);
	return 0;
}

int
replica_serialize(struct replica *replica)
{
	struct consensus_machine *machine = &replica->machine;
	struct frame_snapshot *frame = &replica->taken;
	int error = machine->snapshot(machine->context, &frame->bytes,
	    &frame->length);

	frame_snapshot_write(frame, replica->head);
	/* Only one snapshot is taken at a time, so reuse our own buffers. */
	replica->buffers[0].base = replica->head;
	replica->buffers[0].len = sizeof(replica->head);
	replica->buffers[1].base = (void *)(uintptr_t)frame->bytes;
	replica->buffers[1].len = frame->length;
	return error;
}

static int
snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[],
    unsigned int *count)
{
	struct replica *replica = fsm->data;
	struct consensus_machine *machine = &replica->machine;
	char text[128];

	replica->taken = (struct frame_snapshot){ .time_ms = replica->time_ms,
		.index = machine->applied(machine->context) };
	replica->snapshot_error = machine->freeze != NULL ?
	    machine->freeze(machine->context) : replica_serialize(replica);
	if (replica->snapshot_error != 0) {
		str_fmt(text, sizeof(text), "cannot take a snapshot: %s",
		    strerror(-replica->snapshot_error));
		replica->notice(replica->context, text);
		return RAFT_IOERR;
	}
	*buffers = replica->buffers;
	*count = machine->freeze != NULL || replica->taken.length > 0 ? 2 : 1;
	replica->snapshot_index = engine_applied_index(replica->raft);
	return 0;
}

static int
snapshot_finalize(struct raft_fsm *fsm, struct raft_buffer *buffers[],
    unsigned int *count)
{
	struct replica *replica = fsm->data;

	replica->machine.release(replica->machine.context,
	    replica->taken.bytes);
	/* The engine retries until it succeeds, so the snapshot is on disk. */
	replica->snapshot_applied = replica->taken.index;
	*buffers = NULL;
	*count = 0;
	return 0;
}

void
replica_stage(struct replica *replica, const struct raft_buffer *buffer)
{
	struct consensus_machine *machine = &replica->machine;
	struct frame_snapshot frame;

	if (machine->stage != NULL &&
	    frame_snapshot_read(buffer->base, buffer->len, &frame) == 0 &&
	    frame.index > machine->applied(machine->context))
		machine->stage(machine->context, frame.bytes, frame.length);
}

static int
restore(struct raft_fsm *fsm, struct raft_buffer *buffer)
{
	struct replica *replica = fsm->data;
	struct consensus_machine *machine = &replica->machine;
	struct frame_snapshot frame;
	int error;

	error = frame_snapshot_read(buffer->base, buffer->len, &frame);
	if (error != 0)
		return report_failure(replica,
		    "cannot read the snapshot after entry",
		    engine_applied_index(replica->raft), error);
	if (frame.index > machine->applied(machine->context))
		error = machine->restore(machine->context, frame.bytes,
		    frame.length, frame.index);
	if (error != 0)
		return report_failure(replica,
		    "cannot restore the snapshot at entry", frame.index, error);
	assert(machine->applied(machine->context) >= frame.index);
	replica->snapshot_index = replica->snapshot_applied = frame.index;
	if (frame.time_ms > replica->time_ms)
		replica->time_ms = frame.time_ms;
	/* On success, the engine passes ownership of the buffer to us. */
	raft_free(buffer->base);
	return 0;
}

void
replica_init(struct replica *replica)
{
	replica->fsm = (struct raft_fsm) {
		.version = 2,
		.data = replica,
		.apply = apply,
		.snapshot = snapshot,
		.restore = restore,
		.snapshot_finalize = snapshot_finalize,
	};
	replica->time_ms = 0;
	replica->snapshot_index = replica->snapshot_applied = 0;
}
