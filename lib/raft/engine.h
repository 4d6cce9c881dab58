/*
 * Access to the internals of C-Raft, which this directory calls "the engine".
 *
 * Only engine.c uses the members of struct raft or knows the wording of the
 * engine's messages.  Neither is a stable interface, so check that file against
 * each new version of the library; see docs/dev/raft.md.
 */
#ifndef DROVER_RAFT_ENGINE_H
#define DROVER_RAFT_ENGINE_H

#include <stdbool.h>

#include <raft.h>

/* Conditions that the engine reports only in an error or trace message. */
enum engine_condition {
	ENGINE_LOG_BEHIND_SNAPSHOT,
	ENGINE_LOG_PAST_SNAPSHOT,
	ENGINE_FILE_TRUNCATED,
	ENGINE_WRITE_FAILED,
	ENGINE_SEGMENT_FAILED,
	ENGINE_SEGMENT_CREATED,
	ENGINE_SNAPSHOT_FAILED,
	ENGINE_SEGMENT_TORN,
	ENGINE_SNAPSHOT_SKIPPED,
	ENGINE_CONDITIONS
};

/* Return the phrase that identifies a condition in the engine's messages. */
const char *engine_phrase(enum engine_condition condition);
/* Check whether a message from the engine reports a condition. */
bool	engine_reports(const char *message, enum engine_condition condition);
/*
 * Check that the loaded library lays out struct raft as its header did at
 * compile time.  Versions with different layouts have the same soname.
 */
bool	engine_matches_header(void);

/* The returned pointers belong to the engine, and last until its next event. */
raft_id	engine_id(const struct raft *raft);
const char *engine_address(const struct raft *raft);
struct raft_io *engine_io(const struct raft *raft);
/* Return the latest configuration, which may be uncommitted. */
const struct raft_configuration *engine_servers(const struct raft *raft);
/* Return a server of that configuration, or NULL. */
const struct raft_server *engine_find_server(const struct raft *raft,
	    raft_id id);

/* Return the time on the engine's clock, in ms. */
raft_time engine_now(const struct raft *raft);
unsigned int engine_election_ms(const struct raft *raft);
unsigned int engine_heartbeat_ms(const struct raft *raft);
/* Check whether the base election timeout, without its random part, is over. */
bool	engine_election_is_due(const struct raft *raft);

/* Return the index of the oldest entry that the log still has. */
raft_index engine_first_index(const struct raft *raft);
/* Return the index of the last entry on the local disk. */
raft_index engine_stored_index(const struct raft *raft);
raft_index engine_applied_index(const struct raft *raft);
raft_index engine_snapshot_index(const struct raft *raft);
/* Return the index of the uncommitted configuration change, or 0. */
raft_index engine_change_index(const struct raft *raft);

bool	engine_is_leader(const struct raft *raft);
bool	engine_is_closing(const struct raft *raft);
bool	engine_is_taking_snapshot(const struct raft *raft);
bool	engine_is_installing_snapshot(const struct raft *raft);

/* Return the ID of the leader that this server follows, or 0. */
raft_id	engine_followed_id(const struct raft *raft);
/* Check whether this server follows the leader at an address. */
bool	engine_follows(const struct raft *raft, const char *address);
/* Make a follower forget its leader until it hears from one again. */
void	engine_forget_leader(struct raft *raft);
/* Advance the election timer so that at least ms of it have elapsed. */
void	engine_advance_election(struct raft *raft, raft_time ms);
/* Change the role of this server, which must have one, in memory only. */
void	engine_set_own_role(struct raft *raft, int role);
/* Remove the pointer that the engine keeps to a request that it rejected. */
void	engine_forget_change(struct raft *raft,
	    const struct raft_change *request);

#endif
