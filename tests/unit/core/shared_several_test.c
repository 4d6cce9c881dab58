/*
 * Test shared state in a cluster of several nodes: joining, behaviour before
 * the state has arrived, and recovery of damaged files from other nodes.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/state/shared_marks.h"
#include "raft/membership.h"
#include "store/state_sql.h"
#include "tests/unit/cluster/cable.h"
#include "tests/unit/core/damage.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

#define SERVERS		4
#define NOTES		20
#define DEADLINE_MS	20000

struct server {
	struct node	 node;		/* used for its directory */
	struct cable	 cable;
	char		 name[8];
	struct shared	 shared;
	unsigned int	 changed;
	struct event_sink sink;
	unsigned int	 holds;		/* hold events emitted */
	char		 forgotten[160];	/* reason, or empty */
};

static struct server servers[SERVERS];
static uv_loop_t loop;
static uv_timer_t deadline;
static bool late;
static int64_t news_ms = SHARED_NEWS_MS;
static int ended;
static uint32_t snapshot_threshold;

static void
emit(void *context, enum event_id id, const char *object, const char *text)
{
	struct server *server = context;

	(void)object;
	(void)text;
	server->holds += id == EVENT_HOLD_PUT || id == EVENT_HOLD_END;
}

static void
changed(void *context)
{
	struct server *server = context;

	server->changed++;
}

static void
forgotten(void *context, const char *why)
{
	struct server *server = context;

	snprintf(server->forgotten, sizeof(server->forgotten), "%s", why);
}

static void
open_server(int number)
{
	struct server *server = &servers[number];

	server->forgotten[0] = '\0';
	server->changed = server->holds = 0;
	server->sink = (struct event_sink){ emit, server, NULL };
	server->shared = (struct shared){
		.loop = &loop, .directory = server->node.directory,
		.node = server->name, .sink = &server->sink,
		.changed = changed,
		.forgotten = forgotten, .context = server,
		.snapshot_threshold = snapshot_threshold,
	};
	CU_ASSERT_EQUAL_FATAL(shared_start(&server->shared), 0);
	server->shared.transport = &server->cable.transport;
	server->shared.election_timeout_ms = 500;
	server->shared.news_ms = news_ms;
	server->shared.joins = number > 0;
	shared_open(&server->shared);
}

static void
close_server(int number)
{
	struct shared *shared = &servers[number].shared;

	shared_stop(shared);
	cable_unplug(&servers[number].cable);
	while (shared->consensus != NULL || shared->pass != CHECKPOINT_NONE)
		uv_run(&loop, UV_RUN_ONCE);
	uv_run(&loop, UV_RUN_NOWAIT);
	shared_free(shared);
}

static void
too_late(uv_timer_t *timer)
{
	(void)timer;
	late = true;
}

/* Run the loop and the periodic checks until done() or the deadline. */
static bool
await(bool (*done)(void))
{
	int i;

	late = false;
	uv_timer_start(&deadline, too_late, DEADLINE_MS, 0);
	while (!late && !done()) {
		uv_run(&loop, UV_RUN_ONCE);
		for (i = 0; i < SERVERS; i++)
			if (servers[i].shared.consensus != NULL)
				shared_watch(&servers[i].shared);
	}
	uv_timer_stop(&deadline);
	return done();
}

static bool
is_ended(void)
{
	return ended <= 0;
}

static void
end_change(void *context, int status)
{
	(void)context;
	ended = status;
}

static void
expect_change(int error)
{
	CU_ASSERT_EQUAL_FATAL(error, 0);
	CU_ASSERT_TRUE_FATAL(await(is_ended));
	CU_ASSERT_EQUAL_FATAL(ended, 0);
	ended = 1;
}

static struct consensus *
leader(void)
{
	ended = 1;
	return servers[0].shared.consensus;
}

static void
seat(int number)
{
	uint64_t id;

	CU_ASSERT_EQUAL(shared_identify(&servers[number].shared, &id), 0);
	expect_change(consensus_add(leader(), id, servers[number].name,
	    end_change, NULL));
	expect_change(consensus_assign(leader(), id, CONSENSUS_SEAT_STANDBY,
	    end_change, NULL));
	expect_change(consensus_assign(leader(), id, CONSENSUS_SEAT_VOTER,
	    end_change, NULL));
}

