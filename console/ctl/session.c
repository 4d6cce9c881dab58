#include "session.h"

static int
map_fault(enum client_fault fault)
{
	switch (fault) {
	case CLIENT_OK: return CTL_EXIT_DONE;
	case CLIENT_FAILED: return CTL_EXIT_FAILED;
	case CLIENT_MISUSED: return CTL_EXIT_USAGE;
	case CLIENT_NOBODY: return CTL_EXIT_UNAVAILABLE;
	case CLIENT_FORBIDDEN: return CTL_EXIT_PERMISSION;
	case CLIENT_UNTRUSTED: return CTL_EXIT_UNTRUSTED;
	case CLIENT_LATE: return CTL_EXIT_TIMEOUT;
	case CLIENT_GARBLED: return CTL_EXIT_PROTOCOL;
	case CLIENT_OUTPUT: return CTL_EXIT_OUTPUT;
	}
	return CTL_EXIT_FAILED;
}

static int
report_fault(const struct session *session, enum client_fault fault)
{
	if (fault != CLIENT_OK &&
	    (!session->quiet || fault == CLIENT_OUTPUT))
		fprintf(stderr, "droverctl: %s\n", session->client.complaint);
	return map_fault(fault);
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
    struct answer *answer)
{
	return report_fault(session, client_ask(&session->client, request,
	    answer));
}

json_t *
session_read(struct session *session, const char *target)
{
	struct client_request request = { .method = "GET",
		.target = target };
	struct answer answer = { 0 };
	json_t *document = NULL;

	if (session_ask(session, &request, &answer) == 0)
		document = json_loadb(answer.body, answer.length, 0, NULL);
	answer_release(&answer);
	return document;
}
