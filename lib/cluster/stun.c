#include <netinet/in.h>
#include <sys/random.h>

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <zlib.h>

#include "cluster/stun.h"
#include "lib/clock.h"

/* The request count (Rc) and final wait factor (Rm) of RFC 8489, 6.2.1. */
#define REQUESTS	7
#define LAST_WAIT	16

struct question {
	int		 socket;
	unsigned char	 id[STUN_ID_BYTES];
	unsigned char	 request[STUN_REQUEST_BYTES];
};

/* Encode STUN binding requests and parse responses (RFC 8489); no I/O. */

/* The message header (RFC 8489, section 5). */
#define HEAD_BYTES		20
#define BINDING_REQUEST		0x0001
#define BINDING_SUCCESS		0x0101
#define BINDING_ERROR		0x0111
static const unsigned char cookie[4] = { 0x21, 0x12, 0xa4, 0x42 };
/* Attributes (RFC 8489, section 14). */
#define ERROR_CODE		0x0009
#define XOR_MAPPED_ADDRESS	0x0020
#define FINGERPRINT		0x8028
#define FINGERPRINT_XOR		0x5354554eU
#define OPTIONAL		0x8000	/* first comprehension-optional type */
#define FAMILY_IPV4		1
#define FAMILY_IPV6		2

struct attribute {
	unsigned int		 type;
	size_t			 length;
	const unsigned char	*value;
};

static unsigned int
read_16(const unsigned char *bytes)
{
	return (unsigned int)bytes[0] << 8 | bytes[1];
}

/* The transaction ID must be random and unique to the request. */
static void
stun_request_write(const unsigned char id[STUN_ID_BYTES],
    unsigned char request[STUN_REQUEST_BYTES])
{
	memset(request, 0, STUN_REQUEST_BYTES);
	request[1] = BINDING_REQUEST;
	memcpy(request + 4, cookie, sizeof(cookie));
	memcpy(request + 8, id, STUN_ID_BYTES);
}

/* Read the attribute at *at and advance.  Returns false if there is none. */
static bool
next_attribute(const unsigned char *response, size_t length, size_t *at,
    struct attribute *attribute)
{
	if (length - *at < 4)
		return false;
	attribute->type = read_16(response + *at);
	attribute->length = read_16(response + *at + 2);
	attribute->value = response + *at + 4;
	if (length - *at - 4 < attribute->length)
		return false;
	/* Both the message and its attributes are padded to 4 bytes. */
	*at += 4 + (attribute->length + 3) / 4 * 4;
	return true;
}

/* Check that the attributes fill the message, and verify any fingerprint. */
static bool
has_valid_attributes(const unsigned char *response, size_t length)
{
	struct attribute attribute;
	size_t at = HEAD_BYTES, begin = at;
	uint32_t sum;

	while (next_attribute(response, length, &at, &attribute)) {
		if (attribute.type == FINGERPRINT) {
			if (attribute.length != 4 || at != length)
				return false;
			sum = (uint32_t)crc32(0, response, (uInt)begin) ^
			    FINGERPRINT_XOR;
			return read_16(attribute.value) == sum >> 16 &&
			    read_16(attribute.value + 2) == (sum & 0xffff);
		}
		begin = at;
	}
	return at == length;
}

static bool
is_response_to(const unsigned char *response, size_t length,
    const unsigned char id[STUN_ID_BYTES])
{
	return length >= HEAD_BYTES && length % 4 == 0 &&
	    (read_16(response) == BINDING_SUCCESS ||
	    read_16(response) == BINDING_ERROR) &&
	    read_16(response + 2) == length - HEAD_BYTES &&
	    memcmp(response + 4, cookie, sizeof(cookie)) == 0 &&
	    memcmp(response + 8, id, STUN_ID_BYTES) == 0 &&
	    has_valid_attributes(response, length);
}

