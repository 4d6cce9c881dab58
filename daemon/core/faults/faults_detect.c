/* Runs each sample through the detectors and stores their findings. */
#include <assert.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "core/faults/faults_parts.h"
#include "core/publish/summary.h"
#include "core/sample/conditions.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "process/log.h"
#include "replica/model_name.h"
#include "rules/cluster_state.h"

/* Maximum number of peers with the same model to compare a backend with. */
#define PEERS_MAX	16
/* The NVML clock event reasons for power, thermal and hardware throttling. */
#define THROTTLE_REASONS	0xec
/* Separators in a backend's list of model names. */
#define NAME_ENDS	", \t"

/* Extend the array by one zeroed element.  Returns NULL if out of memory. */
static void *
grow_array(struct faults *faults, void *rows, size_t count, size_t bytes)
{
	unsigned char *more = realloc(rows, (count + 1) * bytes);

	if (more != NULL)
		memset(more + count * bytes, 0, bytes);
	else if (!faults->failed)
		log_warnx("cannot store a finding: out of memory");
	faults->failed = more == NULL;
	return more;
}

/* Copy the text of a finding, and the forecast that it describes. */
static void
copy_description(struct finding_standing *standing,
    const struct finding *finding)
{
	struct measurements *set = &standing->forecast;

	memcpy(standing->text, finding->text, sizeof(standing->text));
	standing->author = finding->author;
	standing->orphaned = false;
	memset(set, 0, sizeof(*set));
	if (!finding->has_forecast)
		return;
	measurements_set(set, MEASUREMENT_EXPECTED, finding->expected_ms);
	measurements_set(set, MEASUREMENT_SOONEST, finding->soonest_ms);
	if (finding->latest_ms != FINDING_NO_VALUE)
		measurements_set(set, MEASUREMENT_LATEST, finding->latest_ms);
}

static void
store_finding(struct faults *faults, const struct finding *finding,
    const struct finding_place *place)
{
	struct findings *findings = &faults->findings;
	struct finding_standing *standing = findings_find(findings,
	    finding->number, place->object, place->device);
	bool is_major = standing != NULL && standing->is_major;

	if (standing == NULL) {
		standing = grow_array(faults, findings->standing,
		    findings->standing_count, sizeof(*standing));
		if (standing == NULL)
			return;
		findings->standing = standing;
		standing += findings->standing_count++;
	}
	*standing = (struct finding_standing){ .place = *place,
		.class = finding->number, .since_ms = finding->since_ms,
		.confidence_ppm = finding->confidence_ppm, .is_major = is_major,
		.value_milli = finding->value_milli,
		.threshold_milli = finding->threshold_milli,
		.probability_ppm = finding->probability_ppm,
		.horizon_ms = finding->horizon_ms, .shadow = finding->shadow };
	copy_description(standing, finding);
	recovery_cancel(faults, standing);
}

/* Drop limit-reached events that have expired or exceed the given count. */
static void
forget_reached(struct faults *faults, size_t max)
{
	struct findings *findings = &faults->findings;

	while (findings->reached_count > 0 && (findings->reached_count >
	    max || faults->checked_ms - findings->reached[0].found_ms >
	    FINDINGS_KEEP_MS)) {
		findings->reached_count--;
		memmove(findings->reached, findings->reached + 1,
		    findings->reached_count * sizeof(*findings->reached));
		findings->revision++;
	}
}

static void
record_reached(struct faults *faults, const struct finding *finding,
    const struct finding_place *place)
{
	struct findings *findings = &faults->findings;
	struct finding_standing *standing = findings_find(findings,
	    finding->number, place->object, place->device);
	struct finding_reached *more;

	/* The event has occurred, so it no longer has a probability. */
	if (standing != NULL)
		standing->probability_ppm = 0;
	forget_reached(faults, FINDINGS_REACHED_MAX - 1);
	more = grow_array(faults, findings->reached, findings->reached_count,
	    sizeof(*more));
	if (more == NULL)
		return;
	findings->reached = more;
	faults->number = faults->wall_ms > faults->number ?
	    faults->wall_ms : faults->number + 1;
	more[findings->reached_count++] = (struct finding_reached){
		.place = *place, .class = finding->number,
		.number = faults->number, .at_ms = finding->since_ms,
		.found_ms = faults->checked_ms };
}

