/*
 * Check process supervision in virtual time: backoff, hang detection and
 * stopping.
 */
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "parent/replace.h"
#include "parent/supervise.h"
#include "process/child.h"
#include "tests/unit/suite.h"

#define SECOND		INT64_C(1000000000)
/* wait(2) statuses. */
#define EXITED(code)	((code) << 8)
#define KILLED(number)	(number)

static const struct supervise_rules rules = {
	.first_ns = SECOND,
	.last_ns = 8 * SECOND,
	.stable_ns = 60 * SECOND,
	.absent_ns = 600 * SECOND,
	.stop_ns = SECOND,
	.life_ns = 30 * SECOND,
	.late_ns = 2 * SECOND,
	.jitter = 0,
};

static struct supervised process;

static void
begin(const struct supervise_rules *with)
{
	supervise_init(&process, with, 7);
	CU_ASSERT_EQUAL(supervise_start(&process), SUPERVISE_START);
	CU_ASSERT_EQUAL(supervise_started(&process, 0), SUPERVISE_TELL);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_STARTING);
}

/*
 * Restart the process when due and make it exit at once.  Returns the next
 * delay.
 */
static int64_t
wait_and_end(int status)
{
	int64_t now;

	now = process.wake_ns;
	CU_ASSERT_EQUAL(supervise_tick(&process, now - 1), 0);
	CU_ASSERT_EQUAL(supervise_tick(&process, now), SUPERVISE_START);
	supervise_started(&process, now);
	supervise_ended(&process, now, status);
	return process.wake_ns - now;
}

static void
process_up_once_it_reports_ready(void)
{
	begin(&rules);
	CU_ASSERT_EQUAL(supervise_said(&process, DROVER_PROCESS_STATE_UP,
	    ""), SUPERVISE_TELL);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_UP);
	CU_ASSERT_EQUAL(supervise_said(&process, DROVER_PROCESS_STATE_UP,
	    ""), 0);
	CU_ASSERT_EQUAL(process.wake_ns, SUPERVISE_NEVER);
}

static void
back_off_doubles_up_to_its_limit(void)
{
	begin(&rules);
	supervise_ended(&process, 5, KILLED(9));
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_BACKOFF);
	CU_ASSERT_EQUAL(process.wake_ns, 5 + SECOND);
	CU_ASSERT_EQUAL(wait_and_end(EXITED(1)), 2 * SECOND);
	CU_ASSERT_EQUAL(wait_and_end(EXITED(1)), 4 * SECOND);
	CU_ASSERT_EQUAL(wait_and_end(EXITED(1)), 8 * SECOND);
	CU_ASSERT_EQUAL(wait_and_end(EXITED(1)), 8 * SECOND);
	CU_ASSERT_EQUAL(process.restarts, 4);
}

static void
long_run_resets_back_off(void)
{
	int64_t now;

	begin(&rules);
	supervise_ended(&process, 0, EXITED(1));
	CU_ASSERT_EQUAL(wait_and_end(EXITED(1)), 2 * SECOND);
	now = process.wake_ns;
	supervise_tick(&process, now);
	supervise_started(&process, now);
	now += 60 * SECOND;
	supervise_ended(&process, now, EXITED(1));
	CU_ASSERT_EQUAL(process.wake_ns, now + SECOND);
}

static void
jitter_varies_within_range(void)
{
	struct supervise_rules jittery = rules;
	int64_t first, wait;
	uint64_t seed;
	int different;

	jittery.jitter = 0.25;
	different = 0;
	first = 0;
	for (seed = 1; seed < 200; seed++) {
		supervise_init(&process, &jittery, seed);
		supervise_started(&process, 0);
		supervise_ended(&process, 0, EXITED(1));
		wait = process.wake_ns;
		CU_ASSERT(wait >= SECOND * 3 / 4);
		CU_ASSERT(wait <= SECOND * 5 / 4);
		first = seed == 1 ? wait : first;
		different += wait != first;
	}
	CU_ASSERT(different > 150);
}

static void
invalid_configuration_gets_longest_back_off(void)
{
	begin(&rules);
	supervise_ended(&process, 0, EXITED(CHILD_EXIT_CONFIGURATION));
	CU_ASSERT_EQUAL(process.wake_ns, 8 * SECOND);
	CU_ASSERT_STRING_EQUAL(process.message,
	    "exit 78: configuration refused");
	begin(&rules);
	supervise_ended(&process, 0, EXITED(CHILD_EXIT_USAGE));
	CU_ASSERT_EQUAL(process.wake_ns, 8 * SECOND);
}

