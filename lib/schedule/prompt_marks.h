/*
 * Hashes of the first 1, 1.5, 2, 3, 4, 6 and so on KiB of a prompt, which show
 * how much of it equals an earlier one.
 */
#ifndef DROVER_SCHEDULE_PROMPT_MARKS_H
#define DROVER_SCHEDULE_PROMPT_MARKS_H

#include <stdint.h>

#define PROMPT_MARKS		21
#define PROMPT_MARK_BYTES(i)	((i) % 2 == 0 ? 1024u << (i) / 2 : \
				    1536u << (i) / 2)
struct prompt_marks {
	uint32_t	count;
	uint32_t	hashes[PROMPT_MARKS];
};

#endif
