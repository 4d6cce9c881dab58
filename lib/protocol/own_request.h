/*
 * The headers by which the router marks the requests that it has counted.  A
 * reader of the server's port ignores those requests.
 */
#ifndef DROVER_PROTOCOL_OWN_REQUEST_H
#define DROVER_PROTOCOL_OWN_REQUEST_H

#define ROUTED_HEADER		"drover-routed"
/* This header names the node, whose router thereby recognizes a loop. */
#define INTERCEPTED_HEADER	"drover-intercepted"

#endif
