#include "cluster/consensus_internal.h"
#include "lib/str.h"

static enum consensus_role
role_of(struct consensus *consensus)
{
	switch (raft_state(&consensus->raft)) {
	case RAFT_FOLLOWER:
		return CONSENSUS_VOTER;
	case RAFT_CANDIDATE:
		return CONSENSUS_CANDIDATE;
	case RAFT_LEADER:
		return CONSENSUS_LEADER;
	default:
		return CONSENSUS_STOPPED;
	}
}

enum consensus_seat
consensus_seat_of(int raft_role)
{
	switch (raft_role) {
	case RAFT_VOTER:
		return CONSENSUS_SEAT_VOTER;
	case RAFT_STANDBY:
		return CONSENSUS_SEAT_STANDBY;
	case RAFT_SPARE:
		return CONSENSUS_SEAT_SPARE;
	default:
		return CONSENSUS_SEAT_NONE;
	}
}

uint32_t
consensus_voters(const struct consensus *consensus)
{
	const struct raft_configuration *configuration =
	    &consensus->raft.configuration;
	uint32_t voters = 0;
	unsigned int i;

	for (i = 0; i < configuration->n; i++)
		voters += configuration->servers[i].role == RAFT_VOTER;
	return voters;
}

static int64_t
contact_ms(struct consensus *consensus)
{
	const struct raft *raft = &consensus->raft;
	int64_t age_ms = contact_age_ms(&consensus->contact,
	    consensus_boot_ms(consensus));

	if (!consensus_leads(consensus))
		return age_ms;
	return consensus_voters(consensus) == 1 ||
	    age_ms <= raft->election_timeout ? 0 : age_ms;
}

void
consensus_status(struct consensus *consensus, struct consensus_status *status)
{
	const struct log_disk *disk = &consensus->disk;
	struct raft *raft = &consensus->raft;
	const char *address = NULL;
	raft_id leader = 0;

	*status = (struct consensus_status) { .role = CONSENSUS_STOPPED };
	if (consensus->phase != PHASE_STARTED)
		return;
	raft_leader(raft, &leader, &address);
	status->role = role_of(consensus);
	status->seat = consensus_seat_of(raft_role(raft));
	status->voters = consensus_voters(consensus);
	status->servers = raft->configuration.n;
	status->term = raft_current_term(raft);
	status->commit_index = raft_commit_index(raft);
	status->leader_commit = consensus_leads(consensus) ?
	    status->commit_index : disk->messages.leader_commit;
	status->missed_index = disk->messages.missed_index;
	status->applied_index = raft_last_applied(raft);
	status->last_index = raft_last_index(raft);
	status->first_index = raft->trail.offset + 1;
	status->snapshot_index = consensus->replica.snapshot_index;
	status->snapshot_applied = consensus->replica.snapshot_applied;
	status->leader_id = leader;
	str_copy(status->leader_address, sizeof(status->leader_address),
	    address);
	status->contact_ms = contact_ms(consensus);
	status->time_ms = consensus->replica.time_ms;
	status->outstanding = consensus->outstanding;
	status->reserved_kib = disk->io.capacity;
	status->starved = disk->starved;
	status->appends = disk->appends;
	status->append_last_us = disk->append_last_us;
	status->append_mean_us = disk->append_mean_us;
	status->append_longest_us = disk->append_longest_us;
}

int64_t
consensus_time_ms(struct consensus *consensus)
{
	if (consensus->phase != PHASE_STARTED)
		return consensus->replica.time_ms;
	return cluster_time_ms(&consensus->time, consensus->replica.time_ms,
	    consensus_boot_ms(consensus));
}

int
consensus_log_bytes(struct consensus *consensus, uint64_t *bytes)
{
	return log_directory_bytes(&consensus->directory, bytes);
}