static void
reload_starts_or_signals(void)
{
	begin(&rules);
	CU_ASSERT_EQUAL(supervise_reload(&process), SUPERVISE_RELOAD);
	supervise_ended(&process, 0, EXITED(CHILD_EXIT_CONFIGURATION));
	CU_ASSERT_EQUAL(supervise_reload(&process), 0);
	CU_ASSERT_EQUAL(supervise_tick(&process, 1), SUPERVISE_START);
	supervise_started(&process, 1);
	supervise_ended(&process, 1, EXITED(1));
	CU_ASSERT_EQUAL(process.wake_ns, 1 + SECOND);
}

static void
absent_process_does_not_count_as_restart(void)
{
	begin(&rules);
	supervise_said(&process, DROVER_PROCESS_STATE_ABSENT, "no GPU");
	supervise_ended(&process, 3, EXITED(CHILD_EXIT_ABSENT));
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_ABSENT);
	CU_ASSERT_STRING_EQUAL(process.message, "no GPU");
	CU_ASSERT_EQUAL(process.wake_ns, 3 + 600 * SECOND);
	CU_ASSERT_EQUAL(supervise_tick(&process, 3 + 600 * SECOND),
	    SUPERVISE_START);
	CU_ASSERT_EQUAL(process.restarts, 0);
}

/* Deliver an UP report from the process at this time. */
static void
says_up(int64_t now)
{
	supervise_lives(&process, now);
	supervise_said(&process, DROVER_PROCESS_STATE_UP, "");
}

static void
a_process_that_falls_silent_is_hung_and_killed(void)
{
	begin(&rules);
	says_up(0);
	says_up(5 * SECOND);
	says_up(10 * SECOND);
	CU_ASSERT_EQUAL(process.wake_ns, 40 * SECOND);
	CU_ASSERT_EQUAL(supervise_tick(&process, 39 * SECOND), 0);
	CU_ASSERT_EQUAL(supervise_tick(&process, 40 * SECOND),
	    SUPERVISE_KILL | SUPERVISE_TELL);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_HUNG);
	supervise_ended(&process, 40 * SECOND, KILLED(9));
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_BACKOFF);
	CU_ASSERT_STRING_EQUAL(process.message,
	    "no heartbeat for 30 s, killed");
}

static void
process_without_heartbeats_not_monitored(void)
{
	begin(&rules);
	says_up(0);
	CU_ASSERT_EQUAL(process.wake_ns, SUPERVISE_NEVER);
	CU_ASSERT_EQUAL(supervise_tick(&process, 3600 * SECOND), 0);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_UP);
}

static void
machine_pause_not_treated_as_hang(void)
{
	begin(&rules);
	says_up(0);
	says_up(5 * SECOND);
	CU_ASSERT_EQUAL(supervise_tick(&process, 600 * SECOND), 0);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_UP);
	CU_ASSERT_EQUAL(process.wake_ns, 630 * SECOND);
}

static void
a_hung_process_is_shown_until_it_ends(void)
{
	begin(&rules);
	supervise_said(&process, DROVER_PROCESS_STATE_UP, "");
	CU_ASSERT_EQUAL(supervise_said(&process, DROVER_PROCESS_STATE_HUNG,
	    "a call is out"), SUPERVISE_TELL);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_HUNG);
	supervise_ended(&process, 9, EXITED(CHILD_EXIT_HUNG));
	CU_ASSERT_STRING_EQUAL(process.message, "exit 75: a call is out");
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_BACKOFF);
}

static void
a_signal_is_named_in_the_message(void)
{
	begin(&rules);
	supervise_ended(&process, 0, KILLED(11) | 0x80);
	CU_ASSERT_STRING_EQUAL(process.message,
	    "killed by signal 11 (SIGSEGV), core dumped");
}

static void
stopping_graceful_before_it_kills(void)
{
	begin(&rules);
	CU_ASSERT_EQUAL(supervise_stop(&process, 100, ""),
	    SUPERVISE_TERMINATE);
	CU_ASSERT_EQUAL(supervise_stop(&process, 101, ""), 0);
	CU_ASSERT_EQUAL(supervise_tick(&process, 100 + SECOND - 1), 0);
	CU_ASSERT_EQUAL(supervise_tick(&process, 100 + SECOND),
	    SUPERVISE_KILL);
	CU_ASSERT_EQUAL(supervise_ended(&process, 101 + SECOND, KILLED(9)),
	    SUPERVISE_TELL);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_STOPPED);
	CU_ASSERT_EQUAL(process.wake_ns, SUPERVISE_NEVER);
}

static void
stopped_process_not_restarted(void)
{
	begin(&rules);
	supervise_ended(&process, 0, EXITED(1));
	CU_ASSERT_EQUAL(supervise_stop(&process, 1, "switched off"),
	    SUPERVISE_TELL);
	CU_ASSERT_EQUAL(supervise_tick(&process, 1000 * SECOND), 0);
	CU_ASSERT_EQUAL(supervise_reload(&process), 0);
	CU_ASSERT_EQUAL(supervise_start(&process), 0);
	CU_ASSERT_STRING_EQUAL(process.message, "switched off");
}

