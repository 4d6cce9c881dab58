/*
 * Replaces files of request counts after the clock has been wrong, and carries
 * their counts over to the replacements.  Times are UNIX times in ms.
 */
#ifndef DROVER_STORE_COUNTS_CLOCK_H
#define DROVER_STORE_COUNTS_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

struct series_set;

/* Check whether a path is in the directory of the counts. */
bool	counts_clock_owns(const struct series_set *set, const char *path);
/*
 * Replace a file with its copy from before the clock leapt to leap_ms, and add
 * the later counts at now_ms.  A file that was created since has no copy.
 */
void	counts_clock_rewind(const char *path, const char *copy, int64_t leap_ms,
	    int64_t now_ms);
/* Set aside the files that are more than a day ahead of the clock. */
void	counts_clock_park(struct series_set *set, int64_t now_ms);
/* Put back the parked files that the clock has jumped past. */
void	counts_clock_unpark(struct series_set *set, int64_t now_ms);

#endif
