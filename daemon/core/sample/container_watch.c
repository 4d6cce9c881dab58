#include "core/sample/backends.h"

#include <errno.h>
#include <signal.h>

#include "core/publish/row_text.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"

#define DELAY_MIN_MS	1000
#define DELAY_MAX_MS	60000

static void
on_response(void *context, const char *json)
{
	struct container_watch *watch = context;
	json_t *object = json == NULL ? NULL : json_loads(json, 0, NULL);
	const char *problem = json_get_string(object, "problem");
	uint64_t logged = watch->logged;

	watch->pending = false;
	watch->known = json_get_string(object, "state") != NULL;
	watch->pid = (int)json_get_integer(object, "pid");
	copy_line(watch->message, sizeof(watch->message), problem != NULL ?
	    problem : json_get_text(object, "state"));
	if (watch->known)
		str_copy(watch->store, sizeof(watch->store),
		    json_get_text(object, "store"));
	/* The backend's row may be too short for the remedy, so log it too. */
	watch->logged = problem == NULL ? 0 : hash_string(HASH_START, problem);
	if (problem != NULL && watch->logged != logged)
		log_warnx("cannot inspect a container: %s", watch->message);
	json_decref(object);
}

/*
 * A query starts a process and may wake the engine.  A healthy container is
 * therefore queried only after a change, and any other at growing intervals.
 */
void
container_watch_update(struct container_watch *watch, struct log_reader *reader,
    struct backend_status *status)
{
	bool gone = watch->pid > 0 && kill(watch->pid, 0) != 0 &&
	    errno == ESRCH;
	uint64_t observed = hash_add(hash_add(hash_add(HASH_START,
	    status->state), status->listens), gone);
	uint64_t now_ms = uv_now(reader->loop);
	json_t *request;

	if (watch->observed != observed && !watch->pending) {
		watch->observed = observed;
		watch->due_ms = watch->delay_ms = 0;
		watch->known = false;
	}
	/* An error of the engine must not hide one that the server reported. */
	if (watch->known ? watch->message[0] != '\0' : watch->logged != 0 &&
	    (status->message[0] == '\0' ||
	    status->state == DROVER_BACKEND_STATE_DOWN))
		COPY(status->message, watch->message);
	if (watch->pending || now_ms < watch->due_ms || (watch->known &&
	    watch->message[0] == '\0' &&
	    status->state == DROVER_BACKEND_STATE_UP))
		return;
	watch->delay_ms = MIN(2 * watch->delay_ms + DELAY_MIN_MS, DELAY_MAX_MS);
	watch->due_ms = now_ms + watch->delay_ms;
	watch->pending = true;
	request = json_pack("{s:s, s:b}", "backend", status->name, "inspect",
	    1);
	log_reader_ask(reader, request, on_response, watch);
	json_decref(request);
}
