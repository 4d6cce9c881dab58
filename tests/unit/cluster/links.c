/*
 * Check connection setup, reconnection, backpressure and certificate renewal
 * on links between nodes, using real sockets and one event loop.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/discovery.h"
#include "cluster/links_internal.h"
#include "lib/util.h"
#include "tests/unit/cluster/ends.h"
#include "tests/unit/collect/loop_await.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

static void
one_link_carries_both_directions(void)
{
	struct link_status status;
	struct two two;

	two_open(&two);
	CU_ASSERT_EQUAL(links_send(two.a.links, "b", LINK_FREE, "x", 1),
	    -ENOTCONN);
	two_link(&two);
	CU_ASSERT_TRUE(ends_agree(&two.a, &two.b));
	CU_ASSERT_STRING_EQUAL(two.a.hello, "{\"node\":\"b\"}");
	CU_ASSERT_STRING_EQUAL(two.b.hello, "{\"node\":\"a\"}");
	CU_ASSERT_EQUAL(links_send(two.a.links, "b", LINK_FREE, "x", 1), 0);
	CU_ASSERT_EQUAL(links_send(two.b.links, "a", LINK_FREE, NULL, 0), 0);
	AWAIT(&two.loop, two.a.came == 1 && two.b.came == 1);
	AWAIT(&two.loop, links_status(two.a.links, "b", &status) == 0 &&
	    status.round_trip_us > 0);
	CU_ASSERT_TRUE(status.up && !status.dialed);
	CU_ASSERT_TRUE(status.round_trip_us < 10000000);
	CU_ASSERT_TRUE(status.expires_s > time(NULL));
	CU_ASSERT_EQUAL(links_status(two.b.links, "a", &status), 0);
	CU_ASSERT_TRUE(status.up && status.dialed);
	CU_ASSERT_STRING_EQUAL(status.address, two.a.address);
	CU_ASSERT_EQUAL(links_status(two.b.links, "c", &status), -ENOENT);
	CU_ASSERT_TRUE(two.a.heard > 0 && two.b.heard > 0);
	two_close(&two);
}

/* Run the loop for a random time of up to most_us microseconds. */
static void
run_for(uv_loop_t *loop, int most_us)
{
	uint64_t until = uv_hrtime() + (uint64_t)(rand() % most_us) * 1000;

	while (uv_hrtime() < until)
		uv_run(loop, UV_RUN_NOWAIT);
}

static void
simultaneous_dials_leave_one_link(void)
{
	struct two two;
	int round;

	srand(1);
	two_open(&two);
	end_listen(&two.b);
	for (round = 0; round < 200; round++) {
		two.a.ups = two.b.ups = two.a.downs = two.b.downs = 0;
		end_want(round % 2 == 0 ? &two.a : &two.b,
		    round % 2 == 0 ? &two.b : &two.a);
		run_for(&two.loop, 4000);
		end_want(round % 2 == 0 ? &two.b : &two.a,
		    round % 2 == 0 ? &two.a : &two.b);
		AWAIT(&two.loop, ends_agree(&two.a, &two.b));
		CU_ASSERT_EQUAL(two.a.ups, 1);
		CU_ASSERT_EQUAL(two.b.ups, 1);
		CU_ASSERT_EQUAL(two.a.downs + two.b.downs, 0);
		links_unwant(two.a.links, "b");
		links_unwant(two.b.links, "a");
		links_drop(two.a.links, "b", "the next round");
		AWAIT(&two.loop, two.a.downs == 1 && two.b.downs == 1);
		CU_ASSERT_STRING_EQUAL(two.b.why, "a: the next round");
	}
	two_close(&two);
}

static void
returning_node_reconnected(void)
{
	struct link_status status;
	struct two two;

	two_open(&two);
	two_link(&two);
	end_stop(&two.a);
	AWAIT(&two.loop, two.b.downs == 1);
	AWAIT(&two.loop, links_status(two.b.links, "a", &status) == 0 &&
	    status.failures > 0);
	CU_ASSERT_FALSE(status.up);
	CU_ASSERT_STRING_EQUAL(status.why, "connection refused");
	end_start(&two.a, &two.loop);
	end_listen(&two.a);
	AWAIT(&two.loop, two.a.ups == 2 && two.b.ups == 2);
	CU_ASSERT_TRUE(ends_agree(&two.a, &two.b));
	two_close(&two);
}

