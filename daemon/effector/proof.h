/*
 * Proof that a model server works after a repair: it answers, has the models
 * in memory that it had before, and generates a token with each, in the form
 * that harms it least.  All of it blocks, until the time of the step is over
 * or it is certain that nothing comes.
 */
#ifndef DROVER_EFFECTOR_PROOF_H
#define DROVER_EFFECTOR_PROOF_H

#include <stdbool.h>

#include "effector/builtin.h"
#include "effector/supervised.h"

/* A server that nothing listens for by then does not come. */
#define PROOF_LISTEN_MS	30000
/* Names of models with a blank between them; no name of Ollama has one. */
#define PROOF_MODELS	2048

/*
 * One line on the standard output; returns a code of enum step_code.  child:
 * the process that is to answer, NULL: it is not known.  models: as above.
 */
int	proof_of_backend(const struct config_backend_entry *backend,
	    const struct supervised_child *child, const char *models);
/*
 * Has an Ollama load a model and generate with it; the status of its answer,
 * 0: none came.  An embedding model makes an embedding.  One that is to be
 * kept, or that the configuration wants in memory, stays there; others stay as
 * long as the server keeps any.
 */
long	proof_of_model(const struct config_backend_entry *backend,
	    const char *model, bool keep, char error[129]);
/* What an Ollama has in memory, as above; "" where it does not say. */
void	proof_models(const struct config_backend_entry *backend,
	    char models[PROOF_MODELS]);

#endif
