#include "core/diagnose/diagnoser.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/backlog_view.h"
#include "core/diagnose/offload.h"
#include "core/faults/faults_parts.h"
#include "core/publish/row_text.h"
#include "core/self_check.h"
#include "detect/health/gpu_clock.h"
#include "effector/diagnosis_json.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/model_name.h"
#include "text/text.h"

/* The checks are repeated at growing intervals while the fault lasts. */
#define DELAY_MIN_MS	2000
#define DELAY_MAX_MS	60000
/* Plans and notifications wait no longer than this for the first result. */
#define PENDING_MAX_MS	10000
#define RUNNING_MAX	4
/* An error response may be this much older than the finding. */
#define ERROR_LEAD_MS	30000
/* The longest pause of the checks after a restart; see watch_restart(). */
#define PAUSE_MAX_MS	300000
/* A client that leaves sooner may merely have cancelled its request. */
#define STALL_MS	4000
#define FAILING_ROWS	32

struct diagnoser_backend {
	char	name[64];
	int64_t	up_ms;		/* UNIX time */
};

struct diagnosis_job {
	struct diagnosis_job	*next;
	struct diagnoser	*diagnoser;
	enum fault_class	 class;
	struct finding_place	 place;
	struct diagnosis	 diagnosis;
	/* The core's own verdict on model.offgpu, when it last changed. */
	struct diagnosis	 observed;
	int64_t			 onset_ms;	/* UNIX time */
	/* The most GPU memory that another program has held since then. */
	double			 holder_share;
	/* These are loop times. */
	uint64_t		 created_ms, sent_ms, due_ms, delay_ms;
	/* The state of the backend when the checks last started. */
	enum drover_backend_state state;
	int			 server;	/* its last known pid */
	/* When it restarted, in CLOCK_BOOTTIME, or 0 after the pause. */
	int64_t			 restarted_ms;
	bool			 was_idle;
	bool			 is_running;
	bool			 is_wanted;	/* in the latest sample */
	bool			 is_outdated;	/* "observed" has changed */
	bool			 is_doubted;	/* the last run found nothing */
};

/* The other classes either state their cause, or do not concern a server. */
static bool
is_diagnosed(enum fault_class class)
{
	return class == FAULT_BACKEND_CRASH || class == FAULT_BACKEND_STUCK ||
	    class == FAULT_BACKEND_SLOW || class == FAULT_BACKEND_BADOUTPUT ||
	    class == FAULT_BACKEND_EMPTY || class == FAULT_CAP_SATURATED ||
	    class == FAULT_MODEL_FAILING || class == FAULT_MODEL_MISSING ||
	    class == FAULT_MODEL_OFFGPU || class == FAULT_REQUESTS_FAILING;
}

static int64_t
get_wall_ms(const struct diagnoser *diagnoser)
{
	return diagnoser->core->sample->wall_ns / NS_PER_MS;
}

static struct diagnoser_backend *
find_history(const struct diagnoser *diagnoser, const char *name)
{
	for (size_t i = 0; i < diagnoser->backend_count; i++)
		if (strcmp(diagnoser->backends[i].name, name) == 0)
			return &diagnoser->backends[i];
	return NULL;
}

static void
update_history(struct diagnoser *diagnoser)
{
	const struct backends *backends = diagnoser->core->backends;
	double kills = diagnoser->core->sample->node[NODE_METRIC_oom_kills];
	struct diagnoser_backend *history;

	if (kills > diagnoser->oom_kills)
		diagnoser->oom_ms = get_wall_ms(diagnoser);
	diagnoser->oom_kills = kills;
	for (size_t i = 0; i < backends->published; i++) {
		if (backends->statuses[i].state != DROVER_BACKEND_STATE_UP)
			continue;
		history = find_history(diagnoser, backends->statuses[i].name);
		if (history == NULL)
			history = vec_append(&diagnoser->backends,
			    &diagnoser->backend_count,
			    &diagnoser->backend_capacity);
		if (history == NULL)
			continue;
		COPY(history->name, backends->statuses[i].name);
		history->up_ms = get_wall_ms(diagnoser);
	}
}

