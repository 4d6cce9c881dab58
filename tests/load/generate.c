#include <stdio.h>
#include <string.h>

#include "load/mock.h"

#define THRASH_TIMES	12
#define SLOW_TIMES	20
#define CRAWL_MS	400
#define STALL_CHECK_MS	100
/* MANNER_hurry applies to responses of at least this many tokens. */
#define LONG_TOKENS	1000
/* The most that is sent to one client before others are served. */
#define BURST_BYTES	65536
#define BUFFER_BYTES	16384

static void go_on(struct client *client);

static void
on_due(uv_timer_t *timer)
{
	go_on(timer->data);
}

static void
wait_ms(struct client *client, uint64_t time_ms)
{
	uv_timer_start(&client->timer, on_due, time_ms, 0);
}

static uint64_t
gap_ms(const struct client *client)
{
	const struct mock *mock = client->mock;

	return (uint64_t)client->answer.gap_ms * (mock->useful > 0 &&
	    mock->running > mock->useful ? THRASH_TIMES : 1);
}

static void
run(struct client *client)
{
	struct mock *mock = client->mock;
	uint64_t now = uv_now(&mock->loop);

	client->state = CLIENT_RUNS;
	client->next = 0;
	mock->running++;
	mock->used = time(NULL);
	if (client->manner == MANNER_slow)
		client->answer.gap_ms = (client->answer.gap_ms + 1) *
		    SLOW_TIMES;
	else if (client->manner == MANNER_crawl)
		client->answer.gap_ms = CRAWL_MS;
	if (mock->ready_ms > now)
		wait_ms(client, mock->ready_ms - now);
	else if (client->answer.gap_ms > 0)
		wait_ms(client, gap_ms(client));
	else
		go_on(client);
}

static void
run_next(struct mock *mock)
{
	struct client *client;

	while (mock->running + mock->leaked < mock->slots &&
	    (client = TAILQ_FIRST(&mock->waiting)) != NULL) {
		TAILQ_REMOVE(&mock->waiting, client, entry);
		run(client);
	}
}

void
generate_stop(struct client *client)
{
	struct mock *mock = client->mock;
	enum client_state state = client->state;

	if (state == CLIENT_READS || state == CLIENT_CLOSES)
		return;
	uv_timer_stop(&client->timer);
	client->state = CLIENT_READS;
	if (state == CLIENT_WAITS)
		TAILQ_REMOVE(&mock->waiting, client, entry);
	if (state == CLIENT_RUNS) {
		mock->running--;
		mock->leaked += client->manner == MANNER_leak;
		run_next(mock);
	}
	/* A finished response was already logged, so this is a disconnect. */
	if (client->answer.form != NULL)
		mock_log(client, "left");
}

static void
end(struct client *client)
{
	mock_log(client, "ended");
	client->answer.form = NULL;
	generate_stop(client);
	client_done(client);
}

static size_t
put_head(const struct client *client, char *to, size_t size, size_t length)
{
	int count = snprintf(to, size, "HTTP/1.1 200 OK\r\nContent-Type: %s"
	    "\r\n", answer_type(&client->answer));

	if (client->answer.stream)
		count += snprintf(to + count, size - (size_t)count,
		    "Transfer-Encoding: chunked\r\n\r\n");
	else
		count += snprintf(to + count, size - (size_t)count,
		    "Content-Length: %zu\r\n\r\n", length);
	return (size_t)count;
}

static uint32_t
part_count(const struct client *client)
{
	uint32_t count = client->answer.stream ? client->answer.tokens + 1 : 1;

	return client->manner == MANNER_less ? count / 2 + 1 : count;
}

static bool
is_over(const struct client *client)
{
	return client->next >= part_count(client);
}

static size_t
put_chunk(char *to, size_t size, const char *part, size_t length)
{
	return (size_t)snprintf(to, size, "%zx\r\n%s\r\n", length, part);
}

/* Apply the behaviours that change the format.  Returns the new length. */
static size_t
change_format(enum manner manner, char part[ANSWER_PART_BYTES], size_t length)
{
	char *name;

	if (manner == MANNER_ping)
		return (size_t)snprintf(part, ANSWER_PART_BYTES, ": ping\n\n");
	name = manner == MANNER_novel ? strstr(part, "\"response\"") : NULL;
	if (name != NULL)
		name[1] = 'x';
	return length;
}

