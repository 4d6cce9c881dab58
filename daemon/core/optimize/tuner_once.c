/*
 * Offers one trial of more slots to a discovered Ollama whose requests keep
 * queueing; see drover-tuning(7).  The offer is a tune.trial finding with the
 * confidence TUNING_OFFER_PPM.
 */
#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>

#include "collect/sample.h"
#include "config/backend_kind.h"
#include "core/optimize/tuner_parts.h"
#include "effector/owner_record.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/log.h"

/*
 * Ollama does not report the size of a model's KV cache.  Assume that it is the
 * memory beyond the size of the weights, and at least this share of the total.
 */
#define CACHE_SHARE_MIN	0.25
/* Require this multiple of the estimate to be free. */
#define MEMORY_MARGIN	1.5

/* Amounts of memory in bytes. */
struct tuner_memory {
	double	host, gpu;
};

bool
tuner_is_discovered(const struct tuner *tuner,
    const struct drover_backend_row *row)
{
	return tuner->healer->config->backend_count == 0 &&
	    strcmp(row->node, tuner->healer->node) == 0 &&
	    backend_traits(row->kind)->tuned_by_variables;
}

/* Plans are eventually removed, so a file records that the offer was made. */
static void
get_marker_path(const struct tuner *tuner, const char *backend,
    char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/tuning-offered.%s",
	    tuner->healer->state_directory, backend);
}

static bool
was_offered(const struct tuner *tuner, const char *backend)
{
	char path[PATH_MAX];

	get_marker_path(tuner, backend, path);
	return access(path, F_OK) == 0;
}

static void
record_offer(struct tuner *tuner, const char *backend, int64_t plan)
{
	char path[PATH_MAX];
	int error;

	if (plan > tuner->recorded_plan)
		tuner->recorded_plan = plan;
	get_marker_path(tuner, backend, path);
	error = was_offered(tuner, backend) ? 0 :
	    file_save(path, 0644, NULL, 0);
	if (error != 0)
		log_warnx("cannot create %s: %s", path, strerror(-error));
}

/* Return the newest trial of the target, or NULL. */
static const struct drover_plan_row *
find_trial(const struct tuner *tuner, const char *target)
{
	const struct drover_plan_row *plan, *found = NULL;

	TABLE_IMAGE_EACH(plan, tuner->tables.plans)
		if (strcmp(plan->class, "tune.trial") == 0 &&
		    strcmp(plan->target, target) == 0 &&
		    (found == NULL || plan->id > found->id))
			found = plan;
	return found;
}

/* Read the record of the server's unit, and return the server's slots. */
static double
read_slots(const struct tuner *tuner, const struct drover_backend_row *row,
    struct owner_record *record, bool *is_default)
{
	struct config_backend_entry given = knob_tune_discovered(
	    (struct config_backend_entry){ .command = record->variables });
	struct knob_values values;
	char directory[PATH_MAX];

	str_setf(directory, sizeof(directory), "%s/" OWNER_DIRECTORY,
	    tuner->healer->state_directory);
	(void)owner_record_read(record, directory, row->name);
	knob_given(&given, &values);
	*is_default = values.of[KNOB_SLOTS][0] == '\0';
	return *is_default ? 1 : strtod(values.of[KNOB_SLOTS], NULL);
}

static bool
get_next_slots(double slots, struct knob_setting *next)
{
	char value[KNOB_VALUE_BYTES];

	str_setf(value, sizeof(value), "%d", (int)slots);
	return knob_step(KNOB_SLOTS, value, true, next);
}

static bool
has_concurrent_requests(const struct tuner *tuner,
    const struct drover_backend_row *row)
{
	const struct drover_route_row *route;

	TABLE_IMAGE_EACH(route, tuner->tables.routes)
		if (route->in_flight > 1 &&
		    strcmp(route->node, row->node) == 0 &&
		    strcmp(route->backend, row->name) == 0)
			return true;
	return row->queued > 0;
}

static void
want_backend(struct tuner *tuner, const struct drover_backend_row *row)
{
	struct owner_record record;
	struct tuner_track *track;
	char target[TARGET_BYTES];
	bool is_default;
	double slots;

	target_of_backend(target, row->node, row->name);
	track = tuner_find_track(tuner, target);
	if (((track == NULL || track->begin_ms < 0) &&
	    !has_concurrent_requests(tuner, row)) ||
	    find_trial(tuner, target) != NULL || was_offered(tuner, row->name))
		return;
	track = tuner_want_track(tuner, target);
	if (track == NULL)
		return;
	/* A baseline is valid only for the slots that it was measured with. */
	slots = read_slots(tuner, row, &record, &is_default);
	if (slots != track->offer_slots)
		track->before.count = 0;
	track->offer_slots = slots;
}

