/*
 * Carries the counts of client requests from one router process to the next,
 * so that a reload or a crash loses none.  A new router continues the rows of
 * the previous router.seg.  A router that has given up that segment saves what
 * it counts afterwards in segments named counts.*.seg.  Main thread only.
 */
#ifndef DROVER_ROUTER_HANDOVER_H
#define DROVER_ROUTER_HANDOVER_H

#include <stdbool.h>
#include <time.h>

#include <drover/segment.h>

#include "router/report/publish.h"

/* The last rows of router.seg, which stand in for it after a reboot. */
#define HANDOVER_KEPT	"kept.seg"

/* Write the tally's rows, if it has any.  Returns 0 or a negative errno. */
int	handover_write(const struct tally *tally, const char *path);
/* Add the counts in a segment; see tally_adopt_counters() for "continues". */
void	handover_adopt(struct tally *tally,
	    const struct drover_segment *segment, bool continues);
/*
 * Move the tally's counts to a file in the directory of router.seg.  Unless
 * this is the last call, wait until the previous file has been collected.
 */
void	handover_save(struct tally *tally, const char *directory, bool last);
/*
 * Add the counts that other routers have saved, and delete their files.
 * *checked_s, which starts at 0, keeps the modification time at which the
 * directory had no such files, so that it is not listed again until it changes.
 */
void	handover_collect(struct tally *tally, const char *directory,
	    time_t *checked_s);
/*
 * Move saved counts between the runtime directory and one that outlasts a
 * reboot.  If "own" is set, the files of other processes remain.
 */
void	handover_move(const char *from, const char *to, bool own);

#endif
