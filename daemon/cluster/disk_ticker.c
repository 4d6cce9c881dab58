/* The engine's tick timer, which is fast under load and slow when idle. */
#include <stdlib.h>

#include "cluster/disk_internal.h"

/* Number of fast ticks after activity; one sends the new commit index. */
#define QUICK_TICKS	5

static void
ticker_fired(uv_timer_t *ticker)
{
	disk_tick(ticker->data);
}

static void
tick_every(struct log_disk *disk, uint64_t ms)
{
	if (disk->ticker != NULL && (uv_timer_get_repeat(disk->ticker) != ms ||
	    uv_timer_get_due_in(disk->ticker) > ms))
		uv_timer_start(disk->ticker, ticker_fired, ms, ms);
}

void
disk_tick(struct raft_io *io)
{
	struct log_disk *disk = disk_of(io);
	struct raft *raft = disk->messages.raft;
	unsigned int heartbeat_ms = raft->heartbeat_timeout;
	uint32_t rest_ms = disk->tick(disk->context);

	if (rest_ms <= disk->tick_ms)
		disk_wake(disk);
	else if (disk->quick > 0)
		disk->quick--;
	else
		tick_every(disk, rest_ms);
	if (disk->beats)
		raft_set_heartbeat_timeout(raft, 0);
	disk->beats = false;
	disk->engine_tick(io);
	raft_set_heartbeat_timeout(raft, heartbeat_ms);
}

void
disk_beat(struct log_disk *disk)
{
	disk->beats = true;
	disk_put_off(disk, 0);
}

void
disk_wake(struct log_disk *disk)
{
	disk->quick = QUICK_TICKS;
	tick_every(disk, disk->tick_ms);
}

void
disk_put_off(struct log_disk *disk, uint32_t ms)
{
	if (disk->ticker != NULL)
		uv_timer_start(disk->ticker, ticker_fired, ms, disk->tick_ms);
}

bool
disk_ticker_start(struct log_disk *disk, unsigned int ms)
{
	disk->ticker = calloc(1, sizeof(*disk->ticker));
	if (disk->ticker == NULL)
		return false;
	uv_timer_init(disk->loop, disk->ticker);
	disk->ticker->data = &disk->io;
	disk->tick_ms = ms;
	disk_wake(disk);
	return true;
}

static void
free_ticker(uv_handle_t *ticker)
{
	free(ticker);
}

void
disk_ticker_close(struct log_disk *disk)
{
	if (disk->ticker != NULL)
		uv_close((uv_handle_t *)disk->ticker, free_ticker);
	disk->ticker = NULL;
}
