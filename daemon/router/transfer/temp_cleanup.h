/*
 * Deletes temporary model names (collect/temporary_name.h) that were left on
 * the local Ollama backends when a router or Ollama was killed.  Ollama then
 * deletes the blobs that are no longer referenced.
 */
#ifndef DROVER_ROUTER_TRANSFER_TEMP_CLEANUP_H
#define DROVER_ROUTER_TRANSFER_TEMP_CLEANUP_H

struct worker;

/*
 * Check shortly after startup and then periodically.  Only the first worker
 * does so.
 */
void	temp_cleanup_sweep(struct worker *worker);

#endif