void
faults_add_finding(void *context, const struct finding *finding)
{
	struct faults *faults = context;
	struct findings *findings = &faults->findings;
	struct finding_standing *standing;
	struct finding_place place;
	struct finding copy;

	if (faults->tap.found != NULL)
		faults->tap.found(faults->tap.user, finding);
	finding = culprits_assign(faults, finding, &copy);
	if (finding == NULL)
		return;
	findings_set_place(&place, finding->object, finding->device);
	findings->revision++;
	if (finding->edge == FINDING_REACHED) {
		record_reached(faults, finding, &place);
		return;
	}
	/*
	 * A detector whose evidence is weakening must not overwrite another
	 * detector's active finding.
	 */
	if (finding->edge == FINDING_STANDS && finding->standing > 1)
		return;
	if (finding->edge != FINDING_CLEAR) {
		store_finding(faults, finding, &place);
		return;
	}
	standing = findings_find(findings, finding->number, place.object,
	    place.device);
	if (standing == NULL)
		return;
	if (finding->standing > 0)
		standing->orphaned |= standing->author == finding->author;
	else if (!recovery_begin(faults, standing))
		*standing = findings->standing[--findings->standing_count];
}

/*
 * Update the measurements in the text of an active finding.  Skip the update if
 * the text comes from another detector of the same class, or if the condition
 * was absent in the latest sample.
 */
static void
update_text(void *context, const struct finding *finding)
{
	struct faults *faults = context;
	struct findings *findings = &faults->findings;
	struct finding_standing *standing;
	struct finding copy;
	/* A trend is not refitted with every sample. */
	int64_t slack_ms = finding->probability_ppm > 0 ? FAULTS_TEXT_MS : 0;

	finding = culprits_assign(faults, finding, &copy);
	if (finding == NULL)
		return;
	standing = findings_find(findings, finding->number, finding->object,
	    finding->device);
	/* The severity of a prediction rises with the usage. */
	if (standing != NULL && fault_kind_is_predicted(finding->number) &&
	    finding->value_milli / 1000 > standing->value_milli / 1000) {
		standing->value_milli = finding->value_milli;
		findings->revision++;
	}
	if (standing == NULL ||
	    faults->checked_ms - finding->at_ms > slack_ms ||
	    strcmp(standing->text, finding->text) == 0 ||
	    (standing->author != finding->author && !standing->orphaned))
		return;
	copy_description(standing, finding);
	if (standing->probability_ppm > 0 && finding->probability_ppm > 0)
		standing->probability_ppm = finding->probability_ppm;
	findings->revision++;
}

/* Refresh the texts of all active findings. */
static void
update_texts(struct faults *faults)
{
	const struct finding_sink sink = { update_text, faults };
	size_t i;

	if (faults->checked_ms - faults->text_ms < policy_time(FAULTS_TEXT_MS))
		return;
	faults->text_ms = faults->checked_ms;
	for (i = 0; i < faults->looked_count; i++)
		if (faults->looked[i].detect != NULL)
			detect_standing(faults->looked[i].detect, &sink);
}

static struct faults_object *
add_looked(struct faults *faults, const struct detect_subject *subject)
{
	struct faults_object *more = grow_array(faults, faults->looked,
	    faults->looked_count, sizeof(*more));
	struct detect_subject paced = *subject;

	if (more == NULL)
		return NULL;
	paced.gap_ms = faults->gap_ms;
	faults->looked = more;
	more = &faults->looked[faults->looked_count];
	str_set(more->object, sizeof(more->object), subject->object);
	model_name_shorten(more->device, subject->device);
	/* Keep an entry even if no detector applies to the object. */
	if (detect_new(&more->detect, &paced) == -ENOMEM)
		return NULL;
	if (more->detect != NULL &&
	    detect_foresee(more->detect, &faults->foresight) != 0) {
		detect_free(more->detect);
		return NULL;
	}
	faults->looked_count++;
	faults->others = true;
	return more;
}