static struct link *
link_of(const struct end *end, const char *node)
{
	return peer_find(end->links, node)->link;
}

/* Stop reading from the link, and disable its silence timeout. */
static void
deafen(struct link *link)
{
	uv_read_stop(&link->stream.uv.stream);
	link->silent_most = UINT_MAX;
}

/*
 * Simulate a frozen process whose kernel still acknowledges data.  The peer
 * must keep the link for a while, whichever side dialed.
 */
static void
check_stands_still(struct two *two, struct end *still, struct end *other)
{
	struct link_status status;

	deafen(link_of(still, other->name));
	uv_timer_stop(&still->links->heartbeat);
	AWAIT(&two->loop, other->downs > 0 ||
	    link_of(other, still->name)->silent > 3 * LINKS_SILENCE);
	CU_ASSERT_EQUAL(links_status(other->links, still->name, &status), 0);
	CU_ASSERT_TRUE(status.up && status.stands_still);
	AWAIT(&two->loop, other->downs == 1);
	CU_ASSERT_STRING_EQUAL(other->why,
	    "no data received for 60 heartbeats");
}

static void
paused_node_keeps_link_for_while(void)
{
	struct link_status status;
	struct two two;

	two_open(&two);
	two_link(&two);
	CU_ASSERT_EQUAL(links_status(two.b.links, "a", &status), 0);
	CU_ASSERT_FALSE(status.stands_still);
	check_stands_still(&two, &two.a, &two.b);
	two_close(&two);
	two_open(&two);
	two_link(&two);
	check_stands_still(&two, &two.b, &two.a);
	two_close(&two);
}

/* With a closed receive window, the kernel acknowledges only rare probes. */
static void
paused_node_with_full_buffer_keeps_link(void)
{
	static char bytes[100000];
	struct two two;

	two_open(&two);
	two_link(&two);
	deafen(link_of(&two.a, "b"));
	uv_timer_stop(&two.a.links->heartbeat);
	AWAIT(&two.loop, link_of(&two.b, "a")->silent >= LINKS_SILENCE / 2);
	while (links_waiting(two.b.links, "a") < LINKS_WAITING_BYTES_MAX / 4)
		CU_ASSERT_EQUAL_FATAL(links_send(two.b.links, "a", LINK_FREE,
		    bytes, sizeof(bytes)), 0);
	check_stands_still(&two, &two.a, &two.b);
	two_close(&two);
}

/* "other" redials before "deaf" has noticed that the old link is broken. */
static void
check_replaced(struct two *two, struct end *deaf, struct end *other)
{
	struct link *link;

	link = link_of(deaf, other->name);
	AWAIT(&two->loop, !link_is_young(link));
	deafen(link);
	/* Block writes too, because a failed write would reveal the break. */
	link->sending = 1;
	link_end(link_of(other, deaf->name), false, "cut");
	AWAIT(&two->loop, deaf->ups == 2 && other->ups == 2);
	CU_ASSERT_EQUAL(deaf->downs, 1);
	CU_ASSERT_STRING_EQUAL(deaf->why, "peer has reconnected");
	AWAIT(&two->loop, ends_agree(deaf, other));
}

static void
a_link_that_one_side_lost_is_replaced(void)
{
	struct two two;

	two_open(&two);
	end_stop(&two.a);
	two.a.greeting_ms = 200;
	end_start(&two.a, &two.loop);
	end_listen(&two.a);
	two_link(&two);
	check_replaced(&two, &two.a, &two.b);
	two_close(&two);
	/* Repeat with the roles swapped, so that a loses the link. */
	two_open(&two);
	end_listen(&two.b);
	end_want(&two.a, &two.b);
	AWAIT(&two.loop, two.a.ups > 0 && two.b.ups > 0);
	check_replaced(&two, &two.b, &two.a);
	two_close(&two);
}

