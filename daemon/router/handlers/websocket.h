/*
 * The WebSocket endpoint /ws (RFC 6455), with framing by libwslay.  Each
 * message has "type", "data" and "timestamp".  topics.def lists the topics.
 */
#ifndef DROVER_ROUTER_HANDLERS_WEBSOCKET_H
#define DROVER_ROUTER_HANDLERS_WEBSOCKET_H

/* Creates the feed and sends its updates to subscribers. */
extern const struct router_module websocket_module;

#endif
