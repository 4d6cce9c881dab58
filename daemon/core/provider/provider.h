/*
 * The core's implementation of struct api_provider, the callbacks through which
 * the management API uses the core.
 */
#ifndef DROVER_CORE_PROVIDER_H
#define DROVER_CORE_PROVIDER_H

#include "core/api/api.h"

struct core;

/* An API command that awaits its result. */
struct provider_call {
	struct core	*core;
	api_done	*done;
	void		*context;
};

/* Return the provider.  Its callbacks use core, which must outlive the API. */
struct api_provider provider_of(struct core *core);

/* Set the callbacks for the cluster and its certificate authority. */
void	provide_cluster(struct core *core, struct api_provider *provider);
/*
 * Set the callbacks that reload, confirm and roll back the configuration, and
 * that validate settings.  If the shared state is available, each change is
 * recorded in the audit log under the caller's name.
 */
void	provide_config(struct api_provider *provider);
/* Reload the configuration on SIGHUP, without a confirmation timeout. */
void	reload_by_signal(struct core *core);
/*
 * provide_impact() returns the expected impact of a plan. provide_why()
 * returns the planner's saved input for a plan ("41") or a fault ("f12"), and
 * the result of planning again with that input.
 */
json_t	*provide_impact(void *context, int64_t id);
enum reply provide_why(void *context, const char *name, json_t **body);
/*
 * List the policies in evaluation order, with the fault classes that each
 * decides, and the strategies that are proven enough for the next stage.
 */
enum reply provide_policies(void *context, json_t **body);
enum reply provide_simulation(void *context,
	    const struct api_simulate *asked, json_t **body);

/*
 * Load the planner's decision that is saved under a name, or that of the plan
 * last_plan (0 for none) if it is newer.  Returns JSON that the caller owns, or
 * NULL.
 */
json_t	*provider_load_decision(const char *directory, const char *name,
	    int64_t last_plan);

#endif
