#include "fixture_served.h"
#include "lib/util.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define GIB		(1024.0 * 1024 * 1024)
#define ROUTES		5
#define QUEUES		4
#define REQUESTS	8
#define KEYS		3
#define USAGES		3
#define TRANSFERS	4
#define WORKERS		2
#define TEXT(field, ...)						\
	snprintf(field, sizeof(field), __VA_ARGS__)

static void
make_route(struct drover_route_row *row, int i, int64_t now_ns)
{
	static const struct {
		const char	*model, *backend, *node, *message;
		int		 breaker, ejected, limit, in_flight, failures;
		double		 ttft, tpot;
	} routes[ROUTES] = {
		{"llama3:70b", "ollama", "n02", "", DROVER_BREAKER_CLOSED, 0,
		    4, 4, 2, 412, 31},
		{"llama3:70b", "ollama", "n03", "3 connections were refused",
		    DROVER_BREAKER_OPEN, 0, 1, 0, 41, 2410, 88},
		{"llama3:70b", "ollama", "n05", "sending a trial request",
		    DROVER_BREAKER_HALF_OPEN, 0, 1, 1, 9, 510, 36},
		{"nomic-embed-text:latest", "llama", "n02", "",
		    DROVER_BREAKER_CLOSED, 0, 8, 0, 0, 12, NAN},
		{"mistral:7b", "ollama", "\346\235\261\344\272\254-1",
		    "3.4 times slower per token than other replicas",
		    DROVER_BREAKER_CLOSED, 1, 2, 1, 0, 1420, 140},
	};

	memset(row, 0, sizeof(*row));
	TEXT(row->model, "%s", routes[i].model);
	TEXT(row->backend, "%s", routes[i].backend);
	TEXT(row->node, "%s", routes[i].node);
	TEXT(row->message, "%s", routes[i].message);
	row->breaker = (uint8_t)routes[i].breaker;
	row->ejected = (uint8_t)routes[i].ejected;
	row->since = now_ns - 65 * NS_PER_S;
	row->limit = routes[i].limit;
	row->in_flight = routes[i].in_flight;
	row->requests = 1200 - 200 * i;
	row->failures = routes[i].failures;
	row->tokens = 310000 - 40000 * i;
	row->ttft_p50 = routes[i].ttft;
	row->ttft_p90 = routes[i].ttft * 2.5;
	row->tpot_p50 = routes[i].tpot;
	row->tpot_p90 = routes[i].tpot * 1.5;
}

static void
make_queue(struct drover_queue_row *row, int i, int64_t now_ns)
{
	static const struct {
		const char	*model, *node;
		int		 waiting, refused;
	} queues[QUEUES] = {
		{"llama3:70b", "n02", 5, 12},
		{"llama3:70b", "n03", 2, 0},
		{"nomic-embed-text", "n02", 0, 0},
		{"gone\033[2J:1b", "n02", 1, 3},
	};

	(void)now_ns;
	memset(row, 0, sizeof(*row));
	TEXT(row->model, "%s", queues[i].model);
	TEXT(row->node, "%s", queues[i].node);
	row->waiting = queues[i].waiting;
	row->longest = 8123 - 2000 * i;
	row->in_flight = i == 0 ? 4 : 1;
	row->requests = 2100 - 500 * i;
	row->refused = queues[i].refused;
	row->failures = i == 0 ? 3 : 0;
	row->retries = i == 0 ? 7 : 0;
	row->tokens = 210000;
	row->wait_p90 = 640;
	row->request_rate = i == 0 ? 6.6 : i == 2 ? 1.8 : 0;
	row->token_rate = i == 0 ? 480 : i == 2 ? 120 : 0;
	row->error_rate = i == 0 ? 0.2 : 0;
}

static void
fill_times(struct drover_request_row *row, int i)
{
	row->prompt_tokens = i < 1 || i > 5 ? NAN : 1840;
	row->tokens = i < 1 || i > 4 ? NAN : 120 + 31 * i;
	row->attempts = i == 2 ? 2 : i > 0 && i < 6;
	row->wait = i == 0 ? 8123 : i == 6 ? 30000 : 120 * i;
	row->ttft = i < 1 || i > 4 ? NAN : 412 + 120 * i;
	row->duration = i == 0 ? 8123 : i == 6 ? 30000 : 5400 + 300 * i;
}

