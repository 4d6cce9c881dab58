#include "follow.h"

#include <stdio.h>
#include <time.h>

#include "act.h"

void
follow_print(const json_t *object)
{
	json_dumpf(object, stdout, JSON_COMPACT | JSON_ENSURE_ASCII |
	    JSON_REAL_PRECISION(15));
	fputc('\n', stdout);
}

/* Retry every second until droverd responds. The outage is reported once. */
static int
await_droverd(struct session *session, const struct ctl_options *options,
    follow_page *page, void *place)
{
	struct timespec second = { .tv_sec = 1 };
	size_t count;
	int status;

	fputs("droverctl: waiting for droverd\n", stderr);
	session->quiet = true;
	do {
		nanosleep(&second, NULL);
		status = page(session, options, place, false, &count);
	} while (act_is_gone(status));
	session->quiet = false;
	if (status == 0)
		fputs("droverctl: reconnected to droverd\n", stderr);
	return status;
}

/* Avoid a busy loop when empty responses return immediately. */
static void
throttle_polling(size_t count, time_t begun)
{
	struct timespec second = { .tv_sec = 1 }, now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	if (count == 0 && now.tv_sec - begun < 1)
		nanosleep(&second, NULL);
}

int
follow(struct session *session, const struct ctl_options *options,
    follow_page *page, void *place)
{
	struct timespec now;
	size_t count = 0;
	int status = 0;

	while (status == 0) {
		clock_gettime(CLOCK_MONOTONIC, &now);
		status = page(session, options, place, true, &count);
		if (act_is_gone(status))
			status = await_droverd(session, options, page, place);
		else if (status == 0)
			throttle_polling(count, now.tv_sec);
	}
	return status;
}
