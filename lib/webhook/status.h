/*
 * The exit status of drover-webhook.  Its error output stays on its node, so
 * other nodes learn of an HTTP error only from the exit status.
 */
#ifndef DROVER_WEBHOOK_STATUS_H
#define DROVER_WEBHOOK_STATUS_H

#define WEBHOOK_HTTP_MIN	400
#define WEBHOOK_HTTP_MAX	519
/* The exit status for WEBHOOK_HTTP_MIN.  From 128, it denotes a signal. */
#define WEBHOOK_EXIT_MIN	2

static inline int
webhook_exit_status(long http)
{
	return http < WEBHOOK_HTTP_MIN || http > WEBHOOK_HTTP_MAX ? 1 :
	    (int)http - WEBHOOK_HTTP_MIN + WEBHOOK_EXIT_MIN;
}

/* Return the HTTP status that an exit status denotes, or 0. */
static inline int
webhook_http_status(int exit)
{
	int http = exit - WEBHOOK_EXIT_MIN + WEBHOOK_HTTP_MIN;

	return http < WEBHOOK_HTTP_MIN || http > WEBHOOK_HTTP_MAX ? 0 : http;
}

#endif