static void
make_request(struct drover_request_row *row, int i, int64_t now_ns)
{
	static const struct {
		const char	*endpoint, *model, *key, *backend, *node, *why;
		int		 state, status;
	} requests[REQUESTS] = {
		{"/api/chat", "llama3:70b", "research", "", "",
		    "all slots are busy", DROVER_REQUEST_STATE_WAITING, 0},
		{"/api/chat", "llama3:70b", "research", "ollama", "n02",
		    "model loaded, 1 of 4 slots free",
		    DROVER_REQUEST_STATE_RUNNING, 200},
		{"/v1/chat/completions", "mistral:7b", "shop", "ollama",
		    "\346\235\261\344\272\254-1", "first backend unreachable",
		    DROVER_REQUEST_STATE_RUNNING, 200},
		{"/api/generate", "llama3:70b", "10.0.0.7", "ollama", "n02",
		    "prompt is cached", DROVER_REQUEST_STATE_DONE, 200},
		{"/api/chat", "llama3:70b", "research", "ollama", "n05",
		    "client disconnected", DROVER_REQUEST_STATE_CANCELLED,
		    200},
		{"/api/chat", "llama3:70b", "shop", "ollama", "n03",
		    "response truncated", DROVER_REQUEST_STATE_FAILED, 502},
		{"/api/embed", "nomic-embed-text", "research", "", "",
		    "queue timeout of 30s", DROVER_REQUEST_STATE_REFUSED, 503},
		{"/api/\033[2J", "a\nb", "x\xffy", "", "", "\a",
		    DROVER_REQUEST_STATE_REFUSED, 404},
	};

	memset(row, 0, sizeof(*row));
	TEXT(row->id, "n02-5f0c1e%02d", i);
	TEXT(row->node, "n02");
	TEXT(row->endpoint, "%s", requests[i].endpoint);
	TEXT(row->model, "%s", requests[i].model);
	TEXT(row->key, "%s", requests[i].key);
	TEXT(row->backend, "%s", requests[i].backend);
	TEXT(row->backend_node, "%s", requests[i].node);
	TEXT(row->why, "%s", requests[i].why);
	row->state = (uint8_t)requests[i].state;
	row->status = requests[i].status;
	fill_times(row, i);
	row->started = now_ns - (i < 3 ? (int64_t)row->duration :
	    10000 * i + (int64_t)row->duration) * NS_PER_MS;
}

static void
make_key(struct drover_key_row *row, int i, int64_t now_ns)
{
	static const char *const names[KEYS] = {"research", "shop",
		"night"};

	memset(row, 0, sizeof(*row));
	TEXT(row->name, "%s", names[i]);
	TEXT(row->digest, "%064d", i);
	TEXT(row->models, "%s", i == 1 ? "mistral:*" : "");
	row->class = i == 0 ? DROVER_REQUEST_CLASS_NORMAL : i == 1 ?
	    DROVER_REQUEST_CLASS_URGENT : DROVER_REQUEST_CLASS_BATCH;
	row->requests_limit = i == 1 ? 600 : 0;
	row->concurrency = i == 0 ? 4 : 0;
	row->share = 50;
	row->expires = i == 2 ? now_ns + 86400 * NS_PER_S : 0;
}

static void
make_usage(struct drover_usage_row *row, int i, int64_t now_ns)
{
	memset(row, 0, sizeof(*row));
	TEXT(row->key, i == 2 ? "shop" : "research");
	TEXT(row->node, i == 1 ? "n03" : "n02");
	row->in_flight = 2;
	row->requests = 400 + 10 * i;
	row->refused = i == 0 ? 5 : 0;
	row->tokens = 91000;
	row->last = now_ns - i * NS_PER_S;
}

static void
make_transfer(struct drover_transfer_row *row, int i, int64_t now_ns)
{
	static const struct {
		const char	*model, *node, *message;
		int		 state;
		double		 size, done;
	} transfers[TRANSFERS] = {
		{"llama3:70b", "n05", "pulling 8eeb52dfb3bb",
		    DROVER_TRANSFER_STATE_RUNNING, 39.6 * GIB, 24.8 * GIB},
		{"qwen2.5:32b", "n02", "pulling manifest",
		    DROVER_TRANSFER_STATE_RUNNING, NAN, 0},
		{"mistral:7b", "n03", "no space left on device",
		    DROVER_TRANSFER_STATE_FAILED, 4.1 * GIB, 2 * GIB},
		{"old:1b", "n03", "", DROVER_TRANSFER_STATE_DONE, GIB, GIB},
	};

	memset(row, 0, sizeof(*row));
	TEXT(row->id, "n02-7a%02d", i);
	TEXT(row->node, "%s", transfers[i].node);
	TEXT(row->backend, "ollama");
	TEXT(row->model, "%s", transfers[i].model);
	TEXT(row->message, "%s", transfers[i].message);
	row->state = (uint8_t)transfers[i].state;
	row->size = transfers[i].size;
	row->done = transfers[i].done;
	row->started = now_ns - (i == 3 ? 9000 : 312 + i) * NS_PER_S;
	if (row->state != DROVER_TRANSFER_STATE_RUNNING)
		row->ended = row->started + 240 * NS_PER_S;
}

static void
make_worker(struct drover_worker_row *row, int i, int64_t now_ns)
{
	(void)now_ns;
	memset(row, 0, sizeof(*row));
	TEXT(row->name, "%d", i);
	TEXT(row->node, "n02");
	row->connections = 12 + i;
	row->in_flight = 3;
	row->accepted = 5120;
	row->requests = 20480;
	row->malformed = i;
	row->received = 51 * GIB / 1024;
	row->sent = 3 * GIB;
}

#define PUT_ALL(TABLE, table, count) do {				\
	struct drover_##table##_row row;				\
	int i;								\
									\
	for (i = 0; i < (count); i++) {					\
		make_##table(&row, i, now_ns);				\
		put(context, DROVER_TABLE_##TABLE, (uint32_t)i, &row);	\
	}								\
} while (0)

void
fixture_served(int64_t now_ns, fixture_put *put, void *context)
{
	PUT_ALL(ROUTE, route, ROUTES);
	PUT_ALL(QUEUE, queue, QUEUES);
	PUT_ALL(REQUEST, request, REQUESTS);
	PUT_ALL(KEY, key, KEYS);
	PUT_ALL(USAGE, usage, USAGES);
	PUT_ALL(TRANSFER, transfer, TRANSFERS);
	PUT_ALL(WORKER, worker, WORKERS);
}
