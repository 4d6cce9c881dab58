#include <arpa/inet.h>
#include <sys/socket.h>

#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include <CUnit/CUnit.h>

#include "tests/unit/cluster/name_server.h"

#define HEAD_BYTES	12
#define TYPE_SRV	33

static struct {
	pthread_t			 thread;
	int				 socket;
	struct sockaddr_in		 address;
	const struct name_server_record	*records;
	size_t				 count;
} server;

static unsigned char *
put_16(unsigned char *at, unsigned int value)
{
	*at++ = (unsigned char)(value >> 8);
	*at++ = (unsigned char)value;
	return at;
}

static unsigned char *
put_name(unsigned char *at, const char *name)
{
	size_t length;

	while ((length = strcspn(name, ".")) > 0) {
		*at++ = (unsigned char)length;
		memcpy(at, name, length);
		at += length;
		name += length + (name[length] == '.');
	}
	*at++ = 0;
	return at;
}

static unsigned char *
put_record(unsigned char *at, const struct name_server_record *record)
{
	unsigned char *length, *begin;

	/* The name points to the question, and the TTL is 60 s. */
	at = put_16(at, 0xc000 | HEAD_BYTES);
	at = put_16(put_16(at, TYPE_SRV), 1);
	at = put_16(put_16(at, 0), 60);
	length = at;
	begin = at += 2;
	at = put_16(put_16(at, record->priority), record->weight);
	at = put_name(put_16(at, record->port), record->target);
	put_16(length, (unsigned int)(at - begin));
	return at;
}

size_t
name_server_answer(const unsigned char *query, size_t length,
    const struct name_server_record *records, size_t count,
    unsigned char *answer)
{
	size_t question = strlen((const char *)query + HEAD_BYTES) + 1 + 4;
	unsigned char *at = answer + HEAD_BYTES + question;
	size_t i;

	CU_ASSERT_FATAL(length >= HEAD_BYTES + question);
	memcpy(answer, query, HEAD_BYTES + question);
	/* Flags: response with recursion.  RCODE 3 is NXDOMAIN. */
	put_16(answer + 2, 0x8180 | (count == 0 ? 3 : 0));
	put_16(answer + 6, (unsigned int)count);
	put_16(put_16(answer + 8, 0), 0);
	for (i = 0; i < count; i++)
		at = put_record(at, &records[i]);
	return (size_t)(at - answer);
}

static void *
serve(void *context)
{
	/* Over loopback, one datagram holds what would otherwise need TCP. */
	unsigned char query[512], answer[32768];
	struct sockaddr_in from;
	socklen_t size = sizeof(from);
	ssize_t length;

	(void)context;
	while ((length = recvfrom(server.socket, query, sizeof(query) - 1, 0,
	    (struct sockaddr *)&from, &size)) > HEAD_BYTES) {
		query[length] = '\0';
		(void)sendto(server.socket, answer, name_server_answer(query,
		    (size_t)length, server.records, server.count, answer), 0,
		    (struct sockaddr *)&from, size);
	}
	return NULL;
}

void
name_server_start(struct sockaddr_in *address,
    const struct name_server_record *records, size_t count)
{
	socklen_t size = sizeof(server.address);

	server.records = records;
	server.count = count;
	server.address = (struct sockaddr_in){ .sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	server.socket = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_EQUAL_FATAL(bind(server.socket,
	    (struct sockaddr *)&server.address, size), 0);
	getsockname(server.socket, (struct sockaddr *)&server.address, &size);
	CU_ASSERT_EQUAL_FATAL(pthread_create(&server.thread, NULL, serve,
	    NULL), 0);
	*address = server.address;
}

void
name_server_stop(void)
{
	/* A datagram too short to be a query stops the thread. */
	(void)sendto(server.socket, "", 1, 0,
	    (struct sockaddr *)&server.address, sizeof(server.address));
	pthread_join(server.thread, NULL);
	close(server.socket);
}