struct faults_object *
faults_find_object(const struct faults *faults, const char *object,
    const char *device)
{
	size_t i;

	assert(object != NULL && device != NULL);
	for (i = 0; i < faults->looked_count; i++)
		if (strcmp(faults->looked[i].object, object) == 0 &&
		    strcmp(faults->looked[i].device, device) == 0)
			return &faults->looked[i];
	return NULL;
}

/* Find or add an object and mark it as seen.  Returns NULL if out of memory. */
static struct faults_object *
get_object(struct faults *faults, const struct detect_subject *subject)
{
	struct faults_object *looked = faults_find_object(faults,
	    subject->object, subject->device);

	if (looked == NULL)
		looked = add_looked(faults, subject);
	if (looked != NULL)
		looked->seen = true;
	return looked;
}

static struct faults_object *
step_object(struct faults *faults, const struct detect_subject *subject,
    const double *value, double unclaimed_bytes)
{
	const struct finding_sink sink = { faults_add_finding, faults };
	const struct detect_row row = { .at_ms = faults->checked_ms,
		.value = value, .unclaimed_bytes = unclaimed_bytes };
	struct faults_object *looked = get_object(faults, subject);

	if (looked == NULL || looked->detect == NULL)
		return NULL;
	detect_step(looked->detect, &row, &sink);
	return looked;
}

static void
step_device(struct faults *faults, const struct sample_device *device,
    double unclaimed_bytes)
{
	const struct detect_subject subject = { .object = faults->node,
		.scope = DROVER_METRIC_SCOPE_DEVICE, .kind = device->kind,
		.device = device->name };
	const struct faults_object *looked = step_object(faults, &subject,
	    device->value, unclaimed_bytes);

	if (looked != NULL && device->kind == DROVER_DEVICE_KIND_FILESYSTEM)
		detect_set_path(looked->detect, device->label);
}

static void
step_devices(struct faults *faults, const struct sample *sample,
    const struct faults_input *seen)
{
	size_t i;

	for (i = 0; i < sample->device_count; i++)
		if (!device_is_bridge(&sample->devices[i]))
			step_device(faults, &sample->devices[i], NAN);
	for (i = 0; i < seen->gpu_count; i++) {
		struct sample_device gpu = seen->gpus[i];

		faults_filter_gpu(&gpu);
		step_device(faults, &gpu, faults_count_unclaimed(seen, i));
		faults_explain_gpu(faults, &gpu);
	}
}

static bool
share_a_model(const struct backend_status *one,
    const struct backend_status *other)
{
	size_t i;

	for (i = 0; i < one->model_count; i++)
		if (one->models[i].state == DROVER_MODEL_STATE_LOADED &&
		    backend_status_serves(other, one->models[i].name))
			return true;
	return false;
}

/* Collect the time per token of other local backends that share a model. */
static size_t
collect_peer_tpot(const struct backend_status *backends, size_t count,
    size_t which, double tpot_ms[PEERS_MAX])
{
	double peer_ms;
	size_t i, found = 0;

	for (i = 0; i < count && found < PEERS_MAX; i++) {
		peer_ms = backends[i].value[BACKEND_METRIC_tpot];
		if (!(peer_ms > 0))
			peer_ms = judge_tpot_ms(backends[i].value);
		if (i != which && !isnan(peer_ms) &&
		    share_a_model(&backends[which], &backends[i]))
			tpot_ms[found++] = peer_ms;
	}
	return found;
}