void
tuner_want_discovered(struct tuner *tuner)
{
	const struct config *config = tuner->healer->config;
	const struct drover_backend_row *row;

	/* The trial would restart the server. */
	if (config->backend_count > 0 ||
	    !config->fault_tolerance.self_healing.service_restart)
		return;
	TABLE_IMAGE_EACH(row, tuner->healer->rows.backends)
		if (row->repair == DROVER_REPAIR_UNIT &&
		    tuner_is_discovered(tuner, row))
			want_backend(tuner, row);
}

/*
 * Estimate the memory that the next slot count needs in addition.  Returns
 * NULL, or why no amount would be enough.
 */
static const char *
estimate_memory(const struct tuner *tuner, const struct tuner_track *track,
    const struct service_backend *backend, struct tuner_memory *needed)
{
	const struct service *service = healer_get_service(tuner->healer,
	    tuner->shared);
	const struct drover_model_row *replica;
	struct knob_setting next;
	double factor, bytes, share;
	size_t i;

	*needed = (struct tuner_memory){ 0, 0 };
	if (!get_next_slots(track->offer_slots, &next))
		return "the server already has the most slots";
	factor = MEMORY_MARGIN *
	    (strtod(next.value, NULL) / track->offer_slots - 1);
	for (i = 0; (replica = service_copy(service, backend, i)) != NULL;
	    i++) {
		if (!(replica->memory > 0))
			return "the memory of a loaded model is unknown";
		share = tuner_get_gpu_share(tuner, replica);
		if (share > 0 && share < 1)
			return "a model does not fit in GPU memory as it is";
		bytes = factor * fmax(replica->memory - replica->size,
		    CACHE_SHARE_MIN * replica->memory);
		if (share > 0)
			needed->gpu += bytes;
		else
			needed->host += bytes;
	}
	return NULL;
}

static double
get_host_bytes(const struct drover_backend_row *row)
{
	return fmax(row->memory - fmax(row->memory_gpu, 0), 0);
}

static struct tuner_memory
measure_free_memory(const struct tuner *tuner,
    const struct service_backend *backend)
{
	const struct drover_node_row *node = backend->node->row;
	const struct drover_device_row *device;
	/* The kernel counts mapped model files as available. */
	struct tuner_memory left = { .host = node->memory_available -
	    fmin(get_host_bytes(backend->row), node->memory_cached) };
	double cards = NAN;

	TABLE_IMAGE_EACH(device, tuner->tables.devices) {
		if (device->kind != DROVER_DEVICE_KIND_GPU ||
		    strcmp(device->node, node->name) != 0)
			continue;
		if (device->memory_kind == GPU_MEMORY_UNIFIED)
			left.gpu = fmax(left.gpu, left.host);
		else if (device->memory_kind == GPU_MEMORY_BORROWED)
			left.gpu = fmax(left.gpu, device->free);
		else
			cards = fmax(cards, 0) + fmax(device->free, 0);
	}
	/* Models run on the cards, so an integrated GPU adds nothing. */
	if (!isnan(cards))
		left.gpu = cards;
	return left;
}

const char *
tuner_find_danger(const struct tuner *tuner, const struct tuner_track *track)
{
	const struct service_backend *backend = service_backend(
	    healer_get_service(tuner->healer, tuner->shared), track->target);
	struct tuner_memory needed, left;
	const char *why;

	if (backend == NULL || backend->node == NULL)
		return "the backend is out of service";
	if (tuner_has_single_slot(tuner, track))
		return "Ollama gives the measured model one slot, whatever the "
		    "setting";
	if (backend->row->connections > 0)
		return "a restart would fail the clients that bypass the "
		    "router";
	why = estimate_memory(tuner, track, backend, &needed);
	if (why != NULL)
		return why;
	left = measure_free_memory(tuner, backend);
	if (needed.gpu > left.gpu)
		return "too little GPU memory is known to be free for more "
		    "slots";
	return needed.host == 0 || needed.host <= left.host ? NULL :
	    "too little memory is free for more slots";
}

