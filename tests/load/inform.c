#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "load/mock.h"

#define LOAD_MS		3000
#define CONTEXT		4096
#define BODY_BYTES	4096

struct question {
	const char	*path;
	bool		 llama_server;	/* which servers have the path */
	bool		 ollama;
	void		(*put)(const struct mock *mock, char *body,
			    size_t size);
};

static void
put_version(const struct mock *mock, char *body, size_t size)
{
	(void)mock;
	snprintf(body, size, "{\"version\":\"0.0.0-mock\"}");
}

#define MODEL	"{\"name\":\"%s\",\"model\":\"%s\",\"size\":1048576," \
    "\"digest\":\"d1d1d1d1d1d1d1d1d1d1d1d1\",\"details\":{" \
    "\"parameter_size\":\"220K\",\"quantization_level\":\"F32\"}"

static void
put_tags(const struct mock *mock, char *body, size_t size)
{
	if (mock->manner == MANNER_empty)
		snprintf(body, size, "{\"models\":[]}");
	else if (mock->manner == MANNER_pair)
		snprintf(body, size, "{\"models\":[" MODEL "}," MODEL "}]}",
		    mock->model, mock->model, "second", "second");
	else
		snprintf(body, size, "{\"models\":[" MODEL "}]}", mock->model,
		    mock->model);
}

static void
put_ps(const struct mock *mock, char *body, size_t size)
{
	time_t expires = mock->used + 300;
	char text[32];

	if (mock->manner == MANNER_empty) {
		put_tags(mock, body, size);
		return;
	}
	strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", gmtime(&expires));
	snprintf(body, size, "{\"models\":[" MODEL ",\"size_vram\":%d,"
	    "\"context_length\":%d,\"expires_at\":\"%s\"}]}", mock->model,
	    mock->model, mock->on_cpu ? 0 : 1048576, CONTEXT, text);
}

static void
put_models(const struct mock *mock, char *body, size_t size)
{
	snprintf(body, size, "{\"object\":\"list\",\"data\":[{\"id\":\"%s\","
	    "\"object\":\"model\",\"created\":0,\"owned_by\":\"%s\",\"meta\":"
	    "{\"n_ctx\":%d,\"size\":1048576}}]}", mock->model,
	    mock->llama_server ? "llamacpp" : "library", CONTEXT);
}

static void
put_health(const struct mock *mock, char *body, size_t size)
{
	(void)mock;
	snprintf(body, size, "{\"status\":\"ok\"}");
}

static void
put_props(const struct mock *mock, char *body, size_t size)
{
	snprintf(body, size, "{\"build_info\":\"b0-mock\",\"total_slots\":%u,"
	    "\"is_sleeping\":false,\"default_generation_settings\":"
	    "{\"n_ctx\":%d}}", mock->slots, CONTEXT);
}

/* List as many slots as fit, the busy ones first. */
static void
put_slots(const struct mock *mock, char *body, size_t size)
{
	size_t length = 0;
	unsigned int i;

	for (i = 0; i < mock->slots && length + 128 < size; i++)
		length += (size_t)snprintf(body + length, size - length,
		    "%c{\"id\":%u,\"id_task\":%u,\"n_ctx\":%d,"
		    "\"is_processing\":%s}", i == 0 ? '[' : ',', i, i,
		    CONTEXT, i < mock->running ? "true" : "false");
	snprintf(body + length, size - length, "]");
}

/* Write the mock's counters, which only the tests request. */
static void
put_counts(const struct mock *mock, char *body, size_t size)
{
	snprintf(body, size, "{\"requests\":%" PRIu64 ",\"tokens\":%" PRIu64
	    ",\"running\":%u}", mock->requests, mock->tokens, mock->running);
}

static const struct question questions[] = {
	{ "/api/version", false, true, put_version },
	{ "/api/tags", false, true, put_tags },
	{ "/api/ps", false, true, put_ps },
	{ "/v1/models", true, true, put_models },
	{ "/health", true, false, put_health },
	{ "/props", true, false, put_props },
	{ "/slots", true, false, put_slots },
	{ "/mock", true, true, put_counts },
};

static const char *const manners[] = {
#define MANNER(name, help)	#name,
	MANNERS
#undef MANNER
};

/* Return the behaviour with that name, or MANNER_COUNT. */
static enum manner
find_manner(const char *name)
{
	unsigned int i;

	for (i = 0; i < MANNER_COUNT; i++)
		if (strcmp(name, manners[i]) == 0)
			break;
	return (enum manner)i;
}

static void
change(struct mock *mock, enum manner manner)
{
	if (manner == MANNER_crash)
		raise(SIGKILL);
	mock->manner = manner;
	mock->leaked = 0;
	mock->ready_ms = manner == MANNER_load ?
	    uv_now(&mock->loop) + LOAD_MS : 0;
}

bool
refuse_loading(struct client *client)
{
	if (!client->mock->llama_server ||
	    uv_now(&client->mock->loop) >= client->mock->ready_ms)
		return false;
	client_answer(client, 503, "{\"error\":{\"code\":503,"
	    "\"message\":\"Loading model\","
	    "\"type\":\"unavailable_error\"}}");
	return true;
}

void
inform(struct client *client)
{
	static const char prefix[] = "/mock/";
	struct mock *mock = client->mock;
	char body[BODY_BYTES];
	size_t i;

	if (strncmp(client->path, prefix, strlen(prefix)) == 0) {
		enum manner manner = find_manner(client->path +
		    strlen(prefix));

		if (manner != MANNER_COUNT) {
			change(mock, manner);
			mock_log(client, "became");
		}
		client_answer(client, manner != MANNER_COUNT ? 200 : 404,
		    "{}");
		return;
	}
	if (refuse_loading(client))
		return;
	for (i = 0; i < sizeof(questions) / sizeof(questions[0]); i++)
		if (strcmp(client->path, questions[i].path) == 0 &&
		    (mock->llama_server ? questions[i].llama_server :
		    questions[i].ollama)) {
			questions[i].put(mock, body, sizeof(body));
			client_answer(client, 200, body);
			return;
		}
	client_answer(client, 404, "{\"error\":\"not found\"}");
}
