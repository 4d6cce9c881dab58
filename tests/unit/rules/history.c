#include "tests/unit/rules/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"
#include "rules/drains.h"
#include "tests/unit/rules/level.h"

#define EPOCH_MS	INT64_C(1700000000000)

struct history history;

int64_t
draw_below(int64_t bound)
{
	return (int64_t)random_below(&history.random, (uint64_t)bound);
}

bool
one_in(int64_t count)
{
	return draw_below(count) == 0;
}

char *
reserve_text(void)
{
	if (history.text_count == ARRAY_SIZE(history.texts))
		abort();
	return history.texts[history.text_count++];
}

const char *
text_of_length(int64_t length)
{
	char *text = reserve_text();

	memset(text, 'a', (size_t)length);
	text[length] = '\0';
	return text;
}

static const char *
numbered_name(const char *prefix, int64_t number)
{
	char *text = reserve_text();

	snprintf(text, sizeof(history.texts[0]), "%s%d", prefix, (int)number);
	return text;
}

const char *
draw_node(void)
{
	return one_in(40) ? "absent" :
	    numbered_name("n", draw_below(MIN(history.nodes, 6)));
}

const void *
draw_row(enum row_table table, int64_t among_last)
{
	int64_t count = (int64_t)state_count(rows, table);

	return count == 0 ? NULL : state_at(rows, table,
	    (size_t)(count - 1 - draw_below(MIN(count, among_last))));
}

void
approach(int64_t deadline_ms)
{
	deadline_ms += ONE_OF(-1, 0, 0, 1, 1);
	now_ms = MAX(now_ms, deadline_ms);
}

static int64_t
wall_ms(void)
{
	return EPOCH_MS + now_ms + history.downtime_ms;
}

void
set_kind(enum entry_kind kind)
{
	new_entry(&history.entry, kind);
	if (kind_find(kind)->role == ROLE_SYSTEM) {
		as_system(&history.entry);
		return;
	}
	history.entry.caller.name = ONE_TEXT_OF("alice", "alice", "bob");
	if (one_in(12))
		history.entry.caller.role = ROLE_OPERATOR;
}

void
add_target(const char *name)
{
	entry_add_target(&history.entry, name);
}

void
add_number(enum entry_argument_number number, int64_t value)
{
	entry_add_number(&history.entry, number, value);
}

void
add_text(enum entry_argument_number number, const char *text)
{
	entry_add_text(&history.entry, number, text);
}

void
add_fact(enum entry_fact_number number, const char *subject, int64_t value)
{
	entry_add_fact(&history.entry, number, subject, value);
}

bool
uses_typed(void)
{
	return state_meta(rows)->feature_level >= FEATURE_TYPED ? !one_in(4) :
	    one_in(60);
}

static void
add_reason(void)
{
	if (!one_in(30))
		add_text(ARGUMENT_REASON, ONE_TEXT_OF("new fans", "new fans",
		    "upgrade", "a test", "why", "x y z", "\xc3\xa4 b"));
}

/* Return one of a few hashes, or rarely an invalid one. */
static const char *
draw_hash(void)
{
	char *text = reserve_text();

	memset(text, 'a' + (int)draw_below(3), 64);
	text[one_in(20) ? 63 : 64] = '\0';
	return text;
}

/* Return a deadline, which is often at an end of the permitted range. */
static int64_t
draw_deadline(int64_t longest_ms)
{
	return now_ms + ONE_OF(0, 1, 10000, 10000, 30000, 60000, 60500, 600000,
	    3600000, DAY_MS, longest_ms, longest_ms + 1);
}

/* Nodes and membership. */

static void
add_nodes(void)
{
	int64_t count = ONE_OF(1, 1, 1, 1, 2, 2, 3);

	while (count-- > 0)
		add_target(draw_node());
}

static void
add_confirmation(void)
{
	if (one_in(3))
		add_text(ARGUMENT_TYPED, one_in(6) ? "n0" :
		    history.entry.targets[0]);
}

