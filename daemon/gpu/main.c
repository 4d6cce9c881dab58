/*
 * drover-gpu samples the GPUs and publishes gpu.seg.  It is started by droverd;
 * see process/child.h.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "gpu/release.h"
#include "gpu/worker.h"
#include "lib/clock.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/child_configuration.h"
#include "process/log.h"
#include "process/memory.h"

/* Interval of segment heartbeats when samples are less frequent than this. */
#define HEARTBEAT_MS	1000

struct gpu_process {
	struct child_options	 options;
	struct config		*config;
	struct gpu_publisher	 publisher;
	struct gpu_worker	 worker;
	char			 node[64];
	bool			 attended, ready, released;
	int			 signals;
};

/*
 * Use _exit(), because the worker may be stuck inside NVML.  We cannot wait
 * for it or for the library's destructors.  After a hang, leave the segment
 * unclosed, so that readers see a dead writer.
 */
static _Noreturn void
exit_process(struct gpu_process *process, int status, const char *why)
{
	if (why != NULL && !process->attended)
		log_warnx("%s", why);
	if (why != NULL)
		(void)child_report(status == CHILD_EXIT_ABSENT ?
		    DROVER_PROCESS_STATE_ABSENT : status == CHILD_EXIT_HUNG ?
		    DROVER_PROCESS_STATE_HUNG : DROVER_PROCESS_STATE_STOPPED,
		    why);
	if (status != CHILD_EXIT_HUNG && process->publisher.writer != NULL)
		segment_close(process->publisher.writer);
	_exit(status);
}

/* Create gpu.seg only after the first sample, so that it implies a GPU. */
static void
begin_publishing(struct gpu_process *process)
{
	const char *log = process->config->collect.kernel_log;
	char path[1280], why[SAMPLER_WHY_BYTES];
	int error;

	str_setf(path, sizeof(path), "%s/gpu.seg",
	    process->options.runtime_directory);
	error = gpu_publisher_open(&process->publisher, path, process->node);
	str_fmt(why, sizeof(why), "cannot create gpu.seg: %s",
	    strerror(-error));
	if (error != 0)
		exit_process(process, CHILD_EXIT_OUTPUT, why);
	/* This machine's log says nothing about the GPUs of a recording. */
	if (log[0] == '\0' && process->config->collect.sysfs_root[0] == '\0')
		log = "/dev/kmsg";
	if (log[0] != '\0' &&
	    (error = kernel_log_open(&process->publisher.log, log)) != 0)
		log_warnx("cannot read GPU errors from %s: %s; see "
		    "drover-gpus(7)", log, strerror(-error));
}

static void
handle_report(struct gpu_process *process)
{
	struct worker_report report;

	if (read(process->worker.news, &report, sizeof(report)) !=
	    sizeof(report))
		return;
	if (report.error != 0)
		exit_process(process, report.error == -ENODEV ?
		    CHILD_EXIT_ABSENT : 1, report.why);
	if (process->publisher.writer == NULL)
		begin_publishing(process);
	if (gpu_publisher_show(&process->publisher, &report) != 0 ||
	    process->ready)
		return;
	log_info("%zu GPU%s%s%s", report.count, report.count == 1 ? "" : "s",
	    report.driver[0] != '\0' ? ", driver " : "", report.driver);
	process->ready = true;
	memory_settle();
	(void)child_ready();
}

