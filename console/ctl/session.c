#include "act.h"

static const int exit_statuses[] = {
	[CLIENT_OK] = CTL_EXIT_DONE,
	[CLIENT_FAILED] = CTL_EXIT_FAILED,
	[CLIENT_MISUSED] = CTL_EXIT_USAGE,
	[CLIENT_NOBODY] = CTL_EXIT_UNAVAILABLE,
	[CLIENT_FORBIDDEN] = CTL_EXIT_PERMISSION,
	[CLIENT_UNTRUSTED] = CTL_EXIT_UNTRUSTED,
	[CLIENT_LATE] = CTL_EXIT_TIMEOUT,
	[CLIENT_GARBLED] = CTL_EXIT_PROTOCOL,
	[CLIENT_OUTPUT] = CTL_EXIT_OUTPUT,
};

static int
report_fault(const struct session *session, enum client_fault fault)
{
	if (fault != CLIENT_OK && (!session->quiet || fault == CLIENT_OUTPUT))
		fprintf(stderr, "droverctl: %s\n", session->client.diagnostic);
	return exit_statuses[fault];
}

int
session_open(struct session *session, const struct ctl_options *options)
{
	session->quiet = false;
	return report_fault(session, client_open(&session->client,
	    &options->place, options->timeout_ms));
}

void
session_close(struct session *session)
{
	client_close(&session->client);
}

int
session_ask(struct session *session, const struct client_request *request,
    struct client_response *response)
{
	return report_fault(session, client_ask(&session->client, request,
	    response));
}

json_t *
session_read(struct session *session, const char *target)
{
	struct client_request request = { .method = "GET",
		.target = target };
	struct client_response response = { 0 };
	json_t *document = NULL;

	if (session_ask(session, &request, &response) == 0 &&
	    response.status == 200)
		document = json_loadb(response.body, response.length, 0, NULL);
	response_release(&response);
	return document;
}
