/* drover-intercept's end of the protocol in protocol.h. */
#ifndef DROVER_INTERCEPT_ROUTER_LINK_H
#define DROVER_INTERCEPT_ROUTER_LINK_H

#include "intercept/protocol.h"
#include "intercept/record.h"

struct router_link {
	int		listener;
	int		socket;		/* -1 while no router is connected */
	uid_t		user;
	uint8_t		answer;		/* the latest enum intercept_answer */
	/* When the unanswered ping was sent, or 0. */
	int64_t		pinged_ms;
};

/* Create the socket for the router.  Returns 0 or a negative errno. */
int	router_link_open(struct router_link *link,
	    const struct intercept_settings *settings);
/* Return the descriptor to poll for input. */
int	router_link_descriptor(const struct router_link *link);
/*
 * Accept a router, or read its answers.  Returns false if the router is leaving
 * or hangs.  The caller must then call router_link_drop().
 */
bool	router_link_poll(struct router_link *link);
/* Send a message, with a client's socket unless "client" is -1. */
void	router_link_send(struct router_link *link,
	    const struct intercept_message *message, int client);
void	router_link_drop(struct router_link *link);

#endif
