/*
 * Merge the entries sent to one server in one loop iteration into a single
 * message.  The engine creates a message per entry, which the receiver would
 * read, write and acknowledge separately.  Message order is preserved.
 */
#include "lib/str.h"
#include "raft/disk.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "raft/consensus.h"

#define BUNDLE_ENTRIES	64

/* Merged messages.  Their entries stay valid until their callbacks run. */
struct bundle {
	struct raft_io_send	 request;
	struct bundle		*next;
	struct raft_message	 message;
	char			 address[CONSENSUS_ADDRESS_BYTES];
	struct raft_entry	 entries[BUNDLE_ENTRIES];
	struct raft_io_send	*parts[BUNDLE_ENTRIES];
	unsigned int		 part_count;
};

struct outbox {
	uv_idle_t	 turn;		/* must be first */
	struct raft_io	*io;
	outbox_way	*way;
	struct bundle	*waiting; /* queued bundles, at most one per server */
};

struct outbox *
outbox_new(uv_loop_t *loop, struct raft_io *io, outbox_way *way)
{
	struct outbox *outbox = calloc(1, sizeof(*outbox));

	if (outbox == NULL)
		return NULL;
	uv_idle_init(loop, &outbox->turn);
	outbox->io = io;
	outbox->way = way;
	return outbox;
}

static void
on_sent(struct raft_io_send *request, int status)
{
	struct bundle *bundle = request->data;
	unsigned int i;

	for (i = 0; i < bundle->part_count; i++)
		bundle->parts[i]->cb(bundle->parts[i], status);
	free(bundle);
}

static void
send_bundle(struct outbox *outbox, struct bundle **at)
{
	struct bundle *bundle = *at;
	int error;

	*at = bundle->next;
	error = outbox->way(outbox->io, &bundle->request, &bundle->message,
	    on_sent);
	if (error != 0)
		on_sent(&bundle->request, error);
}

static void
send_all(uv_idle_t *turn)
{
	struct outbox *outbox = (struct outbox *)turn;

	uv_idle_stop(turn);
	while (outbox->waiting != NULL)
		send_bundle(outbox, &outbox->waiting);
}

static bool
continues_bundle(const struct bundle *bundle,
    const struct raft_message *message)
{
	const struct raft_append_entries *first =
	    &bundle->message.append_entries, *more = &message->append_entries;

	return message->type == RAFT_APPEND_ENTRIES && more->n_entries > 0 &&
	    more->term == first->term &&
	    more->prev_log_index == first->prev_log_index + first->n_entries &&
	    first->n_entries + more->n_entries <= BUNDLE_ENTRIES;
}

/* Start a bundle, or return NULL if the message must be sent on its own. */
static struct bundle *
begin_bundle(const struct raft_message *message)
{
	struct bundle *bundle;

	if (message->type != RAFT_APPEND_ENTRIES ||
	    message->append_entries.n_entries == 0 ||
	    message->append_entries.n_entries >= BUNDLE_ENTRIES ||
	    (bundle = malloc(sizeof(*bundle))) == NULL)
		return NULL;
	bundle->request.data = bundle;
	bundle->part_count = 0;
	/* Copy the address, since the server may be removed in the meantime. */
	str_set(bundle->address, sizeof(bundle->address),
	    message->server_address);
	bundle->message = *message;
	bundle->message.server_address = bundle->address;
	bundle->message.append_entries.entries = bundle->entries;
	bundle->message.append_entries.n_entries = 0;
	return bundle;
}

int
outbox_send(struct outbox *outbox, struct raft_io_send *request,
    const struct raft_message *message, raft_io_send_cb done)
{
	const struct raft_append_entries *more = &message->append_entries;
	struct bundle **at = &outbox->waiting, *bundle;
	struct raft_append_entries *all;

	while (*at != NULL && (*at)->message.server_id != message->server_id)
		at = &(*at)->next;
	bundle = *at;
	if (bundle == NULL || !continues_bundle(bundle, message)) {
		if (bundle != NULL)
			send_bundle(outbox, at);
		bundle = begin_bundle(message);
		if (bundle == NULL)
			return outbox->way(outbox->io, request, message, done);
		bundle->next = *at;
		*at = bundle;
	}
	all = &bundle->message.append_entries;
	memcpy(all->entries + all->n_entries, more->entries,
	    more->n_entries * sizeof(*more->entries));
	all->n_entries += more->n_entries;
	all->leader_commit = more->leader_commit;
	request->cb = done;
	bundle->parts[bundle->part_count++] = request;
	uv_idle_start(&outbox->turn, send_all);
	return 0;
}

static void
on_closed(uv_handle_t *turn)
{
	free(turn);
}

void
outbox_close(struct outbox *outbox)
{
	send_all(&outbox->turn);
	uv_close((uv_handle_t *)&outbox->turn, on_closed);
}
