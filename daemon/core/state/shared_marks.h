/*
 * Marker files in the state directory, which preserve facts across restarts.
 * Most are significant only by their presence.  One holds the text that has
 * yet to be written to the audit log.
 */
#ifndef DROVER_CORE_SHARED_MARKS_H
#define DROVER_CORE_SHARED_MARKS_H

#include <limits.h>
#include <stdbool.h>

#include "core/state/shared.h"

/* The store was damaged or missing, and has not been rebuilt yet. */
#define MARK_LOST		"state.lost"
/* The store was restored from a backup.  Holds a one-line description. */
#define MARK_RESTORED		"state.restored"
/* The log is not sufficient to rebuild the store. */
#define MARK_INCOMPLETE		"cluster/log.incomplete"

/* Other nodes replicate this log. */
#define MARK_OTHERS		"cluster/others"
/* This node's Raft server id. */
#define MARK_ID			"cluster/id"
/* The log's epoch; see cluster/epoch.c.  droverctl also writes this file. */
#define MARK_EPOCH		"cluster/epoch"
/* This node was asked to become a Raft member. */
#define MARK_SEAT		"cluster/seat"
/* This node was asked to stop being a Raft member. */
#define MARK_DISMISSED		"cluster/dismissed"
/* This node gave up its log in favor of one that was recovered elsewhere. */
#define MARK_YIELDED		"cluster/yielded"
/* Another host is the node that our certificate names. */
#define MARK_CLONE		"cluster/clone"
/* The key of the cluster's CA.  Only Raft members have it. */
#define MARK_AUTHORITY		"cluster/ca.key"

void	mark_path(const struct shared *shared, const char *name,
	    char path[PATH_MAX]);
/* Return true if the named file exists in the state directory. */
bool	mark_is_there(const struct shared *shared, const char *name);
/* Create the marker and sync it to disk.  Returns 0 or a negative errno. */
int	mark_set(const struct shared *shared, const char *name);
void	mark_clear(const struct shared *shared, const char *name);
/* Atomically create or replace the marker with the given text. */
int	mark_write(const struct shared *shared, const char *name,
	    const char *text);
/* Read the marker into text, truncating it to fit. */
int	mark_read(const struct shared *shared, const char *name, char *text,
	    size_t size);

/*
 * Append to the repair text, which is written to the audit log as soon as a
 * log is available.  The text is saved on disk if possible.  Duplicates are
 * ignored.
 */
void	repair_note(struct shared *shared, const char *text);
/* Load the repair text of a previous process, and of a restore. */
void	repair_note_load(struct shared *shared);
void	repair_note_restored(struct shared *shared);

#endif