static void
add_identity(void)
{
	add_text(ARGUMENT_ADDRESS, ONE_TEXT_OF("10.0.0.1", "10.0.0.1", ""));
	add_text(ARGUMENT_VERSION, "0.1.0");
	if (one_in(3))
		add_number(ARGUMENT_SERVER, draw_below(2));
	if (one_in(2))
		add_text(ARGUMENT_ZONE, ONE_TEXT_OF("east", "west", ""));
}

static void
register_node(void)
{
	set_kind(ENTRY_NODE_REGISTER);
	add_target(draw_node());
	add_identity();
	add_number(ARGUMENT_MEMBER, ONE_OF(MEMBER_VOTER, MEMBER_VOTER,
	    MEMBER_STANDBY, MEMBER_PLAIN));
}

static void
change_node_state(void)
{
	set_kind(ENTRY_NODE_STATE);
	add_target(draw_node());
	add_number(ARGUMENT_STATE, ONE_OF(NODE_UP, NODE_UP, NODE_UP,
	    NODE_SUSPECT, NODE_DOWN, NODE_DOWN));
	add_text(ARGUMENT_REASON, ONE_TEXT_OF("", "silent for 3.2 s",
	    "cut off: silent for 4.0 s", "droverd was stopped: droverd stops",
	    "suspended while idle; Wake-on-LAN address 02:00:00:00:00:01"));
	if (!uses_typed())
		return;
	add_number(ARGUMENT_ABSENCE, draw_below(4));
	add_text(ARGUMENT_WAKE_ADDRESS, "02:00:00:00:00:02");
	add_number(ARGUMENT_SILENT_MS, 3200);
	add_number(ARGUMENT_SILENT_BYTES, draw_below(2));
}

static void
administer_cluster(void)
{
	set_kind(ONE_OF(ENTRY_CLUSTER_INIT, ENTRY_CLUSTER_INIT,
	    ENTRY_CLUSTER_REKEY, ENTRY_CLUSTER_TRANSFER));
	if (history.entry.kind == ENTRY_CLUSTER_INIT) {
		add_target("farm");
		if (!one_in(5))
			add_fact(FACT_LEADS, "n0", !one_in(5));
	} else if (one_in(2)) {
		add_target(ONE_TEXT_OF("n1", "absent"));
	}
}

static void
invite_node(void)
{
	set_kind(one_in(4) ? ENTRY_INVITATION_REVOKE : ENTRY_INVITATION_PUT);
	add_target(numbered_name("i", draw_below(8)));
	if (history.entry.kind == ENTRY_INVITATION_REVOKE)
		return;
	add_text(ARGUMENT_HASH, draw_hash());
	add_number(ARGUMENT_SEAT, ONE_OF(SEAT_AUTO, SEAT_AUTO, SEAT_AUTO,
	    SEAT_PLAIN, SEAT_PLAIN, SEAT_MEMBER));
	add_number(ARGUMENT_USES, ONE_OF(0, 1, 2, 9, 9));
	add_number(ARGUMENT_EXPIRES_MS, draw_deadline(7 * DAY_MS));
	add_number(ARGUMENT_EXPIRES_WALL_MS, ONE_OF(0, wall_ms() + 30000,
	    wall_ms() + DAY_MS));
}

static void
join_node(void)
{
	const struct row_invitation *one = draw_row(ROW_TABLE_INVITATION, 8);

	if (one != NULL && one_in(12))
		approach(one->expires_ms);
	else if (one != NULL && one_in(12))
		approach(one->expires_wall_ms - (wall_ms() - now_ms));
	set_kind(ENTRY_NODE_JOIN);
	add_target(one_in(20) ? "n1/a" : draw_node());
	add_identity();
	add_text(ARGUMENT_INVITATION, one == NULL ? "i9" : one->id);
	add_text(ARGUMENT_HASH, one == NULL || one_in(9) ? draw_hash() :
	    one->hash);
}

static void
remove_node(void)
{
	set_kind(ENTRY_NODE_REMOVE);
	add_nodes();
	add_confirmation();
}

static void
designate_node(void)
{
	set_kind(ENTRY_NODE_SEAT);
	add_nodes();
	add_number(ARGUMENT_SEAT, draw_below(3));
}

