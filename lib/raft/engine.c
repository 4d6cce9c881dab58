#include "raft/engine.h"

#include <string.h>

static const char *const phrases[ENGINE_CONDITIONS] = {
	[ENGINE_LOG_BEHIND_SNAPSHOT] = "behind last snapshot",
	[ENGINE_LOG_PAST_SNAPSHOT] = "is past last snapshot",
	[ENGINE_FILE_TRUNCATED] = "short read",
	[ENGINE_WRITE_FAILED] = "retry failed write",
	[ENGINE_SEGMENT_FAILED] = "retry creating segment",
	[ENGINE_SEGMENT_CREATED] = "completed creation of",
	[ENGINE_SNAPSHOT_FAILED] = "retry snapshot",
	[ENGINE_SEGMENT_TORN] = "non-zero trail",
	[ENGINE_SNAPSHOT_SKIPPED] = "skip invalid snapshot",
};

const char *
engine_phrase(enum engine_condition condition)
{
	return phrases[condition];
}

bool
engine_reports(const char *message, enum engine_condition condition)
{
	return strstr(message, phrases[condition]) != NULL;
}

/*
 * The shared library does not export raft_version_number(), so check where it
 * stores a member that moved between 0.22.0 and 0.22.1.
 */
bool
engine_matches_header(void)
{
	struct raft raft = { 0 };

	raft_set_snapshot_threshold(&raft, 1);
#if RAFT_VERSION_NUMBER >= 2201
	return raft.legacy.snapshot_threshold == 1;
#else
	return raft.snapshot.threshold == 1;
#endif
}

raft_id
engine_id(const struct raft *raft)
{
	return raft->id;
}

const char *
engine_address(const struct raft *raft)
{
	return raft->address;
}

struct raft_io *
engine_io(const struct raft *raft)
{
	return raft->io;
}

const struct raft_configuration *
engine_servers(const struct raft *raft)
{
	return &raft->configuration;
}

const struct raft_server *
engine_find_server(const struct raft *raft, raft_id id)
{
	const struct raft_configuration *all = &raft->configuration;
	unsigned int i;

	for (i = 0; i < all->n; i++)
		if (all->servers[i].id == id)
			return &all->servers[i];
	return NULL;
}

raft_time
engine_now(const struct raft *raft)
{
	return raft->io->time(raft->io);
}

unsigned int
engine_election_ms(const struct raft *raft)
{
	return raft->election_timeout;
}

unsigned int
engine_heartbeat_ms(const struct raft *raft)
{
	return raft->heartbeat_timeout;
}

bool
engine_election_is_due(const struct raft *raft)
{
	return engine_now(raft) >=
	    raft->election_timer_start + raft->election_timeout;
}

raft_index
engine_first_index(const struct raft *raft)
{
	return raft->trail.offset + 1;
}

raft_index
engine_stored_index(const struct raft *raft)
{
	return raft->last_stored;
}

raft_index
engine_applied_index(const struct raft *raft)
{
	return raft->last_applied;
}

raft_index
engine_snapshot_index(const struct raft *raft)
{
	return raft->trail.snapshot.index;
}

raft_index
engine_change_index(const struct raft *raft)
{
	return raft->configuration_uncommitted_index;
}

bool
engine_is_leader(const struct raft *raft)
{
	return raft->state == RAFT_LEADER;
}

bool
engine_is_closing(const struct raft *raft)
{
	return raft->legacy.closing;
}

bool
engine_is_taking_snapshot(const struct raft *raft)
{
	return raft->legacy.snapshot_taking;
}

bool
engine_is_installing_snapshot(const struct raft *raft)
{
	return raft->snapshot.installing;
}

raft_id
engine_followed_id(const struct raft *raft)
{
	return raft->state == RAFT_FOLLOWER ?
	    raft->follower_state.current_leader.id : 0;
}

bool
engine_follows(const struct raft *raft, const char *address)
{
	return engine_followed_id(raft) != 0 &&
	    strcmp(raft->follower_state.current_leader.address, address) == 0;
}

void
engine_forget_leader(struct raft *raft)
{
	raft->follower_state.current_leader.id = 0;
	raft_free(raft->follower_state.current_leader.address);
	raft->follower_state.current_leader.address = NULL;
}

void
engine_advance_election(struct raft *raft, raft_time ms)
{
	raft_time now = engine_now(raft);

	if (now >= ms && raft->election_timer_start > now - ms)
		raft->election_timer_start = now - ms;
}

void
engine_set_own_role(struct raft *raft, int role)
{
	struct raft_configuration *all = &raft->configuration;
	unsigned int i;

	for (i = 0; i < all->n; i++)
		if (all->servers[i].id == raft->id)
			all->servers[i].role = role;
}

void
engine_forget_change(struct raft *raft, const struct raft_change *request)
{
	if (raft->legacy.change == request)
		raft->legacy.change = NULL;
}
