#include "router/upstream/fanout.h"
#include "router/upstream/subrequest.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct spread_part {
	struct fanout	*spread;
	struct subrequest	*ask;		/* NULL once finished */
	size_t		 place;
};

struct fanout {
	void			(*done)(void *context,
				    const struct fanout_response *answers,
				    size_t count);
	void			*context;
	struct spread_part		*parts;
	struct fanout_response	*answers;
	size_t			 count, left;
};

void
fanout_stop(struct fanout *spread)
{
	size_t i;

	for (i = 0; i < spread->count; i++) {
		if (spread->parts[i].ask != NULL)
			subrequest_stop(spread->parts[i].ask);
		free(spread->answers[i].body);
	}
	free(spread->parts);
	free(spread->answers);
	free(spread);
}

static void
on_done(void *context, const struct subrequest_response *answer)
{
	struct spread_part *part = context;
	struct fanout *spread = part->spread;
	struct fanout_response *own = &spread->answers[part->place];

	part->ask = NULL;
	own->error = answer->error;
	own->status = answer->status;
	if (answer->error == 0) {
		own->body = malloc(answer->body_bytes + 1);
		own->error = own->body == NULL ? -ENOMEM : 0;
	}
	if (own->body != NULL) {
		memcpy(own->body, answer->body, answer->body_bytes);
		own->body[answer->body_bytes] = '\0';
		own->body_bytes = answer->body_bytes;
	}
	if (--spread->left > 0)
		return;
	spread->done(spread->context, spread->answers, spread->count);
	fanout_stop(spread);
}

struct fanout *
fanout_start(struct worker *worker, const struct subrequest_options *questions,
    size_t count, uint64_t patience_ms, void (*done)(void *context,
    const struct fanout_response *answers, size_t count), void *context)
{
	struct fanout *spread = calloc(1, sizeof(*spread));
	const struct subrequest_options *question;
	struct subrequest_events events = { .done = on_done };
	struct spread_part *part;
	size_t i;

	if (spread == NULL)
		return NULL;
	spread->parts = calloc(count + 1, sizeof(spread->parts[0]));
	spread->answers = calloc(count + 1, sizeof(spread->answers[0]));
	if (spread->parts != NULL && spread->answers != NULL)
		spread->count = count;
	spread->done = done;
	spread->context = context;
	for (i = 0; i < spread->count; i++) {
		question = &questions[i];
		part = &spread->parts[i];
		*part = (struct spread_part){ .spread = spread, .place = i };
		spread->answers[i] = (struct fanout_response){
			.target = question->target, .kind = question->kind,
			.error = -ENOMEM };
		events.context = part;
		part->ask = subrequest_start(worker, question, patience_ms,
		    &events);
		spread->left += part->ask != NULL;
	}
	if (spread->left > 0)
		return spread;
	fanout_stop(spread);
	return NULL;
}
