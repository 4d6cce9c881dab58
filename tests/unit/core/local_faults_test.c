/* Test a node's own faults and alerts without the log, in virtual time. */
#include <stdlib.h>
#include <time.h>

#include <drover/rows.h>

#include "core/faults/local_faults.h"
#include "core/notify/notifier.h"
#include "core/state/shared_marks.h"
#include "lib/file.h"
#include "lib/str.h"
#include "rules/fault.h"
#include "tests/unit/core/door.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

/* Midnight in UTC. */
#define START_MS	(20000 * (int64_t)DAY_MS)

static char place[SCRATCH_BYTES];
static const char *state_directory;
static struct config *config;
static uv_loop_t loop;
static struct notifier *notify;
static struct reconciler *reconciler;
static struct local_faults local;
static struct local_faults_input input;
static struct finding_standing finding;
static struct findings findings;
static struct table_image published, holds;
static unsigned int sent[NOTICE_KINDS];
static bool is_failing;
static bool is_audited;	/* the leader has reported the fault */
static char last_text[1024];

__typeof__(outlets_run) __wrap_outlets_run;
__typeof__(state_audit_read) __wrap_state_audit_read;

/* Finish each delivery at once. */
struct spawn *
__wrap_outlets_run(struct outlet *outlet, const struct fault_notice *notice,
    spawn_done *done, char problem[SPAWN_SAID_BYTES])
{
	(void)outlet;
	(void)done;
	str_clip(problem, SPAWN_SAID_BYTES, is_failing ? "refused" : "");
	str_fmt(last_text, sizeof(last_text), "%s: %s", notice->class,
	    notice->text);
	sent[notice->kind] += !is_failing;
	return NULL;
}

int
__wrap_state_audit_read(struct state *state,
    const struct state_audit_query *query,
    int (*visit)(void *context, const struct row_audit *row), void *context)
{
	static const struct row_audit row = { .at_ms = 1500,
		.notice_kind = DELIVERY_OPEN, .notice_receiver = "phone",
		.notice_severity = -1 };

	(void)state;
	(void)query;
	return is_audited ? visit(context, &row) : 0;
}

/* Replace shared_marks.c, which cannot be linked together with door.c. */
int
mark_write(const struct shared *shared, const char *name, const char *text)
{
	(void)shared;
	(void)name;
	(void)text;
	return 0;
}

static void
drop_event(void *context, enum event_id id, const char *object,
    const char *text)
{
	(void)context;
	(void)id;
	(void)object;
	(void)text;
}

static void
advise(void *context, const struct finding_standing *standing,
    char note[LOCAL_FAULTS_NOTE_BYTES])
{
	(void)context;
	(void)standing;
	str_clip(note, LOCAL_FAULTS_NOTE_BYTES, "run this");
}

static void
start_core(void)
{
	static struct event_sink sink = { .emit = drop_event };
	static struct peers peers;

	findings = (struct findings){ .run = input.boot_ms, .gap_ms = 10000,
		.begun_ms = input.boot_ms, .standing = &finding };
	reconciler = reconcile_new("n5", NULL);
	local = (struct local_faults){ .node = "n5", .sink = &sink,
		.place = { state_directory, place }, .reconciler = reconciler,
		.findings = &findings, .published = &published,
		.holds = &holds, .advise = advise };
	local_faults_load(&local);
	notify = notify_make(&(struct notify_options){ .loop = &loop,
	    .shared = &door.members[0], .node = "n5", .leader = "",
	    .cluster = "", .state_directory = state_directory, .sink = &sink,
	    .runtime_directory = place, .peers = &peers, .local = &local });
	notify->config = config;
}

static void
stop_core(void)
{
	notify_free(notify);
	local_faults_free(&local);
	reconcile_free(reconciler);
}

static void
run(int seconds)
{
	char *report;

	while (seconds-- > 0) {
		loop.time += 1000;
		input.boot_ms += 1000;
		notify_poll_local(notify);
		input.wall_ms = door.now_ms += 1000;
		local_faults_update(&local, &input);
		notify_send_past(notify);
		report = findings_write(&findings, input.boot_ms, true);
		CU_ASSERT_EQUAL(reconcile_store_report(reconciler, "n5", report,
		    strlen(report), input.boot_ms), 0);
		free(report);
		reconcile_propose(reconciler, &door.members[0], input.boot_ms);
		door_commit();
	}
}

static void
set_log(bool is_available)
{
	input.lost_ms = is_available ? 0 : input.wall_ms;
	input.has_leader = notify->nobody.led = is_available;
	door.leader = !is_available;
}

