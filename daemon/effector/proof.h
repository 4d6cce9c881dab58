/*
 * Verifies that a model server works after a repair: it responds, loads the
 * models that it had before, and generates one token with each.  The functions
 * block until they have a result or the step times out.
 */
#ifndef DROVER_EFFECTOR_PROOF_H
#define DROVER_EFFECTOR_PROOF_H

#include <stdbool.h>

#include "effector/builtin.h"
#include "effector/supervised.h"

/* Time to wait for a server whose process is unknown to start responding. */
#define PROOF_LISTEN_MS	30000
/* Size of a space-separated list of models.  Ollama names have no spaces. */
#define PROOF_MODELS	2048

/*
 * Verify a backend, print one line and return an enum step_code. "child" is the
 * server's process, or NULL if unknown. "models" lists the models to load.
 */
int	proof_of_backend(const struct config_backend_entry *backend,
	    const struct supervised_child *child, const char *models);
/*
 * Have Ollama load a model and generate a token or an embedding. Returns the
 * HTTP status, or 0 if there was no response. The model stays loaded
 * indefinitely if "keep" is set or the configuration lists it.
 */
long	proof_of_model(const struct config_backend_entry *backend,
	    const char *model, bool keep, char error[129]);
/* List the models that Ollama has loaded, or "" if Ollama does not respond. */
void	proof_models(const struct config_backend_entry *backend,
	    char models[PROOF_MODELS]);

#endif
