/* Derives causes from the core's own measurements. */
#include "core/diagnose/observe.h"

#include <limits.h>

#include "core/diagnose/offload.h"
#include "core/publish/row_text.h"
#include "core/reach/reach.h"
#include "core/servers/groups.h"
#include "detect/health/gpu_clock.h"
#include "effector/spread_status.h"
#include "lib/str.h"
#include "replica/worker_row.h"

void
observe_nothing(const struct finding_subject *subject, struct diagnosis *found)
{
	(void)subject;
	(void)found;
}

void
observe_offload(const struct finding_subject *subject, struct diagnosis *found)
{
	const struct offload_result *offload = subject->status == NULL ? NULL :
	    offload_get_result(subject->core->offload, subject->status,
	    subject->device);

	if (offload != NULL)
		*found = offload->diagnosis;
}

/* The GPU's readings show the cause only while it is under load. */
void
observe_gpu_clock(const struct finding_subject *subject,
    struct diagnosis *found)
{
	const struct gpu_reader *reader = subject->core->gpus;
	enum gpu_clock_state state = GPU_CLOCK_UNKNOWN;

	for (size_t i = 0; i < reader->count; i++)
		if (strcmp(reader->gpus[i].name, subject->device) == 0)
			state = gpu_clock_judge(reader->gpus[i].value);
	if (!gpu_clock_is_abnormal(state))
		return;
	found->cause = DIAGNOSIS_CLOCK;
	found->weight = CLUE_STRONG;
	str_fmt(found->explanation, sizeof(found->explanation),
	    "the GPU is slow %s", gpu_clock_get_reason(state));
	COPY(found->advice, gpu_clock_advise(state));
}

/* The servers' faults are grouped under this one, so it must have the cure. */
void
observe_missing_gpu(const struct finding_subject *subject,
    struct diagnosis *found)
{
	(void)subject;
	found->cause = DIAGNOSIS_GPU;
	found->weight = CLUE_LIKELY;
	COPY(found->explanation, "the GPU's driver is not loaded, or no longer "
	    "finds the GPU");
	COPY(found->advice, "after a kernel upgrade, rebuild the driver's "
	    "module with DKMS and check Secure Boot; otherwise check the "
	    "card's seat and power; see drover-gpus(7) if you have removed it");
}

void
observe_key(const struct finding_subject *subject, struct diagnosis *found)
{
	const struct backend_status *status = subject->status;

	if (status == NULL || !status->wants_key)
		return;
	found->cause = DIAGNOSIS_KEY;
	found->weight = CLUE_CERTAIN;
	found->restart_is_useless = true;
	str_fmt(found->explanation, sizeof(found->explanation), "%s: %s",
	    status->name, status->message);
	if (str_has_prefix(status->url, "https:")) {
		COPY(found->advice, "correct the backend's key_file, ca or url "
		    "in drover.conf");
		return;
	}
	COPY(found->summary, "drover lacks a valid API key or password for it");
	COPY(found->advice, "set or correct the backend's key_file in "
	    "drover.conf");
}

void
observe_lost_worker(const struct finding_subject *subject,
    struct diagnosis *found)
{
	if (subject->worker == NULL || subject->status == NULL)
		return;
	found->cause = DIAGNOSIS_WORKER;
	found->weight = CLUE_CERTAIN;
	found->restart_is_useless = groups_lack_node(subject->core,
	    subject->status->name, subject->worker);
	COPY(found->explanation, subject->text);
	if (found->restart_is_useless)
		COPY(found->advice, "the nodes of all its workers must be up "
		    "before it can start");
	else
		str_fmt(found->advice, sizeof(found->advice), "see droverctl "
		    "logs %s/" GROUP_WORKER, subject->worker);
}

/* Some RPC requests have no reply, so this explains only a proven hang. */
void
observe_silent_worker(const struct finding_subject *subject,
    struct diagnosis *found)
{
	char name[NAME_MAX], worker[SPREAD_STATUS_BYTES];

	if (subject->status == NULL)
		return;
	str_setf(name, sizeof(name), "%s" SPREAD_AWAITED,
	    subject->status->name);
	if (!spread_status_read(subject->core->options->runtime_directory, name,
	    worker))
		return;
	found->cause = DIAGNOSIS_WORKER;
	found->weight = CLUE_LIKELY;
	str_fmt(found->explanation, sizeof(found->explanation),
	    "its last request went to the worker %s, which has not replied",
	    worker);
	str_fmt(found->advice, sizeof(found->advice), "restart the group, and "
	    "see droverctl logs %s/" GROUP_WORKER, worker);
}

void
observe_lockout(const struct finding_subject *subject, struct diagnosis *found)
{
	const struct server_access *access = subject->status == NULL ? NULL :
	    reach_find(subject->core->reach, subject->status->name);

	if (access != NULL)
		access_explain_refusal(access, &subject->core->reach->networks,
		    found);
}
