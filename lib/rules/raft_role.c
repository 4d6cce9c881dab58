#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/cluster_state.h"
#include "rules/drains.h"
#include "rules/raft_role.h"

/* The minimum number of voters, unless the cluster has fewer nodes. */
#define VOTERS_LEAST	3
/*
 * Maximum number of members examined at once.  Any others are considered after
 * some of these have been removed.
 */
#define MEMBERS_MAX	64
#define NOBODY		ROLE_NOBODY
/* Extra uptime that a move between zones needs for each grade of risk. */
#define RISK_MS		policy_time(30000)
#define RELAPSES_MAX	3

struct role_view {
	const struct role_case	*input;
	size_t	members[MEMBERS_MAX];	/* voters and standbys */
	size_t	count;		/* entries in members */
	size_t	good_members;	/* members that need no replacement */
	size_t	voters;
	size_t	live;		/* voters that are up */
	size_t	good;		/* voters that need no replacement */
	size_t	ready;		/* standbys that can be promoted now */
	size_t	target;		/* desired number of voters */
	size_t	leader;
};

static bool
is_lost(const struct role_node *node)
{
	return !node->up && node->since_ms >= ROLE_DOWN_MS;
}

/* Return whether a member should be replaced if a candidate is available. */
static bool
should_replace(const struct role_node *node)
{
	return node->excluded || node->leaving || node->only_dials ||
	    is_lost(node);
}

static bool
is_fit(const struct role_node *node)
{
	return !node->excluded && !node->leaving && !node->only_dials &&
	    node->up && node->since_ms >= ROLE_UP_MS;
}

static bool
is_ready(const struct role_node *node, enum node_member member)
{
	return node->member == member && node->caught_up && is_fit(node);
}

/*
 * Return whether a healthy member may be replaced by this node.  The required
 * uptime grows with each failure, so that an unreliable node does not keep
 * winning and losing a role.
 */
static bool
is_stable(const struct role_node *node)
{
	return !node->lacks_storage && node->since_ms >=
	    (ROLE_UP_MS + node->failure_risk * RISK_MS) <<
	    MIN(node->relapses, RELAPSES_MAX);
}

static size_t
majority(size_t voters)
{
	return voters / 2 + 1;
}

static size_t
odd_of(size_t wanted, size_t nodes)
{
	size_t min = nodes < wanted ? nodes : wanted;

	return min == 0 ? 1 : min - (min + 1) % 2;
}

static bool
may_vote(const struct role_node *node)
{
	return !node->excluded &&
	    (!node->only_dials || node->member != MEMBER_PLAIN);
}

/*
 * Return the desired number of voters.  Nodes that are down are counted only to
 * keep the minimum of three voters.
 */
static size_t
target_of(const struct role_case *input)
{
	size_t there = 0, alive = 0, target, i;

	for (i = 0; i < input->count; i++) {
		there += may_vote(&input->nodes[i]);
		alive += may_vote(&input->nodes[i]) &&
		    !is_lost(&input->nodes[i]);
	}
	target = odd_of(input->voters, there);
	if (target <= VOTERS_LEAST)
		return target;
	target = odd_of(input->voters, alive);
	return target < VOTERS_LEAST ? VOTERS_LEAST : target;
}

static struct role_view
survey_members(const struct role_case *input)
{
	struct role_view view = { .input = input, .leader = NOBODY,
		.target = target_of(input) };
	const struct role_node *node;
	size_t i;

	for (i = 0; i < input->count && view.count < MEMBERS_MAX; i++) {
		node = &input->nodes[i];
		if (node->member == MEMBER_PLAIN)
			continue;
		view.members[view.count++] = i;
		view.good_members += !should_replace(node);
		view.ready += is_ready(node, MEMBER_STANDBY);
		if (node->member != MEMBER_VOTER)
			continue;
		view.voters++;
		view.live += node->up;
		view.good += !should_replace(node);
		if (node->is_leader)
			view.leader = i;
	}
	return view;
}

static const struct role_node *
member_at(const struct role_view *view, size_t i)
{
	return &view->input->nodes[view->members[i]];
}

