/* Explain in plain words why a guard (see tables/guards.def) blocks a plan. */
#ifndef DROVER_UI_GUARDS_H
#define DROVER_UI_GUARDS_H

#include <stddef.h>
#include <stdint.h>

#define GUARD_PHRASE_BYTES	128

/* Format a denial, for example "hold 7 is in force (G10 hold)". */
void	guard_phrase(const char *guard, int64_t have, int64_t need,
	    char text[GUARD_PHRASE_BYTES]);
/*
 * Format the first item of a plan's "guards" column. Older daemons publish raw
 * numbers there, which are converted to a sentence. Returns the next item, or
 * NULL.
 */
const char *guard_next(const char *guards, char text[GUARD_PHRASE_BYTES]);

#endif
