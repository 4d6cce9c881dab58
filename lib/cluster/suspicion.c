#include <assert.h>
#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/phi_accrual.h"
#include "cluster/suspicion.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "rules/absence.h"
#include "rules/plan_rate.h"

/* A flapping node must be heard for this long before it is up again. */
#define SUSPICION_STEADY_MS	60000

enum witness_response {
	WITNESS_NONE,
	WITNESS_HEARS,
	WITNESS_SILENT
};

/* One quantity, summed with two different exponential decays. */
struct faded_sum {
	float	recent;
	float	baseline;
};

struct link_signs {
	double			count[SUSPICION_SIGNS];
	struct faded_sum	grown[SUSPICION_SIGNS];
	struct faded_sum	seconds;	/* observation time */
	int64_t			at_ms;
	uint32_t		interfaces;	/* 0 until the first sample */
};

struct suspicion {
	struct link_signs	link;
	struct phi_accrual	arrivals;
	struct flap	flap;
	int64_t		received_ms;
	/* The node has been heard continuously since this time. */
	int64_t		steady_ms;
	int64_t		state_ms; /* time of the last change to or from "up" */
	int64_t		ended_ms;	/* when the node's link ended */
	int64_t		requested_ms;	/* start of the witness queries */
	int64_t		machine_ms;	/* last response from its kernel */
	int32_t		patience_ms;
	int32_t		witness[SUSPICION_WITNESSES_MAX];
	uint8_t		response[SUSPICION_WITNESSES_MAX];
	uint8_t		witnesses;
	uint8_t		asked;		/* witnesses asked so far */
	uint8_t		state;
	uint8_t		cause;
	bool		used;
	bool		member;
	bool		seen; /* the node has been heard at least once */
	bool		ended;
	bool		stopped;
	bool		questioned; /* a round of witness queries has started */
	char		name[SUSPICION_NAME_BYTES];
};

/* Time for a node to connect after it was added or we became the leader. */
#define FIRST_PATIENCE_MS	10000
/* Maximum and minimum time to wait before confirming that a node is down. */
#define CONFIRM_MS		4000
#define CONFIRM_LEAST_MS	400
/* A witness counts as hearing a node if it last heard it within this time. */
#define HEARS_MS		PHI_ACCRUAL_PAUSE_MS
/* Interval for asking witnesses again while a path is broken. */
#define ASK_AGAIN_MS		2000
/* Interval for asking witnesses about a node that is down. */
#define ASK_DOWN_MS		10000
/* A machine is alive if its kernel responded within this time. */
#define MACHINE_ANSWERS_MS	2000
#define STANDSTILL_MS		30000
/* Grace period after a clean shutdown, which may be just a restart. */
#define STOPPED_MS		4000
/* Half-life of the extra timeout after our own timer has run late. */
#define LATE_HALF_MS		5000
/* A mass failure: over 1/VANISHED_SHARE of the nodes lost in VANISHED_MS. */
#define VANISHED_MS		60000
#define VANISHED_SHARE		5

_Static_assert(sizeof(struct suspicion) <= SUSPICION_BYTES_MAX, "grew");

/* Time constants of the recent and the baseline sums of interface errors. */
#define RECENT_S	120.0
#define USUAL_S		3600.0
/*
 * Factor by which errors must exceed the baseline.  Healthy interfaces also
 * drop packets and flap.
 */
#define TIMES_USUAL	4.0

static const struct {
	double		 min;
	const char	*text;
} signs[SUSPICION_SIGNS] = {
	/* One flap counts as two carrier changes. */
	[SUSPICION_FLAPS] = { 1, "went down and up" },
	[SUSPICION_ERRORS] = { 10, "had errors" },
	[SUSPICION_DROPS] = { 100, "dropped packets" },
};

static void
add_decayed(struct faded_sum *sum, double amount, double passed_s)
{
	sum->recent = (float)(sum->recent * exp(-passed_s / RECENT_S) + amount);
	sum->baseline =
	    (float)(sum->baseline * exp(-passed_s / USUAL_S) + amount);
}

/*
 * The start of a gap has already decayed, and so counts as baseline.  A longer
 * gap does not count, because its errors are ignored too.
 */