static void
handle_signal(struct gpu_process *process)
{
	struct signalfd_siginfo info;
	struct config *config;

	if (read(process->signals, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo != SIGHUP)
		exit_process(process, CHILD_EXIT_ORDERLY, NULL);
	if (child_configuration(&config, process->options.configuration) != 0)
		return;
	config_free(process->config);
	process->config = config;
	process->worker.interval_ns = config->collect.interval_ms * NS_PER_MS;
}

static void
handle_control(struct gpu_process *process)
{
	bool was_idle = pace_is_idle();
	struct child_status status;

	if (child_status_receive(&status) == -EPIPE)
		exit_process(process, CHILD_EXIT_ORDERLY, NULL);
	if (was_idle && !pace_is_idle())
		gpu_worker_wake(&process->worker);
}

static void
check_worker(struct gpu_process *process, bool idle)
{
	char text[SAMPLER_WHY_BYTES];
	int error;

	if (gpu_worker_stuck(&process->worker,
	    process->config->collect.gpu_timeout_ms * NS_PER_MS, text,
	    sizeof(text))) {
		if ((error = gpu_worker_mark_hung(&process->worker)) != 0)
			log_warnx("cannot record which GPU hung: %s",
			    strerror(-error));
		if (process->publisher.writer != NULL)
			(void)gpu_publisher_hung(&process->publisher, text);
		exit_process(process, CHILD_EXIT_HUNG, text);
	}
	/* A heartbeat would vouch for the values of a stuck sampler. */
	if (idle && process->publisher.writer != NULL &&
	    !gpu_worker_is_busy(&process->worker, HEARTBEAT_MS * NS_PER_MS))
		segment_heartbeat(process->publisher.writer);
}

/*
 * Start the worker unless the GPUs are released.  To release them, exit, since
 * NVML may keep a device open after nvmlShutdown().  The next process waits.
 */
static void
check_release(struct gpu_process *process)
{
	bool running = process->worker.news != -1;
	int error;

	if (release_is_requested(process->options.runtime_directory,
	    process->node)) {
		if (running)
			exit_process(process, CHILD_EXIT_ORDERLY,
			    "releasing the GPUs");
		if (!process->released) {
			log_info("the GPUs are released until the drain ends");
			(void)child_ready();
		}
		process->released = true;
	} else if (!running &&
	    (error = gpu_worker_start(&process->worker)) != 0)
		fatal(1, "cannot start the sampling thread: %s",
		    strerror(-error));
}

static _Noreturn void
run_loop(struct gpu_process *process)
{
	struct pollfd slots[] = { { process->signals, POLLIN, 0 },
	    { process->attended ? CHILD_CONTROL_FD : -1, POLLIN, 0 },
	    { -1, POLLIN, 0 } };
	int count;

	for (;;) {
		check_release(process);
		slots[2].fd = process->worker.news;
		count = poll(slots, ARRAY_SIZE(slots), !pace_is_idle() ?
		    HEARTBEAT_MS : (int)pace_delay_ms(clock_ms(CLOCK_MONOTONIC),
		    PACE_HEARTBEAT_MS, PACE_LEAD_MS));
		if (count > 0 && slots[0].revents != 0)
			handle_signal(process);
		if (count > 0 && slots[1].revents != 0)
			handle_control(process);
		if (count > 0 && slots[2].revents != 0)
			handle_report(process);
		check_worker(process, count == 0);
	}
}

static void
configure_worker(struct gpu_process *process)
{
	struct sampler_options *options = &process->worker.options;
	const struct config *config = process->config;

	*options = (struct sampler_options){ .sysfs = "/sys",
		.meminfo = "/proc/meminfo", .share = "/usr/share",
		.runtime = process->options.runtime_directory,
		.state = process->options.state_directory,
		.all = config->collect.gpu == CONFIG_GPU_ALL };
	str_set(options->library, sizeof(options->library),
	    config->collect.nvml_library);
	if (config->collect.sysfs_root[0] != '\0')
		str_set(options->sysfs, sizeof(options->sysfs),
		    config->collect.sysfs_root);
	process->worker.interval_ns = config->collect.interval_ms * NS_PER_MS;
	process->worker.news = -1;
}

int
main(int argc, char **argv)
{
	static struct gpu_process process;
	sigset_t set;

	memory_begin();
	process.config = child_begin("gpu", "parent", argc, argv,
	    &process.options, &process.attended);
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	/* Block them before starting the worker, which inherits the mask. */
	if (sigprocmask(SIG_BLOCK, &set, NULL) == -1 || (process.signals =
	    signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK)) == -1)
		fatal(1, "cannot set up signal handling: %s", strerror(errno));
	configure_worker(&process);
	config_node_name(process.config, process.node);
	run_loop(&process);
}
