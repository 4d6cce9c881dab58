/*
 * Simulate NODES nodes over days of virtual time, to check the failure
 * detector's false positive rate and detection time.  DROVER_DAYS sets the
 * number of days.
 *
 * Each node sends a heartbeat every 500 ms over TCP to the observer and the
 * other members.  1 % of the segments are lost, and each path is interrupted a
 * few times a day.  A lost segment is retransmitted after 200 ms, 400 ms and
 * so on, and delays those behind it.  Processes stall occasionally, each
 * machine stalls for up to 4 s once a month, and the observer runs late a few
 * times a day.  A lone observer with an 8 s timeout would see about four
 * failures per node-day.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster/phi_accrual.h"
#include "cluster/suspicion.h"
#include "lib/util.h"
#include "tests/unit/detect/virtual.h"
#include "tests/unit/suite.h"

#define NODES		400
#define MEMBERS		4		/* not counting the observer */
#define TICK_MS		500
#define LOSS		0.01
#define TIMES_MAX	4096

/* The daily rate and the duration of a random disturbance. */
struct trouble {
	double	a_day;
	double	least_ms;
	double	most_ms;
};

static const struct trouble path_trouble = { 6, 0, 12000 };
static const struct trouble process_trouble = { 3, 0, 9500 };
static const struct trouble machine_trouble = { 12.0 / 365, 0, 4000 };
static const struct trouble death = { 1.0 / 7, 60000, 120000 };
static const struct trouble own_trouble = { 10, 200, 5000 };

struct span {
	int64_t	from_ms;
	int64_t	to_ms;
};

struct sender {
	struct span	path;		/* current or next outage */
	struct span	process;
	struct span	machine;
	struct span	dead;
	int64_t		sent_ms;
	int64_t		comes_ms;	/* arrival at the observer */
	int64_t		heard_ms;
	enum drover_node_state state;
};

struct tally {
	int	suspect;	/* false suspicions */
	int	false_down;
	int	deaths;
	int	alone;		/* live node silent for 8 s */
	double	suspect_ms[TIMES_MAX];
	double	down_ms[TIMES_MAX];
	size_t	suspects;
	size_t	downs;
};

static struct random dice = { 1 };
static struct sender senders[NODES];
static struct tally tally;

static struct span
next_span(const struct trouble *trouble, int64_t after_ms)
{
	struct span span;

	span.from_ms = after_ms + (int64_t)(-log(1 - random_share(&dice)) *
	    (double)DAY_MS / trouble->a_day);
	span.to_ms = span.from_ms + (int64_t)(trouble->least_ms +
	    (trouble->most_ms - trouble->least_ms) * random_share(&dice));
	return span;
}

static bool
within(const struct span *span, int64_t at_ms)
{
	return at_ms >= span->from_ms && at_ms < span->to_ms;
}

/*
 * Schedule the next disturbance a minute after the last one ends, since
 * witnesses look back that far.  Returns true if it did.
 */
static bool
move_on(struct span *span, const struct trouble *trouble, int64_t now_ms)
{
	if (now_ms <= span->to_ms + 60000)
		return false;
	*span = next_span(trouble, now_ms);
	return true;
}

/* Return the time of the node's next heartbeat after sent_ms. */
static int64_t
next_sent(const struct sender *sender, int64_t sent_ms)
{
	int64_t at_ms = sent_ms + PHI_ACCRUAL_BEAT_MS;

	if (within(&sender->process, at_ms))
		at_ms = sender->process.to_ms;
	if (within(&sender->machine, at_ms))
		at_ms = sender->machine.to_ms;
	if (within(&sender->dead, at_ms))
		at_ms = sender->dead.to_ms;
	return at_ms;
}

/* Return a heartbeat's arrival time.  Each loss doubles the retry delay. */
static int64_t
arrives(const struct span *path, int64_t sent_ms)
{
	int64_t wait_ms = 200;

	while (within(path, sent_ms) || random_share(&dice) < LOSS) {
		sent_ms += wait_ms;
		wait_ms *= 2;
	}
	return sent_ms + 1;
}

