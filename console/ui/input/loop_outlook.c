/* Fetch the reports for the Capacity and Usage screens. */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "input/loop_parts.h"

/*
 * A forecast for thousands of nodes is slow. It uses a separate API client, so
 * that it does not delay actions.
 */
#define TIMEOUT_MS	60000

/* Return the report that is being fetched, or else the current screen's. */
static struct outlook_state *
get_report(struct ui *ui)
{
	return ui->usage.waiting || (!ui->outlook.waiting &&
	    ui->screen == SCREEN_USAGE) ? &ui->usage : &ui->outlook;
}

void
loop_ask_outlook(struct loop *loop)
{
	struct outlook_state *outlook = get_report(loop->ui);
	char target[OUTLOOK_TARGET_BYTES];
	int error = 0;

	if ((loop->ui->screen != SCREEN_CAPACITY &&
	    loop->ui->screen != SCREEN_USAGE) || loop->ui->replay.active ||
	    !outlook_ask(outlook, target))
		return;
	if (loop->place == NULL) {
		outlook_answered(outlook,
		    outlook->grouping > 0 ? "an image has no usage report" :
		    "an image has no history to forecast from", NULL, 0);
		return;
	}
	if (loop->outlook_asker == NULL)
		error = asker_open(&loop->outlook_asker, loop->place,
		    TIMEOUT_MS);
	if (error == 0)
		error = asker_ask(loop->outlook_asker, &(struct asker_request){
		    .method = "GET", .target = target });
	if (error != 0)
		outlook_answered(outlook, strerror(-error), NULL, 0);
}

void
loop_apply_outlook(struct loop *loop)
{
	struct asker_answer answer;

	while (asker_receive(loop->outlook_asker, &answer)) {
		outlook_answered(get_report(loop->ui),
		    answer.fault == CLIENT_OK ? NULL : answer.problem,
		    answer.answer.body, answer.answer.length);
		answer_release(&answer.answer);
		loop->stale = true;
	}
}

void
loop_await_outlook(struct loop *loop)
{
	struct pollfd wait = { .events = POLLIN };

	loop_ask_outlook(loop);
	wait.fd = asker_descriptor(loop->outlook_asker);
	while (get_report(loop->ui)->waiting &&
	    (poll(&wait, 1, -1) >= 0 || errno == EINTR))
		loop_apply_outlook(loop);
}
