/*
 * Verify a response body byte for byte against what a mock backend should send
 * for the request; see answer.h.
 */
#ifndef DROVER_LOAD_CHECK_H
#define DROVER_LOAD_CHECK_H

#include "load/answer.h"

enum check_state {
	CHECK_GOOD,		/* correct so far */
	CHECK_ERROR,		/* an error replaced the rest */
	CHECK_WRONG,		/* unexpected bytes */
	CHECK_TWICE		/* data after the end */
};

struct check {
	struct answer		answer;	/* the first part sets backend */
	uint32_t		next;
	char			part[ANSWER_PART_BYTES];
	size_t			part_bytes;
	size_t			at;
	enum check_state	state;
};

/* Start a check.  All of check->answer except the backend must be set. */
void	check_begin(struct check *check);
void	check_take(struct check *check, const char *bytes, size_t length);
/* Return true if the complete response has been received. */
bool	check_is_whole(const struct check *check);
/* Return the number of tokens that have been received intact. */
uint32_t check_tokens(const struct check *check);

#endif
