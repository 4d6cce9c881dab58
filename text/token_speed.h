/* Decide whether a response has enough recent tokens to have a speed. */
#ifndef DROVER_TEXT_TOKEN_SPEED_H
#define DROVER_TEXT_TOKEN_SPEED_H

#include <math.h>

/* Shorter responses say little about the speed of generation. */
#define SPEED_TOKENS_MIN	4
/* Tokens arrive in bursts, so a shorter time shows only their delivery. */
#define SPEED_SPAN_MS		100
/* A response has no present speed after this long without a token. */
#define SPEED_SILENCE_MS	10000

/* Return the tokens per second, or NaN if they are too few or have no time. */
static inline double
token_speed(double tokens, double ms)
{
	return tokens >= SPEED_TOKENS_MIN && ms > 0 ? 1000 * tokens / ms : NAN;
}

/* Likewise for a stream, given the time since its first token arrived. */
static inline double
token_speed_of_stream(double tokens, double span_ms)
{
	return span_ms >= SPEED_SPAN_MS ?
	    token_speed(tokens, span_ms) * (tokens - 1) / tokens : NAN;
}

#endif
