/*
 * The WebSocket endpoint /ws (RFC 6455), with framing by libwslay.  Each
 * message has "type", "data" and "timestamp".  topics.def lists the topics.
 */
#ifndef DROVER_ROUTER_HANDLERS_WEBSOCKET_H
#define DROVER_ROUTER_HANDLERS_WEBSOCKET_H

struct worker;

/*
 * Send any new bulletin, or close the sockets if the worker is shutting down.
 */
void	websockets_tell(struct worker *worker);

#endif