static void
slow_reader_uses_bounded_memory(void)
{
	static char bytes[100000];
	struct two two;
	int error;

	two_open(&two);
	two_link(&two);
	deafen(link_of(&two.b, "a"));
	do {
		error = links_offer(two.a.links, "b", LINK_FREE, bytes,
		    sizeof(bytes));
		uv_run(&two.loop, UV_RUN_NOWAIT);
	} while (error == 0);
	CU_ASSERT_EQUAL(error, -ENOBUFS);
	CU_ASSERT_TRUE(links_waiting(two.a.links, "b") <=
	    LINKS_OFFER_BYTES + sizeof(bytes) + 100);
	CU_ASSERT_EQUAL(two.a.downs, 0);
	while (error != -ENOBUFS || links_waiting(two.a.links, "b") > 0)
		error = links_send(two.a.links, "b", LINK_FREE, bytes,
		    sizeof(bytes));
	AWAIT(&two.loop, two.a.downs == 1);
	CU_ASSERT_STRING_EQUAL(two.a.why, "peer is reading too slowly");
	two_close(&two);
}

/* Each side sends sequence numbers and expects the peer's in order. */
struct count {
	uint32_t	sent;
	uint32_t	seen;
};

static void
take_number(struct end *end, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	struct count *count = end->data;
	uint32_t number;

	(void)node;
	CU_ASSERT_EQUAL(type, LINK_FREE);
	CU_ASSERT_TRUE_FATAL(length >= sizeof(number));
	memcpy(&number, bytes, sizeof(number));
	CU_ASSERT_EQUAL_FATAL(number, count->seen);
	count->seen++;
}

/* Send the next number in a frame of random, occasionally large, size. */
static void
send_number(struct end *end, const char *node)
{
	static char bytes[200000];
	struct count *count = end->data;

	memcpy(bytes, &count->sent, sizeof(count->sent));
	CU_ASSERT_EQUAL_FATAL(links_send(end->links, node, LINK_FREE, bytes,
	    4 + (size_t)rand() % (rand() % 50 == 0 ? 200000 : 400) / 2), 0);
	count->sent++;
}

/* Renew the certificate of one node while both are sending. */
static void
check_renewed(struct end *renewed, struct two *two)
{
	struct count a = { 0 }, b = { 0 };
	char detail[LINKS_DETAIL_BYTES];
	struct end *other = renewed == &two->a ? &two->b : &two->a;
	uint64_t id;

	two->a.take = two->b.take = take_number;
	two->a.data = &a;
	two->b.data = &b;
	end_certify(renewed, two->cluster, 7, 2 * END_LIFE_S);
	id = link_of(renewed, other->name)->id;
	CU_ASSERT_EQUAL(links_renew(renewed->links, detail), 0);
	while (link_of(renewed, other->name)->id == id ||
	    !ends_agree(renewed, other)) {
		send_number(&two->a, "b");
		send_number(&two->b, "a");
		uv_run(&two->loop, UV_RUN_NOWAIT);
	}
	AWAIT(&two->loop, a.seen == b.sent && b.seen == a.sent);
	CU_ASSERT_EQUAL(two->a.ups + two->b.ups, 2);
	CU_ASSERT_EQUAL(two->a.downs + two->b.downs, 0);
}

static void
unread_link_can_be_renewed(void)
{
	struct two two;
	uint64_t id;
	int i;

	two_open(&two);
	end_stop(&two.a);
	two.a.greeting_ms = 300;
	end_start(&two.a, &two.loop);
	end_listen(&two.a);
	two_link(&two);
	AWAIT(&two.loop, !link_is_young(link_of(&two.a, "b")));
	id = link_of(&two.a, "b")->id;
	links_hold(two.b.links, "a", true);
	for (i = 0; i < 10; i++)
		CU_ASSERT_EQUAL(links_send(two.a.links, "b", LINK_FREE, "x",
		    1), 0);
	dialer_renew(peer_find(two.b.links, "a"));
	AWAIT(&two.loop, link_of(&two.a, "b")->id != id);
	for (i = 0; i < 10; i++)
		CU_ASSERT_EQUAL(links_send(two.a.links, "b", LINK_FREE, "x",
		    1), 0);
	AWAIT(&two.loop, ends_agree(&two.a, &two.b));
	CU_ASSERT_EQUAL(two.b.came, 10);
	links_hold(two.b.links, "a", false);
	AWAIT(&two.loop, two.b.came == 20);
	CU_ASSERT_EQUAL(two.a.downs + two.b.downs, 0);
	two_close(&two);
}

