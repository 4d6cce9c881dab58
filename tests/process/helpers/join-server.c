/*
 * join-server DIRECTORY ANSWER [ADDRESS ...]: mock the node n1 of a new
 * cluster "prod", with its CA in DIRECTORY.  Prints a token that lists the
 * given addresses followed by its own, and then handles join requests until it
 * is killed.  ANSWER is one of:
 *
 *	admit	issue a certificate if the secret is correct
 *	busy	tell the client to retry
 *	silent	never respond
 */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>
#include <openssl/ssl.h>

#include "tls/authority.h"
#include "tls/context.h"
#include "tls/token.h"

#define HEAD_BYTES	8
#define FRAME_BYTES	65536
#define SECRET		"i1-c2VjcmV0"
#define LIFE_S		86400
#define NUMBER		17

static const char *directory;
static char detail[TLS_DETAIL_BYTES];

static void
require(int condition, const char *what)
{
	if (condition)
		return;
	fprintf(stderr, "join-server: %s: %s\n", what, detail);
	exit(1);
}

static void
certify(const char *request, const char *name, uint64_t number,
    bool is_router, char certificate[PEM_BYTES])
{
	struct identity identity = { .cluster = "prod", .number = number,
		.is_router = is_router };

	snprintf(identity.node, sizeof(identity.node), "%s", name);
	require(authority_sign(directory, request, &identity, LIFE_S,
	    certificate, detail) == 0, "sign");
}

static SSL_CTX *
make_cluster(void)
{
	char request[PEM_BYTES], certificate[PEM_BYTES];
	SSL_CTX *context;

	(void)mkdir(directory, 0700);
	require(authority_make(directory, "prod", detail) == 0, "make");
	require(authority_request(directory, request, detail) == 0,
	    "request");
	certify(request, "n1", 1, false, certificate);
	require(authority_install(directory, certificate, NULL,
	    detail) == 0, "install");
	context = tls_link_context(directory, detail);
	require(context != NULL, "context");
	return context;
}

static int
listen_anywhere(char address[TOKEN_TEXT_BYTES])
{
	struct sockaddr_in here = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t length = sizeof(here);

	require(bind(listener, (struct sockaddr *)&here,
	    sizeof(here)) == 0 && listen(listener, 8) == 0 &&
	    getsockname(listener, (struct sockaddr *)&here, &length) == 0,
	    "listen");
	snprintf(address, TOKEN_TEXT_BYTES, "127.0.0.1:%d",
	    ntohs(here.sin_port));
	return listener;
}

static void
print_token(char **addresses, int count, const char *own)
{
	struct token token = { .secret = SECRET };
	char word[TOKEN_BYTES];
	int i;

	require(authority_fingerprint(directory, token.fingerprint,
	    detail) == 0, "fingerprint");
	for (i = 0; i <= count; i++)
		snprintf(token.addresses[token.address_count++],
		    TOKEN_TEXT_BYTES, "%s", i < count ? addresses[i] : own);
	require(token_encode(&token, word) == 0, "token");
	puts(word);
	fflush(stdout);
}

static json_t *
answer_to(const json_t *question, const char *how)
{
	const char *name, *secret, *request, *version, *address, *router;
	char certificate[PEM_BYTES], authority[PEM_BYTES], of_router[PEM_BYTES];

	if (strcmp(how, "busy") == 0)
		return json_pack("{s:{s:i, s:s, s:s, s:s}}", "reply",
		    "number", 5002, "name", "NO_LEADER", "text",
		    "the cluster currently has no leader", "detail", "");
	require(json_unpack((json_t *)question,
	    "{s:s, s:s, s:s, s:s, s:s, s:s!}",
	    "name", &name, "secret", &secret, "request", &request,
	    "version", &version, "address", &address,
	    "router", &router) == 0, "question");
	if (strcmp(secret, SECRET) != 0)
		return json_pack("{s:{s:i, s:s, s:s, s:s}}", "reply",
		    "number", 2001, "name", "NO_INVITATION", "text",
		    "no such invitation", "detail", name);
	certify(request, name, NUMBER, false, certificate);
	certify(router, name, NUMBER, true, of_router);
	require(authority_certificate(directory, authority, detail) == 0,
	    "authority");
	return json_pack("{s:{s:i, s:s, s:s, s:s}, s:s, s:i, s:s, s:s,"
	    " s:s, s:[{s:s, s:s}]}", "reply", "number", 1000, "name", "OK",
	    "text", "done", "detail", "", "cluster", "prod", "number",
	    NUMBER, "authority", authority, "certificate", certificate,
	    "router", of_router,
	    "members", "name", "n1", "address", "127.0.0.1:1");
}

static size_t
read_all(SSL *ssl, char *bytes, size_t wanted)
{
	size_t got, length = 0;

	while (length < wanted && SSL_read_ex(ssl, bytes + length,
	    wanted - length, &got) == 1)
		length += got;
	return length;
}

static void
converse(SSL *ssl, const char *how)
{
	static char frame[FRAME_BYTES];
	json_t *question, *answer;
	uint32_t length;

	if (SSL_accept(ssl) != 1 ||
	    read_all(ssl, frame, HEAD_BYTES) != HEAD_BYTES)
		return;
	memcpy(&length, frame, sizeof(length));
	require(frame[4] == 30 && length < FRAME_BYTES &&
	    read_all(ssl, frame, length) == length, "frame");
	question = json_loadb(frame, length, 0, NULL);
	answer = answer_to(question, how);
	length = (uint32_t)json_dumpb(answer, frame + HEAD_BYTES,
	    FRAME_BYTES - HEAD_BYTES, 0);
	memset(frame, 0, HEAD_BYTES);
	memcpy(frame, &length, sizeof(length));
	frame[4] = 31;
	SSL_write(ssl, frame, HEAD_BYTES + (int)length);
	SSL_shutdown(ssl);
	json_decref(question);
	json_decref(answer);
}

int
main(int argc, char **argv)
{
	char own[TOKEN_TEXT_BYTES];
	int listener, descriptor;
	SSL_CTX *context;
	SSL *ssl;

	require(argc >= 3, "arguments");
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	directory = argv[1];
	context = make_cluster();
	listener = listen_anywhere(own);
	print_token(argv + 3, argc - 3, own);
	for (;;) {
		descriptor = accept(listener, NULL, NULL);
		/* Leave the connection open without responding. */
		if (strcmp(argv[2], "silent") == 0)
			continue;
		ssl = SSL_new(context);
		SSL_set_fd(ssl, descriptor);
		SSL_set_accept_state(ssl);
		converse(ssl, argv[2]);
		SSL_free(ssl);
		close(descriptor);
	}
}
