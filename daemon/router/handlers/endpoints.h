/* The endpoint table and its handlers, generated from endpoints.def. */
#ifndef DROVER_ROUTER_HANDLERS_ENDPOINTS_H
#define DROVER_ROUTER_HANDLERS_ENDPOINTS_H

#include "router/engine/endpoint.h"

/* Ends with an entry whose path is NULL. */
extern const struct endpoint router_endpoints[];

#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	void	handler(struct request *request);
#define INFERENCE(path, DIALECT, KIND, canonical, help)
#include "router/engine/endpoints.def"
#undef INFERENCE
#undef ENDPOINT

#endif
