#include "core/machine/gpu_resume.h"

#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "core/control/healing.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"

#define MARKER_FILE	"suspend-failed"
#define POLL_MS		policy_time(10000)
/* A suspension that begins this long after the step is not drover's. */
#define SUSPENDING_MS	120000
/* A sample that is this late shows that the node was stopped. */
#define GAP_MS		(policy_time(2000) + 1000)
/* The two clocks are not read at the same instant. */
#define JITTER_MS	500

static void
get_marker_path(const struct gpu_resume *resume, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/" MARKER_FILE,
	    resume->core->options->state_directory);
}

static int
gpu_resume_start(void *state)
{
	struct gpu_resume *resume = state;
	char path[PATH_MAX];

	get_marker_path(resume, path);
	resume->saved = access(path, F_OK) == 0;
	if (resume->saved)
		(void)file_read_line(path, resume->failure,
		    sizeof(resume->failure));
	if (resume->saved && resume->failure[0] == '\0')
		str_set(resume->failure, sizeof(resume->failure),
		    "the node stays awake while " MARKER_FILE " exists");
	return 0;
}

/* NVML gives each GPU a UUID with this prefix. */
static bool
has_other_vendor_only(const struct gpu_reader *gpus)
{
	for (size_t i = 0; i < gpus->count; i++)
		if (str_has_prefix(gpus->gpus[i].id, "GPU-"))
			return false;
	return gpus->count > 0;
}

static void
record_failure(struct gpu_resume *resume, const char *symptom)
{
	const struct core_services *core = resume->core;
	char path[PATH_MAX];
	int error;

	event_emit(core->sink, EVENT_RESUME_FAILED, "gpu",
	    "%s after the suspension", symptom);
	str_fmt(resume->failure, sizeof(resume->failure),
	    "%s after a suspension; node kept awake; %s", symptom,
	    has_other_vendor_only(core->gpus) ? "see drover-sleep(7)" :
	    "set NVreg_PreserveVideoMemoryAllocations=1, enable NVIDIA's "
	    "suspend services");
	resume->check = (struct resume_check){ .woke_ms = 0 };
	get_marker_path(resume, path);
	error = file_save(path, 0644, &(struct file_piece){ resume->failure,
	    strlen(resume->failure) }, 1);
	resume->saved = error == 0;
	if (error != 0)
		log_warnx("cannot create %s: %s", path, strerror(-error));
}

/* The operator removes the file to allow suspensions again. */
static void
poll_marker(struct gpu_resume *resume, int64_t now_ms)
{
	char path[PATH_MAX];

	if (!resume->saved || now_ms - resume->polled_ms < POLL_MS)
		return;
	resume->polled_ms = now_ms;
	get_marker_path(resume, path);
	if (access(path, F_OK) != 0 && errno == ENOENT) {
		resume->failure[0] = '\0';
		resume->saved = false;
	}
}

static bool
is_suspending(const struct gpu_resume *resume)
{
	int64_t begun_ms = resume->core->healing->route.suspending_ms;

	return begun_ms != 0 && resume->sampled_ms - begun_ms < SUSPENDING_MS;
}

/* A hook may stop the node in a way that the kernel's clocks do not show. */
static bool
has_resumed(struct gpu_resume *resume, int64_t now_ms)
{
	const struct core_services *core = resume->core;
	int64_t slept_ms = clock_ms(CLOCK_BOOTTIME) - clock_ms(CLOCK_MONOTONIC);
	bool resumed = is_suspending(resume) &&
	    (slept_ms - resume->slept_ms > JITTER_MS ||
	    now_ms - resume->sampled_ms >
	    (int64_t)core->config->collect.interval_ms + GAP_MS);

	resume->sampled_ms = now_ms;
	resume->slept_ms = slept_ms;
	if (resumed)
		core->healing->route.suspending_ms = 0;
	return resumed;
}

static void
gpu_resume_sample(void *state)
{
	struct gpu_resume *resume = state;
	const struct core_services *core = resume->core;
	const struct resume_input input = {
		.gpus = core->gpus->gpus,
		.gpu_count = core->gpus->count,
		.backends = core->backends->statuses,
		.backend_count = core->backends->published,
		.offload = &core->local_rows[DROVER_TABLE_OFFLOAD],
		.now_ms = core->sample->boottime_ns / NS_PER_MS,
		.stale_ms = 3 * (int64_t)core->config->collect.interval_ms,
		.suspending = is_suspending(resume),
	};
	struct resume_result result;

	if (has_resumed(resume, input.now_ms))
		resume_check_start(&resume->check, input.now_ms);
	if (core->config->node.idle_suspend_ms == 0)
		return;
	poll_marker(resume, input.now_ms);
	result = resume_check_sample(&resume->check, &input);
	if (result.probe_model != NULL)
		backends_test_recovery(core->backends, result.probe_backend,
		    result.probe_model);
	if (result.outcome == RESUME_PASSED)
		event_emit(core->sink, EVENT_RESUME_VERIFIED, "gpu", "%s",
		    result.text);
	else if (result.outcome == RESUME_FAILED)
		record_failure(resume, result.text);
}

static void
gpu_resume_detect(void *state)
{
	const struct gpu_resume *resume = state;
	const struct core_services *core = resume->core;

	if (resume->failure[0] != '\0' &&
	    core->config->node.idle_suspend_ms != 0)
		faults_confirm(core->faults, FAULT_GPU_RESUME, NULL, "",
		    resume->failure);
	faults_sweep(core->faults, FAULT_GPU_RESUME);
}

bool
gpu_resume_keeps_awake(struct gpu_resume *resume)
{
	bool failed = resume->failure[0] != '\0';

	if (failed && !resume->logged)
		log_info("this node is idle, but stays awake because its GPU "
		    "failed after a suspension; see drover-sleep(7)");
	resume->logged = failed;
	return failed ||
	    resume_check_is_busy(&resume->check, resume->sampled_ms);
}

const struct core_module gpu_resume_module = {
	.start = gpu_resume_start,
	.sample = gpu_resume_sample,
	.detect = gpu_resume_detect,
};