/* The state directory cannot be written, as on a full disk. */
static void
begin(const char *filters)
{
	static char missing[SCRATCH_BYTES + 8];
	const struct segment_table faults = { .rows_max = 8,
		.row_bytes = sizeof(struct drover_fault_row) };
	const struct segment_table silences = { .rows_max = 8,
		.row_bytes = sizeof(struct drover_hold_row) };
	struct config_errors errors = { 0 };
	char text[200];

	setenv("TZ", "UTC", 1);
	tzset();
	str_fmt(text, sizeof(text), "notify: [{name: phone, "
	    "webhook: 'http://127.0.0.1/'%s}]\n", filters);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	scratch_make(place, "core-local_faults");
	str_fmt(missing, sizeof(missing), "%s/none", place);
	state_directory = missing;
	table_image_init(&published, DROVER_TABLE_FAULT, &faults);
	table_image_init(&holds, DROVER_TABLE_HOLD, &silences);
	door_open(FEATURE_NEWEST);
	door.now_ms = START_MS;
	input = (struct local_faults_input){ .boot_ms = 1000 };
	is_audited = false;
	memset(sent, 0, sizeof(sent));
	start_core();
	set_log(true);
	run(200);
	set_log(false);
}

static void
finish(void)
{
	stop_core();
	door_close();
	table_image_free(&published);
	table_image_free(&holds);
	scratch_remove(place);
	config_free(config);
}

/* Returns the UNIX time. */
static int64_t
set_crashed(bool is_crashed)
{
	finding = (struct finding_standing){ .class = FAULT_BACKEND_CRASH,
		.place.object = "n5/a", .since_ms = input.boot_ms,
		.text = "refused", .confidence_ppm = 1000000 };
	findings.standing_count = is_crashed;
	return input.wall_ms;
}

static bool
has_sent(unsigned int starts, unsigned int ends)
{
	return sent[NOTICE_OPEN] == starts && sent[NOTICE_OVER] == ends;
}

/* Check that the log has one fault, with these times to within a tick. */
static bool
has_history(int64_t first_ms, int64_t end_ms)
{
	const struct row_fault *fault;

	if (state_count(door.state, ROW_TABLE_FAULT) != 1)
		return false;
	fault = state_at(door.state, ROW_TABLE_FAULT, 0);
	return llabs(fault->first_wall_ms - first_ms) <= 1000 &&
	    llabs(fault->end_wall_ms - end_ms) <= 1000;
}

static void
past_fault_is_recorded(void)
{
	int64_t first_ms, end_ms;

	begin("");
	first_ms = set_crashed(true);
	run(60);
	CU_ASSERT(has_sent(1, 0) && door.applied == 0 && local.shown != NULL);
	CU_ASSERT_PTR_NOT_NULL(strstr(last_text, "run this"));
	end_ms = set_crashed(false);
	run(4000);
	stop_core();
	start_core();
	set_log(true);
	run(2000);
	CU_ASSERT(has_sent(1, 1) && has_history(first_ms, end_ms));
	CU_ASSERT(door.applied == 1 && local.count == 0);
	finish();
}

static void
active_fault_keeps_its_start(void)
{
	int64_t first_ms, end_ms;

	begin("");
	first_ms = set_crashed(true);
	run(300);
	stop_core();
	start_core();
	run(30);
	set_crashed(true);
	run(300);
	set_log(true);
	run(30);
	CU_ASSERT(has_sent(1, 0) && has_history(first_ms, 0));
	CU_ASSERT_PTR_NULL(local.shown);
	end_ms = set_crashed(false);
	run(30);
	CU_ASSERT(has_sent(1, 1) && has_history(first_ms, end_ms));
	finish();
}

static void
alert_is_resolved_after_restart(void)
{
	begin("");
	set_crashed(true);
	run(60);
	stop_core();
	start_core();
	run(200);
	CU_ASSERT(has_sent(1, 1));
	finish();
}

static void
hand_over(const char *form, bool is_reported, unsigned int ends)
{
	begin(form);
	set_crashed(true);
	run(60);
	set_log(true);
	is_audited = is_reported;
	run(30);
	set_crashed(false);
	run(30);
	CU_ASSERT(has_sent(1, ends));
	finish();
}

static void
people_get_one_end(void)
{
	hand_over(", form: ntfy", true, 0);
	hand_over(", form: ntfy", false, 1);
	hand_over(", form: json", true, 1);
}