static void
add_elapsed(struct faded_sum *seconds, double passed_s)
{
	add_decayed(seconds, 0, passed_s);
	if (passed_s > RECENT_S)
		return;
	seconds->recent -= (float)(RECENT_S * expm1(-passed_s / RECENT_S));
	seconds->baseline -= (float)(USUAL_S * expm1(-passed_s / USUAL_S));
}

static void
link_signs_add(struct link_signs *link,
    const struct suspicion_counters *counters, int64_t now_ms)
{
	double passed_s = (double)(now_ms - link->at_ms) / 1000;
	bool comparable = link->interfaces != 0 &&
	    link->interfaces == counters->interfaces;
	double grown;
	int i;

	if (link->interfaces == 0)
		passed_s = 0;
	add_elapsed(&link->seconds, passed_s);
	for (i = 0; i < SUSPICION_SIGNS; i++) {
		grown = counters->count[i] - link->count[i];
		/* After a long gap, we cannot tell when the counter grew. */
		if (!comparable || !(grown > 0) || passed_s > RECENT_S)
			grown = 0;
		add_decayed(&link->grown[i], grown, passed_s);
		link->count[i] = counters->count[i];
	}
	link->interfaces = counters->interfaces;
	link->at_ms = now_ms;
}

/* The baseline is the difference of the sums, which excludes recent events. */
static bool
exceeds_baseline(const struct faded_sum *grown, const struct faded_sum *seconds)
{
	double before_s = (double)seconds->baseline - seconds->recent;
	double before = (double)grown->baseline - grown->recent;

	return grown->recent * before_s >=
	    TIMES_USUAL * before * seconds->recent;
}

/* Describe an interface anomaly, such as "had errors", or return NULL. */
static const char *
link_signs_trouble(const struct link_signs *link)
{
	int i;

	for (i = 0; i < SUSPICION_SIGNS; i++)
		if (link->grown[i].recent >= signs[i].min &&
		    exceeds_baseline(&link->grown[i], &link->seconds))
			return signs[i].text;
	return NULL;
}

void
suspicion_count_device(struct suspicion_counters *counters,
    const struct drover_device_row *row)
{
	const double counts[SUSPICION_SIGNS] = {
		[SUSPICION_FLAPS] = row->carrier_changes,
		[SUSPICION_ERRORS] = fmax(row->in_errors, 0) +
		    fmax(row->out_errors, 0),
		[SUSPICION_DROPS] = fmax(row->in_drops, 0) +
		    fmax(row->out_drops, 0)
	};
	uint32_t hash = 1;
	size_t i;

	/* Skip bridges, whose carrier drops when their last container stops. */
	if (row->kind != DROVER_DEVICE_KIND_NIC ||
	    strncmp(row->label, "bridge", sizeof(row->label)) == 0)
		return;
	for (i = 0; i < sizeof(row->name) && row->name[i] != '\0'; i++)
		hash = hash * 31 + (unsigned char)row->name[i];
	for (i = 0; i < SUSPICION_SIGNS; i++) {
		counters->count[i] += fmax(counts[i], 0);
		hash = hash * 2 + (counts[i] >= 0);
	}
	counters->interfaces += hash;
}

/* Append to the reason, truncating it if necessary. */
static void __attribute__((format(printf, 2, 3)))
append_reason(struct suspicion_decision *decision, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	str_vadd(decision->reason, sizeof(decision->reason), format, arguments);
	va_end(arguments);
}

/* Append the duration of a silence, and record where it can be updated. */
static void
append_silence(struct suspicion_decision *decision, int64_t silent_ms)
{
	struct absence *absence = &decision->absence;

	absence->silent_ms = silent_ms > 0 ? silent_ms : 0;
	absence->silent_offset = (int64_t)strlen(decision->reason);
	append_reason(decision, "%.1f s", (double)silent_ms / 1000);
	absence->silent_bytes = (int64_t)strlen(decision->reason) -
	    absence->silent_offset;
}

/* Append the names of the witnesses that gave this response. */
static void
append_witnesses(const struct suspicions *suspicions,
    const struct suspicion *node, enum witness_response response,
    const char *before, struct suspicion_decision *decision)
{
	bool some = false;
	int i;

	for (i = 0; i < node->asked; i++) {
		if (node->response[i] != response)
			continue;
		append_reason(decision, "%s%s", some ? ", " : before,
		    suspicions->nodes[node->witness[i]].name);
		some = true;
	}
}

