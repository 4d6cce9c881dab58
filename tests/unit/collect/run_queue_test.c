/* Test measuring the run queue time of real processes that share a CPU. */
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/wait.h>
#include <unistd.h>

#include "collect/run_queue.h"
#include "lib/clock.h"
#include "tests/unit/suite.h"

#define GUARD_NS	INT64_C(20000000000)

static void
spin(void)
{
	for (;;)
		continue;
}

static void
stop_process(pid_t pid)
{
	kill(pid, SIGKILL);
	CU_ASSERT_EQUAL(waitpid(pid, NULL, 0), pid);
}

/* Fork a process that polls or spins on one CPU. */
static pid_t
start_on_cpu(int cpu, bool polls)
{
	pid_t pid = fork();
	cpu_set_t cpus;

	CU_ASSERT_TRUE_FATAL(pid >= 0);
	if (pid == 0) {
		if (!polls)
			spin();
		for (;;)
			usleep(100);
	}
	CPU_ZERO(&cpus);
	CPU_SET((size_t)cpu, &cpus);
	CU_ASSERT_EQUAL(sched_setaffinity(pid, sizeof(cpus), &cpus), 0);
	return pid;
}

/* Return the share of a process's next waiting time that counts as polling. */
static double
measure_polling_share(pid_t pid)
{
	struct run_queue queue = { 0 };
	struct run_queue_times times;
	int64_t begun_ns = clock_ns(CLOCK_MONOTONIC);
	double first_s = run_queue_sample(&queue, pid, begun_ns).total_s;
	double polling_s = 0;
	int samples = 0;

	do {
		usleep(100000);
		times = run_queue_sample(&queue, pid,
		    clock_ns(CLOCK_MONOTONIC));
		polling_s += times.polling_s;
	} while ((++samples < 5 || times.total_s <= first_s) &&
	    clock_ns(CLOCK_MONOTONIC) - begun_ns < GUARD_NS);
	return polling_s / (times.total_s - first_s);
}

static void
polling_differs_from_starvation(void)
{
	int cpu = sched_getcpu();
	pid_t poller = start_on_cpu(cpu, true);
	pid_t spinner = start_on_cpu(cpu, false);

	CU_ASSERT_TRUE(measure_polling_share(poller) > 0);
	CU_ASSERT_TRUE(measure_polling_share(spinner) <= 0);
	stop_process(poller);
	stop_process(spinner);
}

static const struct suite_test tests[] = {
	{ "polling differs from starvation", polling_differs_from_starvation },
};

SUITE_MAIN("run queue", tests)
