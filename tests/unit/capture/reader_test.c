/* Test how the reader follows connections, and what it refuses to believe. */
#include <math.h>

#include "lib/util.h"
#include "tests/unit/capture/tap.h"
#include "tests/unit/suite.h"

static struct tap tap;
static struct tap_link peer;

static void
start(void)
{
	tap_close(&tap);
	tap_open(&tap);
	peer = tap_connect(&tap, 40000);
}

static void
ask(void)
{
	tap_send(&peer, TAP_CLIENT, tap_request("/api/chat", "", TAP_CHAT));
}

static void
respond(void)
{
	tap_send(&peer, TAP_SERVER, tap_response(200, TAP_JSON, TAP_DONE));
}

static struct tap_segment
prepare(enum tap_side side, const char *text)
{
	return tap_prepare(&peer, side, text, strlen(text), 0);
}

static void
expect(size_t count, enum report_outcome result)
{
	CU_ASSERT_EQUAL_FATAL(tap.ended_count, count);
	CU_ASSERT_EQUAL(tap_last(&tap)->result, result);
}

static void
messages_are_framed_as_http_requires(void)
{
	start();
	tap_send(&peer, TAP_CLIENT, "HEAD / HTTP/1.1\r\nHost: a\r\n\r\n"
	    "POST /api/chat HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\n"
	    "Transfer-Encoding: chunked\r\n\r\n");
	tap_send(&peer, TAP_SERVER, "HTTP/1.1 200 OK\r\nContent-Length: 17\r\n"
	    "\r\nHTTP/1.1 100 Continue\r\n\r\n");
	tap_send(&peer, TAP_CLIENT, tap_chunk(TAP_CHAT));
	tap_send(&peer, TAP_CLIENT, tap_chunk(""));
	respond();
	expect(1, REPORT_SERVED);
	CU_ASSERT_STRING_EQUAL(tap_last(&tap)->model, "tiny");

	ask();
	tap_send(&peer, TAP_SERVER, "HTTP/1.0 200 OK\r\n\r\n" TAP_DONE);
	CU_ASSERT_EQUAL(tap.ended_count, 1);
	tap_signal(&peer, TAP_SERVER, TH_FIN);
	expect(2, REPORT_SERVED);
}

static void
an_open_connection_is_read_from_its_next_request(void)
{
	start();
	peer = tap_link_make(&tap, 40001);
	peer.is_ipv6 = true;
	tap_send(&peer, TAP_CLIENT, "the end of a body\"}");
	respond();
	CU_ASSERT_EQUAL(tap.ended_count, 0);
	ask();
	respond();
	expect(1, REPORT_SERVED);
	CU_ASSERT_STRING_EQUAL(tap_last(&tap)->client, "2001:db8::7");
}

static void
a_blob_of_gigabytes_is_skipped(void)
{
	start();
	tap_send(&peer, TAP_CLIENT, "POST /api/blobs/sha256:00 HTTP/1.1\r\n"
	    "Host: a\r\nContent-Length: 10000000000\r\n\r\n");
	for (int i = 0; i < 100; i++) {
		peer.next[TAP_CLIENT] += 100000000;
		tap_signal(&peer, TAP_SERVER, 0);
	}
	tap_send(&peer, TAP_SERVER, tap_response(201, TAP_JSON, ""));
	ask();
	respond();
	expect(1, REPORT_SERVED);
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.status.lost_ns, 0);
}

static void
a_gap_in_a_known_length_spoils_only_fields(void)
{
	struct tap_segment segment;

	start();
	segment = prepare(TAP_CLIENT, tap_request("/api/generate", "",
	    "{\"model\":\"tiny\",\"prompt\":\"Hello quinceharbour\"}"));
	segment.cut = 10;
	tap_show(&peer, segment);
	segment = prepare(TAP_SERVER, tap_response(200, TAP_JSON, TAP_DONE));
	segment.cut = 20;
	tap_show(&peer, segment);
	expect(1, REPORT_SERVED);
	CU_ASSERT_STRING_EQUAL(tap_last(&tap)->model, "tiny");
	CU_ASSERT(isnan(tap_last(&tap)->output_tokens));
}

