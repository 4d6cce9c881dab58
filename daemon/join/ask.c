/*
 * Send one request to a cluster member over TLS and read its response, using
 * the frames of cluster/link_frame.h.  The call blocks for at most
 * ASK_SECONDS, plus the time for name resolution.
 */
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster/link_frame.h"
#include "join/join.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "net/dial.h"
#include "net/resolve.h"
#include "tls/token.h"

#define ANSWER_BYTES_MAX	((size_t)1 << 20)

struct conversation {
	int		 socket;
	struct tls	*tls;
	int64_t		 until_ns;	/* deadline on CLOCK_MONOTONIC */
	struct link_frames heard;
};

static int
wait_for_socket(const struct conversation *with, short events)
{
	struct pollfd wait = { .fd = with->socket, .events = events };
	int64_t left_ns;
	int ready;

	do {
		left_ns = with->until_ns - clock_ns(CLOCK_MONOTONIC);
		if (left_ns <= 0)
			return -ETIMEDOUT;
		ready = poll(&wait, 1, (int)(left_ns / 1000000) + 1);
	} while (ready == 0 || (ready == -1 && errno == EINTR));
	return ready == 1 ? 0 : -errno;
}

/* Resolve the host and connect to the first address that accepts. */
static int
connect_to_host(struct conversation *with, const char *address,
    char detail[TLS_DETAIL_BYTES])
{
	char host[TOKEN_TEXT_BYTES], port[TOKEN_PORT_BYTES];
	int fd, error = token_address(address, host, port);
	struct resolved found;

	assert(error == 0);
	error = resolve_host(&found, host, port);
	if (error != 0) {
		str_clip(detail, TLS_DETAIL_BYTES, resolve_strerror(error));
		return -EHOSTUNREACH;
	}
	fd = dial_any(found.addresses, found.count,
	    (with->until_ns - clock_ns(CLOCK_MONOTONIC)) / NS_PER_MS);
	if (fd >= 0) {
		with->socket = fd;
		return 0;
	}
	str_clip(detail, TLS_DETAIL_BYTES, strerror(-fd));
	/* A firewall can cause EACCES, which means a refusal to our callers. */
	return -EHOSTUNREACH;
}

static int
send_output(const struct conversation *with)
{
	const char *bytes;
	size_t length;
	ssize_t sent;
	int error = 0;

	while (error == 0 && (length = tls_output(with->tls, &bytes)) > 0) {
		sent = send(with->socket, bytes, length, MSG_NOSIGNAL);
		if (sent > 0)
			tls_output_sent(with->tls, (size_t)sent);
		else if (errno == EAGAIN)
			error = wait_for_socket(with, POLLOUT);
		else if (errno != EINTR)
			error = -errno;
	}
	return error;
}

/* Wait for input and decrypt it.  Returns -EPIPE if the peer has closed. */
static int
receive_input(struct conversation *with)
{
	char cipher[TLS_RECORD_BYTES], plain[TLS_RECORD_BYTES];
	ssize_t got = recv(with->socket, cipher, sizeof(cipher), 0);
	int error = 0;

	if (got == 0)
		return -EPIPE;
	if (got < 0)
		return errno == EAGAIN ? wait_for_socket(with, POLLIN) :
		    errno == EINTR ? 0 : -errno;
	tls_feed(with->tls, cipher, (size_t)got);
	while (error == 0 && (got = tls_read(with->tls, plain,
	    sizeof(plain))) > 0) {
		error = link_frames_feed(&with->heard, plain, (size_t)got);
		if (error == 0)
			error = link_frames_keep(&with->heard);
	}
	return error != 0 ? error : (int)got;
}

static int
do_handshake(struct conversation *with)
{
	int error = send_output(with);

	while (error == 0 && !tls_is_ready(with->tls)) {
		error = receive_input(with);
		if (error == 0)
			error = send_output(with);
	}
	return error;
}

static int
send_request(struct conversation *with, const char *question)
{
	size_t length = strlen(question);
	unsigned char head[LINK_HEAD_BYTES];
	int error;

	link_head_write(head, LINK_JOIN, length);
	error = tls_write(with->tls, head, sizeof(head));
	if (error == 0)
		error = tls_write(with->tls, question, length);
	return error == 0 ? send_output(with) : error;
}

/* The peer may close right after responding, so check for a frame first. */
static int
receive_response(struct conversation *with, char **response)
{
	struct link_frame frame;
	int error = 0, got;

	while ((got = link_frames_next(&with->heard, &frame)) == 0 &&
	    error == 0)
		error = receive_input(with);
	if (got == 0)
		return error;
	if (got == 1 && frame.type == LINK_END)
		return -ECONNREFUSED;
	if (got < 0 || frame.type != LINK_JOINED)
		return -EBADMSG;
	*response = strndup((const char *)frame.payload, frame.length);
	return *response == NULL ? -ENOMEM : 0;
}

static const char *
describe_error(const struct conversation *with, int error)
{
	switch (error) {
	case -EPROTO:
		return tls_why(with->tls);
	case -EPIPE:
		return "connection closed without a response";
	case -ETIMEDOUT:
		return "timed out waiting for a response";
	case -ECONNREFUSED:
		return "node is not accepting joins at the moment";
	case -EBADMSG:
		return "response does not follow the drover protocol";
	default:
		return strerror(-error);
	}
}

