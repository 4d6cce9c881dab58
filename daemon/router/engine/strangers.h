/*
 * Keeps requests from the servers of untrusted users; see drover-owners(7).
 * The routing table omits these servers, so this file only explains the
 * refusals, and covers the time until the core notices a port's new owner.
 */
#ifndef DROVER_ROUTER_ENGINE_STRANGERS_H
#define DROVER_ROUTER_ENGINE_STRANGERS_H

#include <stdbool.h>
#include <stdint.h>

struct dispatch;
struct request;
struct table_rows;

/* Exchange the rows of the untrusted servers' models for the previous ones. */
void	strangers_swap_models(struct dispatch *dispatch,
	    struct table_rows *models);
/* Return true if an untrusted server lists the model. */
bool	strangers_have(const struct request *request, const char *model);
/* If an untrusted server lists the model, refuse it and return true. */
bool	strangers_refuse(struct request *request, const char *model);
/*
 * Return true unless a connected socket may lead to a local user other than
 * the given one, root or the router's own.
 */
bool	strangers_check_socket(int fd, uint32_t user);

#endif