static void
pin_node(void)
{
	const struct row_node *node = draw_row(ROW_TABLE_NODE, 8);

	set_kind(ENTRY_NODE_PIN);
	add_target(node == NULL || one_in(12) ? "absent" : node->name);
	add_number(ARGUMENT_ID, node == NULL || one_in(12) ? 1 : node->number);
	add_text(ARGUMENT_HASH, draw_hash());
	if (one_in(2))
		add_text(ARGUMENT_VALUE, draw_hash());
}

static void
change_host(void)
{
	set_kind(one_in(3) ? ENTRY_HOST_REMOVE : ENTRY_HOST_ADD);
	add_target(ONE_TEXT_OF("mac", "mac", "laptop", "n1"));
	if (history.entry.kind == ENTRY_HOST_REMOVE)
		return;
	add_text(ARGUMENT_ADDRESS, ONE_TEXT_OF("http://a", "http://b"));
	if (one_in(3))
		add_number(ARGUMENT_INTERMITTENT, 1);
}

/* Drains. */

static void
add_replica_counts(void)
{
	add_fact(FACT_IN_FLIGHT, "n0", 0);
	add_fact(FACT_COPIES_ELSEWHERE, "small", 2);
	add_fact(FACT_COPIES_ELSEWHERE, "large", ONE_OF(0, 1, 1, 1, 1));
}

static void
drain_nodes(void)
{
	set_kind(ENTRY_NODE_DRAIN);
	add_nodes();
	add_reason();
	add_confirmation();
	add_replica_counts();
	if (one_in(2))
		add_number(ARGUMENT_DEADLINE_MS, draw_deadline(30 * DAY_MS));
	if (one_in(3))
		add_number(ARGUMENT_REPLACE, 1);
	if (one_in(4))
		add_fact(FACT_MOVES_FIRST, "large", 1);
}

static void
undrain_nodes(void)
{
	set_kind(ENTRY_NODE_UNDRAIN);
	add_nodes();
}

static void
end_drain(void)
{
	const struct row_node *node = draw_row(ROW_TABLE_NODE, 8);
	const char *name = node == NULL || one_in(20) ? "absent" : node->name;

	if (node != NULL && one_in(3))
		approach(node->drain_deadline_ms);
	set_kind(ENTRY_DRAIN_END);
	add_target(name);
	add_number(ARGUMENT_END, ONE_OF(DRAIN_DONE, DRAIN_DONE, DRAIN_LATE,
	    DRAIN_LATE, DRAIN_RUNNING));
	add_number(ARGUMENT_ID, node == NULL || one_in(12) ? 1 :
	    node->drain_index);
	if (!one_in(9))
		add_fact(FACT_IN_FLIGHT, name, ONE_OF(0, 0, 0, 1));
	if (!one_in(9))
		add_fact(FACT_SEEN_ZERO, name, ONE_OF(1, 2, 2, 3));
}

static void
start_next_drain(void)
{
	const struct row_node *node;

	set_kind(ENTRY_DRAIN_NEXT);
	STATE_EACH(node, rows, NODE)
		if (node->drain == DRAIN_WAITING && !one_in(3))
			add_target(node->name);
	if (history.entry.target_count == 0)
		add_target(draw_node());
	add_replica_counts();
}

/* Accounts, tokens and keys. */

static const char *
draw_account(void)
{
	return ONE_TEXT_OF("alice", "bob", "root@n1", "root@absent");
}

static void
change_account(void)
{
	set_kind(one_in(8) ? ENTRY_ACCOUNT_REMOVE : ENTRY_ACCOUNT_PUT);
	add_target(draw_account());
	if (history.entry.kind == ENTRY_ACCOUNT_REMOVE)
		return;
	add_number(ARGUMENT_ROLE, ONE_OF(ROLE_NONE, ROLE_VIEWER, ROLE_OPERATOR,
	    ROLE_ADMIN, ROLE_ADMIN, ROLE_ADMIN));
	if (one_in(3))
		add_text(ARGUMENT_FULL_NAME, ONE_TEXT_OF("Ann", "Ben"));
}

