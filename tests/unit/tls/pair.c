#include <string.h>

#include <CUnit/CUnit.h>

#include "pair.h"

/* Move pending output to the other end.  Returns false if there was none. */
static bool
carry(struct pair_end *from, struct pair_end *to)
{
	char copy[65536], plain[TLS_RECORD_BYTES];
	const char *bytes;
	size_t count = tls_output(from->tls, &bytes);
	ssize_t got;

	if (count == 0)
		return false;
	CU_ASSERT_TRUE_FATAL(count <= sizeof(copy));
	memcpy(copy, bytes, count);
	tls_output_sent(from->tls, count);
	/* Do not read after an error or EOF. */
	if (to->error != 0)
		return true;
	tls_feed(to->tls, copy, count);
	while ((got = tls_read(to->tls, plain, sizeof(plain))) > 0) {
		CU_ASSERT_TRUE_FATAL(to->length + (size_t)got <
		    sizeof(to->heard));
		memcpy(to->heard + to->length, plain, (size_t)got);
		to->length += (size_t)got;
		to->heard[to->length] = '\0';
	}
	to->error = (int)got;
	return true;
}

void
pair_run(struct pair *pair)
{
	bool moved;

	do {
		moved = carry(&pair->client, &pair->server);
		moved = carry(&pair->server, &pair->client) || moved;
	} while (moved);
}

void
pair_open(struct pair *pair, SSL_CTX *server, SSL_CTX *client)
{
	memset(pair, 0, sizeof(*pair));
	pair->server.tls = tls_new(server);
	pair->client.tls = tls_new_client(client);
	CU_ASSERT_PTR_NOT_NULL_FATAL(pair->server.tls);
	CU_ASSERT_PTR_NOT_NULL_FATAL(pair->client.tls);
	pair_run(pair);
}

void
pair_say(struct pair *pair, struct pair_end *end, const char *text)
{
	CU_ASSERT_EQUAL(tls_write(end->tls, text, strlen(text)), 0);
	pair_run(pair);
}

void
pair_close(struct pair *pair)
{
	tls_free(pair->server.tls);
	tls_free(pair->client.tls);
}
