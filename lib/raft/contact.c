/*
 * Track when this server was last in contact with a majority.  A leader uses
 * the voters' responses, and a follower uses the leader's messages.  Responses
 * also show each server's reserved disk space, and whether it has lost entries
 * that it had acknowledged.
 */
#include "raft/consensus_internal.h"

#include <stddef.h>

/*
 * Return whether a server reports a lower last index than it acknowledged
 * before. Responses arrive in order, so it must have lost entries.
 */
static bool
lacks_entries(const struct raft *raft, const struct raft_message *message)
{
	raft_index match;

	return raft_match_index(raft, message->server_id, &match) == 0 &&
	    message->append_entries_result.last_log_index < match;
}

static void
note_response(struct contact *contact, const struct raft *raft,
    const struct raft_message *message, int64_t now_ms)
{
	uint64_t id = message->server_id;
	size_t i, oldest = 0;

	for (i = 0; i < CONSENSUS_SERVERS_MAX; i++) {
		if (contact->servers[i].id == id || contact->servers[i].id == 0)
			break;
		if (contact->servers[i].answered_ms <
		    contact->servers[oldest].answered_ms)
			oldest = i;
	}
	if (i == CONSENSUS_SERVERS_MAX)
		i = oldest;
	if (contact->servers[i].id != id || !lacks_entries(raft, message))
		contact->servers[i].short_ms = -1;
	else if (contact->servers[i].short_ms < 0)
		contact->servers[i].short_ms = now_ms;
	contact->servers[i].id = id;
	contact->servers[i].answered_ms = now_ms;
	contact->servers[i].room_kib = message->append_entries_result.capacity;
}

/* Return a server's index, or CONSENSUS_SERVERS_MAX if it is unknown. */
static size_t
find_server(const struct contact *contact, uint64_t id)
{
	size_t i;

	for (i = 0; i < CONSENSUS_SERVERS_MAX; i++)
		if (contact->servers[i].id == id)
			break;
	return i;
}

int64_t
contact_reply_age_ms(const struct contact *contact, uint64_t id, int64_t now_ms)
{
	size_t i = find_server(contact, id);

	return i < CONSENSUS_SERVERS_MAX ?
	    now_ms - contact->servers[i].answered_ms : INT64_MAX;
}

bool
contact_lost_entries(const struct contact *contact, const struct raft *raft,
    uint64_t id, int64_t now_ms)
{
	size_t i = find_server(contact, id);

	return i < CONSENSUS_SERVERS_MAX &&
	    contact->servers[i].short_ms >= 0 &&
	    now_ms - contact->servers[i].short_ms > engine_election_ms(raft);
}

bool
contact_has_room(const struct contact *contact, uint64_t id, uint16_t room_kib)
{
	size_t i = find_server(contact, id);

	return i == CONSENSUS_SERVERS_MAX ||
	    contact->servers[i].room_kib >= room_kib;
}

bool
contact_majority_has_room(const struct contact *contact,
    const struct raft *raft, uint16_t room_kib)
{
	const struct raft_configuration *all = engine_servers(raft);
	size_t i, voters = 0, full = 0;

	for (i = 0; i < all->n; i++) {
		if (all->servers[i].role != RAFT_VOTER)
			continue;
		voters++;
		full += all->servers[i].id != engine_id(raft) &&
		    !contact_has_room(contact, all->servers[i].id, room_kib);
	}
	return voters - full > voters / 2;
}

/* Return the time within which a majority of the voters has responded. */
static int64_t
majority_age_ms(const struct contact *contact, const struct raft *raft,
    int64_t now_ms)
{
	const struct raft_configuration *all = engine_servers(raft);
	int64_t ages[CONSENSUS_SERVERS_MAX], age;
	size_t count = 0, i, j;

	for (i = 0; i < all->n && count < CONSENSUS_SERVERS_MAX; i++) {
		if (all->servers[i].role != RAFT_VOTER)
			continue;
		age = all->servers[i].id == engine_id(raft) ? 0 :
		    contact_reply_age_ms(contact, all->servers[i].id,
		    now_ms);
		for (j = count++; j > 0 && ages[j - 1] > age; j--)
			ages[j] = ages[j - 1];
		ages[j] = age;
	}
	return count > 0 ? ages[count / 2] : INT64_MAX;
}

void
contact_note(struct contact *contact, struct raft *raft,
    const struct raft_message *message, int64_t now_ms)
{
	const char *address = NULL;
	raft_id leader = 0;
	int64_t age;

	if (raft_state(raft) == RAFT_LEADER) {
		if (message->type != RAFT_APPEND_ENTRIES_RESULT ||
		    message->append_entries_result.term !=
		    raft_current_term(raft))
			return;
		note_response(contact, raft, message, now_ms);
		age = majority_age_ms(contact, raft, now_ms);
		if (age < contact_age_ms(contact, now_ms)) {
			contact->heard = true;
			contact->received_ms = now_ms - age;
		}
		return;
	}
	if (message->type != RAFT_APPEND_ENTRIES &&
	    message->type != RAFT_INSTALL_SNAPSHOT)
		return;
	raft_leader(raft, &leader, &address);
	/* Ignore a deposed leader that is still sending. */
	if (leader != message->server_id)
		return;
	contact->heard = true;
	contact->received_ms = now_ms;
}

int64_t
contact_age_ms(const struct contact *contact, int64_t now_ms)
{
	return contact->heard ? now_ms - contact->received_ms : INT64_MAX;
}
