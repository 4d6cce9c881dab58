/*
 * Raft membership changes.
 *
 * Each change takes two entries, the first of which is empty.  A leader may
 * change the configuration only after committing an entry of its own term.
 * Otherwise changes by two leaders could reach disjoint majorities (D.
 * Ongaro, "bug in single-server membership changes", raft-dev, 2015).  C-Raft
 * writes such an entry only if it has uncommitted entries.
 */
#include "raft/membership.h"
#include "lib/str.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "raft/consensus_internal.h"

enum change_kind {
	CHANGE_ADD,
	CHANGE_ASSIGN,
	CHANGE_REMOVE
};

struct member_change {
	struct raft_barrier	 barrier;
	struct raft_change	 request;
	struct consensus	*consensus;
	enum change_kind	 kind;
	uint64_t		 id;
	char			 address[CONSENSUS_ADDRESS_BYTES];
	enum consensus_seat	 raft_role;
	consensus_finished	*done;
	void			*context;
};

static const struct raft_server *
find_server(const struct consensus *consensus, uint64_t id, const char *address)
{
	const struct raft_configuration *all = engine_servers(&consensus->raft);
	size_t i;

	for (i = 0; i < all->n; i++)
		if (all->servers[i].id == id || (address != NULL &&
		    strcmp(all->servers[i].address, address) == 0))
			return &all->servers[i];
	return NULL;
}

static void
describe_server(struct consensus *consensus, const struct raft_server *from,
    struct consensus_server *server)
{
	struct raft *raft = &consensus->raft;
	raft_index match = 0;

	*server = (struct consensus_server) {
		.id = from->id, .raft_role = consensus_seat_of(from->role),
		.answered_ms = INT64_MAX,
	};
	str_set(server->address, sizeof(server->address), from->address);
	if (!consensus_leads(consensus))
		return;
	(void)raft_match_index(raft, from->id, &match);
	server->match_index = match;
	server->answered_ms = from->id == engine_id(raft) ? 0 :
	    contact_reply_age_ms(&consensus->contact, from->id,
	    consensus_boot_ms(consensus));
	server->lost_entries = contact_lost_entries(&consensus->contact, raft,
	    from->id, consensus_boot_ms(consensus));
	server->current = match >= raft_commit_index(raft) &&
	    server->answered_ms < engine_election_ms(raft);
}

size_t
consensus_servers(struct consensus *consensus,
    struct consensus_server *servers, size_t size)
{
	const struct raft_configuration *all = engine_servers(&consensus->raft);
	size_t i;

	if (consensus->phase != PHASE_STARTED)
		return 0;
	for (i = 0; i < all->n && i < size; i++)
		describe_server(consensus, &all->servers[i], &servers[i]);
	return all->n;
}

/* Validate a change against the current configuration. */
static int
check_change(const struct member_change *change)
{
	const struct consensus *consensus = change->consensus;
	const struct raft_server *server = find_server(consensus, change->id,
	    change->kind == CHANGE_ADD ? change->address : NULL);

	if (change->kind == CHANGE_ADD && server != NULL)
		return -EEXIST;
	if (change->kind == CHANGE_ADD)
		return engine_servers(&consensus->raft)->n >=
		    CONSENSUS_SERVERS_MAX ? -E2BIG : 0;
	if (server == NULL)
		return -ENOENT;
	if (change->kind == CHANGE_ASSIGN &&
	    consensus_seat_of(server->role) == change->raft_role)
		return -EALREADY;
	return change->id == engine_id(&consensus->raft) ? -EPERM : 0;
}

static void
finish_change(struct member_change *change, int status)
{
	change->consensus->change = NULL;
	change->done(change->context, status);
	free(change);
}

static void
on_changed(struct raft_change *request, int raft_status)
{
	struct member_change *change = request->data;

	finish_change(change, raft_status == RAFT_NOCONNECTION ? -ETIMEDOUT :
	    consensus_ended(change->consensus, raft_status));
}

static int
raft_role_of(enum consensus_seat raft_role)
{
	return raft_role == CONSENSUS_SEAT_VOTER ? RAFT_VOTER :
	    raft_role == CONSENSUS_SEAT_STANDBY ? RAFT_STANDBY : RAFT_SPARE;
}

