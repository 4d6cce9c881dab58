#include <unistd.h>

#include "act.h"
#include "lib/clock.h"

/* Retry every second until droverd responds. The outage is reported once. */
static int
await_droverd(struct session *session, const struct ctl_options *options,
    follow_page *page, void *place)
{
	size_t count;
	int status;

	fputs("droverctl: waiting for droverd\n", stderr);
	session->quiet = true;
	do {
		sleep(1);
		status = page(session, options, place, false, &count);
	} while (act_is_gone(status));
	session->quiet = false;
	if (status == 0)
		fputs("droverctl: reconnected to droverd\n", stderr);
	else if (session->client.diagnostic[0] != '\0')
		fprintf(stderr, "droverctl: %s\n", session->client.diagnostic);
	return status;
}

int
follow(struct session *session, const struct ctl_options *options,
    follow_page *page, void *place)
{
	int64_t start_s;
	size_t count = 0;
	int status = 0;

	while (status == 0) {
		start_s = clock_ms(CLOCK_MONOTONIC) / 1000;
		status = page(session, options, place, true, &count);
		if (act_is_gone(status))
			status = await_droverd(session, options, page, place);
		else if (status == 0 && count == 0 &&
		    clock_ms(CLOCK_MONOTONIC) / 1000 == start_s)
			sleep(1);	/* avoid a busy loop */
	}
	return status;
}
