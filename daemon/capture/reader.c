/* Keeps the connections of a port, and decides when to send a status. */
#include "capture/reader.h"

#include <netinet/tcp.h>

#include "capture/dialogue.h"
#include "lib/hash.h"
#include "lib/rate_limit.h"
#include "lib/util.h"

#define CONNECTIONS_MAX	2048
#define BUCKETS		1024
/* A late copy of a packet must not pass for the start of a connection. */
#define IDLE_NS		(120 * NS_PER_S)
/* A server can give up on a vanished client without sending a packet. */
#define SILENT_NS	(3600 * NS_PER_S)
/* A silent request whose end may have been dropped is given up sooner. */
#define DOUBTED_NS	(600 * NS_PER_S)
#define STATUS_NS	(CAPTURE_STATUS_MS * NS_PER_MS)
/* New requests cause one early status a second, after a burst of several. */
#define EARLY_BURST_NS	(4 * NS_PER_S)

TAILQ_HEAD(capture_connections, capture_connection);

struct capture_connection {
	LIST_ENTRY(capture_connection)	 chain;
	TAILQ_ENTRY(capture_connection)	 link;
	struct capture_connections	*list;
	struct in6_addr			 server;
	uint32_t			 initial;	/* of the server */
	int64_t				 seen_ns;
	int64_t				 started_id;	/* the latest request */
	struct dialogue			 dialogue;
};

struct capture_reader {
	struct capture_shared		shared;
	uint64_t			secret;
	LIST_HEAD(capture_bucket, capture_connection) buckets[BUCKETS];
	/* The former are ordered by their requests, the latter by last use. */
	struct capture_connections	busy, idle;
	size_t				count;
	int64_t				dropped_ns;
	int64_t				paid_ns;	/* see rate_limit.h */
	bool				has_news, has_start;
};

static struct capture_bucket *
get_bucket(struct capture_reader *reader, const struct tcp_end *client)
{
	uint64_t words[2], hash = hash_mix(reader->secret ^ client->port);

	memcpy(words, &client->address, sizeof(words));
	hash = hash_mix(hash_mix(hash ^ words[0]) ^ words[1]);
	return &reader->buckets[hash % BUCKETS];
}

static struct capture_connection *
find_connection(struct capture_reader *reader, const struct tcp_end *client,
    const struct tcp_end *server)
{
	struct capture_connection *connection;
	const struct tcp_end *known;

	LIST_FOREACH(connection, get_bucket(reader, client), chain) {
		known = &connection->dialogue.client;
		if (known->port == client->port &&
		    IN6_ARE_ADDR_EQUAL(&known->address, &client->address) &&
		    IN6_ARE_ADDR_EQUAL(&connection->server, &server->address))
			break;
	}
	return connection;
}

static void
remove_connection(struct capture_reader *reader,
    struct capture_connection *connection)
{
	dialogue_close(&connection->dialogue);
	LIST_REMOVE(connection, chain);
	TAILQ_REMOVE(connection->list, connection, link);
	reader->count--;
	free(connection);
}

static struct capture_connection *
add_connection(struct capture_reader *reader, const struct tcp_end *client,
    const struct tcp_end *server)
{
	struct capture_connection *connection;

	if (reader->count == CONNECTIONS_MAX) {
		connection = TAILQ_FIRST(&reader->idle);
		if (connection != NULL)
			remove_connection(reader, connection);
	}
	connection = reader->count == CONNECTIONS_MAX ? NULL :
	    calloc(1, sizeof(*connection));
	if (connection == NULL) {
		reader->shared.status.lost_ns = reader->shared.now_ns;
		return NULL;
	}
	connection->server = server->address;
	connection->list = &reader->idle;
	TAILQ_INSERT_TAIL(connection->list, connection, link);
	LIST_INSERT_HEAD(get_bucket(reader, client), connection, chain);
	reader->count++;
	return connection;
}

static void
requeue(struct capture_reader *reader, struct capture_connection *connection)
{
	struct capture_connections *list = connection->dialogue.count > 0 ?
	    &reader->busy : &reader->idle;

	if (list == &reader->busy && connection->list == list)
		return;
	TAILQ_REMOVE(connection->list, connection, link);
	TAILQ_INSERT_TAIL(list, connection, link);
	connection->list = list;
}

/* Only the server's half of a handshake can replace a connection. */
static struct capture_connection *
add_from_server(struct capture_reader *reader,
    const struct tcp_segment *segment)
{
	struct capture_connection *connection = find_connection(reader,
	    &segment->to, &segment->from);

	if ((segment->flags & TH_SYN) == 0) {
		if (connection != NULL)
			dialogue_add_server(&connection->dialogue, segment);
		return connection;
	}
	if (connection != NULL && connection->initial == segment->sequence)
		return NULL;
	if (connection != NULL)
		remove_connection(reader, connection);
	connection = add_connection(reader, &segment->to, &segment->from);
	if (connection == NULL)
		return NULL;
	connection->initial = segment->sequence;
	dialogue_open(&connection->dialogue, &reader->shared, &segment->to,
	    segment->acknowledged, segment->sequence + 1, true);
	return connection;
}