/* Connect and do the handshake.  Always call end_conversation() afterwards. */
static int
start_conversation(struct conversation *with, const char *address,
    SSL_CTX *context, char detail[TLS_DETAIL_BYTES])
{
	int error;

	*with = (struct conversation){ .socket = -1,
		.heard = { .max = ANSWER_BYTES_MAX },
		.until_ns = clock_ns(CLOCK_MONOTONIC) + ASK_SECONDS *
		    INT64_C(1000000000) };
	detail[0] = '\0';
	error = connect_to_host(with, address, detail);
	if (error != 0)
		return error;
	with->tls = tls_new_client(context);
	return with->tls == NULL ? -ENOMEM : do_handshake(with);
}

static int
end_conversation(struct conversation *with, int error,
    char detail[TLS_DETAIL_BYTES])
{
	if (error != 0 && detail[0] == '\0')
		str_clip(detail, TLS_DETAIL_BYTES, describe_error(with, error));
	tls_free(with->tls);
	link_frames_free(&with->heard);
	if (with->socket != -1)
		close(with->socket);
	return error;
}

int
join_request(const char *address, SSL_CTX *context, const char *question,
    char **response, char detail[TLS_DETAIL_BYTES])
{
	struct conversation with;
	int error = start_conversation(&with, address, context, detail);

	if (error == 0)
		error = send_request(&with, question);
	if (error == 0)
		error = receive_response(&with, response);
	return end_conversation(&with, error, detail);
}

int
ask_who(const char *address, SSL_CTX *context, struct identity *member,
    char detail[TLS_DETAIL_BYTES])
{
	struct conversation with;
	struct tls_peer peer;
	int error = start_conversation(&with, address, context, detail);

	if (error == 0)
		error = tls_peer(with.tls, &peer);
	if (error == 0)
		*member = peer.identity;
	return end_conversation(&with, error, detail);
}

/*
 * The JSON request to join a cluster, and the cluster's response:
 *
 *	{"name", "secret", "request", "version", "address", "router"}
 *	{"reply": {"number", "name", "text", "detail"}, "certificate",
 *	    "authority", "router", "members": [{"name", "address", "key"}]}
 */

#define REPLY_DONE	1000
#define REPLY_EXISTS	3015
/* Reply codes from this value up are server errors; see drover-api(7). */
#define REPLY_SERVER	5000

char *
question_write(const struct join_question *question)
{
	json_t *json = json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}",
	    "name", question->name, "secret", question->secret,
	    "request", question->request, "version", DROVER_VERSION,
	    "address", question->address, "router", question->router);
	char *text = json_dumps(json, JSON_COMPACT);

	json_decref(json);
	return text;
}

/* Sanitize the text to one line, even though the peer is authenticated. */
static void
format_detail(char detail[TLS_DETAIL_BYTES], const char *text, const char *more)
{
	char *at;

	str_fmt(detail, TLS_DETAIL_BYTES, "%s%s%s", text,
	    more[0] != '\0' ? ": " : "", more);
	for (at = detail; *at != '\0'; at++)
		if ((unsigned char)*at < ' ' || *at == '\x7f')
			*at = '?';
}

static int
parse_response(struct join_response *response, char detail[TLS_DETAIL_BYTES])
{
	json_t *members = json_object_get(response->json, "members");
	const char *text = "", *more = "";
	int number;

	if (json_unpack(response->json, "{s:{s:i, s:s, s?s}}", "reply",
	    "number", &number, "text", &text, "detail", &more) != 0)
		return -EBADMSG;
	if (number != REPLY_DONE) {
		format_detail(detail, text, more);
		/*
		 * If the detail is a node name, the name is in use and the
		 * caller may retry.  Other conflicts need operator action.
		 */
		if (number == REPLY_EXISTS && identity_name_is_valid(more))
			return -EEXIST;
		return number < REPLY_SERVER ? -EACCES : -EAGAIN;
	}
	if (json_unpack(response->json, "{s:s, s:s, s:s}",
	    "certificate", &response->stage.certificate,
	    "authority", &response->stage.authority,
	    "router", &response->stage.router) != 0 ||
	    json_array_size(members) == 0)
		return -EBADMSG;
	members = json_pack("{s:O}", "members", members);
	response->roster = json_dumps(members, JSON_COMPACT);
	json_decref(members);
	response->stage.roster = response->roster;
	return response->roster == NULL ? -ENOMEM : 0;
}

int
answer_read(const char *text, struct join_response *response,
    char detail[TLS_DETAIL_BYTES])
{
	int error;

	memset(response, 0, sizeof(*response));
	str_fmt(detail, TLS_DETAIL_BYTES, "invalid response");
	response->json = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
	error = response->json == NULL ? -EBADMSG :
	    parse_response(response, detail);
	if (error != 0)
		answer_free(response);
	return error;
}

void
answer_free(struct join_response *response)
{
	json_decref(response->json);
	free(response->roster);
	memset(response, 0, sizeof(*response));
}