static void
failed_fork_also_backs_off(void)
{
	supervise_init(&process, &rules, 1);
	supervise_start(&process);
	CU_ASSERT_EQUAL(supervise_failed(&process, 4, "cannot fork"),
	    SUPERVISE_TELL);
	CU_ASSERT_EQUAL(process.state, DROVER_PROCESS_STATE_BACKOFF);
	CU_ASSERT_EQUAL(process.wake_ns, 4 + SECOND);
	CU_ASSERT_STRING_EQUAL(process.message, "cannot fork");
}

/* Describe a router that is up.  It has no pid, so nothing is signalled. */
static void
make_router(struct process *router)
{
	static const struct process_setup setup = { .directory = "/nonexistent",
		.runtime_directory = "", .state_directory = "" };

	process_init(router, PROCESS_router, &setup);
	supervise_started(&router->supervised, 0);
	supervise_said(&router->supervised, DROVER_PROCESS_STATE_UP, "");
}

static void
stopping_router_is_not_replaced(void)
{
	struct process router;
	struct replace replace = { .process = &router, .in_progress = true };

	make_router(&router);
	make_router(&replace.next);
	supervise_stop(&router.supervised, 0, "");
	replace_listen(&replace, 0);
	CU_ASSERT_TRUE(router.supervised.stopping);

	make_router(&router);
	supervise_stop(&router.supervised, 0, "");
	replace = (struct replace){ .process = &router, .again = true };
	replace_listen(&replace, 0);
	CU_ASSERT_TRUE(replace_is_over(&replace));
}

static void
new_router_gets_the_reload_that_it_missed(void)
{
	struct process router;
	struct replace replace = { .process = &router, .in_progress = true };
	sigset_t hangup;

	sigemptyset(&hangup);
	sigaddset(&hangup, SIGHUP);
	sigprocmask(SIG_BLOCK, &hangup, NULL);
	make_router(&router);
	make_router(&replace.next);
	replace.next.pid = getpid();
	replace_reload(&replace);
	replace_listen(&replace, 0);
	CU_ASSERT_EQUAL(sigtimedwait(&hangup, NULL, &(struct timespec){ 0 }),
	    SIGHUP);
}

static void
hung_replacement_is_killed(void)
{
	struct process router;
	struct replace replace = { .process = &router, .in_progress = true };
	pid_t child = fork();
	int status;

	CU_ASSERT_FATAL(child != -1);
	if (child == 0) {
		pause();
		_exit(0);
	}
	make_router(&router);
	process_renew(&replace.next, &router);
	supervise_started(&replace.next.supervised, SECOND);
	replace.next.pid = child;
	replace_listen(&replace, REPLACE_READY_S * SECOND);
	CU_ASSERT_FALSE(replace_is_over(&replace));
	replace_listen(&replace, (REPLACE_READY_S + 1) * SECOND);
	CU_ASSERT_TRUE(replace_is_over(&replace));
	CU_ASSERT_EQUAL(router.supervised.state, DROVER_PROCESS_STATE_UP);
	(void)kill(child, SIGTERM);
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	CU_ASSERT_EQUAL(status, KILLED(SIGKILL));
}

/* The old router does not have the sockets that the new one was to serve. */
static void
reload_repeats_failed_replacement(void)
{
	struct process router;
	struct replace replace = { .process = &router, .in_progress = true };

	make_router(&router);
	make_router(&replace.next);
	CU_ASSERT_TRUE(replace_reaped(&replace, 0, EXITED(1), 0));
	replace_listen(&replace, 0);
	CU_ASSERT_TRUE(replace_is_over(&replace));

	replace_reload(&replace);
	replace_listen(&replace, 0);
	CU_ASSERT_TRUE_FATAL(replace.in_progress);
	CU_ASSERT_EQUAL(waitpid(replace.next.pid, NULL, 0), replace.next.pid);
	CU_ASSERT_TRUE(replace_reaped(&replace, replace.next.pid, EXITED(1),
	    0));
}

/* Reap the new router, whose program does not exist. */
static void
fail_replacement(struct replace *replace, int64_t now_ns)
{
	CU_ASSERT_TRUE_FATAL(replace->in_progress);
	CU_ASSERT_EQUAL(waitpid(replace->next.pid, NULL, 0), replace->next.pid);
	CU_ASSERT_TRUE(replace_reaped(replace, replace->next.pid, EXITED(1),
	    now_ns));
}

