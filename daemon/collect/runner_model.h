/*
 * Maps the file that an Ollama runner has loaded to the name of its model, by
 * way of the manifests in the same store.
 */
#ifndef DROVER_COLLECT_RUNNER_MODEL_H
#define DROVER_COLLECT_RUNNER_MODEL_H

#include <stddef.h>

struct backend_model;

/*
 * Return the model whose manifest lists the blob, which is a path in the
 * process's file system.  Returns NULL if no model does, or if several models
 * share the blob and therefore the runner.
 */
const char *runner_model_find(int pid, const char *blob,
	    const struct backend_model *models, size_t count);

#endif
