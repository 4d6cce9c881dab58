/*
 * Fuzz the filter of Raft messages.  C-Raft decodes the bytes itself, so the
 * input describes decoded messages, and changes of a bare engine's state.  Each
 * step is a letter followed by its arguments, of one byte each:
 *
 *	a	entries: term, previous index, commit index, count, and the
 *		type, term and length of each entry
 *	r	their result: server, term, rejected index, last index
 *	v	a vote request: server, term
 *	i	a snapshot: term
 *	s	the disk has stored more entries: count
 *	e	the engine's state: role, term, commit index, flags
 *
 * The number 255 stands for UINT64_MAX.
 */
#include "lib/util.h"
#include "raft/engine.h"
#include "raft/messages.h"
#include "tests/fuzz/support.h"

#define ENTRIES_MAX	8

static struct raft_server servers[] = {
	{ .id = 1, .address = (char[]){ "n1" }, .role = RAFT_VOTER },
	{ .id = 2, .address = (char[]){ "n2" }, .role = RAFT_VOTER },
	{ .id = 3, .address = (char[]){ "n3" }, .role = RAFT_STANDBY },
};
static struct raft engine;
static struct messages filter;
static raft_time now_ms;
/* The entries that were given to the filter, and how many it has passed on. */
static struct raft_append_entries given;
static struct raft_entry given_entries[ENTRIES_MAX];
static unsigned int passed;

static uint64_t
read_number(struct fuzz_input *input)
{
	uint8_t byte = fuzz_byte(input);

	return byte == UINT8_MAX ? UINT64_MAX : byte;
}

static raft_time
get_time(struct raft_io *io)
{
	(void)io;
	return now_ms;
}

/* The pieces of a batch must add up to the batch. */
static void
check_entries(const struct raft_append_entries *append)
{
	REQUIRE(append->term == given.term);
	REQUIRE(append->prev_log_index == given.prev_log_index + passed);
	REQUIRE(append->prev_log_term == (passed == 0 ? given.prev_log_term :
	    given_entries[passed - 1].term));
	REQUIRE(append->leader_commit <= MIN(given.leader_commit,
	    MIN(engine.last_stored, append->prev_log_index)));
	REQUIRE(passed + append->n_entries <= given.n_entries);
	for (unsigned int i = 0; i < append->n_entries; i++, passed++) {
		const struct raft_entry *entry = &append->entries[i];

		REQUIRE(i == 0 || entry->type != RAFT_CHANGE);
		REQUIRE(entry->type == given_entries[passed].type &&
		    entry->term == given_entries[passed].term &&
		    entry->buf.len == given_entries[passed].buf.len &&
		    entry->batch == append->entries[0].batch);
		for (size_t at = 0; at < entry->buf.len; at++)
			REQUIRE(((uint8_t *)entry->buf.base)[at] == passed);
	}
}

/* Like the engine, release the content of a message. */
static void
receive_message(struct raft_io *io, struct raft_message *message)
{
	const struct raft_append_entries_result *result =
	    &message->append_entries_result;

	(void)io;
	if (message->type == RAFT_APPEND_ENTRIES) {
		check_entries(&message->append_entries);
		if (message->append_entries.n_entries > 0)
			raft_free(message->append_entries.entries[0].batch);
		raft_free(message->append_entries.entries);
	} else if (message->type == RAFT_APPEND_ENTRIES_RESULT) {
		/* A leader must not commit what it has not stored. */
		if (engine_is_leader(&engine) && result->rejected == 0 &&
		    result->term == engine.current_term)
			REQUIRE(result->last_log_index <= (filter.paused ?
			    engine.commit_index : engine.last_stored));
	} else if (message->type == RAFT_REQUEST_VOTE) {
		REQUIRE(servers[0].role == RAFT_VOTER);
	} else {
		REQUIRE(!engine.snapshot.installing);
		raft_configuration_close(&message->install_snapshot.conf);
		raft_free(message->install_snapshot.data.base);
	}
}

