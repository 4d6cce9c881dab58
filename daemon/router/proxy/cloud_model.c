#include "router/proxy/cloud_model.h"

#include "replica/model_name.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"

/* A copy of a cloud model, or a model created from one, can have any name. */
static bool
is_cloud(const struct request *request, const char *model)
{
	return model_name_is_cloud(model) ||
	    shared_state_is_cloud(request->worker->router->shared, model);
}

/* Managing a cloud model sends no prompt, and costs nothing. */
bool
cloud_model_is_denied(const struct request *request, const char *model)
{
	return !request->caller.hosted && !request->caller.local &&
	    request->endpoint->access == ACCESS_KEY && is_cloud(request, model);
}

const char *
cloud_model_node(const struct request *request, const char *model)
{
	return request->caller.local && is_cloud(request, model) ?
	    request->worker->router->node : NULL;
}