static void
change_token(void)
{
	const struct row_token *token = draw_row(ROW_TABLE_TOKEN, 8);

	if (token != NULL && one_in(16))
		approach(token->expires_ms);
	set_kind(one_in(8) ? ENTRY_TOKEN_REVOKE : ENTRY_TOKEN_PUT);
	if (one_in(4))
		history.entry.caller.via = VIA_TOKEN;
	add_target(token != NULL && one_in(6) ? token->id :
	    numbered_name("t", draw_below(99)));
	if (history.entry.kind == ENTRY_TOKEN_REVOKE)
		return;
	add_text(ARGUMENT_ACCOUNT, draw_account());
	add_text(ARGUMENT_HASH, draw_hash());
	add_number(ARGUMENT_EXPIRES_MS, draw_deadline(30 * DAY_MS));
	add_number(ARGUMENT_EXPIRES_WALL_MS, wall_ms() + DAY_MS);
}

/* Return a list of this many bytes, in which each name has the given length. */
static const char *
list_of_length(int64_t length, int64_t name_length)
{
	char *text = reserve_text();

	for (int64_t i = 0; i < length; i++)
		text[i] = i % (name_length + 1) == name_length ? ' ' : 'm';
	text[length] = '\0';
	return text;
}

static void
add_key_limits(void)
{
	static const enum entry_argument_number limits[] = {
		ARGUMENT_REQUESTS, ARGUMENT_TOKENS, ARGUMENT_CONCURRENCY,
		ARGUMENT_MANAGE, ARGUMENT_DAY_TOKENS, ARGUMENT_MONTH_TOKENS,
		ARGUMENT_HOSTED
	};
	int64_t length = ONE_OF(0, 9, 9, 127, 128, 767, 768, 2000);

	for (size_t i = 0; i < ARRAY_SIZE(limits); i++)
		if (one_in(9))
			add_number(limits[i], draw_below(2));
	if (one_in(4))
		add_number(ARGUMENT_CLASS, draw_below(4));
	if (one_in(3))
		add_text(ARGUMENT_MODELS, list_of_length(length,
		    ONE_OF(7, 7, 15, 255, 256)));
	if (one_in(3))
		add_number(ARGUMENT_EXPIRES_MS, draw_deadline(30 * DAY_MS));
}

static void
change_key(void)
{
	set_kind(ONE_OF(ENTRY_KEY_PUT, ENTRY_KEY_PUT, ENTRY_KEY_PUT,
	    ENTRY_KEY_PUT, ENTRY_KEY_ROTATE, ENTRY_KEY_ROTATE,
	    ENTRY_KEY_REVOKE));
	add_target(one_in(3) ? text_of_length(ONE_OF(62, 63, 64)) :
	    numbered_name("k", draw_below(3)));
	if (history.entry.kind == ENTRY_KEY_ROTATE) {
		add_text(ARGUMENT_HASH, draw_hash());
		add_number(ARGUMENT_WAIT_MS, ONE_OF(0, 1, 60000, DAY_MS,
		    30 * DAY_MS, 30 * DAY_MS + 1));
	} else if (history.entry.kind == ENTRY_KEY_PUT) {
		if (one_in(3))
			add_text(ARGUMENT_HASH, draw_hash());
		if (one_in(7))
			add_number(ARGUMENT_SUBJECT, 1);
		add_key_limits();
	}
}

/* Predictions. */

static void
make_prediction(void)
{
	set_kind(ENTRY_PREDICTION_MADE);
	add_target(ONE_TEXT_OF("n0", "n1"));
	add_text(ARGUMENT_NODE, history.entry.targets[0]);
	add_text(ARGUMENT_DEVICE, ONE_TEXT_OF("", "", "state"));
	add_number(ARGUMENT_CLASS, one_in(12) ? FAULT_DISK_FULL :
	    ONE_OF(FAULT_PREDICTED_DISK_FULL, FAULT_PREDICTED_NODE_MEM));
	add_number(ARGUMENT_PROBABILITY_PPM, ONE_OF(499999, 500000, 800000,
	    800000));
	add_number(ARGUMENT_HORIZON_MS, draw_deadline(30 * DAY_MS) - now_ms);
	add_text(ARGUMENT_TEXT, one_in(6) ? text_of_length(ONE_OF(0, 256,
	    257)) : "full in 12 min (9 min to 3.5 h): 4 % left");
	if (uses_typed())
		add_number(ARGUMENT_UNPROVEN, draw_below(2));
}