static void
give_entries(struct fuzz_input *input)
{
	struct raft_message message = { .type = RAFT_APPEND_ENTRIES };
	uint8_t *batch = NULL;

	given = (struct raft_append_entries){ .term = read_number(input) };
	given.prev_log_term = given.term;
	given.prev_log_index = read_number(input);
	given.leader_commit = read_number(input);
	given.n_entries = fuzz_byte(input) % (ENTRIES_MAX + 1);
	if (given.n_entries > 0) {
		given.entries = raft_calloc(given.n_entries,
		    sizeof(*given.entries));
		batch = raft_malloc((size_t)given.n_entries * UINT8_MAX);
		REQUIRE(given.entries != NULL && batch != NULL);
	}
	for (unsigned int i = 0; i < given.n_entries; i++) {
		struct raft_entry *entry = &given_entries[i];

		entry->type = fuzz_byte(input);
		entry->term = read_number(input);
		entry->buf.len = fuzz_byte(input);
		entry->buf.base = memset(batch + (size_t)i * UINT8_MAX, (int)i,
		    entry->buf.len);
		entry->batch = batch;
		given.entries[i] = *entry;
	}
	message.append_entries = given;
	passed = 0;
	messages_receive(&filter, &message);
	REQUIRE(passed == given.n_entries);
}

static void
give_result(struct fuzz_input *input)
{
	struct raft_message message = { .type = RAFT_APPEND_ENTRIES_RESULT,
		.server_id = read_number(input) };

	message.append_entries_result.term = read_number(input);
	message.append_entries_result.rejected = read_number(input);
	message.append_entries_result.last_log_index = read_number(input);
	messages_receive(&filter, &message);
}

static void
give_vote_request(struct fuzz_input *input)
{
	struct raft_message message = { .type = RAFT_REQUEST_VOTE,
		.server_id = read_number(input) };
	int role = servers[0].role;

	message.request_vote.term = read_number(input);
	messages_receive(&filter, &message);
	REQUIRE(servers[0].role == role);
}

static void
give_snapshot(struct fuzz_input *input)
{
	struct raft_message message = { .type = RAFT_INSTALL_SNAPSHOT };
	struct raft_install_snapshot *install = &message.install_snapshot;

	install->term = read_number(input);
	install->data = (struct raft_buffer){ raft_malloc(1), 1 };
	raft_configuration_init(&install->conf);
	REQUIRE(raft_configuration_add(&install->conf, 1, "n1", RAFT_VOTER) ==
	    0);
	messages_receive(&filter, &message);
}

static void
change_engine(struct fuzz_input *input)
{
	static const enum raft_state states[] = { RAFT_FOLLOWER, RAFT_CANDIDATE,
		RAFT_LEADER };
	uint64_t commit;
	uint8_t flags;

	engine.state = states[fuzz_byte(input) % ARRAY_SIZE(states)];
	engine.current_term = read_number(input);
	commit = read_number(input);
	engine.commit_index = MIN(commit, engine.last_stored);
	flags = fuzz_byte(input);
	filter.paused = (flags & 1) != 0;
	engine.snapshot.installing = (flags & 2) != 0;
	servers[0].role = (flags & 4) != 0 ? RAFT_STANDBY : RAFT_VOTER;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct raft_io io = { .time = get_time };
	struct fuzz_input input = { data, size };

	servers[0].role = RAFT_VOTER;
	engine = (struct raft){ .io = &io, .id = 1, .state = RAFT_FOLLOWER,
		.current_term = 1, .election_timeout = 20,
		.configuration = { servers, ARRAY_SIZE(servers) } };
	filter = (struct messages){ .raft = &engine,
		.receive = receive_message };
	for (now_ms = 0; input.size > 0; now_ms += 3) {
		switch (fuzz_byte(&input)) {
		case 'a':
			give_entries(&input);
			break;
		case 'r':
			give_result(&input);
			break;
		case 'v':
			give_vote_request(&input);
			break;
		case 'i':
			give_snapshot(&input);
			break;
		case 's':
			engine.last_stored += fuzz_byte(&input);
			messages_stored(&filter);
			break;
		case 'e':
			change_engine(&input);
			break;
		default:
			break;
		}
		REQUIRE(!filter.refuses);
	}
	return 0;
}