/*
 * Count the other members in the node's zone that have at least this role and
 * need no replacement.
 */
static size_t
count_zone_peers(const struct role_view *view, const struct role_node *node,
    enum node_member member)
{
	const struct role_node *other;
	size_t count = 0, i;

	for (i = 0; i < view->count && node->zone[0] != '\0'; i++) {
		other = member_at(view, i);
		count += other != node && other->member <= member &&
		    !should_replace(other) &&
		    strcmp(other->zone, node->zone) == 0;
	}
	return count;
}

/* Order by the lower failure risk, then by the longer uptime. */
static bool
is_safer(const struct role_node *node, const struct role_node *than)
{
	if (node->failure_risk != than->failure_risk)
		return node->failure_risk < than->failure_risk;
	return node->since_ms > than->since_ms;
}

/*
 * Choose a node to move from one role to another.  Prefer the zone with the
 * fewest members in the new role, then the safest node.
 */
static size_t
choose_candidate(const struct role_view *view, enum node_member from,
    enum node_member to)
{
	const struct role_node *nodes = view->input->nodes;
	size_t found = NOBODY, min = 0, near, i;

	for (i = 0; i < view->input->count; i++) {
		if (nodes[i].member != from || !is_fit(&nodes[i]) ||
		    (from != MEMBER_PLAIN && !nodes[i].caught_up))
			continue;
		near = count_zone_peers(view, &nodes[i], to);
		if (found != NOBODY && (near > min || (near == min &&
		    !is_safer(&nodes[i], &nodes[found]))))
			continue;
		found = i;
		min = near;
	}
	return found;
}

/* Rank a member for removal.  A higher value is removed first. */
static int
removal_rank(const struct role_node *node)
{
	if (node->excluded)
		return 5;
	if (is_lost(node))
		return 4;
	if (!node->up)
		return 3;
	if (node->only_dials)
		return 2;
	return node->leaving ? 1 : 0;
}

/* Never remove the leader, or a live voter that the majority depends on. */
static bool
may_remove(const struct role_view *view, size_t i)
{
	const struct role_node *node = &view->input->nodes[i];

	if (i == view->leader)
		return false;
	return node->member != MEMBER_VOTER || !node->up ||
	    view->live - 1 >= majority(view->voters - 1);
}

/* Order by removal rank, then by the fullest zone, then by the least safe. */
static bool
is_worse(const struct role_view *view, const struct role_node *node,
    const struct role_node *than)
{
	size_t near = count_zone_peers(view, node, node->member);
	size_t other = count_zone_peers(view, than, than->member);

	if (removal_rank(node) != removal_rank(than))
		return removal_rank(node) > removal_rank(than);
	return near != other ? near > other : is_safer(than, node);
}

static size_t
choose_removal(const struct role_view *view, enum node_member member)
{
	const struct role_node *nodes = view->input->nodes;
	size_t found = NOBODY, at, i;

	for (i = 0; i < view->count; i++) {
		at = view->members[i];
		if (nodes[at].member == member && may_remove(view, at) &&
		    (found == NOBODY || is_worse(view, &nodes[at],
		    &nodes[found])))
			found = at;
	}
	return found;
}

static struct role_change
change(enum role_action action, size_t node, const char *why)
{
	struct role_change change = { .action = action, .node = node };

	str_clip(change.why, sizeof(change.why), why);
	return change;
}

/* Describe why a member should be replaced. */
static void
describe_replacement(const struct role_node *node, char why[192])
{
	if (node->excluded)
		str_fmt(why, 192, "%s is not eligible for Raft membership",
		    node->name);
	else if (!node->up)
		str_fmt(why, 192, node->silent ? "Raft on %s has not "
		    "responded for %" PRId64 " s" : "%s has been down for %"
		    PRId64 " s", node->name, node->since_ms / 1000);
	else if (node->only_dials)
		str_fmt(why, 192,
		    "%s has no address, so other nodes cannot connect to it",
		    node->name);
	else
		str_fmt(why, 192, "%s is drained or in maintenance",
		    node->name);
}

