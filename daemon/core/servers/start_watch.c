#include "core/servers/start_watch.h"

#include "effector/gpu_setup.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"

/* NCCL starts within seconds, so it hangs if three checks in a row find it. */
#define CHECK_MS	60000
#define HUNG_CHECKS	3

static void
on_setup(void *context, const char *json)
{
	struct start_watch *watch = context;
	struct backends *backends = watch->core->backends;
	json_t *object = json == NULL ? NULL : json_loads(json, 0, NULL);
	struct backend_startup *startup;
	struct gpu_setup setup;

	gpu_setup_from_json(&setup, object);
	json_decref(object);
	for (size_t i = 0; i < backends->published; i++) {
		if (strcmp(backends->statuses[i].name, watch->pending) != 0)
			continue;
		startup = &backends_get_entry(backends, i)->startup;
		startup->stalled_checks = setup.ends_in_nccl ?
		    startup->stalled_checks + 1 : 0;
		startup->is_hung = startup->stalled_checks >= HUNG_CHECKS;
	}
	watch->pending[0] = '\0';
}

static void
check_start(struct start_watch *watch, const struct backend_status *status,
    struct backend_startup *startup)
{
	int64_t now_ms = watch->core->sample->boottime_ns / NS_PER_MS;
	json_t *request;

	if (startup->checked_ms == 0)
		startup->checked_ms = now_ms;
	if (watch->pending[0] != '\0' ||
	    now_ms - startup->checked_ms < policy_time(CHECK_MS))
		return;
	startup->checked_ms = now_ms;
	str_set(watch->pending, sizeof(watch->pending), status->name);
	request = json_pack("{s:s, s:s, s:b, s:i, s:i, s:i, s:{s:b}}",
	    "backend", status->name, "url", status->url, "diagnose", 1,
	    "kind", (int)status->kind, "state", (int)status->state,
	    "onset_ms", 1, "gpu", "survey", 1);
	log_reader_ask(&watch->effector, request, on_setup, watch);
	json_decref(request);
}

static void
start_watch_detect(void *state)
{
	struct start_watch *watch = state;
	struct backends *backends = watch->core->backends;
	const struct backend_status *status = backends->statuses;
	struct backend_startup *startup;

	/* NCCL connects several GPUs. */
	if (watch->core->gpus->count < 2)
		return;
	for (size_t i = 0; i < backends->published; i++, status++) {
		startup = &backends_get_entry(backends, i)->startup;
		/* A start that counts as hung may have moved on after all. */
		if (status->refuses && (startup->is_hung ||
		    status->state == DROVER_BACKEND_STATE_LOADING))
			check_start(watch, status, startup);
	}
}

static int
start_watch_start(void *state)
{
	struct start_watch *watch = state;

	log_reader_start(&watch->effector, watch->core->loop,
	    watch->core->options->runtime_directory);
	return 0;
}

static void
start_watch_stop(void *state)
{
	struct start_watch *watch = state;

	log_reader_stop(&watch->effector);
}

const struct core_module start_watch_module = {
	.start = start_watch_start,
	.detect = start_watch_detect,
	.stop = start_watch_stop,
};