/* Return the router's row for a requests.failing finding, or NULL. */
static const struct trouble_row *
find_outage(const struct core_services *core, enum fault_class class,
    const struct finding_place *place)
{
	const struct trouble_list *troubles = &core->self_check->troubles;
	const struct trouble_row *row = troubles->rows;

	for (size_t i = 0; class == FAULT_REQUESTS_FAILING &&
	    i < troubles->count; i++, row++)
		if (row->class == class &&
		    strcmp(row->device, place->device) == 0)
			return row;
	return NULL;
}

/* Return the local backend that a finding concerns, or NULL. */
static const struct backend_status *
find_backend(const struct core_services *core, enum fault_class class,
    const struct finding_place *place)
{
	const struct trouble_row *outage = find_outage(core, class, place);
	const struct backend_status *status = core->backends->statuses;
	char object[TARGET_BYTES], target[TARGET_BYTES];

	COPY(object, place->object);
	if (outage != NULL)
		target_of_backend(object, outage->node, outage->backend);
	for (size_t i = 0; i < core->backends->published; i++, status++) {
		target_of_backend(target, core->name, status->name);
		if (!status->hosted && strcmp(target, object) == 0)
			return status;
	}
	return NULL;
}

/* A fault of one model is not explained by the errors of another. */
static bool
concerns_model(const struct diagnosis_job *job, const char *model)
{
	return job->place.device[0] == '\0' ||
	    model_name_denotes(job->place.device, model);
}

static void
set_text(json_t *object, const char *member, const char *text)
{
	char clean[256];

	text_clean(clean, sizeof(clean), text);
	json_object_set_new(object, member, json_string(clean));
}

/* An earlier error does not explain why a later request got no response. */
static bool
shows_stall(const struct diagnosis_job *job,
    const struct drover_request_row *row)
{
	return job->class == FAULT_REQUESTS_FAILING &&
	    row->state == DROVER_REQUEST_STATE_CANCELLED &&
	    !(row->ttft >= 0) && row->duration - row->wait >= STALL_MS;
}

/*
 * Return the last request that the server has answered, if it was with an error
 * that can explain the fault.  One client's mistake does not explain a crash.
 */
static const struct drover_request_row *
find_failed_request(const struct diagnosis_job *job,
    const struct backend_status *status)
{
	const struct core_services *core = job->diagnoser->core;
	const struct drover_request_row *row, *last = NULL;

	ROUTER_READER_EACH(row, core->router, REQUEST)
		if (backlog_view_is_on(row, core->name, status) &&
		    concerns_model(job, row->model) &&
		    (row->outcome == DROVER_REQUEST_OUTCOME_BACKEND_ERROR ||
		    row->state == DROVER_REQUEST_STATE_DONE ||
		    shows_stall(job, row)) &&
		    (last == NULL || row->started > last->started))
			last = row;
	if (last == NULL ||
	    last->outcome != DROVER_REQUEST_OUTCOME_BACKEND_ERROR ||
	    (job->class == FAULT_BACKEND_CRASH && last->status / 100 == 4) ||
	    last->started / NS_PER_MS + (int64_t)fmax(last->duration, 0) <
	    job->onset_ms - ERROR_LEAD_MS)
		return NULL;
	return last;
}

/* Add the server's last error, from which the router has removed prompts. */
static void
add_error(json_t *request, const struct diagnosis_job *job,
    const struct backend_status *status)
{
	const struct core_services *core = job->diagnoser->core;
	const struct drover_request_row *last;
	struct progress_row failing[FAILING_ROWS];
	int count = router_progress_failing(core->router, failing,
	    FAILING_ROWS);
	char prefix[64];

	if (job->class == FAULT_BACKEND_STUCK ||
	    job->class == FAULT_BACKEND_SLOW ||
	    job->class == FAULT_BACKEND_BADOUTPUT ||
	    job->class == FAULT_MODEL_OFFGPU ||
	    job->class == FAULT_CAP_SATURATED || status->refuses)
		return;
	if (status->canary_errors > 0 &&
	    concerns_model(job, status->canary_model))
		set_text(request, "error", status->canary_error);
	last = find_failed_request(job, status);
	str_fmt(prefix, sizeof(prefix), "%s on %s: ", CLIP(status->name, 24),
	    CLIP(core->name, 24));
	if (last != NULL) {
		json_object_set_new(request, "status",
		    json_integer(last->status));
		if (str_has_prefix(last->why, prefix))
			set_text(request, "error", last->why + strlen(prefix));
	}
	/* These rows have more of the message. */
	while (count-- > 0)
		if (strcmp(failing[count].backend, status->name) == 0 &&
		    concerns_model(job, failing[count].model))
			set_text(request, "error", failing[count].error);
}