static void
explain_silent(const struct suspicions *suspicions,
    const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	append_reason(decision, "no contact for ");
	append_silence(decision, now_ms - node->received_ms);
	if (decision->state != DROVER_NODE_STATE_DOWN)
		return;
	append_witnesses(suspicions, node, WITNESS_SILENT, ", confirmed by ",
	    decision);
	append_witnesses(suspicions, node, WITNESS_NONE, "; no response from ",
	    decision);
	if (node->witnesses == 0)
		append_reason(decision, "; no other member can confirm");
}

/* The peer probably closed the link if it ended soon after its last data. */
static bool
has_hung_up(const struct suspicion *node)
{
	return node->ended &&
	    node->ended_ms - node->received_ms < PHI_ACCRUAL_PAUSE_MS / 2;
}

static void
explain_cut_off(const struct suspicion *node,
    struct suspicion_decision *decision)
{
	const char *trouble = link_signs_trouble(&node->link);

	if (decision->cause == SUSPICION_PATH)
		append_reason(decision, "cut off: ");
	else if (decision->cause == SUSPICION_SILENT && trouble != NULL &&
	    decision->state == DROVER_NODE_STATE_DOWN && !has_hung_up(node))
		append_reason(decision,
		    "cut off, probably: its network link %s; ",
		    trouble);
	else
		return;
	decision->absence.kind = ABSENCE_CUT_OFF;
}

/* Fill in decision->reason.  Call this before updating the node's state. */
static void
suspicion_explain(const struct suspicions *suspicions,
    const struct suspicion *node, int64_t now_ms,
    struct suspicion_decision *decision)
{
	decision->reason[0] = '\0';
	decision->absence = (struct absence){ .kind = ABSENCE_NONE };
	explain_cut_off(node, decision);
	switch (decision->cause) {
	case SUSPICION_HEARD:
		append_reason(decision, "reachable");
		if (node->state != DROVER_NODE_STATE_UNKNOWN)
			append_reason(decision, " again after %.1f s",
			    (double)(now_ms - node->state_ms) / 1000);
		break;
	case SUSPICION_SILENT:
		explain_silent(suspicions, node, now_ms, decision);
		break;
	case SUSPICION_STANDSTILL:
		append_reason(decision, "droverd has been silent for ");
		append_silence(decision, now_ms - node->received_ms);
		append_reason(decision, ", but its machine responds");
		break;
	case SUSPICION_PATH:
		append_reason(decision, "unreachable from %s only",
		    suspicions->name);
		append_witnesses(suspicions, node, WITNESS_HEARS,
		    "; seen by ", decision);
		break;
	case SUSPICION_STOPPED:
		append_reason(decision, "droverd was stopped");
		break;
	}
	if (decision->state != DROVER_NODE_STATE_UP &&
	    flap_is_suppressed(&node->flap, now_ms))
		append_reason(decision,
		    "; flapping, must stay reachable for %d s",
		    SUSPICION_STEADY_MS / 1000);
}

static struct suspicion *
get_node(const struct suspicions *suspicions, int node)
{
	assert(node >= 0 && (size_t)node < suspicions->capacity &&
	    suspicions->nodes[node].used);
	return &suspicions->nodes[node];
}

void
suspicions_free(struct suspicions *suspicions)
{
	free(suspicions->nodes);
	memset(suspicions, 0, sizeof(*suspicions));
}

int
suspicion_add(struct suspicions *suspicions, const char *name, int64_t now_ms)
{
	struct suspicion *node;
	size_t i = 0;

	if (suspicions->count == suspicions->capacity) {
		i = suspicions->capacity;
		if (vec_reserve(&suspicions->nodes, &suspicions->capacity,
		    i + 1) != 0)
			return -ENOMEM;
		memset(&suspicions->nodes[i], 0,
		    (suspicions->capacity - i) * sizeof(*node));
	}
	while (suspicions->nodes[i].used)
		i++;
	node = &suspicions->nodes[i];
	memset(node, 0, sizeof(*node));
	node->used = true;
	node->machine_ms = now_ms - MACHINE_ANSWERS_MS;
	str_set(node->name, sizeof(node->name), name);
	suspicions->count++;
	suspicion_assume(suspicions, (int)i, DROVER_NODE_STATE_UNKNOWN,
	    now_ms, now_ms);
	return (int)i;
}