/* Lose the log when a logged fault has this age.  Returns the fault's start. */
static int64_t
begin_with_logged_fault(int age_s)
{
	struct drover_fault_row row = { .class = "backend.crash", .node = "n5",
		.target = "n5/a", .state = DROVER_FAULT_STATE_OPEN,
		.severity = DROVER_SEVERITY_MAJOR };
	int64_t first_ms;

	begin("");
	set_log(true);
	first_ms = set_crashed(true);
	run(age_s);
	row.id = state_fault_of(door.state, FAULT_BACKEND_CRASH, "n5/a",
	    "")->id;
	row.since = first_ms * NS_PER_MS;
	CU_ASSERT_EQUAL(table_image_name(&published, "viewed", &row), 0);
	set_log(false);
	return first_ms;
}

static void
inherit_fault(int age_s, unsigned int alerts)
{
	int64_t first_ms = begin_with_logged_fault(age_s), end_ms;

	run(60);
	end_ms = set_crashed(false);
	run(1000);
	set_log(true);
	run(10);
	CU_ASSERT(has_sent(alerts, alerts) && has_history(first_ms, end_ms));
	finish();
}

static void
logged_fault_is_repeated_in_doubt(void)
{
	inherit_fault(5, 1);
	inherit_fault(600, 0);
}

static void
recurrence_of_logged_fault_is_notified(void)
{
	int64_t first_ms = begin_with_logged_fault(600), end_ms = 0;

	run(60);
	set_crashed(false);
	run(3600);
	for (unsigned int i = 1; i <= 2; i++) {
		set_crashed(true);
		run(60);
		CU_ASSERT(has_sent(i, i - 1));
		end_ms = set_crashed(false);
		run(3600);
		CU_ASSERT(has_sent(i, i));
	}
	set_log(true);
	run(60);
	CU_ASSERT(has_sent(2, 2) && has_history(first_ms, end_ms));
	finish();
}

/* A leader with a full disk still ends faults, but refuses new ones. */
static void
fault_recurs_on_full_disk(void)
{
	(void)begin_with_logged_fault(600);
	input.state = door.state;
	input.has_leader = true;
	door.leader = 0;
	run(60);
	set_crashed(false);
	table_image_forget(&published, "viewed");
	run(60);
	CU_ASSERT_PTR_NULL(state_fault_of(door.state, FAULT_BACKEND_CRASH,
	    "n5/a", ""));
	door.leader = 1;
	set_crashed(true);
	run(60);
	CU_ASSERT(has_sent(1, 0) && local.shown != NULL);
	set_crashed(false);
	run(60);
	CU_ASSERT(has_sent(1, 1));
	set_log(true);
	run(60);
	CU_ASSERT_EQUAL(state_count(door.state, ROW_TABLE_FAULT), 2);
	finish();
}

static void
expect_alert_after(int seconds)
{
	set_crashed(true);
	run(seconds - 5);
	CU_ASSERT(has_sent(0, 0));
	run(30);
	CU_ASSERT(has_sent(1, 0));
	finish();
}

static void
silences_and_quiet_hours_apply(void)
{
	const struct drover_hold_row hold = { .kind = HOLD_SILENCE,
		.scope = "n5", .until = (START_MS + 600000) * NS_PER_MS };

	begin("");
	CU_ASSERT_EQUAL(table_image_name(&holds, "1", &hold), 0);
	expect_alert_after(400);
	begin(", quiet: '23:00-00:10'");
	expect_alert_after(400);
}

static void
begin_as_fifth_holder(void)
{
	json_t *nodes = json_object();

	begin("");
	for (char name[] = "n1"; name[1] <= '9'; name[1]++)
		json_object_set_new(nodes, name, json_pack("{s:[s]}",
		    "receivers", "phone"));
	notify->directory = json_pack("{s:o}", "nodes", nodes);
}

static void
many_nodes_send_no_storm(void)
{
	begin_as_fifth_holder();
	expect_alert_after(300);

	begin_as_fifth_holder();
	set_crashed(true);
	finding.class = FAULT_PEER_UNREACHABLE;
	findings_set_place(&finding.place, "n5", "peer/n1");
	run(600);
	/* An unrelated fault need not wait. */
	expect_alert_after(10);
}

static void
failed_delivery_is_retried(void)
{
	begin("");
	is_failing = true;
	set_crashed(true);
	run(30);
	is_failing = false;
	run(60);
	CU_ASSERT(has_sent(1, 0));
	finish();
}

static void
full_disk_is_no_lost_leader(void)
{
	begin("");
	notify_poll(notify, config, &(struct notify_nobody){ .since_ms = 1,
	    .is_local = true, .text = "the disk is full" });
	CU_ASSERT_STRING_EQUAL(last_text, "state.unwritable: the disk is full");
	stop_core();
	start_core();
	notify_poll(notify, config, &(struct notify_nobody){ .led = true });
	CU_ASSERT_STRING_EQUAL(last_text,
	    "state.unwritable: n5 can write its state again");
	finish();
}