static void
noted(void *context, const struct rules_result *result)
{
	(void)context;
	ended = result->reply == REPLY_OK ? 0 : -EIO;
}

static void
propose(struct entry *entry)
{
	ended = 1;
	shared_propose(&servers[0].shared, entry, noted, NULL);
	CU_ASSERT_TRUE_FATAL(await(is_ended));
	CU_ASSERT_EQUAL_FATAL(ended, 0);
}

static void
note(int count)
{
	static int number;
	struct entry entry;
	char request[32];

	while (count-- > 0) {
		snprintf(request, sizeof(request), "note.%d", ++number);
		node_begin(&entry, ENTRY_NOTE_PUT, request);
		entry_add_target(&entry, "n1");
		entry_add_text(&entry, ARGUMENT_TEXT, "a note");
		propose(&entry);
	}
}

static void
hold(const char *scope, int64_t for_ms)
{
	struct entry entry;

	node_begin(&entry, ENTRY_HOLD_PUT, scope);
	entry_add_target(&entry, scope);
	entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_VETO);
	entry_add_number(&entry, ARGUMENT_UNTIL_MS,
	    shared_time_ms(&servers[0].shared) + for_ms);
	entry_add_text(&entry, ARGUMENT_REASON, "the disk is slow");
	propose(&entry);
}

static const struct cluster_state *
model_of(int number)
{
	return shared_readable(&servers[number].shared, NULL, NULL);
}

/* Return whether all running servers have the same state. */
static bool
is_equal(void)
{
	int i;

	for (i = 0; i < SERVERS; i++)
		if (servers[i].shared.consensus != NULL &&
		    (model_of(i) == NULL ||
		    !state_equal(model_of(i), model_of(0))))
			return false;
	return true;
}

/* Start the first server with some notes, then add count - 1 more voters. */
static void
begin(int count)
{
	struct entry entry;
	int i;

	signal(SIGPIPE, SIG_IGN);
	memset(servers, 0, sizeof(servers));
	uv_loop_init(&loop);
	uv_timer_init(&loop, &deadline);
	cables_begin(&loop);
	for (i = 0; i < SERVERS; i++) {
		node_make(&servers[i].node);
		snprintf(servers[i].name, sizeof(servers[i].name), "n%d",
		    i + 1);
		cable_make(&servers[i].cable, servers[i].name);
	}
	open_server(0);
	node_begin_level(&entry);
	propose(&entry);
	note(NOTES);
	for (i = 1; i < count; i++) {
		open_server(i);
		seat(i);
	}
	CU_ASSERT_TRUE_FATAL(await(is_equal));
}

static void
end(void)
{
	int i;

	for (i = 0; i < SERVERS; i++) {
		if (servers[i].shared.loop != NULL)
			close_server(i);
		node_remove(&servers[i].node);
	}
	cables_end();
	uv_close((uv_handle_t *)&deadline, NULL);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static bool
first_and_second_are_equal(void)
{
	return model_of(1) != NULL && is_equal();
}

static void
joining_node_shows_no_partial_state(void)
{
	const char *detail = "";
	enum reply why = REPLY_OK;

	begin(1);
	CU_ASSERT_FALSE(node_has(&servers[0].node, "cluster/others"));
	expect_change(consensus_compact(leader(), end_change, NULL));
	open_server(1);
	CU_ASSERT_PTR_NULL(shared_readable(&servers[1].shared, &why, &detail));
	CU_ASSERT_EQUAL(why, REPLY_STARTING);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "catching up"));
	seat(1);
	CU_ASSERT_TRUE(await(first_and_second_are_equal));
	CU_ASSERT_EQUAL(state_count(model_of(1), ROW_TABLE_NOTE), NOTES);
	/* The change callback must report that the model was replaced. */
	CU_ASSERT_TRUE(servers[1].changed > 0);
	CU_ASSERT_TRUE(await(first_and_second_are_equal));
	CU_ASSERT_TRUE(node_has(&servers[0].node, "cluster/others"));
	CU_ASSERT_TRUE(node_has(&servers[1].node, "cluster/others"));
	end();
}

