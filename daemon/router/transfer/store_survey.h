/*
 * Finds out which blobs of a model a local store lacks.  The store is examined
 * in the thread pool, because its disk or the effector may be slow.
 */
#ifndef DROVER_ROUTER_TRANSFER_STORE_SURVEY_H
#define DROVER_ROUTER_TRANSFER_STORE_SURVEY_H

#include <jansson.h>
#include <uv.h>

#include "backend/store_reader.h"

struct store_survey;

/*
 * "absent" is the set of digests of which the store has no part, and belongs to
 * the callee.  "bytes" is the space that is still needed, or 0 if unknown.
 * "free_bytes" is the store's free space, or NaN if it was not measured.
 */
typedef void	store_survey_done(void *context, json_t *absent, double bytes,
		    double free_bytes);

/*
 * Start a survey of "blobs", which maps digests to sizes and is copied, as is
 * the reader.  It ends with the callback.  Returns NULL if out of memory.
 */
struct store_survey *store_survey_start(uv_loop_t *loop,
	    const struct store_reader *store, const json_t *blobs,
	    store_survey_done *done, void *context);
/* Cancel the callback.  Accepts NULL. */
void	store_survey_stop(struct store_survey *survey);

#endif