static void
store_file(const char *name, const char *text)
{
	char path[SCRATCH_BYTES + 32];

	str_setf(path, sizeof(path), "%s/%s", state_directory, name);
	CU_ASSERT_EQUAL(file_save(path, 0600,
	    &(struct file_piece){ text, strlen(text) }, 1), 0);
}

static void
stored_files_are_read(void)
{
	begin("");
	stop_core();
	state_directory = place;
	/* Version 0.13 wrote the first file, and version 0.14 the others. */
	store_file("notify-phone.leaderless", "1728000100000");
	store_file("local-faults.json", "[{\"logged\":0,\"silenced\":false,"
	    "\"early\":false,\"remote\":false,\"recorded\":false,"
	    "\"cause\":\"\",\"id\":900000001,\"class\":1,\"node\":\"n5\","
	    "\"target\":\"n5/a\",\"state\":8,\"severity\":3,"
	    "\"text\":\"refused\",\"first_ms\":1728000110000,"
	    "\"since_ms\":1728000110000,\"open_ms\":1728000115000,"
	    "\"end_ms\":1728000170000,\"first_wall_ms\":1728000110000,"
	    "\"end_wall_ms\":1728000170000}]");
	store_file("notify-phone.local", "[{\"fault\":900000001,"
	    "\"incident\":900000001,\"reported_ms\":1728000130000,"
	    "\"severity\":3,\"grouped\":false}]");
	start_core();
	set_log(true);
	run(10);
	CU_ASSERT(has_sent(0, 1));
	CU_ASSERT(has_history(START_MS + 110000, START_MS + 170000));
	CU_ASSERT_EQUAL(outlets_find(notify, "phone")->lost_ms,
	    START_MS + 100000);
	CU_ASSERT_FALSE(outlets_find(notify, "phone")->unwritable);
	finish();
}

static bool
is_accepted(enum fault_class class, const char *target, int age_ms)
{
	unsigned int before = door.applied;

	notifier_send(notify, "n5", json_pack("{s:s, s:i, s:s, s:i, s:i}",
	    "type", "past", "class", (int)class, "target", target,
	    "first_age_ms", 600000, "age_ms", age_ms));
	run(1);
	return door.applied > before;
}

static void
leader_checks_past_faults(void)
{
	begin("");
	set_log(true);
	CU_ASSERT_FALSE(is_accepted(FAULT_BACKEND_CRASH, "n6/a", 0));
	CU_ASSERT_FALSE(is_accepted(FAULT_BACKEND_CRASH, "n5/a", 600001));
	CU_ASSERT(is_accepted(FAULT_BACKEND_CRASH, "n5/a", 0));
	/* The leader has led throughout, so the node was merely cut off. */
	notify->changed_ms -= DAY_MS;
	CU_ASSERT_FALSE(is_accepted(FAULT_QUORUM_LOST, "cluster", 0));
	notify->changed_ms += DAY_MS;
	CU_ASSERT(is_accepted(FAULT_QUORUM_LOST, "cluster", 0));
	CU_ASSERT_FALSE(is_accepted(FAULT_QUORUM_LOST, "cluster", 0));
	finish();
}

static void
fault_follows_a_step_of_the_clock(void)
{
	int64_t first_ms;

	begin("");
	first_ms = set_crashed(true);
	run(60);
	door.now_ms += DAY_MS;
	run(10);
	CU_ASSERT_EQUAL_FATAL(local.count, 1);
	CU_ASSERT_EQUAL(local.list[0].row.first_wall_ms, first_ms + DAY_MS);
	finish();
}

static const struct suite_test tests[] = {
	{ "a fault follows a step of the clock",
	    fault_follows_a_step_of_the_clock },
	{ "a past fault is notified and recorded", past_fault_is_recorded },
	{ "an active fault keeps its start", active_fault_keeps_its_start },
	{ "an alert is resolved after a restart",
	    alert_is_resolved_after_restart },
	{ "a logged fault is repeated only in doubt",
	    logged_fault_is_repeated_in_doubt },
	{ "the recurrence of a logged fault is notified",
	    recurrence_of_logged_fault_is_notified },
	{ "a fault recurs on a full disk", fault_recurs_on_full_disk },
	{ "people get one end, and programs one for each ID",
	    people_get_one_end },
	{ "silences and quiet hours apply", silences_and_quiet_hours_apply },
	{ "many nodes send no storm", many_nodes_send_no_storm },
	{ "a failed delivery is retried", failed_delivery_is_retried },
	{ "a full disk is not a lost leader", full_disk_is_no_lost_leader },
	{ "stored files are read", stored_files_are_read },
	{ "the leader checks past faults", leader_checks_past_faults },
};

SUITE_MAIN("core-local_faults", tests)
