/*
 * The file RUNTIME/gpu.release, with which an operator makes a drained node
 * close its GPUs, so that their driver can be unloaded.
 */
#ifndef DROVER_GPU_RELEASE_H
#define DROVER_GPU_RELEASE_H

#include <stdbool.h>

/*
 * Return true if the GPUs must be closed.  If the node is in service, delete
 * the file instead, so that it cannot be forgotten there.
 */
bool	release_is_requested(const char *runtime, const char *node);

#endif
