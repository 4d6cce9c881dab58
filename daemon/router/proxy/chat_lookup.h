/*
 * Carries the records of schedule/chat_home.h between routers.
 *
 * A forwarded turn has the header "Drover-Chat: CHAT REPLIES".  The response to
 * GET /api/v1/chats/CHAT is {"backend": ID, "replies": N, "tokens": N}, or {}.
 * CHAT and ID are hashes in hexadecimal.
 */
#ifndef DROVER_ROUTER_PROXY_CHAT_LOOKUP_H
#define DROVER_ROUTER_PROXY_CHAT_LOOKUP_H

#include "router/engine/request.h"

struct buf;

/* The handler of the phase LOCATE. */
enum request_phase chat_lookup_phase(struct request *request);
/* Add the header for the peer to which a chat's turn is forwarded. */
void	chat_lookup_add_header(const struct request *request,
	    struct buf *lines);
/* Record the turn that a peer has forwarded, once it has been scheduled. */
void	chat_lookup_record(const struct request *request);
/* Respond to a peer's query. */
void	chat_lookup_respond(struct request *request);

#endif