void
suspicion_remove(struct suspicions *suspicions, int node)
{
	get_node(suspicions, node)->used = false;
	suspicions->count--;
}

void
suspicion_member(struct suspicions *suspicions, int node, bool member)
{
	get_node(suspicions, node)->member = member;
}

void
suspicion_assume(struct suspicions *suspicions, int number,
    enum drover_node_state state, int64_t since_ms, int64_t now_ms)
{
	struct suspicion *node = get_node(suspicions, number);

	node->state = (uint8_t)state;
	node->cause = state == DROVER_NODE_STATE_SUSPECT ||
	    state == DROVER_NODE_STATE_DOWN ? SUSPICION_SILENT :
	    SUSPICION_HEARD;
	node->state_ms = since_ms;
	node->questioned = false;
	if (node->seen)
		return;
	node->received_ms = now_ms;
	node->patience_ms = FIRST_PATIENCE_MS;
}

void
suspicion_heard(struct suspicions *suspicions, int number, int64_t now_ms)
{
	struct suspicion *node = get_node(suspicions, number);
	int64_t interval_ms = now_ms - node->received_ms;

	if (!node->seen || node->ended) {
		/* A new link may use another network path, so start over. */
		node->arrivals = phi_accrual_new();
		node->steady_ms = now_ms;
	} else {
		if (interval_ms >= node->patience_ms)
			node->steady_ms = now_ms;
		/* Our own timer distorts intervals if it runs late. */
		if (suspicions->doubt_ms < PHI_ACCRUAL_BEAT_MS)
			phi_accrual_add(&node->arrivals, interval_ms);
	}
	node->seen = true;
	node->ended = false;
	node->stopped = false;
	node->questioned = false;
	node->received_ms = now_ms;
	node->patience_ms = (int32_t)phi_accrual_patience_ms(&node->arrivals);
}

void
suspicion_machine_answers(struct suspicions *suspicions, int node,
    int64_t now_ms)
{
	get_node(suspicions, node)->machine_ms = now_ms;
}

void
suspicion_counted(struct suspicions *suspicions, int number,
    const struct suspicion_counters *counters)
{
	struct suspicion *node = get_node(suspicions, number);

	/*
	 * Evaluate as of the time when the node was last heard, so that the
	 * evidence does not decay while it is silent.
	 */
	if (node->seen)
		link_signs_add(&node->link, counters, node->received_ms);
}

void
suspicion_ended(struct suspicions *suspicions, int number, bool in_order,
    int64_t now_ms)
{
	struct suspicion *node = get_node(suspicions, number);

	node->ended = true;
	node->stopped = in_order;
	node->ended_ms = now_ms;
}

/* Return the extra timeout that remains from our own timer running late. */
static int64_t
doubt_ms(const struct suspicions *suspicions, int64_t now_ms)
{
	if (suspicions->late_ms == 0)
		return 0;
	return (int64_t)((double)suspicions->late_ms *
	    exp2((double)(suspicions->late_at_ms - now_ms) / LATE_HALF_MS));
}

void
suspicion_late(struct suspicions *suspicions, int64_t late_ms, int64_t now_ms)
{
	suspicions->doubt_ms = doubt_ms(suspicions, now_ms);
	if (late_ms < suspicions->doubt_ms)
		return;
	suspicions->late_ms = late_ms;
	suspicions->late_at_ms = now_ms;
	suspicions->doubt_ms = late_ms;
}

void
suspicion_answered(struct suspicions *suspicions, int number, int witness,
    int64_t heard_ago_ms)
{
	struct suspicion *node = get_node(suspicions, number);
	int i;

	for (i = 0; i < node->asked; i++) {
		if (node->witness[i] != witness)
			continue;
		node->response[i] = heard_ago_ms < 0 ||
		    heard_ago_ms >= HEARS_MS ? WITNESS_SILENT : WITNESS_HEARS;
	}
}

int64_t
suspicion_heard_ago_ms(const struct suspicions *suspicions, int number,
    int64_t now_ms)
{
	const struct suspicion *node = get_node(suspicions, number);

	if (!node->seen)
		return -1;
	/* Data that arrived while we were late may still be unread. */
	return MAX(now_ms - node->received_ms - doubt_ms(suspicions, now_ms),
	    0);
}

