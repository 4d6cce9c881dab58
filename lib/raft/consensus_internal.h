/* Internal definitions shared by the files that implement consensus.h. */
#ifndef DROVER_RAFT_CONSENSUS_INTERNAL_H
#define DROVER_RAFT_CONSENSUS_INTERNAL_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#include "raft/consensus.h"
#include "raft/disk.h"
#include "raft/engine.h"
#include "raft/log_directory.h"
#include "raft/replica.h"
#include "raft/transport.h"

enum phase {
	PHASE_OPEN,
	PHASE_STARTED,
	PHASE_FAILED,		/* consensus_start() failed */
	PHASE_CLOSING
};

struct proposal;
TAILQ_HEAD(proposal_list, proposal);
struct member_change;
struct compaction;

/* contact.c */
struct contact {
	struct {
		uint64_t	id;		/* 0 if the slot is free */
		int64_t		answered_ms;
		/* When the server was found to have lost entries, or -1. */
		int64_t		short_ms;
		uint16_t	room_kib;	/* its reserved disk space */
	} servers[CONSENSUS_SERVERS_MAX];
	bool	heard;
	int64_t	received_ms;	/* last contact with leader or majority */
};

/* Record a message from another server, after the engine has processed it. */
void	contact_note(struct contact *contact, struct raft *raft,
	    const struct raft_message *message, int64_t now_ms);
/* Return the time since received_ms, or INT64_MAX if there was no contact. */
int64_t	contact_age_ms(const struct contact *contact, int64_t now_ms);
/* Return the time since a server last responded to us, or INT64_MAX. */
int64_t	contact_reply_age_ms(const struct contact *contact, uint64_t id,
	    int64_t now_ms);
/* Check that a server has reserved room_kib.  True for an unknown server. */
bool	contact_has_room(const struct contact *contact, uint64_t id,
	    uint16_t room_kib);
/* Check that a majority has reserved room_kib.  This server counts as one. */
bool	contact_majority_has_room(const struct contact *contact,
	    const struct raft *raft, uint16_t room_kib);
/*
 * Check whether a server has lost entries that it acknowledged to this leader.
 * C-Raft 0.22.1 sends such a server no more entries until the leader changes.
 */
bool	contact_lost_entries(const struct contact *contact,
	    const struct raft *raft, uint64_t id, int64_t now_ms);

/* cluster_time.c */
struct cluster_time {
	int64_t	base_ms;	/* cluster time at the last adjustment */
	int64_t	boot_ms;	/* this node's clock at the last adjustment */
};

/*
 * Return the current cluster time.  It never decreases, and is never less than
 * applied_ms, the time of the last applied entry.  Call this after applying
 * each entry.
 */
int64_t	cluster_time_ms(struct cluster_time *time, int64_t applied_ms,
	    int64_t boot_ms);

struct consensus {
	enum phase		 phase;
	char			 failure[512];	/* first fatal error */
	struct consensus_watch	 watch;
	struct consensus_clock	 clock;
	struct log_directory	 directory;
	struct raft_uv_transport null_transport;
	struct log_disk		 disk;
	struct replica		 replica;
	struct raft		 raft;
	struct cluster_time	 time;
	struct raft_apply	 time_entry;
	bool			 telling_time;
	int64_t			 told_boot_ms;	/* last try of time_entry */
	struct contact		 contact;
	struct proposal_list	 proposals;	/* in log order */
	uint32_t		 outstanding;
	bool			 transferring;
	struct member_change	*change;	/* in progress, or NULL */
	struct compaction	*compaction;	/* in progress, or NULL */
	/* This server may not have been added to a cluster yet. */
	bool			 joins;
	uint32_t		 snapshot_threshold;	/* from the options */
	uint32_t		 snapshot_now;	/* threshold in effect */
	uint32_t		 snapshot_trailing;
	/* Minimum reserved disk space for accepting proposals. */
	uint16_t		 threshold_kib;
	struct raft_barrier	 probe;
	consensus_closed	*closed;
	void			*closed_context;
};

static inline bool
consensus_leads(struct consensus *consensus)
{
	return raft_state(&consensus->raft) == RAFT_LEADER;
}

static inline int64_t
consensus_boot_ms(struct consensus *consensus)
{
	return consensus->clock.boot_ms(consensus->clock.context);
}

/*
 * consensus.c: the steps of consensus_open(), except for the directory
 * handling.  disk.io must be initialized between the two calls.
 */
struct consensus *consensus_make(const struct consensus_options *options,
	    const struct consensus_machine *machine,
	    const struct consensus_watch *watch);
int	consensus_make_engine(struct consensus *consensus,
	    const struct consensus_options *options,
	    struct consensus_text *diagnostic);
/* Apply the normal snapshot settings, for example after a compaction. */
void	consensus_set_snapshots(struct consensus *consensus);

uint32_t consensus_voters(const struct consensus *consensus);
enum consensus_seat consensus_seat_of(int raft_role);

/* proposal.c: return the result buffer for an entry, or NULL if it has none. */
struct consensus_result *consensus_slot(void *context, uint64_t index,
	    uint64_t term);
/* Return 0 if the engine can accept a request now, or else a negative errno. */
int	consensus_refusal(struct consensus *consensus);
/* Convert an error from raft_apply() or raft_barrier() to a negative errno. */
int	consensus_not_taken(struct consensus *consensus, int raft_error);
/* Record the cluster time if the log is idle.  Called on every tick. */
void	consensus_record_time(struct consensus *consensus);
/* Convert the final status of an accepted request to 0 or a negative errno. */
int	consensus_ended(struct consensus *consensus, int raft_status);

/* Give up leadership if the disk is full.  Called on every tick. */
void	consensus_yield_if_full(struct consensus *consensus);

/* compact.c: advance a compaction.  Called on every tick. */
void	consensus_compact_step(struct consensus *consensus);

#endif
