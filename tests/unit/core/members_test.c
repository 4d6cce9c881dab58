/*
 * Test which nodes are trusted as members, based on the Raft configuration,
 * possession of the CA key, and the roles that an administrator assigned.  The
 * log, rules and certificate authority are real.
 */
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/core.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/version.h"
#include "rules/raft_role.h"
#include "tests/unit/core/node.h"
#include "tests/unit/suite.h"
#include "tls/authority.h"

static struct node node;
static struct cluster cluster;
static struct config *config;

static void
say_seat(const char *name, enum node_seat seat)
{
	struct entry entry;
	char request[16];

	snprintf(request, sizeof(request), "%s-%s", name, seat_word(seat));
	node_begin(&entry, ENTRY_NODE_SEAT, request);
	(void)entry_add_target(&entry, name);
	(void)entry_add_number(&entry, ARGUMENT_SEAT, seat);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
}

static void
put_node(const char *name, enum node_seat seat)
{
	struct entry entry;

	node_begin(&entry, ENTRY_NODE_REGISTER, name);
	entry.caller.role = ROLE_SYSTEM;
	entry.caller.via = VIA_SYSTEM;
	(void)entry_add_target(&entry, name);
	(void)entry_add_text(&entry, ARGUMENT_ADDRESS, "192.0.2.9:7433");
	(void)entry_add_text(&entry, ARGUMENT_VERSION, DROVER_VERSION);
	(void)entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
	if (seat != SEAT_AUTO)
		say_seat(name, seat);
}

static void
begin(void)
{
	struct config_errors errors = { 0 };
	char detail[TLS_DETAIL_BYTES];

	node_make(&node);
	node_start(&node);
	node_settle(&node, NAN);
	CU_ASSERT_EQUAL_FATAL(authority_make(node_file(&node, "cluster"),
	    "farm", detail), 0);
	CU_ASSERT_EQUAL_FATAL(config_load(&config, NULL, &errors), 0);
	cluster = (struct cluster){ .name = "n1", .config = config,
		.shared = node.shared, .loop = &node.loop, .sink = &node.sink,
		.hello.address = "192.0.2.1:7433" };
	strcpy(cluster.identity.cluster, "farm");
}

static void
end(void)
{
	config_free(config);
	node_stop(&node);
	node_remove(&node);
}

/* Connect n6, a former Raft member that proves that it has the CA key. */
static void
meet_former(struct peers_node *known)
{
	struct cluster former = { .name = "n6", .shared = node.shared };

	strcpy(former.identity.cluster, "farm");
	cluster_members_prove(&former);
	*known = (struct peers_node){ .name = "n6", .about = former.hello };
	cluster_members_meet(&cluster, known);
	CU_ASSERT_TRUE(known->proven);
}

static void
holding_ca_key_does_not_confer_membership(void)
{
	struct consensus *consensus;
	struct peers_node known;

	begin();
	put_node("n6", SEAT_AUTO);
	meet_former(&known);
	CU_ASSERT_FALSE(cluster_is_member(&cluster, &known));
	CU_ASSERT_FALSE(cluster_may_say(&cluster, &known, MESSAGE_ROLE));
	CU_ASSERT_FALSE(cluster_may_say(&cluster, &known, MESSAGE_AUTHORITY));
	CU_ASSERT_FALSE(cluster_may_say(&cluster, &known, MESSAGE_REPLACE_KEY));
	CU_ASSERT_FALSE(cluster_may_say(&cluster, &known, MESSAGE_REPAIR));
	CU_ASSERT_FALSE(cluster_may_say(&cluster, &known, MESSAGE_EPOCH));
	/*
	 * Without the log, this node cannot know whether n6 is a member again.
	 */
	consensus = node.shared->consensus;
	node.shared->consensus = NULL;
	CU_ASSERT_TRUE(cluster_is_member(&cluster, &known));
	node.shared->consensus = consensus;
	/* The same applies if n6 is in another epoch. */
	known.about.epoch = 1;
	CU_ASSERT_TRUE(cluster_is_member(&cluster, &known));
	/*
	 * It may have been assigned a role there, unless it is marked as plain.
	 */
	put_node("n7", SEAT_MEMBER);
	CU_ASSERT_TRUE(cluster_is_member(&cluster, &known));
	say_seat("n6", SEAT_PLAIN);
	CU_ASSERT_FALSE(cluster_is_member(&cluster, &known));
	end();
}

