#include "core/diagnose/diagnoser.h"

#include <limits.h>
#include <math.h>
#include <stdlib.h>

#include "core/diagnose/backlog_view.h"
#include "core/diagnose/job.h"
#include "core/faults/faults_parts.h"
#include "core/machine/self_check.h"
#include "core/publish/row_text.h"
#include "effector/diagnosis_json.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "text/fault_text.h"

/* The checks are repeated at growing intervals while the fault lasts. */
#define DELAY_MIN_MS	2000
#define DELAY_MAX_MS	60000
/* Plans and notifications wait no longer than this for the first result. */
#define PENDING_MAX_MS	10000
#define RUNNING_MAX	4
/* The longest pause of the checks after a restart; see watch_restart(). */
#define PAUSE_MAX_MS	300000

struct diagnoser_backend {
	char	name[64];
	int64_t	up_ms;		/* UNIX time */
};

static const struct {
	observe_source	*observe;	/* NULL if the class is not diagnosed */
	unsigned int	 traits;
} classes[FAULT_CLASSES + 1] = {
#define FAULT(...)
#define FAULT_DIAGNOSIS(NAME, source, traits)				\
	[FAULT_##NAME] = { observe_##source, (traits) },
#include <drover/tables/faults.def>
#undef FAULT
};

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

static const struct finding_row *
find_router_row(const struct core_services *core,
    const struct finding_standing *finding)
{
	const struct finding_list *list = &core->self_check->reported;
	struct finding_place place;

	for (size_t i = 0; i < list->count; i++) {
		if (list->rows[i].class != finding->class)
			continue;
		findings_set_place(&place, core->name, list->rows[i].device);
		if (strcmp(place.device, finding->place.device) == 0)
			return &list->rows[i];
	}
	return NULL;
}

static struct finding_subject
find_subject(const struct core_services *core,
    const struct finding_standing *finding)
{
	struct finding_subject subject = { .core = core,
		.device = finding->place.device,
		.row = find_router_row(core, finding) };
	const struct backend_status *status = core->backends->statuses;
	const struct faults_object *looked = finding->class !=
	    FAULT_BACKEND_CRASH ? NULL : faults_find_object(core->faults,
	    finding->place.object, "");
	char object[TARGET_BYTES], target[TARGET_BYTES];

	if (looked != NULL && looked->crash.is_named) {
		subject.worker = looked->crash.worker;
		subject.text = finding->text;
	}
	COPY(object, finding->place.object);
	if (subject.row != NULL)
		target_of_backend(object, subject.row->node,
		    subject.row->backend);
	for (size_t i = 0; i < core->backends->published; i++, status++) {
		target_of_backend(target, core->name, status->name);
		if (!status->hosted && strcmp(target, object) == 0)
			subject.status = status;
	}
	return subject;
}

static bool
is_idle(const struct core_services *core, const struct backend_status *status)
{
	return status->state == DROVER_BACKEND_STATE_UP &&
	    !(status->routed > 0) &&
	    backlog_view_of(core, status).oldest == NULL;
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

/*
 * The checks can also find an unrelated failure of the server, which does not
 * explain why it has rejected a request as invalid.
 */
static bool
is_source_better(const struct diagnosis_job *job,
    const struct diagnosis *result)
{
	return job->observed.cause != DIAGNOSIS_NONE &&
	    (result->explanation[0] == '\0' ||
	    (job->needs_quotation && result->quotation[0] == '\0') ||
	    (job->blames_request &&
	    strcmp(result->known_error, job->observed.known_error) != 0));
}

static void
adopt_result(struct diagnosis_job *job, struct diagnosis *result,
    uint64_t now_ms)
{
	bool is_weaker;

	if (result->cause == DIAGNOSIS_NONE) {
		if (job->diagnosis.cause != DIAGNOSIS_PENDING &&
		    job->diagnosis.cause != DIAGNOSIS_NONE)
			return;
		if (now_ms - job->sent_ms > PENDING_MAX_MS / 2)
			set_unfinished(result);
	}
	if (is_source_better(job, result))
		*result = job->observed;
	job->diagnosis.is_dead = result->is_dead;
	/* The checks can miss a cause, as between two starts of a server. */
	is_weaker = (result->cause == DIAGNOSIS_UNKNOWN ||
	    result->cause == DIAGNOSIS_CHANGE) &&
	    job->diagnosis.cause != DIAGNOSIS_CHANGE &&
	    job->diagnosis.explanation[0] != '\0';
	if (is_weaker && job->was_idle && needs_request(job->diagnosis.cause))
		return;
	/*
	 * Dropping this cause would permit a restart.  A slow server still
	 * responds, so keep the cause until it has been absent for a while.
	 */
	if (is_weaker && job->class == FAULT_BACKEND_SLOW &&
	    job->diagnosis.restart_is_useless &&
	    now_ms - job->adopted_ms < DELAY_MAX_MS)
		return;
	job->is_doubted = is_weaker && !job->is_doubted;
	if (job->is_doubted)
		return;
	job->diagnosis = *result;
	job->adopted_ms = now_ms;
}

static void
on_response(void *context, const char *json)
{
	struct diagnosis_job *job = context;
	uint64_t now_ms = uv_now(job->diagnoser->core->loop);
	json_t *object = json == NULL ? NULL : json_loads(json, 0, NULL);
	struct diagnosis result;

	job->is_running = false;
	job->diagnoser->running--;
	job->delay_ms = MIN(MAX(job->delay_ms * 3 / 2, DELAY_MIN_MS),
	    DELAY_MAX_MS);
	job->due_ms = now_ms + job->delay_ms;
	diagnosis_from_json(&result, object);
	json_decref(object);
	if (job->is_outdated) {
		job->due_ms = job->sent_ms + DELAY_MIN_MS;
	} else if ((job->traits & CHANGES) == 0) {
		if (job->restarted_ms == 0)
			adopt_result(job, &result, now_ms);
	} else if (result.cause == job->observed.cause) {
		/* One run finds all changes. */
		job->diagnosis = result;
		job->diagnosis.weight = job->observed.weight;
		job->due_ms = UINT64_MAX;
	}
}

static void
start_checks(struct diagnosis_job *job, const struct finding_subject *subject)
{
	const struct backend_status *status = subject->status;
	struct diagnoser *diagnoser = job->diagnoser;
	const struct diagnoser_backend *history = find_history(diagnoser,
	    status->name);
	json_t *request = json_pack("{s:s, s:s, s:b, s:i, s:i, s:i, s:I, s:I, "
	    "s:I}", "backend", status->name, "url", status->url, "diagnose", 1,
	    "class", (int)job->class, "kind", (int)status->kind,
	    "state", (int)status->state, "onset_ms", (json_int_t)job->onset_ms,
	    "up_ms", (json_int_t)(history != NULL ? history->up_ms : 0),
	    "oom_ms", (json_int_t)diagnoser->oom_ms);

	job_add_facts(request, job, subject);
	job->blames_request = (job->traits & CLIENTS) != 0 &&
	    subject->row != NULL && subject->row->status / 100 == 4;
	job->needs_quotation = (job->traits & CLIENTS) != 0 &&
	    subject->row != NULL && (subject->row->flags & FINDING_LOGGED) != 0;
	job->is_outdated = false;
	job->state = status->state;
	job->was_idle = is_idle(diagnoser->core, status);
	job->sent_ms = uv_now(diagnoser->core->loop);
	job->is_running = true;
	diagnoser->running++;
	log_reader_ask(&diagnoser->effector, request, on_response, job);
	json_decref(request);
}

/* Make drover-gpu query the driver again, so that the advice is current. */
static void
recheck_gpus(const struct core_services *core)
{
	char path[PATH_MAX];

	if (str_build(path, sizeof(path), "%s/gpu.recheck",
	    core->options->runtime_directory) == 0)
		(void)file_replace(path, 0666, NULL, 0, FILE_UNSYNCED);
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
	job->traits = classes[finding->class].traits;
	job->place = finding->place;
	job->onset_ms = onset_ms;
	diagnoser->jobs = job;
	if ((job->traits & (CHECKS | CHANGES)) != 0 &&
	    (job->traits & CLIENTS) == 0)
		recheck_gpus(diagnoser->core);
	return job;
}

static bool
can_examine(const struct diagnosis_job *job,
    const struct finding_subject *subject)
{
	/* The checks would find only that a group's head has been stopped. */
	return (job->traits & (CHECKS | CHANGES)) != 0 &&
	    subject->status != NULL && subject->worker == NULL &&
	    (subject->row == NULL || !observe_is_refusal(subject->row));
}

/* Use the cause from the class's source, unless the checks will find one. */
static void
consult_source(struct diagnosis_job *job, const struct finding_subject *subject)
{
	struct diagnosis found = { .cause = DIAGNOSIS_NONE };
	bool is_examined = can_examine(job, subject);
	/* An earlier error does not explain why requests now time out. */
	bool times_out = subject->row != NULL &&
	    (subject->row->flags & FINDING_TIMEOUTS) != 0;

	classes[job->class].observe(subject, &found);
	if (is_examined && (job->traits & CHECKS) != 0) {
		if (strcmp(found.known_error, job->observed.known_error) != 0)
			job->due_ms = MIN(job->due_ms,
			    job->sent_ms + DELAY_MIN_MS);
		job->observed = found;
	} else if ((found.cause != DIAGNOSIS_NONE || times_out) &&
	    (!is_examined || !diagnosis_is_same(&job->observed, &found))) {
		job->diagnosis = job->observed = found;
		job->is_outdated = true;
		job->due_ms = MIN(job->due_ms, job->sent_ms + DELAY_MIN_MS);
	}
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
	if ((job->traits & REQUESTS) == 0 ||
	    job->diagnosis.explanation[0] == '\0')
		return;
	if (restarts) {
		job->restarted_ms = now_ms;
	} else if (job->restarted_ms != 0 &&
	    (now_ms - job->restarted_ms >= PAUSE_MAX_MS ||
	    job_has_failed_since(job, status, job->restarted_ms))) {
		job->restarted_ms = 0;
		job->due_ms = job->delay_ms = 0;
	}
}

/* Start the checks if they are due. */
static void
schedule_checks(struct diagnosis_job *job,
    const struct finding_subject *subject, bool is_recovering)
{
	const struct backend_status *status = subject->status;
	uint64_t now_ms = uv_now(subject->core->loop);
	/* Clients must not be able to delay the diagnosis of an outage. */
	unsigned int limit = (job->traits & CLIENTS) != 0 ? RUNNING_MAX / 2 :
	    RUNNING_MAX;

	/* Plans must wait, even if another node's replica has failed first. */
	if (job->scheduled_ms == 0) {
		job->scheduled_ms = now_ms;
		if ((job->traits & CHECKS) != 0 ||
		    job->diagnosis.cause == DIAGNOSIS_NONE)
			job->diagnosis = (struct diagnosis){
				.cause = DIAGNOSIS_PENDING };
	}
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
	    (job->was_idle && !is_idle(subject->core, status) &&
	    job->diagnosis.cause == DIAGNOSIS_UNKNOWN))
		job->due_ms = MIN(job->due_ms, job->sent_ms + DELAY_MIN_MS);
	watch_restart(job, status);
	if (!job->is_running && now_ms >= job->due_ms &&
	    job->restarted_ms == 0 && job->diagnoser->running < limit &&
	    (!is_recovering || job->diagnosis.cause == DIAGNOSIS_PENDING))
		start_checks(job, subject);
}

/*
 * Paging shows only while tokens are generated, so the checks may find just its
 * effects.  A changed setting is the better cause, as it can be restored.
 */
static void
prefer_paging(const struct diagnosis_job *job, struct diagnosis *found)
{
	if (job->class != FAULT_BACKEND_SLOW ||
	    job->observed.cause != DIAGNOSIS_MEMORY ||
	    found->cause == DIAGNOSIS_PENDING)
		return;
	found->restart_is_useless = true;
	if (found->blames_settings)
		return;
	*found = job->observed;
	if (!diagnosis_is_same(&job->diagnosis, &job->observed))
		COPY(found->evidence, job->diagnosis.explanation);
}

/* Copy a job's diagnosis to its finding. */
static void
report_diagnosis(const struct diagnosis_job *job,
    const struct finding_subject *subject, struct finding_standing *finding)
{
	struct diagnosis found = job->diagnosis;

	if (found.cause == DIAGNOSIS_UNKNOWN &&
	    job->observed.cause != DIAGNOSIS_NONE)
		found = job->observed;
	prefer_paging(job, &found);
	if ((job->traits & CLIENTS) != 0) {
		found.blames_settings = false;
		found.restores[0] = '\0';
		found.offer = 0;
	}
	if (found.summary[0] == '\0')
		(void)fault_text_format(found.summary, sizeof(found.summary),
		    found.explanation, "");
	if (subject->row != NULL && found.cause > DIAGNOSIS_PENDING)
		observe_add_scope(subject, &found);
	findings_set_diagnosis(&subject->core->faults->findings, finding,
	    &found);
}

/*
 * The router names the replica that has failed last.  If replicas on several
 * nodes fail alike, the local one's diagnosis stays, because it is better.
 */
static bool
has_lost_subject(const struct diagnosis_job *job,
    const struct finding_subject *subject, const struct diagnosis *reported)
{
	if (reported->server[0] == '\0' || subject->status != NULL)
		return false;
	return subject->row == NULL || (job->sent_ms != 0 &&
	    !observe_is_refusal(subject->row) &&
	    strcmp(subject->row->error.name, job->observed.known_error) == 0);
}

static void
diagnose_finding(struct diagnoser *diagnoser, struct finding_standing *finding,
    int64_t onset_ms)
{
	struct finding_subject subject = find_subject(diagnoser->core, finding);
	struct diagnosis_job *job = get_job(diagnoser, finding, onset_ms);

	if (job == NULL)
		return;
	job->is_wanted = true;
	if (has_lost_subject(job, &subject, &finding->diagnosis))
		return;
	consult_source(job, &subject);
	if (can_examine(job, &subject))
		schedule_checks(job, &subject, finding->recovering);
	if (job->diagnosis.cause == DIAGNOSIS_PENDING &&
	    uv_now(diagnoser->core->loop) - job->scheduled_ms >= PENDING_MAX_MS)
		set_unfinished(&job->diagnosis);
	report_diagnosis(job, &subject, finding);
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
		if (classes[finding->class].observe != NULL && !finding->shadow)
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
