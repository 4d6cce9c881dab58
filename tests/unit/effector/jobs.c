/*
 * Test how the effector responds to each message in each state of a job.  No
 * process is started, and the loop never runs.
 */
#define main effector_main
int	effector_main(int argc, char **argv);
#include "effector/effector.c"	/* NOLINT: private handlers */
#undef main

#include "lib/util.h"
#include "tests/unit/expect.h"
#include "tests/unit/scratch.h"

#define WRAP(name)	extern __typeof__(name) __wrap_##name

WRAP(clock_gettime);
WRAP(effect_begin);
WRAP(fdatasync);
WRAP(log_rotate_count);
WRAP(uv_write);

static struct effector effector;
static char state[SCRATCH_BYTES], events[1024];
static int64_t clock_now_ms;
static int begin_error, full_logs;
static bool disk_fails;

#define NOTE(...)	str_add(events, sizeof(events), __VA_ARGS__)

int
__wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
	(void)clock;
	*time = (struct timespec){ clock_now_ms / 1000,
		clock_now_ms % 1000 * 1000000 };
	return 0;
}

int
__wrap_effect_begin(const struct effect_setup *setup,
    const struct effector_message *message, bool probe, int64_t started_ms)
{
	(void)setup;
	NOTE("<%s %s %" PRId64 ">", probe ? "probe" : "run", message->op,
	    started_ms);
	return begin_error;
}

int
__wrap_fdatasync(int fd)
{
	(void)fd;
	errno = EIO;
	return disk_fails ? -1 : 0;
}

int
__wrap_log_rotate_count(const char *directory)
{
	(void)directory;
	return full_logs;
}

int
__wrap_uv_write(uv_write_t *request, uv_stream_t *stream,
    const uv_buf_t buffers[], unsigned int count, uv_write_cb written)
{
	struct effector_message message = { 0 };

	(void)stream;
	CU_ASSERT(count == 1 && effector_message_read(&message, buffers->base,
	    buffers->len) == 0);
	if (message.type == EFFECTOR_BEGIN)
		NOTE("<begin>");
	else
		NOTE("<%s %s: %s%s>", message.type == EFFECTOR_RESULT ?
		    "result" : "probed", message.code == STEP_CODE_DONE ?
		    "done" : message.code == STEP_CODE_REFUSED ? "refused" :
		    message.code == STEP_CODE_NOT_NOW ? "later" : "unknown",
		    message.text, message.measurements);
	written(request, 0);
	return 0;
}

static void
start(void)
{
	static const struct child_options options = {
		.state_directory = state };
	static uv_pipe_t core;

	scratch_make(state, "effector-jobs");
	effector.options = &options;
	effector.ledger = -1;
	effector.core = &core;
	effector.repeat.data = effector.rotation.data = &effector;
	CU_ASSERT_FATAL(uv_loop_init(&effector.loop) == 0 &&
	    uv_timer_init(&effector.loop, &effector.repeat) == 0 &&
	    uv_timer_init(&effector.loop, &effector.rotation) == 0 &&
	    journal_open(&effector.journal, state) == 0);
	events[0] = '\0';
	clock_now_ms = 7;
	begin_error = 0;
	disk_fails = false;
}

static void
stop(void)
{
	journal_close(&effector.journal);
	uv_close((uv_handle_t *)&effector.repeat, NULL);
	uv_close((uv_handle_t *)&effector.rotation, NULL);
	(void)uv_run(&effector.loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&effector.loop), 0);
	scratch_remove(state);
}

static void
mark_replaced_log(void)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/" JOURNAL_REWIND, state);
	CU_ASSERT_EQUAL(file_save(path, 0600, &(struct file_piece){ "4\n", 2 },
	    1), 0);
}

/*
 * Play a sequence of letters.  The core sends dispatch (d), begun (b), refused
 * (r), ack (a) or probe (p), and a digit selects the token.  The operation ends
 * as done (D) or unknown (U), or the probe ends (P).  The effector crashes (C),
 * or its timer fires (T).  The claim expires (L), but for one millisecond (l).
 * The disk (F) or a start (S) fails, or the log is replaced (W).
 */
static void
play(struct effector_message message, const char *letters)
{
	static const enum effector_message_type types[] = {
		['d'] = EFFECTOR_DISPATCH, ['b'] = EFFECTOR_BEGUN,
		['r'] = EFFECTOR_REFUSED, ['a'] = EFFECTOR_ACK,
		['p'] = EFFECTOR_PROBE, ['t'] = EFFECTOR_TASK };
	struct effector_message result;

	for (; *letters != '\0'; letters++) {
		result = message;
		result.code = *letters == 'U' ? STEP_CODE_UNKNOWN :
		    STEP_CODE_DONE;
		result.text[0] = 'x';
		result.measurements[0] = *letters == 'D' ? 'm' : '\0';
		if (strchr("dbrapt", *letters) != NULL) {
			message.type = types[(int)*letters];
			handle_message(&effector, &message);
		} else if (strchr("DUP", *letters) != NULL)
			on_effect_done(&effector, &result, *letters == 'P');
		else if (*letters == 'C') {
			journal_close(&effector.journal);
			CU_ASSERT(journal_open(&effector.journal, state) == 0);
			recover_jobs(&effector);
		} else if (*letters == 'T')
			on_resend_timer(&effector.repeat);
		else if (*letters == 'L' || *letters == 'l')
			clock_now_ms += message.timeout_ms + STEP_CLAIM_MS +
			    (*letters == 'L');
		else if (*letters == 'F')
			disk_fails = !disk_fails;
		else if (*letters == 'S')
			begin_error = UV_ENOMEM;
		else if (*letters == 'W')
			mark_replaced_log();
		else
			message.token = *letters - '0';
	}
}