static void
a_gap_in_a_stream_leaves_the_result_unknown(void)
{
	start();
	ask();
	tap_send(&peer, TAP_SERVER, TAP_LINES);
	(void)prepare(TAP_SERVER, tap_chunk(TAP_DONE));
	tap_send(&peer, TAP_SERVER, tap_chunk(""));
	expect(1, REPORT_UNKNOWN);
	ask();
	respond();
	expect(2, REPORT_SERVED);

	/* The server's error follows a departure that was not captured. */
	ask();
	(void)tap_prepare(&peer, TAP_CLIENT, NULL, 0, TH_FIN);
	tap_send(&peer, TAP_SERVER, tap_response(500, TAP_JSON, "{}"));
	expect(3, REPORT_UNKNOWN);
}

static void
a_missed_request_is_admitted(void)
{
	start();
	(void)prepare(TAP_CLIENT, tap_request("/api/chat", "", TAP_CHAT));
	respond();
	tap_wait(&tap, 1000);
	CU_ASSERT(tap.ended_count == 0 && tap.status.lost_ns != 0);

	/* Go accepts a head that the strict parser does not. */
	start();
	tap_send(&peer, TAP_CLIENT, "POST /api/chat HTTP/1.1\nHost: a\n\n");
	tap_send(&peer, TAP_SERVER, tap_response(500, TAP_JSON, "{}"));
	tap_wait(&tap, 1000);
	CU_ASSERT(tap.ended_count == 0 && tap.status.lost_ns != 0);
}

static void
a_request_whose_end_may_be_lost_is_no_hang(void)
{
	start();
	ask();
	capture_reader_note_loss(tap.reader, tap.now_ns);
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, 0);
	tap_send(&peer, TAP_SERVER, TAP_LINES);
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, 1);

	/* The client loses its network, and the server repeats a segment. */
	struct tap_segment segment = prepare(TAP_SERVER,
	    tap_chunk(TAP_TOKEN("a")));

	tap_show(&peer, segment);
	tap_wait(&tap, 15000);
	tap_show(&peer, segment);
	tap_wait(&tap, 3700000);
	CU_ASSERT(tap.running_count == 0 && tap.ended_count == 0);
	(void)tap_connect(&tap, 40001);
	tap_wait(&tap, 1000);
	expect(1, REPORT_UNKNOWN);
}

static void
only_the_server_can_respond(void)
{
	struct tap_link forger;
	struct tap_segment segment;
	const char *text = tap_response(500, TAP_JSON, "{}");

	start();
	ask();
	forger = peer;
	segment = tap_prepare(&forger, TAP_SERVER, text, strlen(text), 0);
	segment.is_forged = true;
	tap_show(&peer, segment);
	segment.flags = TH_RST;
	tap_show(&peer, segment);
	respond();
	expect(1, REPORT_SERVED);
}

static void
a_request_that_the_server_has_not_received_is_none(void)
{
	const char *text = tap_request("/api/chat", "", TAP_CHAT);
	struct tap_link before;

	start();
	peer = tap_link_make(&tap, 40001);
	tap_show(&peer, prepare(TAP_CLIENT, text));
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, 0);
	tap_signal(&peer, TAP_SERVER, TH_RST);

	/* The server closes an idle connection just as a request arrives. */
	before = peer = tap_connect(&tap, 40002);
	tap_show(&peer, prepare(TAP_CLIENT, text));
	tap_signal(&before, TAP_SERVER, TH_FIN);
	tap_close(&tap);
	CU_ASSERT_EQUAL(tap.ended_count, 0);
}

