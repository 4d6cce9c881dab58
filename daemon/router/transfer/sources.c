#include "lib/str.h"
#include "router/transfer/sources.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backend/backend_llama.h"
#include "lib/buf.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/transfer/registry.h"
#include "router/transfer/upload_slots.h"
#include "router/upstream/subrequest.h"

#define TARGET_BYTES	1024
#define PATIENCE_MS	60000
#define AGAIN_MS	1000
/* Rounds to wait for a slot if no other node is receiving the model. */
#define LOOKS_MAX	5
/*
 * Rounds to wait if all receivers are waiting, as when a slot holder has died.
 */
#define LOOKS_WAITING	30
/* Attempts for an unreachable source, which may be restarting. */
#define MISSES_MAX	30

struct source_search {
	uv_timer_t		 again;		/* must be first */
	struct worker		*worker;
	struct subrequest		*ask;
	struct ask_target	 target;
	char			 model[SCHEDULE_MODEL_BYTES];
	sources_found		*found;
	void			*context;
	struct holders		 holders;
	struct givers		 givers; /* sources that granted a slot */
	const struct giver	*giver;		/* the source queried last */
	/* Sources queried, complete ones first. */
	size_t			 asked;
	size_t			 wanted;	/* slots to acquire */
	unsigned int		 looks;		/* rounds without progress */
	unsigned int		 misses;
	uint64_t		 chance;	/* random number */
	char			*manifest;
	size_t			 manifest_bytes;
	char			 why[128];
	bool			 full;		/* a source had no slot */
	bool			 missed;	/* a source was unreachable */
	struct sources_wish	 wish;
};

static void
on_closed(uv_handle_t *handle)
{
	struct source_search *search = (struct source_search *)handle;

	free(search->manifest);
	free(search);
}

void
sources_stop(struct source_search *search)
{
	if (search->ask != NULL)
		subrequest_stop(search->ask);
	search->ask = NULL;
	uv_close((uv_handle_t *)&search->again, on_closed);
}

static void
finish_search(struct source_search *search)
{
	const struct sources sources = { &search->givers, search->manifest,
		search->manifest_bytes, search->why };

	/* The memory is freed later by the loop. */
	sources_stop(search);
	search->found(search->context, &sources);
}

/* Start a round.  Concurrent receivers each take their share of the slots. */
static bool
begin_round(struct source_search *search)
{
	struct holders *holders = &search->holders;
	struct catalog catalog = { 0 };

	search->asked = search->givers.count = 0;
	search->full = false;
	(void)shared_state_catalog(search->worker->router->handlers, &catalog);
	holders_find(holders, &catalog, &search->target, search->model,
	    worker_random(search->worker));
	catalog_free(&catalog);
	holders->here = holders->here && !search->wish.repair;
	search->missed = holders->whole_count == 0;
	search->wanted = holders->whole_count / (holders->receivers + 1);
	search->wanted += search->wanted == 0;
	search->looks = holders->flows ? 0 : search->looks + 1;
	return !holders->here && (holders->whole_count > 0 || holders->silent);
}

/* Stagger the waiting nodes, so that the first can serve the others. */
static bool
has_waited_enough(const struct source_search *search)
{
	size_t waiting = search->holders.receivers;

	return search->looks > (waiting == 0 ? LOOKS_MAX :
	    LOOKS_WAITING + search->chance % (3 * waiting));
}

/*
 * Use a partial replica only if no complete one has a slot.  Returns NULL at
 * the end.
 */
static const struct giver *
next_giver(struct source_search *search)
{
	const struct holders *holders = &search->holders;
	size_t i = search->asked++;

	if (search->givers.count == search->wanted)
		return NULL;
	if (i < holders->whole_count)
		return &holders->whole[i];
	i -= holders->whole_count;
	return search->wish.whole || !search->full ||
	    search->givers.count > 0 || i == holders->coming_count ? NULL :
	    &holders->coming[i];
}

static void	query_next(struct source_search *search);

static void
on_again(uv_timer_t *timer)
{
	struct source_search *search = (struct source_search *)timer;

	if (begin_round(search) || !search->holders.here)
		query_next(search);
	else
		finish_search(search);
}

static void
accept_slot(struct source_search *search,
    const struct subrequest_response *answer)
{
	if (search->manifest == NULL) {
		search->manifest = malloc(answer->body_bytes + 1);
		if (search->manifest == NULL)
			return;
		memcpy(search->manifest, answer->body, answer->body_bytes);
		search->manifest_bytes = answer->body_bytes;
	}
	search->givers.all[search->givers.count++] = *search->giver;
	search->givers.coming = search->asked > search->holders.whole_count;
}

static void
on_answer(void *context, const struct subrequest_response *answer)
{
	struct source_search *search = context;

	search->ask = NULL;
	if (answer->error == 0 && answer->status == 200)
		accept_slot(search, answer);
	else if (answer->status == PLACES_FULL)
		search->full = true;
	else if (answer->status == 503 ||
	    (answer->error != 0 && answer->error != -ETIMEDOUT))
		search->missed = true;
	else if (answer->status == 403)
		llama_parse_error(answer->body, answer->body_bytes,
		    search->why, sizeof(search->why));
	query_next(search);
}

static void
query_next(struct source_search *search)
{
	const struct subrequest_events events = { .done = on_answer,
		.context = search };
	char path[TARGET_BYTES];
	struct buf lines = { .text = path, .room = sizeof(path) - 1 };
	struct subrequest_options question = { .method = "GET", .path = path };

	search->giver = next_giver(search);
	if (search->giver == NULL) {
		if (search->givers.count == 0 && (search->full ||
		    (search->missed && ++search->misses < MISSES_MAX)))
			uv_timer_start(&search->again, on_again, AGAIN_MS, 0);
		else
			finish_search(search);
		return;
	}
	/* Older nodes do not have /api/v1/store/coming. */
	buf_text(&lines, search->asked > search->holders.whole_count ?
	    "/api/v1/store/coming" : "/api/v1/store/manifest");
	registry_add_model(&lines, search->giver);
	if (has_waited_enough(search))
		buf_text(&lines, "&full=yes");
	path[lines.length] = '\0';
	question.target = search->giver->target;
	search->ask = subrequest_start(search->worker, &question, PATIENCE_MS,
	    &events);
	if (search->ask == NULL)
		finish_search(search);
}

struct source_search *
sources_search(struct worker *worker, const struct ask_target *target,
    const char *model, struct sources_wish wish, sources_found *found,
    void *context)
{
	struct source_search *search = calloc(1, sizeof(*search));

	if (search == NULL)
		return NULL;
	search->worker = worker;
	search->target = *target;
	search->wish = wish;
	search->chance = worker_random(worker);
	search->found = found;
	search->context = context;
	str_copy(search->model, sizeof(search->model), model);
	if (!begin_round(search)) {
		free(search);
		return NULL;
	}
	uv_timer_init(&worker->loop, &search->again);
	/* Start from a timer, so that found() is never called from here. */
	uv_timer_start(&search->again, on_again, 0, 0);
	return search;
}
