/*
 * Track when this server was last in contact with a majority.  A leader uses
 * the voters' responses, and a follower uses the leader's messages.  Responses
 * also show each server's reserved disk space, and whether it has lost entries
 * that it had acknowledged.
 */
#ifndef DROVER_CLUSTER_CONTACT_H
#define DROVER_CLUSTER_CONTACT_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#include "cluster/consensus.h"

struct contact {
	struct {
		uint64_t	id;		/* 0 if the slot is free */
		int64_t		answered_ms;
		/* When the server was found to have lost entries, or -1. */
		int64_t		short_ms;
		uint16_t	room_kib;	/* its reserved disk space */
	} servers[CONSENSUS_SERVERS_MAX];
	bool	heard;
	int64_t	heard_ms;	/* last contact with leader or majority */
};

/* Record a message from another server, after the engine has processed it. */
void	contact_note(struct contact *contact, struct raft *raft,
	    const struct raft_message *message, int64_t now_ms);
/* Return the time since heard_ms, or INT64_MAX if there was no contact. */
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

#endif
