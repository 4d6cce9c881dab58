#include "router/upstream/fanout.h"
#include "router/upstream/subrequest.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct fanout_part {
	struct fanout		*fanout;
	struct subrequest	*subrequest;	/* NULL once finished */
	size_t			 index;
};

struct fanout {
	void			(*done)(void *context,
				    const struct fanout_response *responses,
				    size_t count);
	void			*context;
	struct fanout_part	*parts;
	struct fanout_response	*responses;
	size_t			 count, left;
};

void
fanout_stop(struct fanout *fanout)
{
	size_t i;

	for (i = 0; i < fanout->count; i++) {
		if (fanout->parts[i].subrequest != NULL)
			subrequest_stop(fanout->parts[i].subrequest);
		free(fanout->responses[i].body);
	}
	free(fanout->parts);
	free(fanout->responses);
	free(fanout);
}

static void
on_done(void *context, const struct subrequest_response *response)
{
	struct fanout_part *part = context;
	struct fanout *fanout = part->fanout;
	struct fanout_response *own = &fanout->responses[part->index];

	part->subrequest = NULL;
	own->error = response->error;
	own->status = response->status;
	if (response->error == 0) {
		own->body = malloc(response->body_bytes + 1);
		own->error = own->body == NULL ? -ENOMEM : 0;
	}
	if (own->body != NULL) {
		memcpy(own->body, response->body, response->body_bytes);
		own->body[response->body_bytes] = '\0';
		own->body_bytes = response->body_bytes;
	}
	if (--fanout->left > 0)
		return;
	fanout->done(fanout->context, fanout->responses, fanout->count);
	fanout_stop(fanout);
}

struct fanout *
fanout_start(struct worker *worker, const struct subrequest_options *queries,
    size_t count, uint64_t timeout_ms, void (*done)(void *context,
    const struct fanout_response *responses, size_t count), void *context)
{
	struct fanout *fanout = calloc(1, sizeof(*fanout));
	const struct subrequest_options *query;
	struct subrequest_events events = { .done = on_done };
	struct fanout_part *part;
	size_t i;

	if (fanout == NULL)
		return NULL;
	fanout->parts = calloc(count + 1, sizeof(fanout->parts[0]));
	fanout->responses = calloc(count + 1, sizeof(fanout->responses[0]));
	if (fanout->parts != NULL && fanout->responses != NULL)
		fanout->count = count;
	fanout->done = done;
	fanout->context = context;
	for (i = 0; i < fanout->count; i++) {
		query = &queries[i];
		part = &fanout->parts[i];
		*part = (struct fanout_part){ .fanout = fanout, .index = i };
		fanout->responses[i] = (struct fanout_response){
			.target = query->target, .kind = query->kind,
			.error = -ENOMEM };
		events.context = part;
		part->subrequest = subrequest_start(worker, query, timeout_ms,
		    &events);
		fanout->left += part->subrequest != NULL;
	}
	if (fanout->left > 0)
		return fanout;
	fanout_stop(fanout);
	return NULL;
}