static void
links_work_over_ipv6(void)
{
	char detail[LINKS_DETAIL_BYTES];
	struct two two;

	two_open(&two);
	if (links_listen(two.a.links, "[::1]:0", detail) != 0) {
		suite_skip("cannot bind to the IPv6 loopback address");
		two_close(&two);
		return;
	}
	strcpy(two.a.address, "[::1]:0");
	end_listen(&two.a);
	CU_ASSERT_PTR_NOT_NULL(strstr(two.a.address, "[::1]:"));
	two_link(&two);
	CU_ASSERT_TRUE(ends_agree(&two.a, &two.b));
	two_close(&two);
}

/* After a renewal, the dialer reconnects, or the other side asks it to. */
static void
check_renewals(bool a_dials)
{
	struct link_status status;
	struct two two;
	int64_t soon;

	two_open(&two);
	end_stop(&two.a);
	end_stop(&two.b);
	two.a.greeting_ms = two.b.greeting_ms = 300;
	end_start(&two.a, &two.loop);
	end_start(&two.b, &two.loop);
	end_listen(a_dials ? &two.b : &two.a);
	end_want(a_dials ? &two.a : &two.b, a_dials ? &two.b : &two.a);
	AWAIT(&two.loop, two.a.ups > 0 && two.b.ups > 0);
	soon = time(NULL) + END_LIFE_S + 60;
	check_renewed(&two.b, &two);
	CU_ASSERT_EQUAL(links_status(two.a.links, "b", &status), 0);
	CU_ASSERT_TRUE(status.expires_s > soon);
	check_renewed(&two.a, &two);
	CU_ASSERT_EQUAL(links_status(two.b.links, "a", &status), 0);
	CU_ASSERT_TRUE(status.expires_s > soon);
	two_close(&two);
}

static void
renewed_certificates_interrupt_nothing(void)
{
	check_renewals(false);
	check_renewals(true);
}

static void
link_lost_during_renewal_is_redialed(void)
{
	struct link_peer *peer;
	struct two two;

	two_open(&two);
	two_link(&two);
	peer = peer_find(two.b.links, "a");
	dialer_renew(peer);
	link_end(peer->link, false, "cut");
	link_end(peer->dialing, false, "cut");
	AWAIT(&two.loop, two.b.ups == 2);
	two_close(&two);
}

/* The pause is at most 5 s, and a random part adds up to half of that. */
static void
pause_between_dials_is_limited(void)
{
	uint64_t longest_ms = 0;
	struct link_peer *peer;
	struct two two;

	two_open(&two);
	end_want(&two.b, &two.a);
	peer = peer_find(two.b.links, "a");
	for (int i = 0; i < 100; i++) {
		dialer_failed(peer, "down");
		longest_ms = MAX(longest_ms, peer->dial_ms - uv_now(&two.loop));
	}
	CU_ASSERT_TRUE(longest_ms > 5000 && longest_ms < 7500);
	two_close(&two);
}

/* The seeds follow a member's current and saved addresses. */
static void
last_seed_is_dialed(void)
{
	const char *addresses[2 + FINDER_ADDRESSES_MAX];
	size_t last = ARRAY_SIZE(addresses) - 1;
	struct two two;

	two_open(&two);
	for (size_t i = 0; i < last; i++)
		addresses[i] = "127.0.0.1:0";
	addresses[last] = two.a.address;
	CU_ASSERT_EQUAL_FATAL(links_want(two.b.links, "a", addresses,
	    last + 1), 0);
	/* Skip the pauses after the addresses that refuse. */
	peer_find(two.b.links, "a")->next = last;
	AWAIT(&two.loop, two.b.ups == 1);
	two_close(&two);
}

