/*
 * Simulated links between hosts.  Like TCP streams, they preserve order.
 * Cutting a link loses the messages in transit.
 */
#ifndef DROVER_TESTS_SIM_LINK_H
#define DROVER_TESTS_SIM_LINK_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#define HOSTS	5

/* Deliver a message and take ownership of it, or return false. */
typedef bool	link_arrive(int from, int to, struct raft_message *message);

void	links_begin(void);
void	link_cut(int one, int other, bool cut);
/* Set the maximum delay of a message from that host. */
void	link_slow(int from, uint32_t ms);
/* Send a copy of the message.  Returns false if the link is cut. */
bool	link_send(int from, int to, const struct raft_message *message,
	    link_arrive *arrive);

#endif
