/*
 * Ollama sends the prompts for a cloud model to a third party, at the expense
 * of its owner's account.  A key therefore needs the permission for hosted
 * APIs.  A local caller without a key can reach its node's Ollama directly, so
 * it may use the cloud models of that node.
 */
#ifndef DROVER_ROUTER_PROXY_CLOUD_MODEL_H
#define DROVER_ROUTER_PROXY_CLOUD_MODEL_H

#include <stdbool.h>

struct request;

/* Return true for a cloud model that the request's caller may not use. */
bool	cloud_model_is_denied(const struct request *request, const char *model);
/* Return the only node on which the caller may use the model, or NULL. */
const char *cloud_model_node(const struct request *request, const char *model);

#endif
