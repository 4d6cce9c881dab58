/*
 * cluster-guest DIRECTORY NAME ADDRESS [NODE NUMBER]
 *
 * Connect to the member NAME with the node certificate in DIRECTORY (a node's
 * STATE/cluster).  Send messages reserved for members and requests reserved
 * for operators, and print each reply code.  With NODE and NUMBER, first sign
 * a certificate for that identity with the CA key.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>
#include <uv.h>

#include "core/api/passed.h"
#include "cluster/links.h"
#include "core/publish/peers.h"
#include "core/cluster/cluster.h"
#include "effector/message.h"
#include "tls/authority.h"

#define PATIENCE_MS	20000

static struct links *links;
static unsigned int answers, asked = 3;
static bool imitates;

/* Build a hello that claims a very late log epoch. */
static char *
make_hello(void)
{
	struct hello about = { .version = "9.9.9", .level = 1, .server = 99,
		.has_log = true, .epoch = UINT64_MAX / 2,
		.address = "127.0.0.1:9" };

	return hello_encode(&about);
}

static void
say(const char *node, enum cluster_message type, const char *text)
{
	(void)links_send(links, node, (uint16_t)type, text, strlen(text));
}

static void
order(const char *node)
{
	struct effector_message message = { .type = EFFECTOR_DISPATCH,
		.plan = 1, .attempt = 1, .token = 1, .timeout_ms = 1000,
		.op = "node.reboot", .node = "n1", .target = "n1" };
	char line[EFFECTOR_LINE_MAX];

	if (effector_message_write(&message, line, sizeof(line)) > 0)
		say(node, MESSAGE_EFFECT, line);
}

/* Send a numbered request in the format of core/cluster/forward.c. */
static void
ask(const char *node, unsigned char number, enum request_method method,
    const char *target, json_t *body)
{
	unsigned char message[2048] = { number };
	size_t length;
	void *bytes;

	if (passed_request_make(method, target, body, &bytes, &length) == 0) {
		memcpy(message + 8, bytes, length);
		(void)links_send(links, node, MESSAGE_REQUEST, message,
		    8 + length);
		free(bytes);
	}
	json_decref(body);
}

/* Delete the certificate, so that the signing request is for a new key. */
static int
request_anew(const char *directory, char request[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/node.pem", directory);
	(void)unlink(path);
	return authority_request(directory, request, detail);
}

static bool
admit(void *context, const struct identity *identity,
    char detail[LINKS_DETAIL_BYTES], struct link_reason *reason)
{
	(void)reason;
	(void)context;
	(void)identity;
	(void)detail;
	return true;
}

static void
up(void *context, const char *node, uint64_t server, const char *hello)
{
	(void)context;
	(void)server;
	(void)hello;
	say(node, MESSAGE_ROLE, "none");
	say(node, MESSAGE_ROLE, "epoch 7fffffffffffffff");
	say(node, MESSAGE_EPOCH, "");
	say(node, MESSAGE_ROSTER, "{\"index\":999999,\"leader\":\"n4\","
	    "\"members\":[{\"name\":\"n4\",\"number\":1,"
	    "\"address\":\"127.0.0.1:9\"}]}");
	order(node);
	ask(node, 1, REQUEST_PUT, "/api/v1/accounts/eve",
	    json_pack("{s:s}", "role", "admin"));
	ask(node, 2, REQUEST_GET, "/api/v1/cluster/authority", NULL);
	ask(node, 3, REQUEST_GET, "/api/v1/backup", NULL);
}

static void
down(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	(void)reason;
	(void)context;
	printf("%s: %s\n", node, why);
}

static void
heard(void *context, const char *node)
{
	(void)context;
	(void)node;
}

static void
came(void *context, const char *node, uint16_t type, const void *bytes,
    size_t length)
{
	const unsigned char *number = bytes;
	struct passed_response answer;

	(void)context;
	(void)node;
	if (type != MESSAGE_ANSWER || length < 8 || passed_reply_decode(
	    number + 8, length - 8, &answer) != 0)
		return;
	printf("%d: %d\n", number[0], answer.reply);
	fflush(stdout);
	answers++;
	if (answers == asked)
		uv_stop(((struct uv_loop_s *)context));
}

static void
joining(void *context, uint64_t joiner, const char *address,
    const char *json)
{
	(void)context;
	(void)joiner;
	(void)address;
	(void)json;
}

static void
failed(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	(void)reason;
	fprintf(stderr, "%s: %s\n", node, why);
	if (imitates)
		uv_stop(context);
}

static int
imitate(const char *directory, const char *node, const char *number,
    char detail[TLS_DETAIL_BYTES])
{
	char request[PEM_BYTES], certificate[PEM_BYTES];
	struct identity identity;
	struct tls_peer self;
	int error = authority_node(directory, &self, detail);

	if (error != 0)
		return error;
	identity = self.identity;
	identity.number = strtoull(number, NULL, 10);
	snprintf(identity.node, sizeof(identity.node), "%s", node);
	error = request_anew(directory, request, detail);
	if (error == 0)
		error = authority_sign(directory, request, &identity, 86400,
		    certificate, detail);
	return error != 0 ? error :
	    authority_install(directory, certificate, NULL, detail);
}

static void
too_late(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

int
main(int count, char **arguments)
{
	char detail[LINKS_DETAIL_BYTES], *hello;
	uv_loop_t *loop = uv_default_loop();
	struct links_options options = { .loop = loop, .server = 99,
		.events = { .context = loop, .admit = admit, .up = up,
		    .down = down, .heard = heard, .received = came,
		    .joining = joining, .failed = failed } };
	const char *address;
	uv_timer_t timer;

	if (count != 4 && count != 6)
		return 2;
	options.hello = hello = make_hello();
	options.directory = arguments[1];
	address = arguments[3];
	imitates = count == 6;
	if ((imitates && imitate(arguments[1], arguments[4], arguments[5],
	    detail) != 0) || links_start(&links, &options, detail) != 0 ||
	    links_want(links, arguments[2], &address, 1) != 0) {
		fprintf(stderr, "%s\n", detail);
		return 1;
	}
	uv_timer_init(loop, &timer);
	uv_timer_start(&timer, too_late, PATIENCE_MS, 0);
	uv_run(loop, UV_RUN_DEFAULT);
	free(hello);
	return answers == asked ? 0 : 1;
}