static void
damaged_store_restored_from_peers(void)
{
	begin(3);
	close_server(1);
	damage_scribble_state(&servers[1].node);
	note(3);
	open_server(1);
	CU_ASSERT_PTR_NULL(model_of(1));
	CU_ASSERT_TRUE(await(first_and_second_are_equal));
	CU_ASSERT_STRING_EQUAL(servers[1].forgotten, "");
	CU_ASSERT_FALSE(node_has(&servers[1].node, "state.lost"));
	CU_ASSERT_TRUE(node_has(&servers[1].node, "state.db.damaged.1"));
	end();
}

static bool
second_has_forgotten(void)
{
	return servers[1].forgotten[0] != '\0';
}

static void
damaged_log_discarded_with_store(void)
{
	char id[32];

	begin(3);
	snprintf(id, sizeof(id), "%.31s", node_line(&servers[1].node,
	    "cluster/id"));
	close_server(1);
	damage_scribble_log(&servers[1].node);
	open_server(1);
	CU_ASSERT_TRUE(await(second_has_forgotten));
	CU_ASSERT_TRUE(node_has(&servers[1].node, "cluster/log.former.1"));
	CU_ASSERT_TRUE(node_has(&servers[1].node, "state.db.former.1"));
	CU_ASSERT_TRUE(node_has(&servers[1].node, MARK_SEAT));
	CU_ASSERT_FALSE(node_has(&servers[1].node, "cluster/log"));
	/* With a new ID, the node is a new Raft server. */
	close_server(1);
	open_server(1);
	CU_ASSERT_STRING_NOT_EQUAL(node_line(&servers[1].node, "cluster/id"),
	    id);
	expect_change(consensus_remove(leader(), strtoull(id, NULL, 16),
	    end_change, NULL));
	seat(1);
	CU_ASSERT_TRUE(await(first_and_second_are_equal));
	end();
}

/* No other node could supply the state, so an operator has to restore it. */
static void
single_node_never_discards_state(void)
{
	enum reply why = REPLY_OK;

	begin(1);
	close_server(0);
	damage_scribble_state(&servers[0].node);
	damage_scribble_log(&servers[0].node);
	open_server(0);
	while (servers[0].shared.phase == SHARED_OPENING)
		uv_run(&loop, UV_RUN_ONCE);
	CU_ASSERT_STRING_EQUAL(servers[0].forgotten, "");
	CU_ASSERT_PTR_NULL(shared_readable(&servers[0].shared, &why, NULL));
	CU_ASSERT_EQUAL(why, REPLY_STATE_DAMAGED);
	end();
}

static bool
another_leads(void)
{
	return shared_leads(&servers[1].shared) ||
	    shared_leads(&servers[2].shared);
}

static int64_t before_ms;

static bool
a_while_has_passed(void)
{
	return shared_time_ms(&servers[0].shared) > before_ms + 300;
}

static void
cluster_time_continues_under_new_leader(void)
{
	int64_t second_ms, third_ms;

	begin(3);
	note(1);
	CU_ASSERT_TRUE(await(is_equal));
	before_ms = shared_time_ms(&servers[0].shared);
	/* Cluster time must advance even when no entries are written. */
	CU_ASSERT_TRUE(await(a_while_has_passed));
	second_ms = shared_time_ms(&servers[1].shared);
	third_ms = shared_time_ms(&servers[2].shared);
	CU_ASSERT_TRUE(second_ms > before_ms + 200);
	CU_ASSERT_TRUE(third_ms > before_ms + 200);
	close_server(0);
	CU_ASSERT_TRUE(await(another_leads));
	CU_ASSERT_TRUE(shared_time_ms(&servers[1].shared) >= second_ms);
	CU_ASSERT_TRUE(shared_time_ms(&servers[2].shared) >= third_ms);
	end();
}

static bool
a_hold_has_ended(void)
{
	return servers[0].holds == 2 && servers[1].holds == 2;
}

static bool
all_tell_of_a_hold(void)
{
	return servers[2].holds > 0 && servers[3].holds > 0;
}