static struct capture_connection *
add_from_client(struct capture_reader *reader,
    const struct tcp_segment *segment)
{
	struct capture_connection *connection = find_connection(reader,
	    &segment->from, &segment->to);

	if ((segment->flags & TH_SYN) != 0 ||
	    (segment->flags & (TH_ACK | TH_RST)) == 0)
		return NULL;
	/* A probe of an idle connection has no payload, and a false number. */
	if (connection == NULL && segment->length > 1 &&
	    (connection = add_connection(reader, &segment->from,
	    &segment->to)) != NULL)
		dialogue_open(&connection->dialogue, &reader->shared,
		    &segment->from, segment->sequence, segment->acknowledged,
		    false);
	if (connection != NULL)
		dialogue_add_client(&connection->dialogue, segment);
	return connection;
}

static void
set_time(struct capture_reader *reader, int64_t now_ns)
{
	struct capture_status *status = &reader->shared.status;

	reader->shared.now_ns = now_ns;
	/* A clock that has been set back must not delay the next status. */
	if (now_ns < status->through_ns - STATUS_NS)
		reader->paid_ns = status->through_ns = now_ns - STATUS_NS;
}

static void
note_start(struct capture_reader *reader, struct capture_connection *connection)
{
	const struct exchange *first =
	    STAILQ_FIRST(&connection->dialogue.exchanges);

	if (first == NULL || first->record.id == connection->started_id ||
	    !exchange_is_running(first))
		return;
	connection->started_id = first->record.id;
	reader->has_start = true;
}

void
capture_reader_add(struct capture_reader *reader,
    const struct capture_packet *packet)
{
	struct capture_connection *connection;
	struct tcp_segment segment;

	if (!tcp_segment_parse(&segment, packet))
		return;
	set_time(reader, packet->ns);
	if (segment.from.port == reader->shared.port && packet->is_outgoing)
		connection = add_from_server(reader, &segment);
	else if (segment.to.port == reader->shared.port)
		connection = add_from_client(reader, &segment);
	else
		return;
	reader->has_news = true;
	if (connection != NULL) {
		connection->seen_ns = packet->ns;
		note_start(reader, connection);
		requeue(reader, connection);
	}
}

void
capture_reader_note_loss(struct capture_reader *reader, int64_t now_ns)
{
	reader->shared.status.lost_ns = reader->dropped_ns = now_ns;
	reader->has_news = true;
}

/* Report the running requests, and end those that are overdue. */
static void
review_busy(struct capture_reader *reader)
{
	struct capture_connection *connection, *next;
	size_t left = CAPTURE_RUNNING_MAX;
	bool is_doubted;

	for (connection = TAILQ_FIRST(&reader->busy); connection != NULL;
	    connection = next) {
		next = TAILQ_NEXT(connection, link);
		is_doubted = connection->seen_ns <= reader->dropped_ns;
		if (reader->shared.now_ns - connection->seen_ns >
		    (is_doubted ? DOUBTED_NS : SILENT_NS)) {
			remove_connection(reader, connection);
			continue;
		}
		reader->has_news |= dialogue_expire(&connection->dialogue);
		if (!is_doubted)
			left -= dialogue_report(&connection->dialogue, left);
		requeue(reader, connection);
	}
}

static void
send_status(struct capture_reader *reader)
{
	struct capture_shared *shared = &reader->shared;
	struct capture_connection *connection, *next;

	reader->has_news = reader->has_start = false;
	review_busy(reader);
	for (connection = TAILQ_FIRST(&reader->idle); connection != NULL &&
	    shared->now_ns - connection->seen_ns > IDLE_NS; connection = next) {
		next = TAILQ_NEXT(connection, link);
		remove_connection(reader, connection);
	}
	shared->status.through_ns = shared->now_ns;
	shared->sink.status(shared->sink.context, &shared->status);
}

int
capture_reader_poll(struct capture_reader *reader, int64_t now_ns)
{
	const struct capture_status *status = &reader->shared.status;

	set_time(reader, now_ns);
	if (reader->has_news && now_ns - status->through_ns >= STATUS_NS)
		send_status(reader);
	if (reader->has_start &&
	    rate_limit_allows(reader->paid_ns, now_ns, EARLY_BURST_NS)) {
		reader->paid_ns = rate_limit_charge(reader->paid_ns, now_ns,
		    NS_PER_S);
		send_status(reader);
	}
	if (!reader->has_news)
		return -1;
	return (int)((status->through_ns + STATUS_NS - now_ns) / NS_PER_MS) + 1;
}

struct capture_reader *
capture_reader_new(uint16_t port, uint64_t secret,
    const struct capture_sink *sink, int64_t now_ns)
{
	struct capture_reader *reader = calloc(1, sizeof(*reader));

	if (reader == NULL)
		return NULL;
	reader->shared = (struct capture_shared){ .sink = *sink,
		.status.since_ns = now_ns, .now_ns = now_ns, .port = port,
		.last_id = (int64_t)(hash_mix(~secret) >> 2) };
	reader->secret = secret;
	TAILQ_INIT(&reader->busy);
	TAILQ_INIT(&reader->idle);
	send_status(reader);
	return reader;
}

void
capture_reader_free(struct capture_reader *reader)
{
	struct capture_connection *connection, *next;

	if (reader == NULL)
		return;
	for (size_t i = 0; i < BUCKETS; i++)
		for (connection = LIST_FIRST(&reader->buckets[i]);
		    connection != NULL; connection = next) {
			next = LIST_NEXT(connection, chain);
			remove_connection(reader, connection);
		}
	free(reader);
}
