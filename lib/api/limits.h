/*
 * The sockets of the management API, and the size, count and time limits for
 * its clients.  The limits are documented in drover-api(7).
 */
#ifndef DROVER_API_LIMITS_H
#define DROVER_API_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#define API_SOCKET_NAME		"core.sock"
/*
 * The socket to which the local router forwards API requests.  As with TLS, a
 * caller has no identity until it presents a token.  The Drover-From header
 * carries the client's address.
 */
#define API_INNER_NAME		"inner.sock"

#define API_REQUEST_LINE_BYTES_MAX	2048
#define API_HEAD_BYTES_MAX		8192	/* includes the request line */
#define API_HEADERS_MAX			64
#define API_BODY_BYTES_MAX		65536
#define API_TOKEN_BYTES_MAX		128 /* includes the terminating NUL */
/* Pipelined requests served per connection before yielding to the loop. */
#define API_REQUESTS_A_TURN		8
#define API_EVENTS_MAX			1000	/* per response */
#define API_EVENTS_USUAL		100
#define API_AUDIT_MAX			1000	/* rows per response */
#define API_AUDIT_USUAL			100
#define API_LOG_MAX			1000	/* lines per response */
#define API_LOG_USUAL			100
/* Plans in one decision; that many IDs and hashes fit in a request body. */
#define API_DECISION_PLANS_MAX		512
#define API_WAIT_SECONDS_MAX		60
/* Maximum number of excess connections waiting to be sent a refusal. */
#define API_REFUSALS_MAX		64

#define API_REQUEST_MS		10000
#define API_IDLE_MS		75000
#define API_REPLY_MS		30000
#define API_LINGER_MS		1000
#define API_CONNECTIONS		8192
#define API_CONNECTIONS_UID	6144
#define API_OUTPUT_BYTES	((size_t)256 << 20)

/* Additional limits for TLS connections. */
#define API_HANDSHAKE_MS	3000
#define API_CONNECTIONS_REMOTE	1024
#define API_CONNECTIONS_ADDRESS	128
#define API_HANDSHAKES		256	/* concurrent handshakes */
/* Concurrent requests from other nodes. */
#define API_PERFORMED_MAX	1024
/* Certificate lifetime, which limits how long a node may stay offline. */
#define API_CERTIFICATE_S		(90 * INT64_C(86400))
/*
 * Retry intervals and deadline for forwarding while there is no leader.  The
 * short interval applies if no node responded, since such a retry is cheap.
 */
#define API_PASS_SOON_MS	25
#define API_PASS_AGAIN_MS	200
#define API_PASS_MS		5000
/* Poll interval and deadline for a forwarded action to be applied locally. */
#define API_SHOW_AGAIN_MS	5
#define API_SHOW_MS		1000
/*
 * The first API_GUESSES invalid tokens from an address within
 * API_GUESS_SPAN_MS are rejected immediately.  Later rejections are delayed.
 */
#define API_GUESSES		5
#define API_GUESS_SPAN_MS	60000
#define API_GUESS_WAIT_MS	1000
/* Lifetime of a session from auth/login, valid only on the issuing node. */
#define API_SESSION_S		3600
#define API_SESSION_PREFIX	"drover-session-"
#define API_SESSIONS		1024
/* Maximum number of idle addresses whose invalid tokens are remembered. */
#define API_GUESSERS		1024

/* Limits that tests can lower.  The defaults are the constants above. */
struct api_limits {
	/* Time from a request's first byte to its last. */
	uint64_t	request_ms;
	uint64_t	idle_ms;	/* time between two requests */
	uint64_t	reply_ms; /* send timeout; see struct httpd_limits */
	uint64_t	linger_ms; /* time to close after the last response */
	unsigned int	connections;	/* capped by the open file limit */
	unsigned int	connections_uid; /* connections per user */
	uint64_t	handshake_ms;
	unsigned int	connections_remote;
	unsigned int	connections_address;
	unsigned int	handshakes;
	uint64_t	guess_wait_ms;
	uint64_t	pass_ms;
	size_t		output_bytes;	/* total unsent response data */
};

extern const struct api_limits api_limits_usual; /* defined in server.c */

#endif