static void
settle_prediction(void)
{
	const struct row_prediction *one = draw_row(ROW_TABLE_PREDICTION, 4);

	if (one == NULL) {
		set_kind(ENTRY_PREDICTION_DUE);
		add_number(ARGUMENT_ID, 1);
		add_number(ARGUMENT_LOOKED, 1);
		return;
	}
	if (one->horizon_ms < DAY_MS && one_in(2))
		approach(one->made_ms + one->horizon_ms);
	if (one_in(2)) {
		set_kind(ENTRY_PREDICTION_DUE);
		add_number(ARGUMENT_ID, one->id);
		add_number(ARGUMENT_LOOKED, !one_in(5));
		return;
	}
	set_kind(ENTRY_PREDICTION_REACHED);
	add_target(one->target);
	add_text(ARGUMENT_DEVICE, one->device);
	add_number(ARGUMENT_CLASS, one_in(12) ? FAULT_DISK_FULL : one->class);
	add_number(ARGUMENT_AGE_MS, ONE_OF(0, 0, 1000, 60000));
}

/* Holds, notes, settings, aliases and placements. */

static void
change_hold(void)
{
	const struct row_hold *hold = draw_row(ROW_TABLE_HOLD, 4);

	if (hold != NULL && hold->until_ms < now_ms + DAY_MS && one_in(4))
		approach(hold->until_ms);
	if (hold != NULL && !one_in(4)) {
		set_kind(ENTRY_HOLD_RELEASE);
		add_number(ARGUMENT_ID, one_in(9) ? 1 : hold->id);
		return;
	}
	set_kind(ENTRY_HOLD_PUT);
	add_target(ONE_TEXT_OF("n0", "n1", "n1/a", "n2/a", "cluster"));
	add_reason();
	add_number(ARGUMENT_HOLD_KIND, draw_below(4));
	add_number(ARGUMENT_UNTIL_MS, draw_deadline(30 * DAY_MS));
}

static void
change_note(void)
{
	const struct row_note *note = draw_row(ROW_TABLE_NOTE, 4);

	if (one_in(3)) {
		set_kind(ENTRY_NOTE_REMOVE);
		add_number(ARGUMENT_ID, note == NULL ? 0 : note->id);
		return;
	}
	set_kind(ONE_OF(ENTRY_NOTE_PUT, ENTRY_NOTE_PUT, ENTRY_CONFIG_RELOAD,
	    ENTRY_BACKUP_TAKEN, ENTRY_AUTHORITY_GIVEN));
	add_nodes();
	add_text(ARGUMENT_TEXT, ONE_TEXT_OF("noisy fan", "two changes", ""));
}

static void
change_setting(void)
{
	set_kind(one_in(4) ? ENTRY_CONFIG_UNSET : ENTRY_CONFIG_SET);
	add_target(ONE_TEXT_OF("collect.period", "router.queue_time"));
	if (history.entry.kind == ENTRY_CONFIG_SET)
		add_text(ARGUMENT_VALUE, ONE_TEXT_OF("1s", "2s"));
	if (one_in(2))
		add_reason();
}

static void
change_alias(void)
{
	set_kind(one_in(4) ? ENTRY_ALIAS_REMOVE : ENTRY_ALIAS_PUT);
	add_target(ONE_TEXT_OF("chat", "code"));
	if (history.entry.kind == ENTRY_ALIAS_REMOVE)
		return;
	add_text(ARGUMENT_TEXT, text_of_length(ONE_OF(0, 5, 5, 5, 511, 512)));
	if (one_in(2))
		add_number(ARGUMENT_REQUESTS, draw_below(2));
	add_reason();
}

static void
change_placement(void)
{
	set_kind(one_in(5) ? ENTRY_PLACEMENT_REMOVE : ENTRY_PLACEMENT_PUT);
	add_target(text_of_length(ONE_OF(5, 5, 5, 64, 65)));
	if (history.entry.kind == ENTRY_PLACEMENT_REMOVE)
		return;
	add_number(ARGUMENT_LEAST, ONE_OF(1, 1, 2));
	add_number(ARGUMENT_MOST, ONE_OF(1, 2, 2));
	if (one_in(3))
		add_text(ARGUMENT_TEXT, text_of_length(ONE_OF(0, 3, 127, 128)));
	if (one_in(5))
		add_number(ARGUMENT_WAIT_MS, 30000);
	add_reason();
}