static const struct effector_message load = { .plan = 1, .step = 1, .token = 5,
	.timeout_ms = 1000, .op = "model.load", .node = "n1", .target = "a" };

#define BEGIN	"<begin>"
#define RUNS	BEGIN "<run model.load 7>"
#define DONE	"<result done: xm>"
#define NEVER	"<probed refused: the step never started on this node>"
#define CRASHED	": the effector exited during the step>"
#define FENCED	"<result refused: cannot start the step: it was withdrawn, " \
	"or a later one has acted on a>"

static void
each_message_suits_the_state_of_its_job(void)
{
	static const struct {
		const char	*letters, *events;
	} cases[] = {
		{ "bra", "" },
		{ "ddT", BEGIN BEGIN BEGIN },
		{ "dbbdpTra", RUNS },
		{ "dbraD", RUNS DONE },
		{ "dbDDdT", RUNS DONE DONE DONE },
		{ "dbDaTd", RUNS DONE FENCED },
		{ "dab", RUNS },
		{ "drbTd", BEGIN FENCED },
		{ "dD", BEGIN },
		/* A probe of a step that has not started uses up its token. */
		{ "pd", NEVER FENCED },
		{ "dpbT", BEGIN NEVER "<result refused: the step never started "
		    "on this node>" },
		{ "pp", NEVER "<probe model.load 0>" },
		{ "dbDp", RUNS DONE "<probed done: xm>" },
		{ "dbUpP", RUNS "<result unknown: x><probe model.load 7>"
		    "<probed done: x>" },
		{ "dbCTp", RUNS "<result unknown" CRASHED
		    "<probe model.load 7>" },
		{ "dCTad", BEGIN "<result later" CRASHED FENCED },
		{ "dbDCT", RUNS DONE DONE },
		{ "dLbT", BEGIN
		    "<result later: permission to start arrived too late>" },
		{ "d6db5b", BEGIN RUNS
		    "<result refused: superseded by a newer token>" },
		{ "dSb", RUNS "<result later: not enough memory>" },
		/* Nothing is promised or started unless it is on the disk. */
		{ "FdpFT", "" },
		{ "dFbFb", RUNS },
		{ "dFrFT", BEGIN BEGIN },
		{ "pWdbDad", NEVER RUNS DONE FENCED },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		start();
		play(load, cases[i].letters);
		EXPECT_TEXT(i, events, cases[i].events);
		stop();
	}
	start();
	play(load, "dlb");
	CU_ASSERT_EQUAL(effector.journal.jobs[0].state, JOB_STARTED);
	CU_ASSERT_TRUE(uv_is_active((uv_handle_t *)&effector.repeat));
	stop();
}

static void
only_listed_operations_run(void)
{
	static const struct {
		int64_t		 plan;
		const char	*op, *letters, *events;
	} cases[] = {
		{ 1, "rm", "dbp", "<result refused: rm is not an effector "
		    "operation><probed refused: rm is not an effector "
		    "operation>" },
		{ 0, "backend.stop", "tD", "<run backend.stop 0>" DONE },
		{ 0, "backend.wake", "t", "<run backend.wake 0>" },
		{ 1, "backend.wake", "t", "" },
		{ 0, "backend.restart", "t", "" },
		/* The core does not wait for the effector's own tasks. */
		{ 0, "backend.start", "D", "" },
	};
	struct effector_message message = load;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		start();
		message.plan = cases[i].plan;
		str_set(message.op, sizeof(message.op), cases[i].op);
		play(message, cases[i].letters);
		EXPECT_TEXT(i, events, cases[i].events);
		stop();
	}
}

static void
logs_are_checked_while_there_are_any(void)
{
	start();
	effector.core = NULL;
	play(load, "dP");
	for (full_logs = 1; full_logs >= -1; full_logs--) {
		on_rotation_timer(&effector.rotation);
		EXPECT(0, uv_is_active((uv_handle_t *)&effector.rotation),
		    full_logs >= 0);
	}
	reload_backends(&effector);
	EXPECT_TEXT(0, events, "<run log.rotate 0><run backend.reload 0>");
	stop();
}

static const struct suite_test tests[] = {
	{ "each message suits the state of its job",
	    each_message_suits_the_state_of_its_job },
	{ "only listed operations run", only_listed_operations_run },
	{ "logs are checked while there are any",
	    logs_are_checked_while_there_are_any },
};

SUITE_MAIN("effector-jobs", tests)
