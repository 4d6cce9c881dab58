/*
 * What drover-spread shares with the core and the router.  RUNTIME/spread.NAME
 * holds one line with the reason why a group or an RPC server is not serving.
 * The status NAME+lost says whose failure that is: "NODE:REASON" for a worker,
 * or SPREAD_HEAD_FAILED.  It is unset while the group starts or serves.
 * NAME+awaited names a worker that has not replied to llama-server's last data.
 * On a worker, RUNTIME/rpc.sock provides connections to the RPC server.
 */
#ifndef DROVER_EFFECTOR_SPREAD_STATUS_H
#define DROVER_EFFECTOR_SPREAD_STATUS_H

#include <stdbool.h>
#include <stdint.h>

#define SPREAD_STATUS_BYTES	96
/* The RPC server's name in files.  It cannot clash with a backend's name. */
#define SPREAD_WORKER		"+rpc"
#define SPREAD_LOST		"+lost"
#define SPREAD_AWAITED		"+awaited"
#define SPREAD_HEAD_FAILED	":head"	/* a reason without a node */
#define SPREAD_SOCKET		"rpc.sock"
#define SPREAD_STARTING		"the RPC server is starting"
#define SPREAD_RESTARTING	"the RPC server is restarting"
#define SPREAD_ABSENT		"the RPC server is not running"
/* The Upgrade header with which a router confirms SPREAD_RESUME. */
#define SPREAD_RESUMED		"ggml-rpc-resumed"

/*
 * A request on SPREAD_SOCKET.  The reply is one byte with the descriptor of the
 * connection, which the router may use until it closes the socket.  A refusal
 * closes the socket, and the status has the reason.
 */
struct spread_request {
	enum {
		SPREAD_CONNECT,
		/* First restart the RPC server, unless it is fresh. */
		SPREAD_RESTART,
		/* Continue the last connection, if no data has been lost. */
		SPREAD_RESUME
	}		action;
	/* The bytes that the head has sent and received on that connection. */
	uint64_t	sent, received;
};

/* Set the status, or clear it with "".  Returns 0 or a negative errno. */
int	spread_status_write(const char *runtime, const char *backend,
	    const char *text);
/* Read the status. Returns false, leaving "text" unchanged, if it is unset. */
bool	spread_status_read(const char *runtime, const char *backend,
	    char text[SPREAD_STATUS_BYTES]);
/*
 * Connect to SPREAD_SOCKET.  Returns a non-blocking socket, or a negative
 * errno, which is -ENOENT if drover runs no RPC server on this node.
 */
int	spread_connect(const char *runtime);

#endif