static void
candidates_not_trusted_if_roles_scarce(void)
{
	begin();
	put_node("n2", SEAT_AUTO);
	put_node("n3", SEAT_PLAIN);
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n1"));
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n2"));
	CU_ASSERT_FALSE(cluster_trusts(&cluster, "n3"));
	CU_ASSERT_FALSE(cluster_trusts(&cluster, "n9"));
	/* Six nodes compete for five Raft positions, one of which is taken. */
	put_node("n4", SEAT_AUTO);
	put_node("n5", SEAT_AUTO);
	put_node("n6", SEAT_AUTO);
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n2"));
	put_node("n7", SEAT_AUTO);
	CU_ASSERT_FALSE(cluster_trusts(&cluster, "n2"));
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n1"));
	end();
}

static void
only_designated_members_trusted_in_advance(void)
{
	begin();
	put_node("n2", SEAT_AUTO);
	put_node("n3", SEAT_MEMBER);
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n1"));
	CU_ASSERT_FALSE(cluster_trusts(&cluster, "n2"));
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n3"));
	end();
}

static bool
is_changed(struct node *it)
{
	(void)it;
	return !cluster.roles.changing;
}

static enum consensus_seat
seat_in_log(const char *name)
{
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = consensus_servers(node.shared->consensus, servers,
	    CONSENSUS_SERVERS_MAX);

	for (i = 0; i < count; i++)
		if (strcmp(servers[i].address, name) == 0)
			return servers[i].raft_role;
	CU_FAIL_FATAL("no such server");
	return CONSENSUS_SEAT_SPARE;
}

static void
added(void *context, int status)
{
	(void)context;
	CU_ASSERT_EQUAL(status, 0);
	cluster.roles.changing = false;
}

/* Mark a node as up for long enough to become a Raft member. */
static void
bring_up(struct peers_node *known, const char *name, uint64_t server)
{
	struct row_node *row = malloc(sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	*known = (struct peers_node){ .linked = true,
		.about = { .has_log = true, .server = server,
		.level = FEATURE_NEWEST, .address = "192.0.2.9:7433" } };
	snprintf(known->name, sizeof(known->name), "%s", name);
	*row = *state_node(node.shared->current, name);
	row->state = NODE_UP;
	row->state_ms = shared_time_ms(node.shared) - ROLE_UP_MS;
	CU_ASSERT_EQUAL_FATAL(state_put(node.shared->current, ROW_TABLE_NODE,
	    row), 0);
}

static void
look_at_seats(void)
{
	cluster.roles.changed_ms = INT64_MIN / 2;
	roles_assign(&cluster);
}

/* The first explicit role is assigned between adding n2 and promoting it. */
static void
node_being_added_still_promoted(void)
{
	struct peers_node other, *known[] = { &other };

	begin();
	cluster.peers = (struct peers){ .nodes = known, .count = 1 };
	put_node("n2", SEAT_AUTO);
	cluster.roles.changing = true;
	CU_ASSERT_EQUAL_FATAL(consensus_add(node.shared->consensus, 77, "n2",
	    added, NULL), 0);
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_changed));
	say_seat("n1", SEAT_MEMBER);
	CU_ASSERT_EQUAL(state_node(node.shared->current, "n2")->seat,
	    SEAT_AUTO);
	bring_up(&other, "n2", 77);
	look_at_seats();
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_changed));
	CU_ASSERT_EQUAL(seat_in_log("n2"), CONSENSUS_SEAT_STANDBY);
	end();
}

static int64_t
silence_of(uint64_t server)
{
	size_t i;

	for (i = 0; i < CONSENSUS_SERVERS_MAX; i++)
		if (cluster.roles.silences[i].server == server)
			return cluster.roles.silences[i].ms;
	return 0;
}

