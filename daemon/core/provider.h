/*
 * What the management API asks the core for (struct api_provider), and the
 * parts of that.
 */
#ifndef DROVER_CORE_PROVIDER_H
#define DROVER_CORE_PROVIDER_H

#include "api/api.h"

struct core;

/* All functions of it work on core, which must outlive the API. */
struct api_provider provider_of(struct core *core);

/* Of the cluster and its authority. */
void	provide_cluster(struct core *core, struct api_provider *provider);
/*
 * Of the configuration: reading it again, keeping or undoing that, and
 * judging settings.  Each stands in the audit as an act of who asked, where
 * there is shared state.
 */
void	provide_config(struct api_provider *provider);
/* As an operator would, without a time to confirm. */
void	reload_by_signal(struct core *core);
/* For the audit: nobody confirmed a change in time. */
void	reload_was_undone(struct core *core);
/*
 * What the planner was asked for that plan ("41") or fault ("f12"), and
 * what it makes of the same question now.
 */
json_t	*provide_impact(void *context, int64_t id);
enum reply provide_why(void *context, const char *name, json_t **body);
/* The policies, in the order in which they are asked, with the classes that
   each decides, and what was learned well enough for the next stage. */
enum reply provide_policies(void *context, json_t **body);
void	provide_log(void *context, const struct api_log *asked,
	    api_joined *done, void *done_context);
enum reply provide_simulation(void *context,
	    const struct api_simulate *asked, json_t **body);
/* provider_notify.c. */
void	provide_notify(const struct core *core, struct api_provider *provider);

#endif
