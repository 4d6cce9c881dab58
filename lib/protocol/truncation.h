/*
 * Recognizes a prompt that Ollama has shortened to fit its context, which it
 * does without telling the client.  The router has no tokenizer, so it compares
 * the server's count with a lower bound.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_TRUNCATION_H
#define DROVER_PROTOCOL_TRUNCATION_H

#include <stdbool.h>
#include <stdint.h>

#include "protocol/json_index.h"

struct truncation {
	uint32_t	context;	/* in tokens; 0 if unknown */
	/* A lower bound of the prompt's tokens, or 0 for a short prompt. */
	uint32_t	least;
	bool		requested;	/* num_ctx has set the context size */
	bool		guessed;	/* the context may be smaller */
	bool		happened;
	/* The router has measured the prompt for its current attempt. */
	bool		is_current;
};

/*
 * Measure the prompt of a request for generated text.  "context" is the size
 * that the request gets, unless it may set num_ctx ("native") and does.  It
 * never gets less than the size "loaded".  Either size is 0 if unknown.
 */
struct truncation truncation_measure(const struct json_index *body, bool native,
	    uint32_t context, uint32_t loaded);
/*
 * Likewise, for a request that loads its model with an unknown default size.
 * "limit" is the largest size that it can get, or 0 if that is unknown too.
 */
struct truncation truncation_guess(const struct json_index *body,
	    uint32_t limit);
/*
 * Check whether a prompt of which the server read this many tokens was cut.
 * A guessed context size may be corrected.
 */
bool	truncation_happened(struct truncation *truncation, uint32_t counted);

#endif