static void
optional_replacement_is_retried_with_backoff(void)
{
	static const int64_t delays[] = { 2, 4, 8, 16, 32, 60, 60 };
	struct process router;
	struct replace replace = { .process = &router };
	int64_t now_ns = 0;

	make_router(&router);
	router.asks_replacement = true;
	replace_listen(&replace, now_ns);
	for (size_t i = 0; i < sizeof(delays) / sizeof(delays[0]); i++) {
		CU_ASSERT_TRUE(replace.next.optional);
		fail_replacement(&replace, now_ns);
		now_ns += delays[i] * SECOND;
		replace_listen(&replace, now_ns - 1);
		CU_ASSERT_TRUE(replace_is_over(&replace));
		replace_listen(&replace, now_ns);
	}
	fail_replacement(&replace, now_ns);
	/* A change of ports cannot wait for a certificate. */
	replace_begin(&replace, now_ns);
	CU_ASSERT_FALSE(replace.next.optional);
	fail_replacement(&replace, now_ns);
}

/* The first in the list is killed when there are too many. */
static void
old_routers_stay_in_order_of_age(void)
{
	struct process router;
	struct replace replace = { .process = &router, .former_count = 3 };

	for (int i = 0; i < 3; i++)
		replace.formers[i] = (struct process){ .pid = 101 + i,
			.control = -1, .monitor.listener = -1 };
	make_router(&router);
	CU_ASSERT_TRUE(replace_reaped(&replace, 101, EXITED(0), 0));
	CU_ASSERT_EQUAL(replace.former_count, 2);
	CU_ASSERT_EQUAL(replace.formers[0].pid, 102);
	CU_ASSERT_EQUAL(replace.formers[1].pid, 103);
}

/* Return when a runnable process with this share of a CPU is killed. */
static int64_t
find_kill_s(int cpu_permille)
{
	int64_t now = process.wake_ns;

	while (supervise_excuse(&process, now, now / 1000 * cpu_permille)) {
		CU_ASSERT_EQUAL(supervise_tick(&process, now), 0);
		now = process.wake_ns;
	}
	CU_ASSERT(supervise_tick(&process, now) & SUPERVISE_KILL);
	return now / SECOND;
}

static void
begin_watched(void)
{
	begin(&rules);
	supervise_said(&process, DROVER_PROCESS_STATE_UP, "");
	supervise_lives(&process, 0);
}

static void
starved_process_gets_longer_than_looping_one(void)
{
	begin_watched();
	CU_ASSERT_EQUAL(find_kill_s(1000), 35);
	begin_watched();
	CU_ASSERT(supervise_excuse(&process, 30 * SECOND, 0));
	supervise_lives(&process, 31 * SECOND);
	CU_ASSERT_EQUAL(find_kill_s(1), 361);
	/* The time to exit is long enough for a starved process too. */
	begin(&supervise_rules_default);
	supervise_stop(&process, 0, "");
	CU_ASSERT_EQUAL(find_kill_s(1), 20);
}

static const struct suite_test tests[] = {
	{ "a starved process gets longer than a looping one",
	    starved_process_gets_longer_than_looping_one },
	{ "old routers stay in order of age",
	    old_routers_stay_in_order_of_age },
	{ "a hung replacement is killed", hung_replacement_is_killed },
	{ "a process is up once it reports ready",
	    process_up_once_it_reports_ready },
	{ "back-off doubles up to its limit",
	    back_off_doubles_up_to_its_limit },
	{ "a long run resets the back-off", long_run_resets_back_off },
	{ "jitter varies within its range", jitter_varies_within_range },
	{ "an invalid configuration gets the longest back-off",
	    invalid_configuration_gets_longest_back_off },
	{ "a reload starts waiting processes and signals running ones",
	    reload_starts_or_signals },
	{ "an absent process does not count as a restart",
	    absent_process_does_not_count_as_restart },
	{ "a process that falls silent is hung and killed",
	    a_process_that_falls_silent_is_hung_and_killed },
	{ "a process without heartbeats is not monitored",
	    process_without_heartbeats_not_monitored },
	{ "a machine pause is not treated as a hang",
	    machine_pause_not_treated_as_hang },
	{ "a hung process is shown until it ends",
	    a_hung_process_is_shown_until_it_ends },
	{ "a signal is named in the message",
	    a_signal_is_named_in_the_message },
	{ "stopping is graceful before it kills",
	    stopping_graceful_before_it_kills },
	{ "a stopped process is not restarted", stopped_process_not_restarted },
	{ "a failed fork also backs off", failed_fork_also_backs_off },
	{ "a stopping router is not replaced",
	    stopping_router_is_not_replaced },
	{ "a new router gets the reload that it missed",
	    new_router_gets_the_reload_that_it_missed },
	{ "a reload repeats a failed replacement",
	    reload_repeats_failed_replacement },
	{ "an optional replacement is retried with backoff",
	    optional_replacement_is_retried_with_backoff },
};

SUITE_MAIN("supervise", tests)
