/*
 * Splits a large embedding request across several backends (routes[].batch).
 * Each part is a request with its own ticket, translation and retries, but its
 * response is buffered here instead of being sent to a client.  As many parts
 * run at once as there are backends, so a fast backend handles more of them.
 * Only the parent request is charged to the caller and logged.
 */
#ifndef DROVER_ROUTER_BATCH_BATCH_H
#define DROVER_ROUTER_BATCH_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/json_writer.h"
#include "protocol/json_index.h"
#include "router/engine/request.h"

/*
 * The handler of PHASE_SPLIT.  A request that is split stays in that phase
 * until its response is sent.
 */
enum request_phase batch_begin(struct request *request);

/*
 * Splits a request for many embeddings and merges the responses, for
 * /api/embed and /v1/embeddings.  Vectors are copied verbatim, as numbers or
 * base64.  Does no I/O.
 */

/* A run of consecutive inputs in the request body. */
struct split_share {
	struct json_part	text;		/* comma-separated */
	size_t			first, count;
};

/* Totals over the responses of all shares; zero it before use. */
struct split_sums {
	int64_t	prompt_tokens, total_tokens;
	int64_t	load_ns;	/* the longest load time */
	int64_t	took_ns;	/* total time, set by the caller */
};

/*
 * Find the input list and count its strings or token lists.  Returns 0 if it
 * is not such a list.
 */
size_t	split_count(const struct json_index *body, struct json_part *inputs);
/* Divide the inputs evenly.  share_count must not exceed count. */
void	split_shares(struct json_part inputs, size_t count,
	    struct split_share *shares, size_t share_count);
/* Write a copy of the request that has only one share of the inputs. */
void	split_request(struct json_writer *to, struct json_part body,
	    struct json_part inputs, const struct split_share *share);

/*
 * Append a share's vectors, comma-separated and numbered as in the merged
 * response.  Returns 0, -ENOMEM, or -EBADMSG if there is not one vector per
 * input.
 */
int	split_append(struct json_writer *vectors, struct split_sums *sums,
	    struct json_part response, const struct split_share *share);
/*
 * Write the merged response without its vectors, using one share's response as
 * the template.  Returns the offset at which the vectors belong.
 */
size_t	split_frame(struct json_writer *to, struct json_part response,
	    const struct split_sums *sums);

#endif