static void
add_backlog(json_t *request, const struct core_services *core,
    const struct backend_status *status)
{
	struct backlog_view view = backlog_view_of(core, status);

	set_text(request, "sender", view.sender);
	json_object_set_new(request, "waiting", json_integer(view.waiting));
	json_object_set_new(request, "sent", json_integer(view.sent));
	if (view.oldest == NULL)
		return;
	set_text(request, "request", view.oldest->id);
	set_text(request, "caller", view.oldest->key);
	json_object_update_new(request, json_pack("{s:I, s:I, s:I}",
	    "request_s", (json_int_t)view.oldest_s,
	    "request_tokens", (json_int_t)fmax(view.oldest->tokens, 0),
	    "previous_s", (json_int_t)view.previous_s));
}

static void
add_gpu_clues(json_t *request, struct diagnosis_job *job,
    const struct backend_status *status)
{
	json_t *clues = gpu_clues_describe(&job->diagnoser->gpu_clues,
	    job->diagnoser->core, status, job->place.device, job->onset_ms);

	job->holder_share = fmax(job->holder_share, json_get_number(clues,
	    "holder_share"));
	json_object_set_new(clues, "former_holder_share",
	    json_real(job->holder_share));
	json_object_set_new(request, "gpu", clues);
}

static bool
is_idle(const struct backend_status *status)
{
	return status->state == DROVER_BACKEND_STATE_UP &&
	    !(status->routed > 0);
}

/* These causes can be observed only while the server has a request. */
static bool
needs_request(enum diagnosis_cause cause)
{
	return cause == DIAGNOSIS_THROTTLED || cause == DIAGNOSIS_CONTENTION ||
	    cause == DIAGNOSIS_BLOCKED || cause == DIAGNOSIS_REQUEST ||
	    cause == DIAGNOSIS_OVERLOAD || cause == DIAGNOSIS_CLOCK;
}

static void
set_unfinished(struct diagnosis *diagnosis)
{
	*diagnosis = (struct diagnosis){ .cause = DIAGNOSIS_UNKNOWN,
		.evidence = "the checks did not finish in time" };
}

static void
on_response(void *context, const char *json)
{
	struct diagnosis_job *job = context;
	uint64_t now_ms = uv_now(job->diagnoser->core->loop);
	json_t *object = json == NULL ? NULL : json_loads(json, 0, NULL);
	struct diagnosis result;
	bool is_weaker;

	job->is_running = false;
	job->diagnoser->running--;
	job->delay_ms = MIN(MAX(job->delay_ms * 3 / 2, DELAY_MIN_MS),
	    DELAY_MAX_MS);
	job->due_ms = now_ms + job->delay_ms;
	diagnosis_from_json(&result, object);
	json_decref(object);
	/* The effector only adds the changes, which one run finds. */
	if (job->class == FAULT_MODEL_OFFGPU) {
		if (job->is_outdated)
			job->due_ms = now_ms;
		else if (result.cause == job->observed.cause) {
			job->diagnosis = result;
			job->due_ms = UINT64_MAX;
		}
		return;
	}
	if (job->restarted_ms != 0)
		return;
	if (result.cause == DIAGNOSIS_NONE) {
		if (job->diagnosis.cause != DIAGNOSIS_PENDING)
			return;
		if (now_ms - job->sent_ms > PENDING_MAX_MS / 2)
			set_unfinished(&result);
	}
	job->diagnosis.is_dead = result.is_dead;
	/* The checks can miss a cause, as between two starts of a server. */
	is_weaker = (result.cause == DIAGNOSIS_UNKNOWN ||
	    result.cause == DIAGNOSIS_CHANGE) &&
	    job->diagnosis.cause != DIAGNOSIS_CHANGE &&
	    job->diagnosis.explanation[0] != '\0';
	if (is_weaker && job->was_idle && needs_request(job->diagnosis.cause))
		return;
	job->is_doubted = is_weaker && !job->is_doubted;
	if (!job->is_doubted)
		job->diagnosis = result;
}