/* Write the next part with its HTTP framing. */
static size_t
put_part(struct client *client, char *to, size_t size)
{
	char part[ANSWER_PART_BYTES];
	size_t length = answer_part(&client->answer, client->next, part);
	size_t count = 0;

	length = change_format(client->manner, part, length);
	if (client->next == 0) {
		mock_log(client, "began");
		count = put_head(client, to, size, length);
	}
	if (client->manner == MANNER_wrong &&
	    client->next == part_count(client) / 2)
		part[length / 2] ^= 1;
	client->next++;
	client->mock->tokens++;
	if (!client->answer.stream) {
		memcpy(to + count, part, length);
		return count + length;
	}
	count += put_chunk(to + count, size - count, part, length);
	if (!is_over(client))
		return count;
	if (client->manner == MANNER_twice)
		count += put_chunk(to + count, size - count, part, length);
	return count + put_chunk(to + count, size - count, "", 0);
}

/* Return the part at which a broken response is cut off. */
static uint32_t
last_part(const struct client *client)
{
	if (client->manner != MANNER_broken)
		return UINT32_MAX;
	return client->answer.stream ? client->answer.tokens / 2 + 1 : 1;
}

/* Write the part that is due or, without a gap, as many as fit. */
static size_t
put_parts(struct client *client, char *to, size_t size)
{
	size_t length = 0;

	do
		length += put_part(client, to + length, size - length);
	while (client->answer.gap_ms == 0 && !is_over(client) &&
	    client->next < last_part(client) &&
	    length + 2 * ANSWER_PART_BYTES < size);
	return length;
}

static void
break_off(struct client *client)
{
	mock_log(client, "broke");
	client->answer.form = NULL;
	client_close(client);
}

static void
go_on(struct client *client)
{
	uv_stream_t *stream = (uv_stream_t *)&client->tcp;
	char buffer[BUFFER_BYTES];
	size_t sent = 0, length;
	bool breaks;

	if (client->mock->manner == MANNER_hurry &&
	    client->answer.tokens >= LONG_TOKENS)
		client->answer.gap_ms = 0;
	/* For a slow reader, generate_drained() continues later. */
	while (uv_stream_get_write_queue_size(stream) == 0 &&
	    client->state == CLIENT_RUNS) {
		length = put_parts(client, buffer, sizeof(buffer));
		breaks = client->next >= last_part(client);
		/*
		 * A broken response omits its last byte, even without
		 * streaming.
		 */
		client_send(client, buffer, length - breaks);
		sent += length;
		if (breaks) {
			break_off(client);
		} else if (is_over(client)) {
			end(client);
		} else if (client->answer.gap_ms > 0 || sent > BURST_BYTES) {
			wait_ms(client, gap_ms(client));
			break;
		}
	}
}

void
generate_drained(struct client *client)
{
	if (!uv_is_active((uv_handle_t *)&client->timer))
		go_on(client);
}

static void
refuse(struct client *client, int status, const char *body)
{
	mock_log(client, "refused");
	client->answer.form = NULL;
	client_answer(client, status, body);
}

static void
take(struct client *client)
{
	struct mock *mock = client->mock;

	client->state = CLIENT_WAITS;
	TAILQ_INSERT_TAIL(&mock->waiting, client, entry);
	run_next(mock);
}

static void
on_stalled(uv_timer_t *timer)
{
	struct client *client = timer->data;

	client->state = CLIENT_READS;
	generate(client);
}

void
generate(struct client *client)
{
	static const char garbage[] = "\x7f\x45LF out of the blue\r\n\r\n";

	client->manner = client->mock->manner;
	if (refuse_loading(client))
		return;
	switch (client->manner) {
	case MANNER_hang:
		client->state = CLIENT_HANGS;
		break;
	case MANNER_stall:
		client->state = CLIENT_HANGS;
		uv_timer_start(&client->timer, on_stalled, STALL_CHECK_MS, 0);
		break;
	case MANNER_fail:
		refuse(client, 500, "{\"error\":\"model runner has "
		    "unexpectedly stopped\"}");
		break;
	case MANNER_busy:
		refuse(client, 503, "{\"error\":\"server busy, please try "
		    "again.  maximum pending requests exceeded\"}");
		break;
	case MANNER_limit:
		refuse(client, 429, "{\"error\":\"too many requests\"}");
		break;
	case MANNER_garbage:
		client_send(client, garbage, sizeof(garbage) - 1);
		/* FALLTHROUGH */
	case MANNER_early:
		break_off(client);
		break;
	default:
		take(client);
		break;
	}
}