/* Old events are not emitted on a new node or after a long absence. */
static void
old_entries_emit_no_events(void)
{
	begin(3);
	close_server(2);
	hold("n1", 100);
	CU_ASSERT_TRUE(await(a_hold_has_ended));
	/* This entry carries the current cluster time. */
	note(1);
	news_ms = 0;
	open_server(2);
	open_server(3);
	news_ms = SHARED_NEWS_MS;
	seat(3);
	CU_ASSERT_TRUE(await(is_equal));
	CU_ASSERT_EQUAL(servers[2].holds, 0);
	CU_ASSERT_EQUAL(servers[3].holds, 0);
	servers[2].shared.news_ms = servers[3].shared.news_ms = news_ms;
	hold("n2", 60000);
	CU_ASSERT_TRUE(await(all_tell_of_a_hold));
	CU_ASSERT_EQUAL(servers[2].holds, 1);
	CU_ASSERT_EQUAL(servers[3].holds, 1);
	/* After a brief absence, a node does emit the events that it missed. */
	close_server(2);
	hold("n3", 60000);
	open_server(2);
	CU_ASSERT_TRUE(await(is_equal));
	CU_ASSERT_EQUAL(servers[2].holds, 1);
	end();
}

static bool
second_has_passed_the_end(void)
{
	const struct row_hold *first = state_at(model_of(0), ROW_TABLE_HOLD, 0);

	return servers[1].shared.watched.holds_ms > first->until_ms;
}

static void
late_hold_reports_its_end(void)
{
	begin(3);
	cable_cut(&servers[0].cable, &servers[1].cable);
	hold("n1", 100);
	CU_ASSERT_TRUE(await(second_has_passed_the_end));
	CU_ASSERT_EQUAL(servers[1].holds, 0);
	cables_mend();
	CU_ASSERT_TRUE(await(a_hold_has_ended));
	end();
}

static void
replaced_hold_reports_its_end(void)
{
	const struct row_hold *first;

	begin(1);
	hold("n1", 1000);
	first = state_at(model_of(0), ROW_TABLE_HOLD, 0);
	/* Let the hold expire without running the periodic check. */
	while (shared_time_ms(&servers[0].shared) <= first->until_ms)
		uv_run(&loop, UV_RUN_ONCE);
	hold("n2", 60000);
	CU_ASSERT_EQUAL(state_count(model_of(0), ROW_TABLE_HOLD), 1);
	CU_ASSERT_EQUAL(servers[0].holds, 3);
	end();
}

static bool
second_leads(void)
{
	return shared_leads(&servers[1].shared) && model_of(1) != NULL;
}

/* The node finds no leader that could identify the entries it missed. */
static void
replay_without_leader_emits_no_events(void)
{
	begin(3);
	hold("n1", 3600000);
	CU_ASSERT_TRUE(await(is_equal));
	close_server(2);
	/* The third server lacks this entry, so it cannot become the leader. */
	note(1);
	CU_ASSERT_TRUE(await(is_equal));
	close_server(0);
	close_server(1);
	damage_scribble_state(&servers[1].node);
	open_server(1);
	open_server(2);
	CU_ASSERT_TRUE(await(second_leads));
	CU_ASSERT_EQUAL(state_count(model_of(1), ROW_TABLE_HOLD), 1);
	CU_ASSERT_EQUAL(servers[1].holds, 0);
	end();
}

/* Calls that wait for the disk, and whether the event loop has made them. */
static atomic_bool counting, disk_blocks;
static atomic_int loop_waits, blocked, deletions;

static void
wait_for_disk(void)
{
	if (gettid() == getpid()) {
		loop_waits += counting;
		return;
	}
	blocked += disk_blocks;
	while (disk_blocks)
		uv_sleep(1);
}

int
fsync(int file)
{
	(void)file;
	wait_for_disk();
	return 0;
}

int
fdatasync(int file)
{
	return fsync(file);
}

int
unlink(const char *path)
{
	if (strstr(path, "/cluster/log/0") != NULL) {
		wait_for_disk();
		deletions++;
	}
	return unlinkat(AT_FDCWD, path, 0);
}

static bool
disk_is_blocked(void)
{
	return blocked > 0;
}

static bool
no_checkpoint_runs(void)
{
	return servers[0].shared.pass == CHECKPOINT_NONE;
}