static void
record_notification(void)
{
	set_kind(ENTRY_NOTICE_SENT);
	add_number(ARGUMENT_ID, draw_below(3));
	add_text(ARGUMENT_TEXT, ONE_TEXT_OF("", "opened: told pager"));
	if (!uses_typed())
		return;
	add_number(ARGUMENT_NOTICE_KIND, draw_below(6));
	add_text(ARGUMENT_NOTICE_RECEIVER, "pager");
	if (one_in(2))
		add_number(ARGUMENT_NOTICE_SEVERITY, draw_below(5));
}

/* Omit required targets and arguments, or add some that the kind lacks. */
static void
send_malformed(void)
{
	set_kind(1 + draw_below(ENTRY_DRILL));
	if (one_in(2))
		add_nodes();
	if (one_in(2))
		add_reason();
	if (one_in(2))
		add_number(ONE_OF(ARGUMENT_ID, ARGUMENT_MOST, ARGUMENT_HOSTED,
		    ARGUMENT_ABSENCE, ARGUMENT_GUARD), 1);
}

/* Try to set a level that is not higher, or that the voters do not support. */
static void
send_invalid_level(void)
{
	int64_t level = state_meta(rows)->feature_level;

	set_kind(ENTRY_FEATURE_LEVEL);
	add_number(ARGUMENT_LEVEL, level + ONE_OF(-1, 0, 1));
	if (!one_in(3))
		add_fact(FACT_VOTERS_LEVEL, "", level);
}

/* How often each theme takes an action, in the order of enum history_theme. */
static const struct {
	void	(*build)(void);
	int	weights[THEMES];
} actions[] = {
	{ report_fault,		{ 16, 14, 12,  6,  8,  0,  0, 20,  0 } },
	{ change_fault,		{  5,  2,  3,  2,  2,  0,  0, 20,  0 } },
	{ propose_plan,		{ 12, 12, 12,  4,  5,  0,  0,  4,  0 } },
	{ request_plan,		{  1,  1,  4, 12,  2,  0,  0,  0,  0 } },
	{ advance_plan,		{ 90, 90, 90, 90, 25,  0,  0, 25,  0 } },
	{ disturb_plan,		{ 10,  6,  4,  5,  0,  0,  0,  0,  0 } },
	{ roll_back_plan,	{  3,  2, 16,  4,  0,  0,  0,  0,  0 } },
	{ register_node,	{  1,  0,  0,  0,  8,  3,  1,  0,  2 } },
	{ change_node_state,	{  3,  1,  4,  3, 12,  4,  2,  0,  6 } },
	{ administer_cluster,	{  0,  0,  0,  0,  4,  0,  2,  0,  0 } },
	{ invite_node,		{  0,  0,  0,  0,  8,  0,  4,  0,  0 } },
	{ join_node,		{  0,  0,  0,  0, 14,  0,  5,  0,  0 } },
	{ remove_node,		{  0,  0,  0,  0,  6,  0,  0,  1,  0 } },
	{ designate_node,	{  0,  0,  0,  0,  8,  0,  0,  0,  0 } },
	{ pin_node,		{  0,  0,  0,  0,  8,  0,  0,  0,  0 } },
	{ change_host,		{  0,  0,  0,  0,  4,  0,  0,  0,  4 } },
	{ drain_nodes,		{  1,  0,  0,  0,  2, 10,  0,  1,  0 } },
	{ undrain_nodes,	{  1,  0,  0,  0,  1,  4,  0,  1,  0 } },
	{ end_drain,		{  0,  0,  0,  0,  3, 10,  0,  0,  0 } },
	{ start_next_drain,	{  0,  0,  0,  0,  0,  5,  0,  0,  0 } },
	{ change_account,	{  0,  0,  0,  0,  0,  0,  8,  0,  0 } },
	{ change_token,		{  0,  0,  0,  0,  0,  0, 10,  0,  0 } },
	{ change_key,		{  0,  0,  0,  0,  0,  0, 24,  0,  0 } },
	{ make_prediction,	{  0,  0,  0,  0,  4,  0,  0, 12,  0 } },
	{ settle_prediction,	{  0,  0,  0,  0,  0,  0,  0, 10,  0 } },
	{ change_hold,		{  2,  0,  2,  2,  2,  0,  0,  3,  8 } },
	{ change_note,		{  0,  0,  0,  0,  0,  0,  0,  0,  6 } },
	{ change_setting,	{  3,  0,  1,  2,  0,  0,  0,  0,  4 } },
	{ change_alias,		{  0,  0,  0,  0,  0,  0,  0,  0,  6 } },
	{ change_placement,	{  0,  0,  0,  0,  0,  0,  0,  0,  8 } },
	{ record_notification,	{  0,  0,  0,  0,  0,  0,  0,  0,  3 } },
	{ send_malformed,	{  0,  0,  0,  0,  0,  0,  0,  0, 10 } },
	{ send_invalid_level,	{  0,  0,  0,  0,  0,  0,  0,  0,  1 } },
};

