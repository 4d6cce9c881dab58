/* Access control: decides whether a client may use an endpoint. */
#ifndef DROVER_ROUTER_HANDLERS_ADMISSION_H
#define DROVER_ROUTER_HANDLERS_ADMISSION_H

#include <stdbool.h>

struct request;

/*
 * Check access as soon as the request head has arrived, so that the body of a
 * rejected request is never read.  Returns false if the request was rejected,
 * or if the core is verifying an account token; in that case
 * client_read_body() is called once the token is accepted.
 */
bool	admission(struct request *request);

#endif