/*
 * n2 is up, but its Raft server never responds.  Time during which this node
 * was paused must not count as silence.
 */
static void
raft_silence_excludes_local_pauses(void)
{
	struct peers_node other, *known[] = { &other };
	int64_t before;

	begin();
	cluster.peers = (struct peers){ .nodes = known, .count = 1 };
	put_node("n2", SEAT_AUTO);
	cluster.roles.changing = true;
	CU_ASSERT_EQUAL_FATAL(consensus_add(node.shared->consensus, 77, "n2",
	    added, NULL), 0);
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_changed));
	bring_up(&other, "n2", 77);
	look_at_seats();
	CU_ASSERT_EQUAL(silence_of(77), 0);
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_changed));
	look_at_seats();
	before = silence_of(77);
	CU_ASSERT_TRUE(before > 0);
	look_at_seats();
	CU_ASSERT_TRUE(silence_of(77) > before);
	CU_ASSERT_TRUE(silence_of(77) < ROLE_DOWN_MS);
	end();
}

static size_t
count_events(enum event_id id)
{
	size_t i, count = 0;

	for (i = 0; i < node.event_count; i++)
		count += node.events[i].id == id;
	return count;
}

/* n2 is not a Raft member and has not been designated as one. */
static void
vacant_raft_role_reported_once(void)
{
	struct peers_node other, *known[] = { &other };
	struct drover_event event = { .kind = "seat.free" };

	begin();
	cluster.peers = (struct peers){ .nodes = known, .count = 1 };
	put_node("n2", SEAT_AUTO);
	say_seat("n1", SEAT_MEMBER);
	bring_up(&other, "n2", 0);
	other.about.has_log = false;
	look_at_seats();
	look_at_seats();
	CU_ASSERT_EQUAL(count_events(EVENT_SEAT_FREE), 1);
	/*
	 * The event is not repeated if another leader has already emitted it.
	 */
	cluster.roles.vacancy_reported = false;
	roles_note_event(&cluster, &event);
	look_at_seats();
	CU_ASSERT_EQUAL(count_events(EVENT_SEAT_FREE), 1);
	end();
}

static void
member_without_state_trusts_only_roster(void)
{
	static struct peers_node n2 = { .name = "n2" }, n3 = { .name = "n3" };
	static struct peers_node *linked[] = { &n2, &n3 };

	begin();
	cluster.peers = (struct peers){ .nodes = linked, .count = 2 };
	cluster.rosters.saved = json_pack("{s:[{s:s, s:s}]}", "members",
	    "name", "n2", "address", "192.0.2.2:7433");
	cluster.hello.has_log = true;
	node.shared->catching_up = true;
	CU_ASSERT_TRUE(cluster_trusts(&cluster, "n2"));
	CU_ASSERT_FALSE(cluster_trusts(&cluster, "n3"));
	node.shared->catching_up = false;
	json_decref(cluster.rosters.saved);
	end();
}

/* Return whether the first check of this address logs a warning. */
static bool
warns_of(const char *address)
{
	const char *path = node_file(&node, "stderr");
	int saved = dup(STDERR_FILENO);
	int file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	char text[256];

	CU_ASSERT_FATAL(saved != -1 && file != -1);
	snprintf(cluster.hello.address, sizeof(cluster.hello.address), "%s",
	    address);
	cluster.address = (struct cluster_addressing){ 0 };
	dup2(file, STDERR_FILENO);
	external_address_check(&cluster);
	dup2(saved, STDERR_FILENO);
	close(saved);
	close(file);
	return file_read_text(path, 0, text, sizeof(text)) > 0 &&
	    strstr(text, "node.address") != NULL;
}

static void
host_name_as_address_reported(void)
{
	begin();
	/* With a configured address, the check does not query any route. */
	free(config->node.address);
	config->node.address = strdup("192.0.2.1");
	CU_ASSERT_TRUE(warns_of("gpu1.example.org:7433"));
	CU_ASSERT_FALSE(warns_of("192.0.2.1:7433"));
	CU_ASSERT_FALSE(warns_of("[2001:db8::1]:7433"));
	CU_ASSERT_FALSE(warns_of(""));
	end();
}

