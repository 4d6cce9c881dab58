/* A Raft group for tests. */
#include "tests/unit/cluster/group.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/scratch.h"

/* This must be below the engine's default snapshot timeout of 30 s. */
#define DEADLINE_MS	25000
#define WAITING		INT32_MAX

struct member group[GROUP_SERVERS];

static uv_loop_t loop;
static uv_timer_t deadline;
static bool late;
static uint32_t answered, acknowledged;
static int ended;

static void
give_up(const char *what)
{
	fprintf(stderr, "\n    %s\n", what);
	abort();
}

void
group_cut_off(int one)
{
	int i;

	for (i = 0; i < GROUP_SERVERS; i++)
		if (i != one)
			cable_cut(&group[one].cable, &group[i].cable);
}

void
group_mend(void)
{
	cables_mend();
}

static void
make_member(int number)
{
	struct member *member = &group[number];

	*member = (struct member) {
		.number = number,
		.options = {
			.id = (uint64_t)number + 1,
			.bootstrap = number == 0, .join = number != 0,
			.segment_bytes = 2 * 1024 * 1024,
			.election_timeout_ms = 300, .heartbeat_ms = 30,
		},
	};
	scratch_make(member->directory, "drover-group");
	snprintf(member->address, sizeof(member->address), "n%d",
	    number + 1);
	member->options.directory = member->directory;
	member->options.address = member->address;
	cable_make(&member->cable, member->address);
	member->options.transport = &member->cable.transport;
}

void
group_make(void)
{
	int i;

	/* Ignore SIGPIPE, as all droverd processes do. */
	signal(SIGPIPE, SIG_IGN);
	if (uv_loop_init(&loop) != 0 || uv_timer_init(&loop, &deadline) != 0)
		give_up("no loop");
	cables_begin(&loop);
	for (i = 0; i < GROUP_SERVERS; i++)
		make_member(i);
}

uv_loop_t *
group_loop(void)
{
	return &loop;
}

static void
fatal(void *context, const char *text)
{
	struct member *member = context;

	if (member->fatal[0] == '\0')
		snprintf(member->fatal, sizeof(member->fatal), "%s", text);
}

static void
notice(void *context, const char *text)
{
	struct member *member = context;

	snprintf(member->notice, sizeof(member->notice), "%s", text);
}

int
group_start(int number)
{
	int error = group_start_on(number, &loop);

	if (error != 0 && group[number].consensus != NULL)
		group_stop(number);
	return error;
}

int
group_start_on(int number, uv_loop_t *on)
{
	struct member *member = &group[number];
	struct consensus_machine machine = ledger_machine(&member->ledger);
	struct consensus_watch watch = { member, fatal, notice, notice };
	int error;

	error = consensus_open(on, &member->options, &machine, &watch,
	    &member->consensus, &member->complaint);
	if (error != 0) {
		member->consensus = NULL;
		return error;
	}
	return consensus_start(member->consensus, &member->complaint);
}

static void
closed(void *context)
{
	struct member *member = context;

	member->consensus = NULL;
}

void
group_stop(int number)
{
	consensus_close(group[number].consensus, closed, &group[number]);
	cable_unplug(&group[number].cable);
	while (group[number].consensus != NULL)
		uv_run(&loop, UV_RUN_ONCE);
}

void
group_remove(void)
{
	int i;

	for (i = 0; i < GROUP_SERVERS; i++)
		if (group[i].consensus != NULL)
			group_stop(i);
	cables_end();
	uv_close((uv_handle_t *)&deadline, NULL);
	uv_run(&loop, UV_RUN_DEFAULT);
	if (uv_loop_close(&loop) != 0)
		give_up("something is left in the loop");
	for (i = 0; i < GROUP_SERVERS; i++)
		scratch_remove(group[i].directory);
}

static void
too_late(uv_timer_t *timer)
{
	(void)timer;
	late = true;
}

bool
group_await(bool (*done)(void))
{
	late = false;
	uv_timer_start(&deadline, too_late, DEADLINE_MS, 0);
	while (!late && !done())
		uv_run(&loop, UV_RUN_ONCE);
	uv_timer_stop(&deadline);
	return done();
}

int
group_leader(void)
{
	struct consensus_status status;
	int i;

	for (i = 0; i < GROUP_SERVERS; i++) {
		if (group[i].consensus == NULL)
			continue;
		consensus_status(group[i].consensus, &status);
		if (status.role == CONSENSUS_LEADER &&
		    status.contact_ms == 0)
			return i;
	}
	return -1;
}

bool
group_has_leader(void)
{
	return group_leader() != -1;
}

bool
group_is_equal(void)
{
	struct consensus_status status;
	uint64_t committed = 0;
	int i, first = -1;

	for (i = 0; i < GROUP_SERVERS; i++) {
		if (group[i].consensus == NULL)
			continue;
		consensus_status(group[i].consensus, &status);
		if (first == -1) {
			first = i;
			committed = status.commit_index;
		}
		if (status.applied_index != committed ||
		    status.commit_index != committed ||
		    group[i].ledger.state.chain !=
		    group[first].ledger.state.chain)
			return false;
	}
	return first != -1;
}

static void
end(void *context, int status)
{
	(void)context;
	ended = status;
}

static bool
has_ended(void)
{
	return ended != WAITING;
}

/* Return the error of a rejected change, or wait for its final status. */
static int
wait_for(int error)
{
	if (error != 0)
		return error;
	return group_await(has_ended) ? ended : -ETIME;
}

static struct consensus *
leader(void)
{
	if (!group_await(group_has_leader))
		give_up("nobody leads");
	ended = WAITING;
	return group[group_leader()].consensus;
}

int
group_add(int number)
{
	return wait_for(consensus_add(leader(), group[number].options.id,
	    group[number].address, end, NULL));
}

int
group_assign(int number, enum consensus_seat seat)
{
	return wait_for(consensus_assign(leader(), group[number].options.id,
	    seat, end, NULL));
}

int
group_drop(int number)
{
	return wait_for(consensus_remove(leader(), group[number].options.id,
	    end, NULL));
}

int
group_compact(void)
{
	return wait_for(consensus_compact(leader(), end, NULL));
}

void
group_seat(int number)
{
	if (group_add(number) != 0 ||
	    group_assign(number, CONSENSUS_SEAT_STANDBY) != 0 ||
	    group_assign(number, CONSENSUS_SEAT_VOTER) != 0)
		give_up("a server cannot be seated");
}

static void
answer(void *context, const struct consensus_outcome *outcome)
{
	(void)context;
	answered++;
	acknowledged += outcome->status == 0;
}

static bool
is_answered(void)
{
	return answered > 0;
}

void
group_fill(uint32_t count)
{
	static uint64_t command[8];
	uint32_t done = 0;

	while (done < count) {
		command[0]++;
		answered = acknowledged = 0;
		if (consensus_propose(leader(), command, sizeof(command),
		    answer, NULL) != 0) {
			uv_run(&loop, UV_RUN_ONCE);
			continue;
		}
		if (!group_await(is_answered))
			give_up("no answer to a proposal");
		done += acknowledged;
	}
}

void
group_begin(int count)
{
	group_make();
	group_run(count);
}

void
group_run(int count)
{
	int i;

	for (i = 0; i < count; i++) {
		if (group_start(i) != 0)
			give_up(group[i].complaint.text);
		if (i > 0)
			group_seat(i);
		group_fill(3);
	}
}