static int
request_change(struct raft *raft, struct member_change *change)
{
	switch (change->kind) {
	case CHANGE_ADD:
		return raft_add(raft, &change->request, change->id,
		    change->address, on_changed);
	case CHANGE_ASSIGN:
		return raft_assign(raft, &change->request, change->id,
		    raft_role_of(change->raft_role), on_changed);
	default:
		return raft_remove(raft, &change->request, change->id,
		    on_changed);
	}
}

/* An entry of this term is now committed, so make the change. */
static void
on_term_confirmed(struct raft_barrier *barrier, int raft_status)
{
	struct member_change *change = barrier->data;
	struct consensus *consensus = change->consensus;
	struct raft *raft = &consensus->raft;
	int error = consensus_ended(consensus, raft_status);

	if (error == 0)
		error = consensus_refusal(consensus);
	if (error == 0)
		error = check_change(change);
	if (error != 0) {
		finish_change(change, error);
		return;
	}
	error = request_change(raft, change);
	if (error == 0)
		return;
	engine_forget_change(raft, &change->request);
	finish_change(change, error == RAFT_NOTLEADER ? -EREMOTE :
	    error == RAFT_CANTCHANGE ? -EBUSY : -ENOMEM);
}

static bool
is_busy(const struct consensus *consensus)
{
	const struct raft *raft = &consensus->raft;

	return consensus->change != NULL || consensus->compaction != NULL ||
	    consensus->transferring ||
	    engine_change_index(raft) != 0;
}

static int
start_change(struct consensus *consensus, const struct member_change *wanted)
{
	struct member_change *change;
	int error;

	error = consensus_refusal(consensus);
	if (error == 0 && is_busy(consensus))
		error = -EBUSY;
	if (error == 0)
		error = check_change(wanted);
	if (error != 0)
		return error;
	change = malloc(sizeof(*change));
	if (change == NULL)
		return -ENOMEM;
	*change = *wanted;
	change->barrier.data = change;
	change->request.data = change;
	error = raft_barrier(&consensus->raft, &change->barrier,
	    on_term_confirmed);
	if (error != 0) {
		free(change);
		return consensus_not_taken(consensus, error);
	}
	consensus->change = change;
	return 0;
}

int
consensus_add(struct consensus *consensus, uint64_t id, const char *address,
    consensus_finished *done, void *context)
{
	struct member_change change = {
		.consensus = consensus, .kind = CHANGE_ADD, .id = id,
		.done = done, .context = context,
	};

	if (id == 0 || address[0] == '\0' ||
	    strlen(address) >= sizeof(change.address))
		return -EINVAL;
	str_set(change.address, sizeof(change.address), address);
	return start_change(consensus, &change);
}

int
consensus_assign(struct consensus *consensus, uint64_t id,
    enum consensus_seat raft_role, consensus_finished *done, void *context)
{
	const struct member_change change = {
		.consensus = consensus, .kind = CHANGE_ASSIGN, .id = id,
		.raft_role = raft_role, .done = done, .context = context,
	};

	return raft_role == CONSENSUS_SEAT_NONE ? -EINVAL :
	    start_change(consensus, &change);
}

int
consensus_remove(struct consensus *consensus, uint64_t id,
    consensus_finished *done, void *context)
{
	const struct member_change change = {
		.consensus = consensus, .kind = CHANGE_REMOVE, .id = id,
		.done = done, .context = context,
	};

	return start_change(consensus, &change);
}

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

	return server->role == RAFT_VOTER && server->id != engine_id(raft) &&
	    contact_reply_age_ms(&consensus->contact, server->id,
	    consensus_boot_ms(consensus)) <= engine_election_ms(raft) &&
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
	const struct raft_server *server = engine_servers(raft)->servers;
	const struct raft_server *end = server + engine_servers(raft)->n;
	raft_index match, max = 0;
	uint64_t chosen = 0;

	for (; server < end; server++) {
		if (!can_lead(consensus, server) ||
		    raft_match_index(raft, server->id, &match) != 0 ||
		    match < max)
			continue;
		max = match;
		chosen = server->id;
	}
	return chosen;
}

bool
consensus_is_transferring(const struct consensus *consensus)
{
	return consensus->transferring;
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
	error = raft_transfer(&consensus->raft, &transfer->request, id,
	    on_transferred);
	if (error == 0) {
		consensus->transferring = true;
		return 0;
	}
	free(transfer);
	return error == RAFT_NOTLEADER ? -EREMOTE :
	    error == RAFT_BADID ? -ENOENT : -EAGAIN;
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