static void
failed_roster_write_retried(void)
{
	const char *name = "cluster/roster.json";

	begin();
	/* A directory in the file's place makes the write fail. */
	CU_ASSERT_EQUAL_FATAL(mkdir(node_file(&node, name), 0700), 0);
	cluster_roster_poll(&cluster);
	CU_ASSERT_EQUAL_FATAL(rmdir(node_file(&node, name)), 0);
	cluster_roster_poll(&cluster);
	CU_ASSERT_FALSE(node_has(&node, name));
	node.loop.time += 60000;
	cluster_roster_poll(&cluster);
	uv_update_time(&node.loop);
	cluster_roster_free(&cluster);
	cluster.rosters = (struct cluster_rosters){ 0 };
	cluster_roster_load(&cluster);
	CU_ASSERT_PTR_NOT_NULL(roster_address(cluster.rosters.saved, "n1"));
	cluster_roster_free(&cluster);
	end();
}

int	__wrap_links_identity(const struct links *links, const char *name,
	    struct identity *identity);

int
__wrap_links_identity(const struct links *links, const char *name,
    struct identity *identity)
{
	(void)links;
	*identity = (struct identity){ .number = 0 };
	str_set(identity->node, sizeof(identity->node), name);
	return 0;
}

/* Return a roster with the first "count" of the nodes n2, n1, n3 and n4. */
static json_t *
make_roster(size_t count)
{
	static const char *const names[] = { "n2", "n1", "n3", "n4" };
	json_t *members = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(members, json_pack("{s:s, s:s}",
		    "name", names[i], "address", "192.0.2.2:7433"));
	return json_pack("{s:o}", "members", members);
}

/* Return whether n1 trusts n2, which says that it is now the only member. */
static bool
trusts_last_member(size_t saved_count)
{
	struct peers_node n2 = { .name = "n2", .linked = true };
	struct peers_node *linked[] = { &n2 };
	bool sure;

	cluster.peers = (struct peers){ .nodes = linked, .count = 1 };
	cluster.rosters = (struct cluster_rosters){
		.saved = make_roster(saved_count), .current = make_roster(1),
		.unopposed_ms = uv_now(&node.loop) };
	n2.roster = cluster.rosters.current;
	sure = cluster_roster_is_sure(&cluster);
	cluster_roster_free(&cluster);
	cluster.peers = (struct peers){ .count = 0 };
	return sure;
}

static void
former_member_does_not_wait_for_itself(void)
{
	begin();
	node.shared->catching_up = true;
	CU_ASSERT_TRUE(trusts_last_member(1));
	CU_ASSERT_TRUE(trusts_last_member(2));
	CU_ASSERT_FALSE(trusts_last_member(3));
	CU_ASSERT_FALSE(trusts_last_member(4));
	node.shared->catching_up = false;
	end();
}

static const struct suite_test tests[] = {
	{ "a former member does not wait for its own roster",
	    former_member_does_not_wait_for_itself },
	{ "a failed write of the roster is retried",
	    failed_roster_write_retried },
	{ "a host name as address is reported", host_name_as_address_reported },
	{ "a member without its state trusts only the roster",
	    member_without_state_trusts_only_roster },
	{ "holding the CA key does not confer membership",
	    holding_ca_key_does_not_confer_membership },
	{ "candidates are not trusted if roles are scarce",
	    candidates_not_trusted_if_roles_scarce },
	{ "a node being added is still promoted",
	    node_being_added_still_promoted },
	{ "Raft silence excludes local pauses",
	    raft_silence_excludes_local_pauses },
	{ "a vacant Raft role is reported once",
	    vacant_raft_role_reported_once },
	{ "only designated members are trusted in advance",
	    only_designated_members_trusted_in_advance },
};

SUITE_MAIN("core-members", tests)