static bool
try_transfer(const struct role_view *view, struct role_change *next)
{
	const struct role_node *nodes = view->input->nodes;
	size_t to;

	if (view->leader == NOBODY || !should_replace(&nodes[view->leader]))
		return false;
	to = choose_candidate(view, MEMBER_VOTER, MEMBER_VOTER);
	if (to == NOBODY)
		return false;
	*next = change(ROLE_ACT_TRANSFER, to, "");
	describe_replacement(&nodes[view->leader], next->why);
	return true;
}

/* Return whether giving the node this role would improve the zone spread. */
static bool
improves_spread(const struct role_view *view, size_t node,
    enum node_member member)
{
	size_t near = count_zone_peers(view, &view->input->nodes[node], member),
	    i;

	for (i = 0; i < view->count; i++)
		if (member_at(view, i)->member == member &&
		    count_zone_peers(view, member_at(view, i), member) > near)
			return true;
	return false;
}

/*
 * If a promotion makes the number of voters even, allow it only when another
 * voter can then be removed or promoted.
 */
static bool
try_promote(const struct role_view *view, struct role_change *next)
{
	size_t standby = choose_candidate(view, MEMBER_STANDBY, MEMBER_VOTER),
	    i;
	bool keeps_odd = view->voters % 2 == 0 || view->good < view->voters ||
	    view->ready >= 2;

	if (standby == NOBODY)
		return false;
	if (view->good >= view->target) {
		*next = change(ROLE_ACT_PROMOTE, standby,
		    "promoting a standby in a zone with fewer voters");
		return view->voters == view->target && view->good ==
		    view->voters && view->live == view->voters &&
		    is_stable(&view->input->nodes[standby]) &&
		    improves_spread(view, standby, MEMBER_VOTER);
	}
	*next = change(ROLE_ACT_PROMOTE, standby, "there are too few voters");
	for (i = 0; i < view->count; i++)
		if (member_at(view, i)->member == MEMBER_VOTER &&
		    should_replace(member_at(view, i)))
			describe_replacement(member_at(view, i), next->why);
	return keeps_odd;
}

static bool
try_demote(const struct role_view *view, struct role_change *next)
{
	const struct role_node *node;
	size_t i;

	if (view->voters % 2 == 1 && view->voters <= view->target)
		return false;
	i = choose_removal(view, MEMBER_VOTER);
	if (i == NOBODY)
		return false;
	node = &view->input->nodes[i];
	*next = change(node->excluded || (is_lost(node) && !node->silent) ?
	    ROLE_ACT_DROP : ROLE_ACT_DEMOTE, i,
	    "there are more voters than needed");
	if (should_replace(node))
		describe_replacement(node, next->why);
	return true;
}

static bool
has_standby_in(const struct role_view *view, const char *zone)
{
	for (size_t i = 0; i < view->count; i++)
		if (member_at(view, i)->member == MEMBER_STANDBY &&
		    strcmp(member_at(view, i)->zone, zone) == 0)
			return true;
	return false;
}

/*
 * Return 2 if adding a non-member would spread the voters better, 1 if it would
 * spread only the standbys better, and otherwise 0.  A node without a zone may
 * be in any rack, so only a designation lets it replace a member.
 */
static int
rate_spread(const struct role_view *view, size_t i)
{
	const struct role_node *node = &view->input->nodes[i];

	if (node->member != MEMBER_PLAIN || node->leaving || node->only_dials ||
	    (node->zone[0] == '\0' && !node->named))
		return 0;
	if (improves_spread(view, i, MEMBER_VOTER) &&
	    !has_standby_in(view, node->zone))
		return 2;
	return improves_spread(view, i, MEMBER_STANDBY);
}

/* Order by the benefit, then by the emptiest zone, then by the safest node. */
static bool
spreads_better(const struct role_view *view, size_t one, size_t than)
{
	const struct role_node *nodes = view->input->nodes;
	size_t near = count_zone_peers(view, &nodes[one], MEMBER_STANDBY);
	size_t other = count_zone_peers(view, &nodes[than], MEMBER_STANDBY);

	if (rate_spread(view, one) != rate_spread(view, than))
		return rate_spread(view, one) > rate_spread(view, than);
	return near != other ? near < other :
	    is_safer(&nodes[one], &nodes[than]);
}

