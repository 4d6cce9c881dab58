/*
 * The header that precedes the payload of each log entry and snapshot.  Fields
 * are little-endian, at the byte offsets below.  There is no checksum, because
 * the engine has a CRC-32 for each batch of entries and an LZ4 content
 * checksum for snapshots.
 *
 *	entry		0 magic 4 version 8 term 16 time_ms 24 wall_ms
 *	snapshot	0 magic 4 version 8 index 16 time_ms 24 length
 */
#ifndef DROVER_CLUSTER_FRAME_H
#define DROVER_CLUSTER_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "cluster/consensus.h"

#define FRAME_BYTES	32

struct frame_snapshot {
	uint64_t	 index;		/* state machine's applied index */
	int64_t		 time_ms;
	const void	*bytes;
	size_t		 length;
};

/* Encode the term and times of an entry.  Its payload is not read. */
void	frame_entry_write(const struct consensus_entry *entry,
	    unsigned char head[FRAME_BYTES]);
/*
 * Decode everything except the index.  entry->bytes points into frame.
 * Returns 0 or -EBADMSG.
 */
int	frame_entry_read(const void *frame, size_t length,
	    struct consensus_entry *entry);
void	frame_snapshot_write(const struct frame_snapshot *snapshot,
	    unsigned char head[FRAME_BYTES]);
int	frame_snapshot_read(const void *frame, size_t length,
	    struct frame_snapshot *snapshot);

#endif