static bool
change_state(const struct suspicions *suspicions, struct suspicion *node,
    enum drover_node_state state, enum suspicion_cause cause, int64_t now_ms,
    struct suspicion_decision *decision)
{
	bool was_gone = node->state == DROVER_NODE_STATE_SUSPECT ||
	    node->state == DROVER_NODE_STATE_DOWN;
	bool is_gone = state != DROVER_NODE_STATE_UP;

	if (is_gone && !was_gone)
		flap_add(&node->flap, now_ms);
	decision->node = (int)(node - suspicions->nodes);
	decision->witness = -1;
	decision->state = state;
	decision->cause = cause;
	suspicion_explain(suspicions, node, now_ms, decision);
	node->state = (uint8_t)state;
	node->cause = (uint8_t)cause;
	if (is_gone != was_gone)
		node->state_ms = now_ms;
	return true;
}

static bool
can_witness(const struct suspicion *witness, const struct suspicion *node,
    int64_t now_ms)
{
	return witness != node && witness->used && witness->member &&
	    witness->state == DROVER_NODE_STATE_UP && !witness->ended &&
	    now_ms - witness->received_ms < HEARS_MS;
}

/* Choose witnesses, rotating among the members by node and by round. */
static void
choose_witnesses(const struct suspicions *suspicions,
    struct suspicion *node, int64_t now_ms)
{
	size_t i, skip, able = 0;

	node->questioned = true;
	node->requested_ms = now_ms;
	node->asked = 0;
	node->witnesses = 0;
	for (i = 0; i < suspicions->capacity; i++)
		able += can_witness(&suspicions->nodes[i], node, now_ms);
	if (able == 0)
		return;
	skip = ((size_t)(node - suspicions->nodes) +
	    (size_t)(now_ms / ASK_AGAIN_MS)) % able;
	for (i = 0; node->witnesses < SUSPICION_WITNESSES_MAX &&
	    node->witnesses < able; i = (i + 1) % suspicions->capacity) {
		if (!can_witness(&suspicions->nodes[i], node, now_ms) ||
		    skip-- > 0)
			continue;
		skip = 0;
		node->response[node->witnesses] = WITNESS_NONE;
		node->witness[node->witnesses++] = (int32_t)i;
	}
}

static int
count_answers(const struct suspicion *node, enum witness_response response)
{
	int i, count = 0;

	for (i = 0; i < node->asked; i++)
		count += node->response[i] == response;
	return count;
}

/* Report a cause only if it is more benign than the current one. */
static bool
report_milder_cause(const struct suspicions *suspicions, struct suspicion *node,
    enum suspicion_cause cause, int64_t now_ms,
    struct suspicion_decision *decision)
{
	return node->cause < cause && change_state(suspicions, node,
	    DROVER_NODE_STATE_SUSPECT, cause, now_ms, decision);
}

static bool
ask_next(const struct suspicions *suspicions, struct suspicion *node,
    struct suspicion_decision *decision)
{
	if (node->asked == node->witnesses)
		return false;
	decision->node = (int)(node - suspicions->nodes);
	decision->witness = node->witness[node->asked++];
	return true;
}

static bool
check_down_node(const struct suspicions *suspicions, struct suspicion *node,
    int64_t now_ms, struct suspicion_decision *decision)
{
	if (!node->questioned || now_ms - node->requested_ms >= ASK_DOWN_MS)
		choose_witnesses(suspicions, node, now_ms);
	return ask_next(suspicions, node, decision) ||
	    (count_answers(node, WITNESS_HEARS) > 0 &&
	    change_state(suspicions, node,
	    DROVER_NODE_STATE_SUSPECT, SUSPICION_PATH, now_ms, decision));
}