static void
start_checks(struct diagnosis_job *job, const struct backend_status *status)
{
	struct diagnoser *diagnoser = job->diagnoser;
	const struct diagnoser_backend *history = find_history(diagnoser,
	    status->name);
	json_t *request = json_pack("{s:s, s:s, s:b, s:i, s:i, s:i, s:I, s:I, "
	    "s:I}", "backend", status->name, "url", status->url, "diagnose", 1,
	    "class", (int)job->class, "kind", (int)status->kind,
	    "state", (int)status->state, "onset_ms", (json_int_t)job->onset_ms,
	    "up_ms", (json_int_t)(history != NULL ? history->up_ms : 0),
	    "oom_ms", (json_int_t)diagnoser->oom_ms);
	const struct trouble_row *outage = find_outage(diagnoser->core,
	    job->class, &job->place);

	if (outage != NULL && (outage->flags & TROUBLE_LONG_PROMPTS) != 0)
		json_object_set_new(request, "long_prompts", json_true());
	add_error(request, job, status);
	add_backlog(request, diagnoser->core, status);
	add_gpu_clues(request, job, status);
	job->is_outdated = false;
	job->state = status->state;
	job->was_idle = is_idle(status);
	job->sent_ms = uv_now(diagnoser->core->loop);
	job->is_running = true;
	diagnoser->running++;
	log_reader_ask(&diagnoser->effector, request, on_response, job);
	json_decref(request);
}

static struct diagnosis_job *
get_job(struct diagnoser *diagnoser, const struct finding_standing *finding,
    int64_t onset_ms)
{
	struct diagnosis_job *job;

	for (job = diagnoser->jobs; job != NULL; job = job->next)
		if (job->class == finding->class &&
		    strcmp(job->place.object, finding->place.object) == 0 &&
		    strcmp(job->place.device, finding->place.device) == 0)
			return job;
	job = calloc(1, sizeof(*job));
	if (job == NULL)
		return NULL;
	job->next = diagnoser->jobs;
	job->diagnoser = diagnoser;
	job->class = finding->class;
	job->place = finding->place;
	job->diagnosis.cause = DIAGNOSIS_PENDING;
	job->onset_ms = onset_ms;
	job->created_ms = uv_now(diagnoser->core->loop);
	diagnoser->jobs = job;
	return job;
}

/* The core knows the reason itself, even if the server is remote. */
static void
adopt_verdict(struct diagnosis_job *job, const struct backend_status *status)
{
	const struct offload_verdict *verdict = offload_get_verdict(
	    job->diagnoser->core->offload, status, job->place.device);

	if (verdict == NULL ||
	    diagnosis_is_same(&job->observed, &verdict->diagnosis))
		return;
	job->diagnosis = job->observed = verdict->diagnosis;
	job->is_outdated = true;
	job->due_ms = 0;
}

static bool
has_failed_since(const struct diagnosis_job *job,
    const struct backend_status *status, int64_t since_ms)
{
	for (size_t i = 0; i < status->outcome_count; i++)
		if (status->outcomes[i].failed_ms > since_ms &&
		    concerns_model(job, status->outcomes[i].model))
			return true;
	return status->canary_errors > 0 && status->canary_ms > since_ms &&
	    concerns_model(job, status->canary_model);
}

/*
 * A restart removes the evidence of why a model's requests fail, but does not
 * disprove the cause.  The checks therefore pause until the next failure.
 */
static void
watch_restart(struct diagnosis_job *job, const struct backend_status *status)
{
	int64_t now_ms = job->diagnoser->core->faults->checked_ms;
	bool restarts = job->server != 0 && status->server != job->server;

	job->server = status->server;
	if ((job->class != FAULT_MODEL_FAILING &&
	    job->class != FAULT_REQUESTS_FAILING) ||
	    job->diagnosis.explanation[0] == '\0')
		return;
	if (restarts) {
		job->restarted_ms = now_ms;
	} else if (job->restarted_ms != 0 &&
	    (now_ms - job->restarted_ms >= PAUSE_MAX_MS ||
	    has_failed_since(job, status, job->restarted_ms))) {
		job->restarted_ms = 0;
		job->due_ms = job->delay_ms = 0;
	}
}

