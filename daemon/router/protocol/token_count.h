/* Extracts the token counts that a response reports.  Does no I/O. */
#ifndef DROVER_ROUTER_PROTOCOL_TOKEN_COUNT_H
#define DROVER_ROUTER_PROTOCOL_TOKEN_COUNT_H

#include <stddef.h>
#include <stdint.h>

/* A field is 0 if it was not reported. */
struct tokens {
	uint32_t	prompt;
	uint32_t	generated;
	float		prompt_speed;	/* tokens per second */
};

/* Parse the tail of a response in any supported API. */
struct tokens token_count_reported(const char *tail, size_t length);

#endif