/* Ask witnesses about a silent suspect, and decide whether it is down. */
static bool
check_suspect(const struct suspicions *suspicions, struct suspicion *node,
    int64_t now_ms, struct suspicion_decision *decision)
{
	enum suspicion_cause cause = SUSPICION_SILENT;
	int64_t waited_ms;

	if (now_ms - node->received_ms < suspicions->silence_ms)
		return false;
	if (!node->questioned)
		choose_witnesses(suspicions, node, now_ms);
	if (ask_next(suspicions, node, decision))
		return true;
	waited_ms = now_ms - node->requested_ms;
	if (waited_ms < CONFIRM_LEAST_MS)
		return false;
	if (count_answers(node, WITNESS_HEARS) > 0) {
		if (waited_ms >= ASK_AGAIN_MS)
			node->questioned = false;
		return report_milder_cause(suspicions, node, SUSPICION_PATH,
		    now_ms, decision);
	}
	if (now_ms - node->machine_ms < MACHINE_ANSWERS_MS) {
		cause = SUSPICION_STANDSTILL;
		if (now_ms - node->received_ms < STANDSTILL_MS)
			return report_milder_cause(suspicions, node, cause,
			    now_ms, decision);
	} else if (waited_ms < CONFIRM_MS + suspicions->doubt_ms &&
	    (node->witnesses == 0 ||
	    count_answers(node, WITNESS_SILENT) < node->witnesses))
		return false;
	return change_state(suspicions, node, DROVER_NODE_STATE_DOWN, cause,
	    now_ms, decision);
}

static bool
is_heard(const struct suspicions *suspicions, const struct suspicion *node,
    int64_t now_ms)
{
	return now_ms - node->received_ms <
	    node->patience_ms + suspicions->doubt_ms;
}

static bool
evaluate_node(const struct suspicions *suspicions, struct suspicion *node,
    int64_t now_ms, struct suspicion_decision *decision)
{
	if (node->stopped)
		return node->state != DROVER_NODE_STATE_DOWN &&
		    now_ms - node->ended_ms >= STOPPED_MS &&
		    change_state(suspicions, node, DROVER_NODE_STATE_DOWN,
		    SUSPICION_STOPPED, now_ms, decision);
	if (is_heard(suspicions, node, now_ms))
		return node->state != DROVER_NODE_STATE_UP && node->seen &&
		    (!flap_is_suppressed(&node->flap, now_ms) ||
		    now_ms - node->steady_ms >= SUSPICION_STEADY_MS) &&
		    change_state(suspicions, node, DROVER_NODE_STATE_UP,
		    SUSPICION_HEARD, now_ms, decision);
	if (node->state == DROVER_NODE_STATE_DOWN)
		return check_down_node(suspicions, node, now_ms, decision);
	if (node->state == DROVER_NODE_STATE_SUSPECT)
		return check_suspect(suspicions, node, now_ms, decision);
	return change_state(suspicions, node, DROVER_NODE_STATE_SUSPECT,
	    SUSPICION_SILENT, now_ms, decision);
}

static void
finish_round(struct suspicions *suspicions, int64_t now_ms)
{
	/* Add one for the local node. */
	size_t allowed = MAX((suspicions->count + 1) / VANISHED_SHARE, 1);

	if (!suspicions->many && suspicions->recent > allowed) {
		suspicions->many = true;
		suspicions->many_ms = now_ms - VANISHED_MS;
		suspicions->since = suspicions->recent;
	}
	suspicions->vanished = suspicions->many ? suspicions->since :
	    suspicions->recent;
	if (suspicions->vanished <= allowed)
		suspicions->many = false;
	suspicions->cursor = 0;
	suspicions->recent = 0;
	suspicions->since = 0;
}

bool
suspicion_poll(struct suspicions *suspicions, int64_t now_ms,
    struct suspicion_decision *decision)
{
	struct suspicion *node;

	if (suspicions->cursor == 0)
		suspicions->doubt_ms = doubt_ms(suspicions, now_ms);
	for (; suspicions->cursor < suspicions->capacity;
	    suspicions->cursor++) {
		node = &suspicions->nodes[suspicions->cursor];
		if (!node->used)
			continue;
		if (evaluate_node(suspicions, node, now_ms, decision))
			return true;
		if ((node->cause != SUSPICION_SILENT &&
		    node->cause != SUSPICION_STANDSTILL) ||
		    is_heard(suspicions, node, now_ms))
			continue;
		/* Count the nodes that have vanished. */
		suspicions->recent += now_ms - node->state_ms < VANISHED_MS;
		suspicions->since += node->state_ms >= suspicions->many_ms;
	}
	finish_round(suspicions, now_ms);
	return false;
}
