#include "raft/messages.h"

#include <stdbool.h>
#include <string.h>

#include "lib/clock.h"
#include "raft/engine.h"

#define BACK_MS	1000
#define APPLY_MS	10
#define APPLY_ENTRIES	64

/* Check whether a message comes from a deposed leader. */
static bool
is_stale(const struct raft *raft, const struct raft_message *message)
{
	return message->type == RAFT_APPEND_ENTRIES ?
	    message->append_entries.term < raft_current_term(raft) :
	    message->type == RAFT_INSTALL_SNAPSHOT &&
	    message->install_snapshot.term < raft_current_term(raft);
}

static void
pass_message(struct messages *messages, struct raft_message *message)
{
	messages->refuses = is_stale(messages->raft, message);
	messages->receive(engine_io(messages->raft), message);
	messages->refuses = false;
}

/* Copy count entries, starting at first, into a new batch. */
static int
copy_entries(const struct raft_append_entries *from, unsigned int first,
    unsigned int count, struct raft_append_entries *to)
{
	unsigned char *batch;
	size_t length = 0, at = 0;
	unsigned int i;

	for (i = 0; i < count; i++)
		length += from->entries[first + i].buf.len;
	to->entries = raft_calloc(count, sizeof(*to->entries));
	batch = raft_malloc(length > 0 ? length : 1);
	if (to->entries == NULL || batch == NULL) {
		raft_free(to->entries);
		raft_free(batch);
		return RAFT_NOMEM;
	}
	to->n_entries = count;
	for (i = 0; i < count; i++) {
		to->entries[i] = from->entries[first + i];
		to->entries[i].batch = batch;
		to->entries[i].buf.base = batch + at;
		memcpy(batch + at, from->entries[first + i].buf.base,
		    to->entries[i].buf.len);
		at += to->entries[i].buf.len;
	}
	return 0;
}

/* Count the entries from first up to the next configuration change. */
static unsigned int
piece_length(const struct raft_append_entries *append, unsigned int first)
{
	unsigned int end = first + 1;

	while (end < append->n_entries &&
	    append->entries[end].type != RAFT_CHANGE)
		end++;
	return end - first;
}

/*
 * After an absence the first messages are stale, so keep tracking the commit
 * index for BACK_MS.
 */
static void
note_commit(struct messages *messages, uint64_t commit)
{
	/* The engine's clock stops while the machine is suspended. */
	int64_t now_ms = clock_ms(CLOCK_BOOTTIME);

	if (messages->received_ms == 0 ||
	    now_ms - messages->received_ms >= CONSENSUS_AWAY_MS)
		messages->back_ms = now_ms;
	if (now_ms - messages->back_ms < BACK_MS)
		messages->missed_index = commit;
	messages->received_ms = now_ms;
	messages->leader_commit = commit;
}

/* Decide whether entries may be applied before this message is acknowledged. */
static bool
may_apply(struct messages *messages, const struct raft_append_entries *append)
{
	const struct raft *raft = messages->raft;
	raft_time now = engine_now(raft);

	if (messages->paused ||
	    (append->n_entries > 0 && now - messages->applied_ms < APPLY_MS &&
	    engine_stored_index(raft) <
	    raft_commit_index(raft) + APPLY_ENTRIES))
		return false;
	messages->applied_ms = now;
	return true;
}

/* Limit the commit index to entries that match the leader's and are stored. */
static void
pass_entries(struct messages *messages, struct raft_message *message)
{
	struct raft_append_entries *append = &message->append_entries;
	uint64_t sure = engine_stored_index(messages->raft);

	if (!is_stale(messages->raft, message))
		note_commit(messages, append->leader_commit);
	if (sure > append->prev_log_index)
		sure = append->prev_log_index;
	if (sure > raft_commit_index(messages->raft) &&
	    !may_apply(messages, append))
		sure = raft_commit_index(messages->raft);
	if (append->leader_commit > sure)
		append->leader_commit = sure;
	pass_message(messages, message);
}

static void
receive_entries(struct messages *messages, struct raft_message *message)
{
	struct raft_append_entries whole = message->append_entries;
	struct raft_message piece = *message;
	unsigned int first, count;

	if (whole.n_entries == 0 ||
	    piece_length(&whole, 0) == whole.n_entries) {
		pass_entries(messages, message);
		return;
	}
	for (first = 0; first < whole.n_entries; first += count) {
		count = piece_length(&whole, first);
		piece.append_entries = whole;
		piece.append_entries.prev_log_index += first;
		if (first > 0)
			piece.append_entries.prev_log_term =
			    whole.entries[first - 1].term;
		/* On failure, the leader resends the missing entries. */
		if (copy_entries(&whole, first, count,
		    &piece.append_entries) != 0)
			break;
		pass_entries(messages, &piece);
	}
	raft_free(whole.entries[0].batch);
	raft_free(whole.entries);
}

