/*
 * Remembers the growth of a resource that has stopped harmlessly, such as a
 * nightly backup or a cache that fills to its cap.  Does no I/O.
 *
 * Peaks are kept apart by the pace of their growth, so that a fast job does not
 * excuse a slow leak.  Levels are whole percentages.
 */
#ifndef DROVER_DETECT_ROUTINE_H
#define DROVER_DETECT_ROUTINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Pace 0 is unknown, and each further pace is half as fast. */
#define ROUTINE_PACES	18

/*
 * A leak that was repaired in time must still be reported below 90 %, so each
 * further percent needs a further recurrence.
 */
#define UNRESTED_LEVEL_MAX	86

/* Must be zeroed before first use.  The layout is part of a file format. */
struct routine {
	struct routine_peak {
		uint8_t	harmless_level;
		uint8_t	highest_level;	/* even if it has occurred only once */
		uint8_t	days_left;
	}	peaks[ROUTINE_PACES];
	/* The peak at which the growth has come to rest, or 0. */
	uint8_t	resting_level, resting_pace;
	/* The level that a deliberate allocation has reached, or 0. */
	uint8_t	intended_level;
	/* How many warnings came true, and after how many the growth ended. */
	uint8_t	went_on, stopped;
};

/* Classify growth by the seconds that it takes for one percent. */
int	routine_pace(double percent_s);
/*
 * Record a peak that the value has come back from.  If the growth had not come
 * to rest, an operator may have ended it, so it must occur twice to count.
 */
void	routine_add_peak(struct routine *routine, int level, int pace,
	    bool rested);
/* Return true if similar growth has stopped at or above about this level. */
bool	routine_covers(const struct routine *routine, int level, int pace);
/* Record whether the growth that caused a warning has reached its limit. */
void	routine_add_outcome(struct routine *routine, bool went_on);
/* Call once a day.  A peak that does not recur for five weeks is forgotten. */
void	routine_age(struct routine *routine);

#define ROUTINES_MAX	128

/* The routines of a node, most recently changed first.  Must be zeroed. */
struct routines {
	/* The file format, which is not portable between byte orders. */
	struct routines_image {
		uint32_t	magic;
		uint32_t	version;
		struct routine_entry {
			uint64_t	key;	/* 0 if the entry is free */
			struct routine	routine;
			uint8_t		reserved[5];
		}		entries[ROUTINES_MAX];
		uint64_t	check;		/* hash of the above */
	}	image;
	bool	changed;	/* reset by the caller when it has saved them */
};

/* Return the routine that is stored under a key, or NULL. */
const struct routine *routines_find(const struct routines *routines,
	    uint64_t key);
/* Store a routine.  A full table drops the one that is unchanged longest. */
void	routines_put(struct routines *routines, uint64_t key,
	    const struct routine *routine);
/* Complete routines->image, so that it can be written to a file. */
void	routines_seal(struct routines *routines);
/*
 * Load a sealed image.  Returns 0, -EBADMSG if it is corrupt, or -ESTALE if it
 * has another version.  On error, nothing is changed.
 */
int	routines_load(struct routines *routines, const void *bytes,
	    size_t length);

#endif
