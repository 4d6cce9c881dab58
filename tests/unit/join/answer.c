/* Check the parsing of a cluster's response to a join request. */
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include "../suite.h"
#include "join/join.h"

#define REPLY(number)							\
    "{\"reply\":{\"number\":" #number ",\"name\":\"X\","		\
    "\"text\":\"no\\nway\",\"detail\":\"n4\"}"
#define REST								\
    ",\"certificate\":\"c\",\"authority\":\"a\",\"router\":\"r\","	\
    "\"members\":[{\"name\":\"n1\",\"address\":\"192.0.2.7:7420\"}]}"

static char detail[TLS_DETAIL_BYTES];

static void
an_admission_is_read(void)
{
	struct join_response answer;

	CU_ASSERT_EQUAL_FATAL(answer_read(REPLY(1000) REST, &answer, detail),
	    0);
	CU_ASSERT_STRING_EQUAL(answer.stage.certificate, "c");
	CU_ASSERT_STRING_EQUAL(answer.stage.authority, "a");
	CU_ASSERT_STRING_EQUAL(answer.stage.router, "r");
	CU_ASSERT_STRING_EQUAL(answer.stage.roster, "{\"members\":"
	    "[{\"name\":\"n1\",\"address\":\"192.0.2.7:7420\"}]}");
	answer_free(&answer);
}

static void
refusal_final_if_all_members_would_refuse(void)
{
	struct join_response answer;

	CU_ASSERT_EQUAL(answer_read(REPLY(3005) "}", &answer, detail),
	    -EACCES);
	/* Control characters are replaced, so the detail stays on one line. */
	CU_ASSERT_STRING_EQUAL(detail, "no?way: n4");
	CU_ASSERT_EQUAL(answer_read(REPLY(5002) "}", &answer, detail),
	    -EAGAIN);
	/* The name may belong to this same node, which has just stopped. */
	CU_ASSERT_EQUAL(answer_read(REPLY(3015) "}", &answer, detail),
	    -EEXIST);
	/* A conflict with a Raft member will not resolve itself. */
	CU_ASSERT_EQUAL(answer_read("{\"reply\":{\"number\":3015,"
	    "\"text\":\"t\",\"detail\":\"it has a seat in the log: remove "
	    "it first\"}}", &answer, detail), -EACCES);
}

static void
incomplete_response_rejected(void)
{
	static const char *const texts[] = { "", "[]", "{}", REPLY(1000) "}",
		"{\"reply\":1000}", REPLY(1000) ",\"certificate\":\"c\"}",
		REPLY(1000) ",\"certificate\":1" REST,
		REPLY(1000) ",\"certificate\":\"c\",\"authority\":\"a\","
		    "\"members\":[{}]}",
		REPLY(1000) ",\"certificate\":\"c\",\"authority\":\"a\","
		    "\"router\":\"r\",\"members\":[]}" };
	struct join_response answer;
	size_t i;

	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		CU_ASSERT_EQUAL(answer_read(texts[i], &answer, detail),
		    -EBADMSG);
}

static int connect_error, polls, timeouts_ms[2];

int	__wrap_connect(int fd, const struct sockaddr *to, socklen_t length);
int	__wrap_poll(struct pollfd *slots, nfds_t count, int timeout_ms);
int	__wrap_getaddrinfo(const char *host, const char *port,
	    const struct addrinfo *wanted, struct addrinfo **found);
void	__wrap_freeaddrinfo(struct addrinfo *found);

/* Every host has two addresses. */
int
__wrap_getaddrinfo(const char *host, const char *port,
    const struct addrinfo *wanted, struct addrinfo **found)
{
	static struct sockaddr_in addresses[2] = {
		{ .sin_family = AF_INET, .sin_port = 1 },
		{ .sin_family = AF_INET, .sin_port = 2 } };
	static struct addrinfo second = { .ai_family = AF_INET,
		.ai_addr = (struct sockaddr *)&addresses[1],
		.ai_addrlen = sizeof(addresses[1]) };
	static struct addrinfo first = { .ai_family = AF_INET,
		.ai_addr = (struct sockaddr *)&addresses[0],
		.ai_addrlen = sizeof(addresses[0]), .ai_next = &second };

	(void)host;
	(void)port;
	(void)wanted;
	*found = &first;
	return 0;
}

void
__wrap_freeaddrinfo(struct addrinfo *found)
{
	(void)found;
}

/* Record the timeout, and fail without waiting for it. */
int
__wrap_poll(struct pollfd *slots, nfds_t count, int timeout_ms)
{
	(void)slots;
	(void)count;
	timeouts_ms[polls++ % 2] = timeout_ms;
	errno = ETIMEDOUT;
	return -1;
}

int
__wrap_connect(int fd, const struct sockaddr *to, socklen_t length)
{
	(void)fd;
	(void)to;
	(void)length;
	errno = connect_error;
	return -1;
}

static void
firewall_is_not_a_refusal(void)
{
	char *response;

	/* Linux reports this for an ICMPv6 "administratively prohibited". */
	connect_error = EACCES;
	CU_ASSERT_EQUAL(join_request("127.0.0.1:7433", NULL, "{}", &response,
	    detail), -EHOSTUNREACH);
	CU_ASSERT_STRING_EQUAL(detail, strerror(EACCES));
}

static void
silent_address_leaves_time_for_next(void)
{
	char *response;

	connect_error = EINPROGRESS;
	CU_ASSERT_EQUAL(join_request("localhost:7433", NULL, "{}", &response,
	    detail), -EHOSTUNREACH);
	CU_ASSERT_EQUAL(polls, 2);
	CU_ASSERT(timeouts_ms[0] <= ASK_SECONDS * 1000 / 2 + 1);
}

static const struct suite_test tests[] = {
	{ "a silent address leaves time for the next",
	    silent_address_leaves_time_for_next },
	{ "an admission is read", an_admission_is_read },
	{ "a refusal is final if all members would refuse",
	    refusal_final_if_all_members_would_refuse },
	{ "a firewall is not a refusal by the cluster",
	    firewall_is_not_a_refusal },
	{ "an incomplete response is rejected", incomplete_response_rejected },
};

SUITE_MAIN("join-answer", tests)