/* The port and address are XORed with the cookie and transaction ID. */
static int
read_address(const struct attribute *attribute, const unsigned char *hidden_by,
    struct sockaddr_storage *outer)
{
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)outer;
	struct sockaddr_in *four = (struct sockaddr_in *)outer;
	unsigned char bytes[18];
	size_t i;

	memset(outer, 0, sizeof(*outer));
	if (attribute->length != 8 && attribute->length != 20)
		return -EPROTO;
	for (i = 0; i < attribute->length - 2; i++)
		bytes[i] = attribute->value[2 + i] ^
		    hidden_by[i < 2 ? i : i - 2];
	if (attribute->length == 8 && attribute->value[1] == FAMILY_IPV4) {
		four->sin_family = AF_INET;
		memcpy(&four->sin_port, bytes, 2);
		memcpy(&four->sin_addr, bytes + 2, 4);
		return 0;
	}
	if (attribute->length == 20 && attribute->value[1] == FAMILY_IPV6) {
		six->sin6_family = AF_INET6;
		memcpy(&six->sin6_port, bytes, 2);
		memcpy(&six->sin6_addr, bytes + 2, 16);
		return 0;
	}
	return -EPROTO;
}

/*
 * Tolerate the attributes of RFC 3489.  Any other unknown attribute that
 * requires comprehension invalidates the response (RFC 8489, 6.3.3).
 */
static bool
is_known(unsigned int type)
{
	return type <= ERROR_CODE || type >= OPTIONAL;
}

int
stun_response_read(const void *response, size_t length,
    const unsigned char id[STUN_ID_BYTES], struct sockaddr_storage *outer,
    int *code)
{
	const unsigned char *bytes = response;
	struct attribute attribute;
	size_t at = HEAD_BYTES;
	bool understood = true;
	int error = -EPROTO;

	*code = 0;
	if (!is_response_to(bytes, length, id))
		return -EBADMSG;
	while (next_attribute(bytes, length, &at, &attribute)) {
		if (attribute.type == ERROR_CODE && attribute.length >= 4)
			*code = (attribute.value[2] & 7) * 100 +
			    attribute.value[3] % 100;
		/* If the attribute is repeated, use the first valid one. */
		else if (attribute.type == XOR_MAPPED_ADDRESS) {
			if (error != 0)
				error = read_address(&attribute, bytes + 4,
				    outer);
		} else
			understood = understood && is_known(attribute.type);
	}
	return read_16(bytes) == BINDING_SUCCESS && understood ? error :
	    -EPROTO;
}

/* Exchange the messages over UDP. */

/* Wait for the response, ignoring other packets.  May return -ETIMEDOUT. */
static int
await_response(const struct question *question, int64_t wait_ms,
    struct sockaddr_storage *outer, int *code)
{
	struct pollfd readable = { question->socket, POLLIN, 0 };
	int64_t left_ms, until_ms = clock_ms(CLOCK_MONOTONIC) + wait_ms;
	unsigned char response[1500];
	ssize_t length;
	int error;

	while ((left_ms = until_ms - clock_ms(CLOCK_MONOTONIC)) > 0) {
		if (poll(&readable, 1, (int)left_ms) <= 0)
			continue;
		length = recv(question->socket, response, sizeof(response),
		    MSG_DONTWAIT);
		if (length == -1 && errno != EAGAIN && errno != EINTR)
			return -errno;
		error = length <= 0 ? -EBADMSG : stun_response_read(response,
		    (size_t)length, question->id, outer, code);
		if (error != -EBADMSG)
			return error;
	}
	return -ETIMEDOUT;
}

static int
send_requests(const struct question *question, int64_t first_ms,
    struct sockaddr_storage *outer, int *code)
{
	int64_t wait_ms = first_ms;
	int i, error = -ETIMEDOUT;

	for (i = 0; i < REQUESTS && error == -ETIMEDOUT; i++) {
		if (send(question->socket, question->request,
		    sizeof(question->request), MSG_NOSIGNAL) == -1)
			return -errno;
		error = await_response(question, i == REQUESTS - 1 ?
		    LAST_WAIT * first_ms : wait_ms, outer, code);
		wait_ms *= 2;
	}
	return error;
}

int
stun_ask(const struct sockaddr *server, socklen_t length, int64_t first_ms,
    struct sockaddr_storage *outer, int *code)
{
	struct question question;
	int error;

	*code = 0;
	if (getrandom(question.id, sizeof(question.id), 0) !=
	    (ssize_t)sizeof(question.id))
		return -EAGAIN;
	stun_request_write(question.id, question.request);
	question.socket = socket(server->sa_family, SOCK_DGRAM | SOCK_CLOEXEC,
	    0);
	if (question.socket == -1)
		return -errno;
	/* Connecting filters out other senders and reports ICMP errors. */
	if (connect(question.socket, server, length) == 0)
		error = send_requests(&question, first_ms, outer, code);
	else
		error = -errno;
	close(question.socket);
	return error;
}
