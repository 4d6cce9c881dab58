/*
 * drover-gpu samples the GPUs and publishes gpu.seg.  It is started by droverd;
 * see process/child.h.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "config/config.h"
#include "gpu/hung.h"
#include "gpu/publish.h"
#include "gpu/worker.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/child.h"
#include "process/child_configuration.h"
#include "process/log.h"

/* Interval of segment heartbeats when samples are less frequent than this. */
#define HEARTBEAT_MS	1000

struct gpu_process {
	const struct child_options	*options;
	struct config			*config;
	struct gpu_publisher		 publisher;
	struct gpu_worker			 worker;
	struct worker_report		 report;
	bool				 attended;
	bool				 ready;
	int				 signals;
};

static int
read_configuration(struct gpu_process *process)
{
	struct config *config;
	int error;

	error = child_configuration(&config, process->options->configuration);
	if (error != 0)
		return error;
	config_free(process->config);
	process->config = config;
	return 0;
}

static int
signals_open(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	/* Block them before starting the worker, which inherits the mask. */
	if (sigprocmask(SIG_BLOCK, &set, NULL) == -1)
		return -1;
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

/*
 * Use _exit(), because the worker may be stuck inside NVML.  We cannot wait
 * for it or for the library's destructors.
 */
static void __attribute__((noreturn))
exit_process(struct gpu_process *process, int status)
{
	gpu_publisher_close(&process->publisher);
	_exit(status);
}

static void
exit_hung(struct gpu_process *process, const char *message)
{
	int error, gpu;

	(void)child_report(DROVER_PROCESS_STATE_HUNG, message);
	if (!process->attended)
		log_warnx("%s", message);
	gpu = atomic_load(&process->worker.call.gpu);
	error = gpu < 0 ? 0 : hung_add(process->options->runtime_directory,
	    gpu, clock_ns(CLOCK_BOOTTIME));
	if (error != 0)
		log_warnx("cannot record that gpu/%d hung: %s", gpu,
		    strerror(-error));
	error = 0;
	if (process->publisher.writer != NULL)
		error = gpu_publisher_hung(&process->publisher, message);
	if (error != 0)
		log_warnx("cannot publish gpu.seg: %s", strerror(-error));
	/* Leave the segment unclosed, so that readers see a dead writer. */
	_exit(CHILD_EXIT_HUNG);
}

/* Create gpu.seg only after the first sample, so that it implies a GPU. */
static void
begin_publishing(struct gpu_process *process)
{
	char node[64], path[1280], why[SAMPLER_WHY_BYTES];
	int error;

	config_node_name(process->config, node);
	snprintf(path, sizeof(path), "%s/gpu.seg",
	    process->options->runtime_directory);
	error = gpu_publisher_open(&process->publisher, path, node);
	if (error == 0)
		return;
	snprintf(why, sizeof(why), "cannot create gpu.seg: %s",
	    strerror(-error));
	if (!process->attended)
		log_warnx("%s", why);
	(void)child_report(DROVER_PROCESS_STATE_STOPPED, why);
	_exit(CHILD_EXIT_OUTPUT);
}

static void
handle_report(struct gpu_process *process)
{
	struct worker_report *report = &process->report;
	int error;

	if (!gpu_worker_poll(&process->worker, report))
		return;
	if (report->state == WORKER_ABSENT || report->state == WORKER_FAILED) {
		if (!process->attended)
			log_info("%s", report->why);
		(void)child_report(report->state == WORKER_ABSENT ?
		    DROVER_PROCESS_STATE_ABSENT :
		    DROVER_PROCESS_STATE_STOPPED, report->why);
		exit_process(process, report->state == WORKER_ABSENT ?
		    CHILD_EXIT_ABSENT : 1);
	}
	if (process->publisher.writer == NULL)
		begin_publishing(process);
	error = gpu_publisher_show(&process->publisher, report);
	if (error != 0)
		log_warnx("cannot publish gpu.seg: %s", strerror(-error));
	if (error != 0 || process->ready)
		return;
	log_info("%zu GPU%s%s%s", report->count, report->count == 1 ? "" : "s",
	    report->driver[0] != '\0' ? ", driver " : "", report->driver);
	process->ready = true;
	(void)child_ready();
}

static void
handle_signal(struct gpu_process *process)
{
	struct signalfd_siginfo info;

	if (read(process->signals, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo != SIGHUP)
		exit_process(process, CHILD_EXIT_ORDERLY);
	if (read_configuration(process) == 0)
		atomic_store(&process->worker.interval_ns,
		    (int64_t)process->config->collect.interval_ms *
		    NS_PER_MS);
}

static void
check_parent(struct gpu_process *process)
{
	struct child_status status;
	int result;

	while ((result = child_status_receive(&status)) == 1)
		continue;
	if (result == -EPIPE)
		exit_process(process, CHILD_EXIT_ORDERLY);
}

static void
run_loop(struct gpu_process *process)
{
	struct pollfd slots[3];
	char text[SAMPLER_WHY_BYTES];
	int count;

	slots[0].fd = process->signals;
	slots[1].fd = process->worker.news;
	slots[2].fd = process->attended ? CHILD_CONTROL_FD : -1;
	slots[0].events = slots[1].events = slots[2].events = POLLIN;
	for (;;) {
		count = poll(slots, 3, HEARTBEAT_MS);
		if (count > 0 && slots[0].revents != 0)
			handle_signal(process);
		if (count > 0 && slots[2].revents != 0)
			check_parent(process);
		if (count > 0 && slots[1].revents != 0)
			handle_report(process);
		if (gpu_worker_stuck(&process->worker,
		    (int64_t)process->config->collect.gpu_timeout_ms *
		    NS_PER_MS, text, sizeof(text)))
			exit_hung(process, text);
		/* A heartbeat would vouch for the values of a stuck sampler. */
		if (count == 0 && process->publisher.writer != NULL &&
		    !gpu_worker_stuck(&process->worker, HEARTBEAT_MS *
		    NS_PER_MS, text, sizeof(text)))
			segment_heartbeat(process->publisher.writer);
	}
}

int
main(int argc, char **argv)
{
	static struct gpu_process process;
	struct child_options options;
	struct sampler_options sampling = { .sysfs = "/sys",
		.meminfo = "/proc/meminfo", .share = "/usr/share" };
	struct hung hung;
	int error;

	process.config = child_begin("gpu", "parent", argc, argv, &options,
	    &process.attended);
	process.options = &options;
	process.signals = signals_open();
	if (process.signals == -1)
		fatal(1, "cannot set up signal handling: %s", strerror(errno));
	hung_read(&hung, options.runtime_directory, clock_ns(CLOCK_BOOTTIME));
	for (int gpu = 0; gpu < SAMPLER_GPUS_MAX; gpu++)
		if ((hung.gpus >> gpu & 1) != 0)
			log_warnx("skipping gpu/%d, which hung recently", gpu);
	str_copy(sampling.library, sizeof(sampling.library),
	    process.config->collect.nvml_library);
	if (process.config->collect.sysfs_root[0] != '\0')
		str_copy(sampling.sysfs, sizeof(sampling.sysfs),
		    process.config->collect.sysfs_root);
	sampling.all = process.config->collect.gpu == CONFIG_GPU_ALL;
	error = gpu_worker_start(&process.worker, &sampling, &hung,
	    (int64_t)process.config->collect.interval_ms * NS_PER_MS);
	if (error != 0)
		fatal(1, "cannot start the sampling thread: %s",
		    strerror(-error));
	run_loop(&process);
}