/* Return the load of the busiest GPU that may run models, or NaN if unknown. */
static double
max_gpu_load(const struct faults_input *seen)
{
	const struct sample_device *gpus = seen->gpus;
	double busy = NAN;

	for (size_t i = 0; i < seen->gpu_count; i++)
		if (!summary_gpu_is_spare(gpus, seen->gpu_count, i))
			busy = fmax(busy, gpus[i].value[DEVICE_METRIC_busy]);
	return busy;
}

/* Return the backend's CPU load, or its GPU load if that is higher. */
static double
get_work_percent(const struct faults_input *seen,
    const struct backend_status *status)
{
	return status->value[BACKEND_METRIC_memory_gpu] > 0 ?
	    fmax(status->work_percent, max_gpu_load(seen)) :
	    status->work_percent;
}

static void
read_clocks(const struct faults_input *seen, struct judge_row *row)
{
	const double *gpu;
	double reasons;
	size_t i;

	row->gpu_rests = max_gpu_load(seen) < JUDGE_WORK_PERCENT;
	for (i = 0; i < seen->gpu_count; i++) {
		if (summary_gpu_is_spare(seen->gpus, seen->gpu_count, i))
			continue;
		gpu = seen->gpus[i].value;
		reasons = gpu[DEVICE_METRIC_clock_reasons];
		row->gpu_mhz = fmax(row->gpu_mhz, gpu[DEVICE_METRIC_clock]);
		if (reasons >= 0 && reasons < 0x1p63 &&
		    ((uint64_t)reasons & THROTTLE_REASONS) != 0)
			row->gpu_rests = false;
	}
}

/* Report a restart, which may have averted a prediction for the backend. */
static void
watch_server(struct faults *faults, struct faults_object *looked, int server)
{
	struct finding_place place;

	if (server == 0 || server == looked->server)
		return;
	if (looked->server != 0) {
		findings_set_place(&place, looked->object, "");
		record_reached(faults, &(struct finding){
		    .number = FINDINGS_EXIT, .since_ms = faults->checked_ms },
		    &place);
		faults->findings.revision++;
	}
	looked->server = server;
}

static void
step_backend(struct faults *faults, const struct faults_input *seen,
    size_t which)
{
	const struct backend_status *status = &seen->backends[which];
	const struct finding_sink sink = { faults_add_finding, faults };
	char object[TARGET_BYTES];
	struct detect_subject subject = { .object = object, .device = "",
		.scope = DROVER_METRIC_SCOPE_BACKEND };
	struct judge_row row = faults_describe_backend(status,
	    faults->checked_ms);
	struct hang_row hang;
	double peers_ms[PEERS_MAX];
	struct faults_object *looked;

	row.work_percent = get_work_percent(seen, status);
	row.peer_count = collect_peer_tpot(seen->backends, seen->backend_count,
	    which, peers_ms);
	row.peer_tpot_ms = peers_ms;
	if (status->hang != NULL) {
		hang = *status->hang;
		/* A GPU whose load is unknown may be working. */
		hang.processes.gpu_works =
		    !(max_gpu_load(seen) < JUDGE_WORK_PERCENT);
		row.hang = &hang;
		if (hang.processes.on_gpu)
			read_clocks(seen, &row);
		/* Workers that drover cannot see may be using the GPU. */
		hang.processes.on_gpu |=
		    summary_has_compute_gpu(seen->gpus, seen->gpu_count) &&
		    isnan(status->value[BACKEND_METRIC_memory_gpu]);
	}
	target_of_backend(object, faults->node, status->name);
	culprits_watch_backend(faults, status);
	looked = step_object(faults, &subject, status->value, NAN);
	if (looked == NULL)
		return;
	detect_judge(looked->detect, &row, &sink);
	faults_note_suspect(looked, status);
	watch_server(faults, looked, status->server);
	/* The server may have started since it last refused a connection. */
	looked->down = status->state == DROVER_BACKEND_STATE_DOWN &&
	    !(status->refuses && status->listens);
	looked->is_unknown = status->state == DROVER_BACKEND_STATE_UNKNOWN;
	looked->wants_canary = detect_wants_canary(looked->detect, &row);
}