/* Deliver the heartbeats that arrived by now_ms, but none before awake_ms. */
static void
hear(struct suspicions *suspicions, int node, int64_t awake_ms,
    int64_t now_ms)
{
	struct sender *sender = &senders[node];
	int64_t at_ms, next_ms;

	while (sender->comes_ms <= now_ms) {
		at_ms = sender->comes_ms > awake_ms ? sender->comes_ms :
		    awake_ms;
		suspicion_heard(suspicions, node, at_ms);
		sender->heard_ms = at_ms;
		sender->sent_ms = next_sent(sender, sender->sent_ms);
		next_ms = arrives(&sender->path, sender->sent_ms);
		/* TCP delivers in order. */
		if (next_ms < sender->comes_ms)
			next_ms = sender->comes_ms;
		if (next_ms - sender->comes_ms > 8100 &&
		    !within(&sender->dead, next_ms - 8100))
			tally.alone++;
		sender->comes_ms = next_ms;
	}
}

static bool
is_silent(const struct sender *sender, int64_t at_ms)
{
	return within(&sender->process, at_ms) ||
	    within(&sender->machine, at_ms) || within(&sender->dead, at_ms);
}

/* Simulate a witness, whose own path to the node is equally unreliable. */
static int64_t
ask_witness(const struct sender *sender, int64_t now_ms)
{
	struct span path = { 0, 0 };
	int64_t sent_ms;

	if (random_share(&dice) < path_trouble.a_day * path_trouble.most_ms /
	    2 / (double)DAY_MS) {
		path.from_ms = now_ms - (int64_t)(random_share(&dice) *
		    path_trouble.most_ms);
		path.to_ms = now_ms + 1;
	}
	for (sent_ms = now_ms - 250; sent_ms > now_ms - 60000;
	    sent_ms -= PHI_ACCRUAL_BEAT_MS)
		if (!is_silent(sender, sent_ms) &&
		    arrives(&path, sent_ms) <= now_ms)
			return now_ms - sent_ms;
	return -1;
}

static void
count(const struct sender *sender, const struct suspicion_decision *decision,
    int64_t now_ms)
{
	bool dead = within(&sender->dead, now_ms);
	double took_ms = (double)(now_ms - sender->dead.from_ms);

	if (decision->state == DROVER_NODE_STATE_UP)
		return;
	if (decision->state == DROVER_NODE_STATE_SUSPECT) {
		if (decision->cause != SUSPICION_SILENT)
			return;
		if (dead)
			tally.suspect_ms[tally.suspects++ % TIMES_MAX] =
			    took_ms;
		else
			tally.suspect++;
	} else if (dead) {
		tally.down_ms[tally.downs++ % TIMES_MAX] = took_ms;
	} else {
		tally.false_down++;
	}
}

static void
look(struct suspicions *suspicions, int64_t now_ms)
{
	struct suspicion_decision decision;
	struct sender *sender;

	while (suspicion_poll(suspicions, now_ms, &decision)) {
		sender = &senders[decision.node];
		if (decision.witness >= 0) {
			suspicion_answered(suspicions, decision.node,
			    decision.witness, ask_witness(sender, now_ms));
			continue;
		}
		sender->state = decision.state;
		count(sender, &decision, now_ms);
	}
}

/* Report whether a suspect node's machine still acknowledges TCP segments. */
static void
acknowledge(struct suspicions *suspicions, int node, int64_t now_ms)
{
	const struct sender *sender = &senders[node];
	int64_t clear_ms = now_ms - sender->path.to_ms;

	if (sender->state != DROVER_NODE_STATE_SUSPECT)
		return;
	if (within(&sender->machine, now_ms) || within(&sender->dead, now_ms))
		return;
	/* After an outage, TCP backoff can last as long as the outage did. */
	if (now_ms < sender->path.from_ms ||
	    clear_ms > sender->path.to_ms - sender->path.from_ms)
		suspicion_machine_answers(suspicions, node, now_ms);
}