/* Start the checks if they are due, and copy their result to the finding. */
static void
diagnose_finding(struct diagnoser *diagnoser, struct finding_standing *finding,
    int64_t onset_ms)
{
	const struct core_services *core = diagnoser->core;
	const struct backend_status *status = find_backend(core, finding->class,
	    &finding->place);
	struct diagnosis_job *job = status == NULL ? NULL :
	    get_job(diagnoser, finding, onset_ms);
	uint64_t now_ms = uv_now(core->loop);

	if (job == NULL)
		return;
	job->is_wanted = true;
	if (job->class == FAULT_MODEL_OFFGPU)
		adopt_verdict(job, status);
	/* The checks would now find the repair, and present it as a change. */
	if (job->state == DROVER_BACKEND_STATE_DOWN &&
	    status->state == DROVER_BACKEND_STATE_UP &&
	    job->diagnosis.explanation[0] != '\0') {
		job->state = status->state;
		job->due_ms = now_ms + PENDING_MAX_MS;
	}
	if (job->state != status->state)
		job->delay_ms = 0;
	if (job->state != status->state ||
	    (job->was_idle && status->routed > 0 &&
	    job->diagnosis.cause == DIAGNOSIS_UNKNOWN))
		job->due_ms = MIN(job->due_ms, job->sent_ms + DELAY_MIN_MS);
	watch_restart(job, status);
	if (!job->is_running && now_ms >= job->due_ms &&
	    job->restarted_ms == 0 &&
	    diagnoser->running < RUNNING_MAX && (!finding->recovering ||
	    job->diagnosis.cause == DIAGNOSIS_PENDING))
		start_checks(job, status);
	if (job->diagnosis.cause == DIAGNOSIS_PENDING &&
	    now_ms - job->created_ms >= PENDING_MAX_MS)
		set_unfinished(&job->diagnosis);
	findings_set_diagnosis(&core->faults->findings, finding,
	    &job->diagnosis);
}

/*
 * The leader finds model.unavailable by itself.  If no other fault explains it,
 * as when a server never finishes loading, this node supplies the diagnosis.
 */
static void
diagnose_unavailable(struct diagnoser *diagnoser)
{
	const struct core_services *core = diagnoser->core;
	struct findings *findings = &core->faults->findings;
	const struct drover_fault_row *row;
	struct finding_standing *finding;
	struct finding_place place;
	size_t count = 0;

	TABLE_IMAGE_EACH(row, CORE_TABLE(core, FAULT)) {
		if (row->ended != 0 || row->cause != 0 ||
		    row->state == DROVER_FAULT_STATE_SUSPECTED ||
		    strcmp(row->node, core->name) != 0 || strcmp(row->class,
		    fault_kind_find(FAULT_MODEL_UNAVAILABLE)->name) != 0 ||
		    count == FINDINGS_DIAGNOSED_MAX)
			continue;
		if (findings->diagnosed == NULL)
			findings->diagnosed = calloc(FINDINGS_DIAGNOSED_MAX,
			    sizeof(*findings->diagnosed));
		if (findings->diagnosed == NULL)
			break;
		finding = &findings->diagnosed[count++];
		findings_set_place(&place, row->target, row->device);
		if (strcmp(finding->place.object, place.object) != 0 ||
		    strcmp(finding->place.device, place.device) != 0)
			*finding = (struct finding_standing){ .place = place,
				.class = FAULT_MODEL_UNAVAILABLE };
		diagnose_finding(diagnoser, finding, row->since / NS_PER_MS);
	}
	findings->revision += count != findings->diagnosed_count;
	findings->diagnosed_count = count;
}

/* The cause of gpu.clock is in the GPU's readings, while it is under load. */
static void
diagnose_clock(const struct core_services *core,
    struct finding_standing *finding)
{
	const struct sample_device *gpu = core->gpus->gpus;
	struct diagnosis found = { .cause = DIAGNOSIS_CLOCK };
	enum gpu_clock_state state = GPU_CLOCK_UNKNOWN;