static void
known_address_is_dialed_between_seeds(void)
{
	const char *addresses[2 + FINDER_ADDRESSES_MAX];
	struct link_peer *peer;
	struct two two;

	two_open(&two);
	addresses[0] = two.a.address;
	for (size_t i = 1; i < ARRAY_SIZE(addresses); i++)
		addresses[i] = "127.0.0.1:0";
	CU_ASSERT_EQUAL_FATAL(links_want(two.b.links, "a", addresses,
	    ARRAY_SIZE(addresses)), 0);
	/* Skip the pauses after most of the seeds. */
	peer = peer_find(two.b.links, "a");
	peer->next = 31;
	AWAIT(&two.loop, two.b.ups == 1);
	CU_ASSERT_EQUAL(peer->next, 33);
	two_close(&two);
}

/* The seeds usually lead to other nodes, or to machines that are off. */
static void
lost_link_is_redialed_before_seeds(void)
{
	const char *addresses[2];
	struct two two;

	two_open(&two);
	addresses[0] = two.a.address;
	addresses[1] = "127.0.0.1:0";
	CU_ASSERT_EQUAL_FATAL(links_want(two.b.links, "a", addresses, 2), 0);
	AWAIT(&two.loop, two.a.ups == 1 && two.b.ups == 1);
	links_drop(two.a.links, "b", "test");
	AWAIT(&two.loop, two.b.ups == 2);
	/* The first attempt has succeeded. */
	CU_ASSERT_EQUAL(peer_find(two.b.links, "a")->next, 1);
	two_close(&two);
}

static void
only_the_peer_gets_the_shutdown_code(void)
{
	struct two two;

	two_open(&two);
	two_link(&two);
	links_unwant(two.b.links, "a");
	links_leave(two.a.links, "b", "any words");
	AWAIT(&two.loop, two.a.downs == 1 && two.b.downs == 1);
	CU_ASSERT_EQUAL(two.a.reason.code, LINK_REASON_OTHER);
	CU_ASSERT_EQUAL(two.b.reason.code, LINK_REASON_SHUTDOWN);
	CU_ASSERT_STRING_EQUAL(two.b.why, "a: any words");
	two_close(&two);
}

static void
refusal_carries_its_reason(void)
{
	struct link_status status;
	struct two two;

	two_open(&two);
	two.a.refuses = "b";
	two.a.refusal = (struct link_reason){ LINK_REASON_REMOVED, UINT64_MAX,
		"3 17" };
	end_want(&two.b, &two.a);
	AWAIT(&two.loop, two.b.reason.code == LINK_REASON_REMOVED);
	CU_ASSERT_EQUAL(two.b.reason.epoch, UINT64_MAX);
	CU_ASSERT_STRING_EQUAL(two.b.reason.recoveries, "3 17");
	CU_ASSERT_EQUAL(links_status(two.b.links, "a", &status), 0);
	CU_ASSERT_STRING_EQUAL(status.why, "a: b was removed");
	two_close(&two);
}

static const struct suite_test tests[] = {
	{ "only the peer gets the shutdown code",
	    only_the_peer_gets_the_shutdown_code },
	{ "a refusal carries its reason", refusal_carries_its_reason },
	{ "one link carries both directions",
	    one_link_carries_both_directions },
	{ "simultaneous dials leave one link",
	    simultaneous_dials_leave_one_link },
	{ "a returning node is reconnected", returning_node_reconnected },
	{ "a paused node keeps its link for a while",
	    paused_node_keeps_link_for_while },
	{ "a paused node with a full buffer keeps its link",
	    paused_node_with_full_buffer_keeps_link },
	{ "a link that one side lost is replaced",
	    a_link_that_one_side_lost_is_replaced },
	{ "a slow reader uses bounded memory",
	    slow_reader_uses_bounded_memory },
	{ "an unread link can be renewed", unread_link_can_be_renewed },
	{ "a link that is lost during its renewal is redialed",
	    link_lost_during_renewal_is_redialed },
	{ "the pause between dials is limited",
	    pause_between_dials_is_limited },
	{ "the last seed is dialed", last_seed_is_dialed },
	{ "the known address is dialed between the seeds",
	    known_address_is_dialed_between_seeds },
	{ "a lost link is redialed before the seeds",
	    lost_link_is_redialed_before_seeds },
	{ "links work over IPv6", links_work_over_ipv6 },
	{ "renewed certificates interrupt nothing",
	    renewed_certificates_interrupt_nothing },
};

SUITE_MAIN("links", tests)
