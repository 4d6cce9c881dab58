/* Buffers the body of a request, within the budget of body_budget.h. */
#ifndef DROVER_ROUTER_ENGINE_BODY_H
#define DROVER_ROUTER_ENGINE_BODY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct request;
struct worker;

/* Prepare a worker for requests that wait for memory. */
void	body_init(struct worker *worker);
/* Check whether the management API's fixed size limit applies. */
bool	body_has_fixed_limit(const struct request *request);
/* Return the size of the largest body that the request may have. */
size_t	body_bytes_max(const struct request *request);

/*
 * Read the body as soon as memory is available, then continue at
 * PHASE_CONTENT.  The request may have been freed when this returns.
 */
void	body_read(struct request *request);
/* Refuse a request that waits for memory, if it has waited too long. */
void	body_poll(struct request *request);
/* Append received bytes.  Returns false if the allocation fails. */
bool	body_append(struct request *request, const char *bytes, size_t length);
/* Continue at PHASE_CONTENT, after the last byte has been appended. */
void	body_complete(struct request *request);
/* Account for a body that the router has built or replaced. */
void	body_account(struct request *request);
/* Return how long the request has waited for memory. */
int64_t	body_waited_ms(const struct request *request);

#endif