/* If the server does not respond, the state of its models is unknown. */
static enum verdict
is_missing(const struct backend_status *status, const char *model)
{
	if (status->state != DROVER_BACKEND_STATE_UP ||
	    isnan(status->value[BACKEND_METRIC_models_loaded]))
		return VERDICT_UNKNOWN;
	return backend_status_serves(status, model) ? VERDICT_GOOD :
	    VERDICT_BAD;
}

/* Return the pending request for this replica, or NULL if there is none. */
static const struct copy_wanted *
find_wanted_copy(const struct faults *faults, const char *backend,
    const char *model)
{
	size_t i;

	for (i = 0; i < faults->copy_count; i++)
		if (strcmp(faults->replicas[i].backend, backend) == 0 &&
		    model_name_same(faults->replicas[i].model, model))
			return &faults->replicas[i];
	return NULL;
}

/* Find or add a model of a local backend.  Returns NULL if out of memory. */
static struct faults_object *
track_model(struct faults *faults, const char *backend, const char *model)
{
	char object[TARGET_BYTES];
	const struct detect_subject subject = { .object = object,
		.device = model, .scope = DROVER_METRIC_SCOPE_MODEL };

	target_of_backend(object, faults->node, backend);
	return get_object(faults, &subject);
}

static void
set_condition(struct faults *faults, struct faults_object *looked,
    enum fault_class class, enum verdict verdict, const char *text)
{
	const struct finding_sink sink = { faults_add_finding, faults };
	struct finding now = { .number = class, .at_ms = faults->checked_ms };

	if (looked == NULL || looked->detect == NULL)
		return;
	(void)detect_condition(looked->detect, class, verdict,
	    faults->checked_ms, text, &sink);
	now.object = looked->object;
	now.device = looked->device;
	str_clip(now.text, sizeof(now.text), text);
	if (verdict == VERDICT_BAD)
		update_text(faults, &now);
}

static void
step_copy(struct faults *faults, const char *backend, const char *model)
{
	const struct copy_wanted *copy = find_wanted_copy(faults, backend,
	    model);
	char text[80] = "";

	if (copy != NULL && copy->busy)
		str_fmt(text, sizeof(text),
		    "requests are queued and all %u replica(s) are at capacity",
		    copy->have);
	else if (copy != NULL)
		str_fmt(text, sizeof(text),
		    "the model has %u of %u wanted replicas",
		    copy->have, copy->wanted);
	set_condition(faults, track_model(faults, backend, model),
	    FAULT_MODEL_COPIES, copy != NULL ? VERDICT_BAD : VERDICT_GOOD,
	    text);
}

static void
step_model(struct faults *faults, const struct backend_status *status,
    const char *model)
{
	set_condition(faults, track_model(faults, status->name, model),
	    FAULT_MODEL_MISSING, is_missing(status, model),
	    "drover.conf requires the model, but it is not loaded");
	/* The model may also have a replica target. */
	step_copy(faults, status->name, model);
}

/* The configuration lists the models in a single string. */
static void
step_models(struct faults *faults, const struct backend_status *status,
    const char *names)
{
	char id[MODEL_ID_BYTES], model[MODEL_NAME_BYTES];
	size_t length;

	for (;;) {
		names += strspn(names, NAME_ENDS);
		length = strcspn(names, NAME_ENDS);
		if (length == 0)
			return;
		if (str_build(id, sizeof(id), "%.*s", (int)length,
		    names) == 0) {
			model_name_shorten(model, id);
			step_model(faults, status, model);
		}
		names += length;
	}
}