static void
take_action(void)
{
	int64_t total = 0, drawn;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(actions); i++)
		total += actions[i].weights[history.theme];
	drawn = draw_below(total);
	for (i = 0; drawn >= actions[i].weights[history.theme]; i++)
		drawn -= actions[i].weights[history.theme];
	actions[i].build();
}

/* Keep to whole seconds, so that intervals often equal the rules' limits. */
static void
advance_clock(void)
{
	if (one_in(2))
		return;
	now_ms += 999 - (now_ms + 999) % 1000;
	now_ms += one_in(12) ? ONE_OF(10000, 30000, 60000, 300000) : 1000;
	if (one_in(20))
		history.downtime_ms += ONE_OF(-300000, 300000, 300000, 600000);
}

/* Rarely, the facts are missing or at the limit of their validity. */
static void
date_facts(struct entry *entry)
{
	entry->measured_ms = now_ms;
	if (one_in(12))
		entry->measured_ms -= ONE_OF(30000, 30001);
	if (one_in(12))
		entry->measured_index = state_meta(rows)->serving_index -
		    draw_below(2);
	if (entry->measured_index < 0 || one_in(40))
		entry->measured_index = entry->measured_ms = 0;
}

const struct entry *
history_next(void)
{
	const struct row_request *request;

	history.text_count = 0;
	advance_clock();
	take_action();
	date_facts(&history.entry);
	history.entry.wall_ms = wall_ms();
	if (one_in(40) && (request = draw_row(ROW_TABLE_REQUEST, 9)) != NULL)
		history.entry.request = request->id;
	return &history.entry;
}

const struct entry *
history_upgrade(int64_t level)
{
	set_kind(ENTRY_FEATURE_LEVEL);
	add_number(ARGUMENT_LEVEL, level);
	add_fact(FACT_VOTERS_LEVEL, "", level);
	history.entry.wall_ms = wall_ms();
	return &history.entry;
}

void
history_start(enum history_theme theme, int64_t level, uint64_t seed)
{
	static const char *const zones[] = { "", "east", "east", "west" };
	struct row_node node = { .address = "10.0.0.1", .state = NODE_UP };

	history_free();
	rows = state_of_level(level);
	if (rows == NULL)
		abort();
	now_ms = 100000;
	history.random.state = seed;
	history.theme = theme;
	history.downtime_ms = 0;
	/* The budget for disruptive plans grows with the number of nodes. */
	history.nodes = theme <= THEME_OPERATOR_PLANS ? ONE_OF(3, 5, 20, 30) :
	    ONE_OF(3, 4, 6);
	for (int i = 0; i < history.nodes; i++) {
		snprintf(node.name, sizeof(node.name), "n%d", i);
		snprintf(node.zone, sizeof(node.zone), "%s", zones[i % 4]);
		node.member = i < 3 ? MEMBER_VOTER : MEMBER_PLAIN;
		put_row(ROW_TABLE_NODE, &node);
	}
}

void
history_free(void)
{
	if (rows != NULL)
		state_drop(rows);
	rows = NULL;
	changes_free(&changes);
}
