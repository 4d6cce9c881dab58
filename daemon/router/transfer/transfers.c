#include "router/transfer/state.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/clock_step.h"
#include "lib/str.h"

static struct transfer *
find_transfer(struct transfers *transfers, const char *id)
{
	size_t i;

	for (i = 0; i < transfers->count; i++)
		if (strcmp(transfers->transfers[i].row.id, id) == 0)
			return &transfers->transfers[i];
	return NULL;
}

static void
remove_transfer(struct transfers *transfers, size_t i)
{
	transfers->count--;
	memmove(&transfers->transfers[i], &transfers->transfers[i + 1],
	    (transfers->count - i) * sizeof(transfers->transfers[0]));
}

static void
drop_old(struct transfers *transfers, int64_t now_ns)
{
	for (size_t i = transfers->count; i-- > 0;) {
		int64_t ended = transfers->transfers[i].row.ended;

		if (ended != 0 && now_ns - ended >= TRANSFERS_KEPT_NS)
			remove_transfer(transfers, i);
	}
}

/* If the table is full, evict the transfer that finished first. */
static bool
make_room(struct transfers *transfers, int64_t now_ns)
{
	const struct drover_transfer_row *row, *oldest = NULL;
	size_t i, place = 0;

	drop_old(transfers, now_ns);
	if (transfers->count < TRANSFERS_MAX)
		return true;
	for (i = 0; i < transfers->count; i++) {
		row = &transfers->transfers[i].row;
		if (row->ended == 0 ||
		    (oldest != NULL && oldest->ended <= row->ended))
			continue;
		oldest = row;
		place = i;
	}
	if (oldest != NULL)
		remove_transfer(transfers, place);
	return oldest != NULL;
}

/* Add a suffix to the ID if it is in use, since clients can choose IDs. */
static void
make_unique(struct transfers *transfers, struct drover_transfer_row *row)
{
	char id[sizeof(row->id)];
	unsigned int number;

	memcpy(id, row->id, sizeof(id));
	for (number = 2; find_transfer(transfers, row->id) != NULL; number++)
		str_setf(row->id, sizeof(row->id), "%s.%u",
		    CLIP(id, sizeof(id) - 12), number);
}

int
transfers_begin(struct transfers *transfers, struct drover_transfer_row *row,
    void (*cancel)(void *context), void *context, int64_t now_ns)
{
	int error = -ENOSPC;

	row->state = DROVER_TRANSFER_STATE_RUNNING;
	row->started = now_ns;
	row->ended = 0;
	uv_mutex_lock(&transfers->mutex);
	if (make_room(transfers, now_ns)) {
		make_unique(transfers, row);
		transfers->transfers[transfers->count++] = (struct transfer){
			.row = *row, .cancel = cancel, .context = context,
			.clock_offset_ns = clock_step_get_offset_ns() };
		error = 0;
	}
	uv_mutex_unlock(&transfers->mutex);
	return error;
}

void
transfers_show(struct transfers *transfers,
    const struct drover_transfer_row *row)
{
	struct transfer *transfer;

	uv_mutex_lock(&transfers->mutex);
	transfer = find_transfer(transfers, row->id);
	assert(transfer != NULL && transfer->row.ended == 0);
	transfer->row = *row;
	transfer->row.started = clock_step_follow_ns(row->started,
	    transfer->clock_offset_ns);
	uv_mutex_unlock(&transfers->mutex);
}

void
transfers_end(struct transfers *transfers, struct drover_transfer_row *row,
    enum drover_transfer_state state, int64_t now_ns)
{
	row->state = (uint8_t)state;
	row->ended = now_ns;
	transfers_show(transfers, row);
}

int
transfers_cancel(struct transfers *transfers, const char *id)
{
	struct transfer *transfer;
	int error = 0;

	uv_mutex_lock(&transfers->mutex);
	transfer = find_transfer(transfers, id);
	if (transfer == NULL)
		error = -ENOENT;
	else if (transfer->row.ended != 0)
		error = -EALREADY;
	else if (transfer->cancel != NULL) {
		transfer->cancel(transfer->context);
		transfer->cancel = NULL;
	}
	uv_mutex_unlock(&transfers->mutex);
	return error;
}

bool
transfers_row(struct transfers *transfers, size_t index,
    struct drover_transfer_row *row, int64_t now_ns)
{
	bool there;

	uv_mutex_lock(&transfers->mutex);
	if (index == 0)
		drop_old(transfers, now_ns);
	there = index < transfers->count;
	if (there)
		*row = transfers->transfers[index].row;
	uv_mutex_unlock(&transfers->mutex);
	return there;
}
