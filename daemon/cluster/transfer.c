#include <errno.h>
#include <stdlib.h>

#include "cluster/consensus_internal.h"

struct lead_transfer {
	struct raft_transfer	 request;
	struct consensus	*consensus;
	consensus_finished	*done;
	void			*context;
};

static void
on_transferred(struct raft_transfer *request)
{
	struct lead_transfer *transfer = request->data;
	struct consensus *consensus = transfer->consensus;
	int status = 0;

	consensus->transferring = false;
	if (consensus->phase == PHASE_CLOSING)
		status = -ECANCELED;
	else if (consensus_leads(consensus))
		status = -EAGAIN;
	transfer->done(transfer->context, status);
	free(transfer);
}

/* Check for another voter that is responsive and has disk space. */
static bool
can_lead(struct consensus *consensus, const struct raft_server *server)
{
	const struct raft *raft = &consensus->raft;

	return server->role == RAFT_VOTER && server->id != raft->id &&
	    contact_reply_age_ms(&consensus->contact, server->id,
	    consensus_boot_ms(consensus)) <= raft->election_timeout &&
	    contact_has_room(&consensus->contact, server->id,
	    consensus->threshold_kib);
}

/*
 * Return the eligible voter with the longest log, or 0 if there is none.
 * C-Raft's own choice could be a server that is down.
 */
static uint64_t
choose_successor(struct consensus *consensus)
{
	const struct raft *raft = &consensus->raft;
	const struct raft_server *server = raft->configuration.servers;
	const struct raft_server *end = server + raft->configuration.n;
	raft_index match, most = 0;
	uint64_t chosen = 0;

	for (; server < end; server++) {
		if (!can_lead(consensus, server) ||
		    raft_match_index(raft, server->id, &match) != 0 ||
		    match < most)
			continue;
		most = match;
		chosen = server->id;
	}
	return chosen;
}

static int
start_transfer(struct lead_transfer *transfer, uint64_t id)
{
	struct consensus *consensus = transfer->consensus;
	int error;

	error = raft_transfer(&consensus->raft, &transfer->request, id,
	    on_transferred);
	switch (error) {
	case 0:
		consensus->transferring = true;
		return 0;
	case RAFT_NOTLEADER:
		return -EREMOTE;
	case RAFT_BADID:
		return -ENOENT;
	default:
		return -EAGAIN;
	}
}

int
consensus_transfer(struct consensus *consensus, uint64_t id,
    consensus_finished *done, void *context)
{
	struct lead_transfer *transfer;
	int error;

	if (consensus->transferring)
		return -EALREADY;
	error = consensus_refusal(consensus);
	if (error != 0)
		return error;
	if (id == 0 && consensus_voters(consensus) == 1) {
		done(context, 0);
		return 0;
	}
	if (id == 0)
		id = choose_successor(consensus);
	if (id == 0)
		return -EAGAIN;
	transfer = calloc(1, sizeof(*transfer));
	if (transfer == NULL)
		return -ENOMEM;
	transfer->request.data = transfer;
	transfer->consensus = consensus;
	transfer->done = done;
	transfer->context = context;
	error = start_transfer(transfer, id);
	if (error != 0)
		free(transfer);
	return error;
}

static void
on_yielded(void *context, int status)
{
	(void)context;
	(void)status;
}

void
consensus_yield_if_full(struct consensus *consensus)
{
	const struct log_disk *disk = &consensus->disk;

	if (disk->starved && disk->io.capacity < consensus->threshold_kib &&
	    consensus_leads(consensus) && consensus_voters(consensus) > 1 &&
	    consensus->change == NULL)
		(void)consensus_transfer(consensus, 0, on_yielded, NULL);
}