/* A server closes an idle connection, or one that is not to be kept alive. */
static void
nothing_is_missed_after_the_server_has_closed(void)
{
	for (int crosses = 0; crosses < 2; crosses++) {
		start();
		ask();
		respond();
		tap_signal(&peer, TAP_SERVER, TH_FIN);
		if (crosses)
			ask();
		tap_signal(&peer, TAP_CLIENT, TH_FIN);
		tap_signal(&peer, TAP_SERVER, 0);
		tap_wait(&tap, 1000);
		expect(1, REPORT_SERVED);
		CU_ASSERT_EQUAL(tap.status.lost_ns, 0);
	}
}

static void
a_reused_port_is_a_new_connection(void)
{
	start();
	ask();
	tap_signal(&peer, TAP_CLIENT, TH_RST);
	peer.next[TAP_SERVER] += 5000000;
	tap_link_shake(&peer);
	ask();
	respond();
	expect(2, REPORT_SERVED);
}

static enum capture_obstacle
get_obstacle(const char *request, const char *response)
{
	start();
	tap_send(&peer, TAP_CLIENT, request);
	tap_send(&peer, TAP_SERVER, response);
	tap_wait(&tap, 1000);
	return tap.status.obstacle;
}

static void
only_what_the_server_accepts_is_an_obstacle(void)
{
	static const char hello[] = "\x16\x03\x01\x02", refusal[] =
	    "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n";
	static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
	const char *packed = tap_request("/v1/responses",
	    "Content-Encoding: zstd\r\n", "\x28\xb5\x2f\xfd");

	CU_ASSERT_EQUAL(get_obstacle(hello, "\x16\x03\x03"), CAPTURE_TLS);
	CU_ASSERT_EQUAL(get_obstacle(hello, refusal), CAPTURE_READABLE);
	CU_ASSERT_EQUAL(get_obstacle(preface, "\x01\x01\x06\x04"),
	    CAPTURE_HTTP2);
	CU_ASSERT_EQUAL(get_obstacle(preface, refusal), CAPTURE_READABLE);
	CU_ASSERT_EQUAL(get_obstacle(packed, TAP_EVENTS), CAPTURE_ENCODING);
	CU_ASSERT_EQUAL(get_obstacle(packed, refusal), CAPTURE_READABLE);
	CU_ASSERT_EQUAL(get_obstacle(tap_request("/api/chat",
	    "Content-Encoding: UTF-8\r\n", TAP_CHAT), TAP_LINES),
	    CAPTURE_READABLE);
	CU_ASSERT_EQUAL(get_obstacle(tap_request("/api/chat", "", TAP_CHAT),
	    "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\n"
	    "Content-Length: 2\r\n\r\n\x1f\x8b"), CAPTURE_ENCODING);
}

static void
a_flood_of_connections_displaces_no_request(void)
{
	struct tap_link first;

	start();
	ask();
	first = peer;
	for (uint16_t port = 1; port < 10000; port++)
		(void)tap_connect(&tap, port);
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.status.lost_ns, 0);
	for (uint16_t port = 20000; port < 23000; port++) {
		peer = tap_connect(&tap, port);
		ask();
	}
	tap_wait(&tap, 1000);
	CU_ASSERT_EQUAL(tap.running_count, CAPTURE_RUNNING_MAX);
	CU_ASSERT_NOT_EQUAL(tap.status.lost_ns, 0);
	peer = first;
	respond();
	expect(1, REPORT_SERVED);
}

static void
a_quiet_port_needs_no_timer(void)
{
	start();
	ask();
	CU_ASSERT_EQUAL(tap_wait(&tap, 60000), -1);
	CU_ASSERT_EQUAL(tap.statuses, 2);
	tap.now_ns -= 3600 * NS_PER_S;
	tap_signal(&peer, TAP_CLIENT, 0);
	CU_ASSERT(capture_reader_poll(tap.reader, tap.now_ns) <=
	    CAPTURE_STATUS_MS + 1);
}

