/*
 * Estimates the main memory in which llama-server keeps earlier prompts.  No
 * API reports it, so the estimate is the growth of the process since its model
 * was first seen loaded.  Growth beyond the cache's limit has another cause.
 */
#ifndef DROVER_COLLECT_PROMPT_CACHE_H
#define DROVER_COLLECT_PROMPT_CACHE_H

#include "collect/backend.h"
#include "collect/work.h"

#define PROMPT_CACHE_VARIABLE	"LLAMA_ARG_CACHE_RAM"
/* Other buffers can account for less growth than this. */
#define PROMPT_CACHE_MIN_BYTES	(64 * 0x1p20)

/*
 * Update the cache of each process after work_sample(), and put their sums in
 * the status.  "setting" is the value of the server's variable, or "".
 */
void	prompt_cache_sample(struct work *work, const char *setting,
	    struct backend_status *status);
/* Return true if a cache with this limit explains this much growth. */
bool	prompt_cache_explains(double bytes, double limit_bytes);
/*
 * Return true if the caches can reach their limits without exhausting a memory
 * of this size and usage.  An unknown size or usage is no obstacle.
 */
bool	prompt_cache_fits(const struct prompt_cache_sum *sum,
	    double total_bytes, double used_percent);
/* Return the model that a process runs or is loading, or NULL if unknown. */
const struct backend_model *prompt_cache_find_model(
	    const struct work_member *member,
	    const struct backend_status *status);

#endif