static void
run_days(struct suspicions *suspicions, double days)
{
	struct span own = next_span(&own_trouble, 0);
	int64_t now_ms, late_ms, awake_ms = 0;
	int i;

	for (now_ms = TICK_MS; now_ms < (int64_t)(days * (double)DAY_MS);
	    now_ms += TICK_MS) {
		for (i = 0; i < NODES; i++) {
			hear(suspicions, i, awake_ms, now_ms);
			acknowledge(suspicions, i, now_ms);
			move_on(&senders[i].path, &path_trouble, now_ms);
			move_on(&senders[i].process, &process_trouble,
			    now_ms);
			move_on(&senders[i].machine, &machine_trouble,
			    now_ms);
			tally.deaths += move_on(&senders[i].dead, &death,
			    now_ms);
		}
		late_ms = 0;
		if (now_ms >= own.from_ms) {
			late_ms = own.to_ms - own.from_ms;
			own = next_span(&own_trouble, now_ms + late_ms);
			now_ms += late_ms;
			awake_ms = now_ms;
		}
		suspicion_late(suspicions, late_ms, now_ms);
		look(suspicions, now_ms);
	}
}

static int
compare(const void *left, const void *right)
{
	double a = *(const double *)left, b = *(const double *)right;

	return (a > b) - (a < b);
}

/* Sort the times and return the given percentile, in seconds. */
static double
within_s(double *times, size_t count, size_t percent)
{
	if (count > TIMES_MAX)
		count = TIMES_MAX;
	if (count == 0)
		return 0;
	qsort(times, count, sizeof(times[0]), compare);
	return times[(count - 1) * percent / 100] / 1000;
}

static void
print_tally(double years)
{
	printf("\n    %.1f node-years, %d deaths; alone, for 8 s: %.1f others "
	    "a node-day\n", years, tally.deaths, tally.alone / years / 365);
	printf("    false: suspect %.2f a node-day, down %.2f a node-year\n",
	    tally.suspect / years / 365, tally.false_down / years);
	printf("    suspect after %.1f s, 95 of 100 within %.1f s, all within "
	    "%.1f s\n", within_s(tally.suspect_ms, tally.suspects, 50),
	    within_s(tally.suspect_ms, tally.suspects, 95),
	    within_s(tally.suspect_ms, tally.suspects, 100));
	printf("    down after %.1f s, 95 of 100 within %.1f s, all within "
	    "%.1f s\n", within_s(tally.down_ms, tally.downs, 50),
	    within_s(tally.down_ms, tally.downs, 95),
	    within_s(tally.down_ms, tally.downs, 100));
}

static void
add_senders(struct suspicions *suspicions)
{
	char name[16];
	int i;

	for (i = 0; i < NODES; i++) {
		snprintf(name, sizeof(name), "n%d", i + 1);
		CU_ASSERT_EQUAL_FATAL(suspicion_add(suspicions, name, 0), i);
		suspicion_member(suspicions, i, i < MEMBERS);
		senders[i] = (struct sender){
			.path = next_span(&path_trouble, 0),
			.process = next_span(&process_trouble, 0),
			.machine = next_span(&machine_trouble, 0),
			.dead = next_span(&death, 0),
			.comes_ms = i % TICK_MS,
		};
	}
}

static void
failures_found_in_5_s_with_few_false_alarms(void)
{
	struct suspicions suspicions = { .name = "n0" };
	const char *days = getenv("DROVER_DAYS");
	double years, asked_days = days != NULL ? atof(days) : 1;

	add_senders(&suspicions);
	run_days(&suspicions, asked_days);
	suspicions_free(&suspicions);
	years = asked_days * NODES / 365;
	print_tally(years);
	CU_ASSERT_TRUE(tally.false_down < 1 + years);
	CU_ASSERT_TRUE(tally.deaths > 0);
	CU_ASSERT_TRUE(tally.downs >= (size_t)tally.deaths);
	CU_ASSERT_TRUE(within_s(tally.suspect_ms, tally.suspects, 95) < 5);
	CU_ASSERT_TRUE(within_s(tally.down_ms, tally.downs, 95) < 5.5);
}

static const struct suite_test tests[] = {
	{ "failures are found in 5 s with few false alarms",
	    failures_found_in_5_s_with_few_false_alarms },
};

SUITE_MAIN("suspicion-days", tests)