static void
a_new_request_is_listed_at_once(void)
{
	start();
	(void)tap_wait(&tap, 0);
	ask();
	(void)tap_wait(&tap, 0);
	CU_ASSERT_EQUAL(tap.running_count, 1);

	/* Neither its progress nor a flood multiplies the statuses. */
	tap.statuses = 0;
	tap_signal(&peer, TAP_SERVER, 0);
	(void)tap_wait(&tap, 0);
	CU_ASSERT_EQUAL(tap.statuses, 0);
	for (int ms = 0; ms < 10000; ms += 20) {
		respond();
		ask();
		(void)tap_wait(&tap, 20);
	}
	CU_ASSERT(tap.statuses <= 10000 / CAPTURE_STATUS_MS + 10 + 4);

	respond();
	tap.now_ns -= 3600 * NS_PER_S;
	(void)tap_wait(&tap, 0);
	ask();
	(void)tap_wait(&tap, 0);
	CU_ASSERT_EQUAL(tap.running_count, 1);
	CU_ASSERT_EQUAL(tap.running[0].started_ns, tap.now_ns);
}

static void
the_core_validates_each_member(void)
{
	json_t *object = json_loads("{\"id\":5,\"result\":0,\"status\":200,"
	    "\"started_ns\":9,\"ended_ns\":9000,\"model\":\"a\\u001b[2J\","
	    "\"client\":\"root\",\"program\":\"a b\",\"output_tokens\":-1,"
	    "\"quotation\":\"a\\nb\",\"error\":\"invented\"}", 0, NULL);
	struct capture_entry entry;

	CU_ASSERT_FATAL(capture_wire_read_entry(&entry, object, 100));
	CU_ASSERT_EQUAL(entry.record.ended_ns, 100);
	CU_ASSERT_STRING_EQUAL(entry.record.model, "a?[2J");
	CU_ASSERT_STRING_EQUAL(entry.record.client, "");
	CU_ASSERT_STRING_EQUAL(entry.record.program, "a");
	CU_ASSERT_STRING_EQUAL(entry.record.quotation, "a?b");
	CU_ASSERT(isnan(entry.record.output_tokens));
	CU_ASSERT_PTR_NULL(entry.record.error);
	json_object_set_new(object, "result", json_integer(REPORT_OUTCOMES));
	CU_ASSERT_FALSE(capture_wire_read_entry(&entry, object, 100));
	CU_ASSERT_FALSE(capture_wire_read_entry(&entry, NULL, 100));
	json_decref(object);
}

static const struct suite_test tests[] = {
	{ "messages are framed as HTTP requires",
	    messages_are_framed_as_http_requires },
	{ "an open connection is read from its next request",
	    an_open_connection_is_read_from_its_next_request },
	{ "a blob of gigabytes is skipped", a_blob_of_gigabytes_is_skipped },
	{ "a gap in a known length spoils only fields",
	    a_gap_in_a_known_length_spoils_only_fields },
	{ "a gap in a stream leaves the result unknown",
	    a_gap_in_a_stream_leaves_the_result_unknown },
	{ "a missed request is admitted", a_missed_request_is_admitted },
	{ "a request whose end may be lost is no hang",
	    a_request_whose_end_may_be_lost_is_no_hang },
	{ "only the server can respond", only_the_server_can_respond },
	{ "a request that the server has not received is none",
	    a_request_that_the_server_has_not_received_is_none },
	{ "nothing is missed after the server has closed",
	    nothing_is_missed_after_the_server_has_closed },
	{ "a reused port is a new connection",
	    a_reused_port_is_a_new_connection },
	{ "only what the server accepts is an obstacle",
	    only_what_the_server_accepts_is_an_obstacle },
	{ "a flood of connections displaces no request",
	    a_flood_of_connections_displaces_no_request },
	{ "a quiet port needs no timer", a_quiet_port_needs_no_timer },
	{ "a new request is listed at once", a_new_request_is_listed_at_once },
	{ "the core validates each member", the_core_validates_each_member },
};

SUITE_MAIN("capture-reader", tests)