static void
step_wanted(struct faults *faults, const struct faults_input *seen)
{
	const struct config *wanted = faults->wanted;
	size_t i, j;

	for (i = 0; wanted != NULL && i < wanted->backend_count; i++)
		for (j = 0; j < seen->backend_count; j++)
			if (strcmp(wanted->backends[i].name,
			    seen->backends[j].name) == 0)
				step_models(faults, &seen->backends[j],
				    wanted->backends[i].models);
}

/* Remove objects that have disappeared, and clear their findings. */
static void
forget_gone(struct faults *faults, int64_t now_ms)
{
	const struct finding_sink sink = { faults_add_finding, faults };
	struct faults_object *looked;
	size_t i;

	for (i = faults->looked_count; i-- > 0;) {
		looked = &faults->looked[i];
		if (looked->seen)
			continue;
		if (looked->detect != NULL)
			detect_clear(looked->detect, now_ms, &sink);
		detect_free(looked->detect);
		*looked = faults->looked[--faults->looked_count];
		faults->others = true;
	}
}

/* Rebuild the list of objects for which predictions can be made. */
static void
list_predictable(struct faults *faults)
{
	struct findings *findings = &faults->findings;
	const struct faults_object *looked;
	struct finding_place *more;
	size_t i;

	faults->others = false;
	findings->revision++;
	findings->ahead_count = 0;
	for (i = 0; i < faults->looked_count; i++) {
		looked = &faults->looked[i];
		if (looked->detect == NULL ||
		    !detect_looks_ahead(looked->detect))
			continue;
		more = grow_array(faults, findings->ahead,
		    findings->ahead_count, sizeof(*more));
		if (more == NULL)
			return;
		findings->ahead = more;
		findings_set_place(&more[findings->ahead_count++],
		    looked->object, looked->device);
	}
}

/* Start a new detector run at the first sample after a start or reset. */
static void
start_run(struct faults *faults)
{
	if (faults->findings.run != 0)
		return;
	/* Derive a run identifier that differs from those of earlier runs. */
	faults->findings.run = faults->wall_ms + faults->checked_ms;
	faults->findings.begun_ms = faults->checked_ms;
	faults->findings.gap_ms = faults->gap_ms;
}

void
faults_sample(struct faults *faults, const struct sample *sample,
    const struct faults_input *seen)
{
	const struct detect_subject node = { .object = faults->node,
		.device = "", .scope = DROVER_METRIC_SCOPE_NODE };
	double value[NODE_METRICS];
	size_t i;

	faults->checked_ms = sample->boottime_ns / 1000000;
	faults->wall_ms = sample->wall_ns / 1000000;
	faults->foresight.node = sample->node;
	faults->foresight.paused = seen->drill;
	faults_watch_loads(faults, seen);
	start_run(faults);
	forget_reached(faults, FINDINGS_REACHED_MAX);
	for (i = 0; i < faults->looked_count; i++)
		faults->looked[i].seen = false;
	memcpy(value, sample->node, sizeof(value));
	value[NODE_METRIC_oom_kills] = oom_filter_step(&faults->oom_filter,
	    sample->node, seen, faults->checked_ms);
	culprits_watch(faults, value, seen);
	(void)step_object(faults, &node, value, NAN);
	step_devices(faults, sample, seen);
	for (i = 0; i < seen->backend_count; i++)
		if (!seen->backends[i].hosted)
			step_backend(faults, seen, i);
	step_wanted(faults, seen);
	for (i = 0; i < faults->copy_count; i++)
		step_copy(faults, faults->replicas[i].backend,
		    faults->replicas[i].model);
	forget_gone(faults, faults->checked_ms);
	recovery_step(faults, seen->backends, seen->backend_count);
	culprits_restore(faults);
	update_texts(faults);
	if (faults->others)
		list_predictable(faults);
	faults->foresight.node = NULL;
	faults_save(faults, false);
}

void
faults_set_replicas(struct faults *faults, const struct copy_wanted *copies,
    size_t count)
{
	faults->replicas = copies;
	faults->copy_count = count;
}