/*
 * Choose a non-member to replace a healthy member in a fuller zone, either
 * among the eligible nodes or among those that lack only a designation.
 */
static size_t
choose_for_spread(const struct role_view *view, bool undesignated)
{
	size_t wanted = view->input->voters + view->input->standbys;
	const struct role_node *node = view->input->nodes;
	size_t found = NOBODY;

	if (view->good_members != wanted || view->count != wanted ||
	    view->live != view->voters)
		return NOBODY;
	for (size_t i = 0; i < view->input->count; i++, node++)
		if ((undesignated ? node->undesignated : !node->excluded) &&
		    node->up && is_stable(node) && rate_spread(view, i) > 0 &&
		    (found == NOBODY || spreads_better(view, i, found)))
			found = i;
	return found;
}

static bool
try_add(const struct role_view *view, struct role_change *next)
{
	size_t wanted = view->input->voters + view->input->standbys;
	bool few = view->good_members < wanted;
	size_t i = few ? choose_candidate(view, MEMBER_PLAIN, MEMBER_STANDBY) :
	    choose_for_spread(view, false);

	*next = change(ROLE_ACT_ADD, i, few ? "there are too few members" :
	    "adding a node in a zone with fewer members");
	return i != NOBODY;
}

static bool
try_drop(const struct role_view *view, struct role_change *next)
{
	size_t wanted = view->input->voters + view->input->standbys;
	size_t i = choose_removal(view, MEMBER_STANDBY);
	const struct role_node *node;

	if (i == NOBODY)
		return false;
	node = &view->input->nodes[i];
	*next = change(ROLE_ACT_DROP, i, "there are more members than needed");
	if (should_replace(node))
		describe_replacement(node, next->why);
	/* A standby that was added to become a voter must first catch up. */
	else if (!node->lacks_storage && improves_spread(view, i, MEMBER_VOTER))
		return false;
	/* With few members, keep the standby for its copy of the log. */
	return node->excluded || (node->only_dials &&
	    view->good_members >= VOTERS_LEAST) ||
	    (view->good_members >= wanted && view->count > wanted);
}

/* Suggest a node that would improve the zone spread if it were designated. */
static struct role_change
advise_designation(const struct role_view *view)
{
	size_t i = choose_for_spread(view, true);

	return change(ROLE_ACT_KEEP, i,
	    i == NOBODY ? "" : "its zone has fewer members");
}

struct role_change
role_next(const struct role_case *input)
{
	static bool (*const acts[])(const struct role_view *,
	    struct role_change *) = {
		try_transfer, try_promote, try_demote, try_add, try_drop
	};
	struct role_view view = survey_members(input);
	struct role_change next;
	size_t i;

	if (view.live < majority(view.voters))
		return change(ROLE_ACT_KEEP, NOBODY,
		    "a majority of the voters is not available");
	for (i = 0; i < ARRAY_SIZE(acts); i++)
		if (acts[i](&view, &next))
			return next;
	return advise_designation(&view);
}

bool
role_is_wanted(const struct role_case *input, size_t node)
{
	struct role_view view = survey_members(input);

	return !input->nodes[node].excluded && rate_spread(&view, node) > 0;
}

bool
role_is_closed(const struct cluster_state *state)
{
	const struct row_node *node;

	STATE_EACH(node, state, NODE)
		if (node->seat == SEAT_MEMBER)
			return true;
	return false;
}

bool
role_is_open_to(const struct cluster_state *state, const struct row_node *node)
{
	return node->seat == SEAT_MEMBER ||
	    (node->seat == SEAT_AUTO && !role_is_closed(state));
}

bool
role_is_sure(const struct cluster_state *state, const struct row_node *node,
    size_t seats)
{
	const struct row_node *other;
	size_t count = 0;

	if (node->seat == SEAT_MEMBER)
		return true;
	STATE_EACH(other, state, NODE)
		count += other->seat != SEAT_PLAIN && other->address[0] != '\0';
	return node->address[0] != '\0' && count <= seats &&
	    role_is_open_to(state, node);
}