static void
hold_response(struct messages *messages, const struct raft_message *message)
{
	struct held_response *held = messages->held, *slot = NULL;
	size_t i;

	for (i = 0; i < CONSENSUS_SERVERS_MAX; i++)
		if (held[i].id == message->server_id ||
		    (held[i].id == 0 && slot == NULL))
			slot = &held[i];
	if (slot == NULL)
		return;
	slot->id = message->server_id;
	slot->result = message->append_entries_result;
}

static void
receive_response(struct messages *messages, const struct raft_message *message)
{
	struct raft_message limited = *message;
	struct raft_append_entries_result *result =
	    &limited.append_entries_result;
	const struct raft *raft = messages->raft;
	raft_index limit = messages->paused ? raft_commit_index(raft) :
	    engine_stored_index(raft);

	if (engine_is_leader(raft) && result->rejected == 0 &&
	    result->term == raft_current_term(raft) &&
	    result->last_log_index > limit) {
		hold_response(messages, message);
		result->last_log_index = limit;
	}
	pass_message(messages, &limited);
}

void
messages_stored(struct messages *messages)
{
	struct raft *raft = messages->raft;
	struct raft_message message = { .type = RAFT_APPEND_ENTRIES_RESULT };
	const struct raft_server *server;
	struct held_response *held;
	size_t i;

	for (i = 0; i < CONSENSUS_SERVERS_MAX; i++) {
		held = &messages->held[i];
		if (held->id == 0)
			continue;
		server = engine_find_server(raft, held->id);
		message.server_id = held->id;
		message.append_entries_result = held->result;
		held->id = 0;
		if (!engine_is_leader(raft) || server == NULL)
			continue;
		message.server_address = server->address;
		receive_response(messages, &message);
	}
}

static void
receive_vote_request(struct messages *messages, struct raft_message *message)
{
	struct raft *raft = messages->raft;
	const struct raft_server *self = engine_find_server(raft,
	    engine_id(raft));

	if (raft_state(raft) == RAFT_FOLLOWER && engine_election_is_due(raft))
		engine_forget_leader(raft);
	if (self == NULL || self->role != RAFT_STANDBY) {
		pass_message(messages, message);
		return;
	}
	engine_set_own_role(raft, RAFT_VOTER);
	pass_message(messages, message);
	engine_set_own_role(raft, RAFT_STANDBY);
}

static void
receive_snapshot(struct messages *messages, struct raft_message *message)
{
	struct raft_install_snapshot *install = &message->install_snapshot;
	const struct raft *raft = messages->raft;

	if (!engine_is_taking_snapshot(raft) &&
	    !engine_is_installing_snapshot(raft)) {
		pass_message(messages, message);
		return;
	}
	raft_configuration_close(&install->conf);
	raft_free(install->data.base);
}

void
messages_receive(struct messages *messages, struct raft_message *message)
{
	/* While closing, the engine just frees incoming messages. */
	if (engine_is_closing(messages->raft)) {
		pass_message(messages, message);
		return;
	}
	switch (message->type) {
	case RAFT_APPEND_ENTRIES:
		receive_entries(messages, message);
		break;
	case RAFT_APPEND_ENTRIES_RESULT:
		receive_response(messages, message);
		break;
	case RAFT_REQUEST_VOTE:
		receive_vote_request(messages, message);
		break;
	case RAFT_INSTALL_SNAPSHOT:
		receive_snapshot(messages, message);
		break;
	default:
		pass_message(messages, message);
	}
}

/* Fix an outgoing snapshot.  Returns false if its server was removed. */
static bool
correct_snapshot(const struct messages *messages, struct raft_message *message)
{
	const struct raft_server *server = engine_find_server(messages->raft,
	    message->server_id);

	if (server == NULL)
		return false;
	message->server_address = server->address;
	if (message->install_snapshot.last_index == messages->snapshot_index)
		message->install_snapshot.last_term = messages->snapshot_term;
	return true;
}

int
messages_send(struct messages *messages, struct raft_io_send *request,
    const struct raft_message *message, raft_io_send_cb done)
{
	struct raft_message copy = *message;
	struct raft_request_vote_result *vote = &copy.request_vote_result;
	raft_term term = raft_current_term(messages->raft);
	int error = RAFT_NOCONNECTION;

	if (copy.type == RAFT_REQUEST_VOTE_RESULT && vote->pre_vote &&
	    !vote->vote_granted && vote->term < term)
		vote->term = term;
	if (copy.type == RAFT_APPEND_ENTRIES_RESULT && messages->refuses)
		copy.append_entries_result.rejected =
		    copy.append_entries_result.last_log_index = 0;
	if (!messages->silent && (copy.type != RAFT_INSTALL_SNAPSHOT ||
	    correct_snapshot(messages, &copy)))
		error = messages->send(engine_io(messages->raft), request,
		    &copy, done);
	/* The engine would abort the process if we returned an error. */
	if (error != 0)
		done(request, error);
	return 0;
}