/* Before version 0.10, Ollama chose its slots by the free memory. */
static bool
chooses_its_slots(const char *version)
{
	/* A build from source reports 0.0.0. */
	return !str_has_prefix(version, "0.0.0") &&
	    strverscmp(version, "0.10.0") < 0;
}

/* Check what only the backend's node knows.  Returns NULL, or the obstacle. */
static const char *
check_unit(const struct tuner *tuner, const struct tuner_track *track,
    const struct drover_backend_row *row)
{
	const struct service_backend *backend = service_backend(
	    healer_get_service(tuner->healer, tuner->shared), track->target);
	struct owner_record record;
	struct tuner_memory needed;
	bool is_default;

	(void)read_slots(tuner, row, &record, &is_default);
	if (!record.tunable)
		return "a drop-in file could not set OLLAMA_NUM_PARALLEL in "
		    "this unit";
	if (is_default && chooses_its_slots(row->version))
		return "this version of Ollama chooses its own slots";
	(void)estimate_memory(tuner, track, backend, &needed);
	if (record.memory_limit_bytes > 0 && get_host_bytes(row) + needed.host >
	    (double)record.memory_limit_bytes)
		return "the unit's memory limit is too low for more slots";
	return tuner_check_reload(tuner, row->name);
}

static void
raise_finding(const struct tuner *tuner, struct findings *findings,
    const struct drover_backend_row *row, const char *target,
    const struct knob_setting *setting)
{
	struct finding_standing standing = { .class = FAULT_TUNE_TRIAL,
		.since_ms = tuner->checked_ms,
		.confidence_ppm = TUNING_OFFER_PPM,
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE };
	char device[KNOB_SETTING_BYTES];
	struct owner_record record;
	bool is_default;

	knob_write(setting, device);
	findings_set_place(&standing.place, target, device);
	str_fmt(standing.text, sizeof(standing.text),
	    "keeps queueing requests; %s=%s instead of %.0f may serve more",
	    knobs[setting->knob].variable, setting->value,
	    read_slots(tuner, row, &record, &is_default));
	tuner_set_finding(findings, target, &standing);
}

/* Return true, with the setting, if the offer can be made now. */
static bool
make_offer(const struct tuner *tuner, struct tuner_track *track,
    const struct drover_backend_row *row, struct knob_setting *setting)
{
	if (track == NULL || track->before.count < TRIAL_BEFORE_MIN ||
	    row->repair != DROVER_REPAIR_UNIT || was_offered(tuner, row->name))
		return false;
	tuner_set_obstacle(track, track->danger != NULL ? track->danger :
	    check_unit(tuner, track, row));
	return track->obstacle == NULL &&
	    get_next_slots(track->offer_slots, setting);
}

/*
 * Return true, with the setting, while the offer's plan has not started.  The
 * finding must outlast the load and restarts of droverd, or the plan would end.
 */
static bool
keep_offer(const struct drover_plan_row *plan, struct tuner_track *track,
    struct knob_setting *setting)
{
	bool approved = plan->state == DROVER_PLAN_STATE_APPROVED;

	if (track != NULL)
		tuner_set_obstacle(track, !approved ? NULL :
		    track->danger != NULL ? track->danger : track->discarded);
	return (approved || plan->state == DROVER_PLAN_STATE_PROPOSED) &&
	    knob_read(setting, plan->device);
}

void
tuner_offer_once(struct tuner *tuner, struct findings *findings)
{
	/* New plans are not visited in the order of their IDs. */
	const int64_t recorded = tuner->recorded_plan;
	const struct drover_backend_row *row;
	const struct drover_plan_row *plan;
	struct knob_setting setting;
	struct tuner_track *track;
	char target[TARGET_BYTES];

	if (tuner->healer->config->backend_count > 0)
		return;
	TABLE_IMAGE_EACH(row, tuner->healer->rows.backends) {
		if (!tuner_is_discovered(tuner, row))
			continue;
		target_of_backend(target, row->node, row->name);
		track = tuner_find_track(tuner, target);
		plan = find_trial(tuner, target);
		if (plan != NULL && plan->id > recorded)
			record_offer(tuner, row->name, plan->id);
		if (plan != NULL ? keep_offer(plan, track, &setting) :
		    make_offer(tuner, track, row, &setting))
			raise_finding(tuner, findings, row, target, &setting);
		else
			tuner_set_finding(findings, target, NULL);
	}
}