/* While a sync hangs, entries are applied until the WAL is full, then wait. */
static void
check_blocked_checkpoint(int count)
{
	struct shared *shared = &servers[0].shared;
	struct entry entry;
	int64_t applied;

	begin(count);
	loop_waits = blocked = 0;
	counting = true;
	while (no_checkpoint_runs()) {
		disk_blocks = state_wal_growth(shared->state) >
		    CHECKPOINT_PAGES - 50;
		note(1);
	}
	CU_ASSERT_TRUE(await(disk_is_blocked));
	while (state_wal_growth(shared->state) < CHECKPOINT_PAGES / 2)
		note(1);
	applied = shared_applied(shared);
	node_begin(&entry, ENTRY_NOTE_PUT, "waits");
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_TEXT, "a note");
	ended = 1;
	shared_propose(shared, &entry, noted, NULL);
	before_ms = shared_time_ms(shared);
	CU_ASSERT_TRUE(await(a_while_has_passed));
	CU_ASSERT_EQUAL(shared_applied(shared), applied);
	disk_blocks = false;
	CU_ASSERT_TRUE(await(is_ended));
	CU_ASSERT_EQUAL(ended, 0);
	CU_ASSERT_TRUE(await(is_equal));
	counting = false;
	CU_ASSERT_EQUAL(loop_waits, 0);
	end();
}

static void
blocked_checkpoint_does_not_stop_the_loop(void)
{
	check_blocked_checkpoint(1);
	check_blocked_checkpoint(2);
}

/* Count the statements with which the loop copies or loads a database. */
static int loop_statements;

static int
count_statement(unsigned int type, void *context, void *statement, void *sql)
{
	(void)type, (void)context, (void)statement;
	loop_statements += strstr(sql, "page_count") != NULL ||
	    strstr(sql, "SELECT") != NULL;
	return 0;
}

static bool
segments_were_deleted(void)
{
	return deletions > 0;
}

/* Make the third server miss entries that the leader then deletes. */
static void
fall_behind_snapshot(void)
{
	struct entry entry;
	char request[32];
	int i;

	close_server(2);
	counting = true;
	for (i = 0; i < 4600; i++) {
		snprintf(request, sizeof(request), "many.%d", i);
		node_begin(&entry, ENTRY_ACCOUNT_PUT, request);
		entry_add_target(&entry, "bob");
		entry_add_number(&entry, ARGUMENT_ROLE, i % 2 == 0 ?
		    ROLE_VIEWER : ROLE_OPERATOR);
		shared_propose(&servers[0].shared, &entry, noted, NULL);
		if (i % 50 == 49)
			note(1);
	}
	CU_ASSERT_TRUE(await(segments_were_deleted));
	counting = false;
}

static void
snapshots_stay_off_the_loop(void)
{
	snapshot_threshold = 200;
	begin(3);
	loop_waits = blocked = deletions = loop_statements = 0;
	sqlite3_trace_v2(servers[0].shared.state->db, SQLITE_TRACE_STMT,
	    count_statement, NULL);
	fall_behind_snapshot();
	open_server(2);
	sqlite3_trace_v2(servers[2].shared.state->db, SQLITE_TRACE_STMT,
	    count_statement, NULL);
	counting = true;
	CU_ASSERT_TRUE(await(is_equal));
	note(1);
	CU_ASSERT_TRUE(await(is_equal));
	counting = false;
	CU_ASSERT_EQUAL(loop_waits, 0);
	CU_ASSERT_EQUAL(loop_statements, 0);
	CU_ASSERT_STRING_EQUAL(shared_audit(&servers[2].shared, 9)->hash,
	    shared_audit(&servers[0].shared, 9)->hash);
	snapshot_threshold = 0;
	end();
}

static const struct suite_test tests[] = {
	{ "a joining node shows no partial state",
	    joining_node_shows_no_partial_state },
	{ "a damaged store is restored from peers",
	    damaged_store_restored_from_peers },
	{ "a damaged log is discarded with its store",
	    damaged_log_discarded_with_store },
	{ "a single node never discards its state",
	    single_node_never_discards_state },
	{ "cluster time continues under a new leader",
	    cluster_time_continues_under_new_leader },
	{ "old entries emit no events", old_entries_emit_no_events },
	{ "a late hold reports its end", late_hold_reports_its_end },
	{ "a replaced hold reports its end", replaced_hold_reports_its_end },
	{ "replay without a leader emits no events",
	    replay_without_leader_emits_no_events },
	{ "a blocked checkpoint does not stop the loop",
	    blocked_checkpoint_does_not_stop_the_loop },
	{ "snapshots stay off the loop", snapshots_stay_off_the_loop },
};

SUITE_MAIN("core shared, of several", tests)