	for (size_t i = 0; i < core->gpus->count; i++, gpu++)
		if (strcmp(gpu->name, finding->place.device) == 0)
			state = gpu_clock_judge(gpu->value);
	if (!gpu_clock_is_abnormal(state))
		return;
	str_fmt(found.explanation, sizeof(found.explanation),
	    "the GPU is slow %s", gpu_clock_get_reason(state));
	str_clip(found.advice, sizeof(found.advice), gpu_clock_advise(state));
	findings_set_diagnosis(&core->faults->findings, finding, &found);
}

/* The servers' faults are grouped under this one, so it must have the cure. */
static void
diagnose_missing(const struct core_services *core,
    struct finding_standing *finding)
{
	static const struct diagnosis found = { .cause = DIAGNOSIS_GPU,
		.explanation = "the GPU's driver is not loaded, or no longer "
		    "finds the GPU",
		.advice = "after a kernel upgrade, rebuild the driver's module "
		    "with DKMS and check Secure Boot; otherwise check the "
		    "card's seat and power; see drover-gpus(7) if you have "
		    "removed it" };

	findings_set_diagnosis(&core->faults->findings, finding, &found);
}

static void
diagnose_key(const struct core_services *core, struct finding_standing *finding)
{
	const struct backend_status *status = find_backend(core, finding->class,
	    &finding->place);
	struct diagnosis found = { .cause = DIAGNOSIS_KEY,
		.restart_is_useless = true,
		.advice = "correct the backend's entry in drover.conf" };

	if (status == NULL || !status->wants_key)
		return;
	str_fmt(found.explanation, sizeof(found.explanation), "%s: %s",
	    status->name, status->message);
	findings_set_diagnosis(&core->faults->findings, finding, &found);
}

static void
sweep_jobs(struct diagnoser *diagnoser)
{
	struct diagnosis_job **at = &diagnoser->jobs, *job;

	while ((job = *at) != NULL)
		if (job->is_wanted || job->is_running) {
			job->is_wanted = false;
			at = &job->next;
		} else {
			*at = job->next;
			free(job);
		}
}

static void
diagnoser_detect(void *state)
{
	struct diagnoser *diagnoser = state;
	struct faults *faults = diagnoser->core->faults;
	struct finding_standing *finding = faults->findings.standing;

	update_history(diagnoser);
	gpu_clues_sample(&diagnoser->gpu_clues, diagnoser->core);
	for (size_t i = 0; i < faults->findings.standing_count; i++, finding++)
		if (finding->class == FAULT_GPU_CLOCK)
			diagnose_clock(diagnoser->core, finding);
		else if (finding->class == FAULT_GPU_MISSING)
			diagnose_missing(diagnoser->core, finding);
		else if (finding->class == FAULT_BACKEND_KEY)
			diagnose_key(diagnoser->core, finding);
		else if (is_diagnosed(finding->class) && !finding->shadow)
			diagnose_finding(diagnoser, finding,
			    get_wall_ms(diagnoser) -
			    (faults->checked_ms - finding->since_ms));
	diagnose_unavailable(diagnoser);
	sweep_jobs(diagnoser);
}

static int
diagnoser_start(void *state)
{
	struct diagnoser *diagnoser = state;

	diagnoser->oom_kills = NAN;
	log_reader_start(&diagnoser->effector, diagnoser->core->loop,
	    diagnoser->core->options->runtime_directory);
	return 0;
}

static void
diagnoser_stop(void *state)
{
	struct diagnoser *diagnoser = state;

	log_reader_stop(&diagnoser->effector);
}

static void
diagnoser_free(void *state)
{
	struct diagnoser *diagnoser = state;

	while (diagnoser->jobs != NULL) {
		struct diagnosis_job *job = diagnoser->jobs;

		diagnoser->jobs = job->next;
		free(job);
	}
	free(diagnoser->backends);
	gpu_clues_free(&diagnoser->gpu_clues);
}

const struct core_module diagnoser_module = {
	.start = diagnoser_start,
	.detect = diagnoser_detect,
	.stop = diagnoser_stop,
	.free = diagnoser_free,
};
