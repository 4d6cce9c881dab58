/* Responses for a request that no backend can serve. */
#ifndef DROVER_ROUTER_PROXY_REFUSAL_H
#define DROVER_ROUTER_PROXY_REFUSAL_H

struct request;

/* Respond with 501: no server that has the model supports this endpoint. */
void	refuse_unable(struct request *request);
/* Respond with 404: no suitable backend has the request's model. */
void	refuse_unserved(struct request *request);

#endif