/*
 * Return whether the node is a Raft member or is designated to become one.
 * Nodes without an address, or that have been down for long, are excluded.
 */
static bool
fills_seat(const struct row_node *node, int64_t now_ms)
{
	if (node->address[0] == '\0' || (node->state == NODE_DOWN &&
	    now_ms - node->state_ms >= ROLE_DOWN_MS))
		return false;
	return node->seat == SEAT_MEMBER ||
	    (node->seat == SEAT_AUTO && node->member != MEMBER_PLAIN);
}

static bool
is_left_out(const struct row_node *node, int64_t now_ms)
{
	return node->seat == SEAT_AUTO && node->member == MEMBER_PLAIN &&
	    node->address[0] != '\0' && node->state == NODE_UP &&
	    now_ms - node->state_ms >= ROLE_UP_MS && !drain_takes(node);
}

bool
role_lacks_names(const struct cluster_state *state, size_t seats,
    int64_t now_ms, char advice[ROLE_ADVICE_BYTES])
{
	const struct row_node *node, *other = NULL;
	size_t filled = 0;

	STATE_EACH(node, state, NODE) {
		filled += fills_seat(node, now_ms);
		if (other == NULL && is_left_out(node, now_ms))
			other = node;
	}
	if (other == NULL || filled >= seats || !role_is_closed(state))
		return false;
	str_fmt(advice, ROLE_ADVICE_BYTES, "droverctl cluster role %s "
	    "member # %zu of %zu seats can be filled", other->name, filled,
	    seats);
	return true;
}

static size_t
count_voters_in(const struct cluster_state *state, const char *zone)
{
	const struct row_node *node;
	size_t count = 0;

	STATE_EACH(node, state, NODE)
		count += node->member == MEMBER_VOTER &&
		    (zone == NULL || strcmp(node->zone, zone) == 0);
	return count;
}

static bool
find_majority_zone(const struct cluster_state *state,
    struct role_crowding *found)
{
	const struct row_node *node;

	found->voters = count_voters_in(state, NULL);
	STATE_EACH(node, state, NODE) {
		if (node->member != MEMBER_VOTER || node->zone[0] == '\0')
			continue;
		found->zone = node->zone;
		found->held = count_voters_in(state, node->zone);
		if (found->held >= majority(found->voters))
			return found->voters >= VOTERS_LEAST;
	}
	return false;
}

static bool
could_vote_outside(const struct row_node *node, const char *zone)
{
	return node->seat != SEAT_PLAIN && node->agentless == 0 &&
	    node->address[0] != '\0' && node->state == NODE_UP &&
	    !drain_takes(node) && node->zone[0] != '\0' &&
	    strcmp(node->zone, zone) != 0;
}

bool
role_find_crowding(const struct cluster_state *state,
    struct role_crowding *found)
{
	const struct row_node *node, *first = NULL, *best = NULL;
	size_t outside = 0, fewest = SIZE_MAX, near;
	bool third_zone = false;

	if (!find_majority_zone(state, found))
		return false;
	STATE_EACH(node, state, NODE) {
		if (!could_vote_outside(node, found->zone))
			continue;
		outside++;
		first = first == NULL ? node : first;
		third_zone |= strcmp(node->zone, first->zone) != 0;
		near = count_voters_in(state, node->zone);
		if (node->member != MEMBER_VOTER && near < fewest) {
			best = node;
			fewest = near;
		}
	}
	/* Of two zones, one always has the majority. */
	if (!third_zone)
		return false;
	if (best == NULL || outside < majority(found->voters))
		str_fmt(found->advice, sizeof(found->advice), "add nodes to "
		    "the other zones, or set cluster.voters to 3");
	else if (best->member == MEMBER_PLAIN && !role_is_open_to(state, best))
		str_fmt(found->advice, sizeof(found->advice),
		    "run \"droverctl cluster role %s member\"", best->name);
	else
		str_fmt(found->advice, sizeof(found->advice), "wait until all "
		    "voters are up and %s has been stable for a few minutes; "
		    "see drover-cluster(7)", best->name);
	return true;
}
