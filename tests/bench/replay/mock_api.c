#include <err.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <time.h>

#include "lib/json_scan.h"
#include "lib/util.h"
#include "tests/bench/replay/client.h"
#include "tests/bench/replay/mock.h"

#define RESPONSE_BYTES	16384
/* The context holds any request of a trace. */
#define CONTEXT_TOKENS	(2 * TRACE_TOKENS_MAX)
#define KEEP_ALIVE_S	300
/* A canary's 16 tokens are compressed like those of other responses. */
#define CANARY_TOKENS	2

#define CHATML_START	"<|im_start|>"
#define CHATML_END	"<|im_end|>\\n"

#define OLLAMA_DETAILS	"\"details\":{\"parent_model\":\"\"," \
    "\"format\":\"gguf\",\"family\":\"llama\",\"families\":[\"llama\"]," \
    "\"parameter_size\":\"8.0B\",\"quantization_level\":\"Q4_K_M\"}"

enum member { ID, MODEL, MAX_TOKENS, STREAM_OPTIONS, MEMBERS };

static const struct trace_request canary_prompt = { .prompt_tokens = 1 };

__attribute__((format(printf, 2, 3)))
static void
print(struct buf *buf, const char *format, ...)
{
	size_t room = buf->capacity - buf->length;
	va_list arguments;
	int length;

	va_start(arguments, format);
	length = vsnprintf(buf->text + buf->length, room, format, arguments);
	va_end(arguments);
	if (length < 0 || (size_t)length >= room)
		errx(EX_SOFTWARE, "a response of the mock is too long");
	buf->length += (size_t)length;
}

static bool
is_ollama(const struct mock *mock)
{
	return mock->replay->scene->ollama;
}

static void
respond(struct mock_connection *connection, const char *status,
    const struct buf *body)
{
	char text[256];
	struct buf head = { .text = text, .capacity = sizeof(text) };
	struct buf out = { .grows = true };

	print(&head, "HTTP/1.1 %s\r\nContent-Type: application/json; "
	    "charset=utf-8\r\nContent-Length: %zu\r\n\r\n", status,
	    body->length);
	buf_add(&out, head.text, head.length);
	buf_add(&out, body->text, body->length);
	if (out.failed || body->failed)
		errx(EX_OSERR, "out of memory");
	mock_send(connection, &out);
	free(out.text);
}

static void
refuse(struct mock_connection *connection, const char *status)
{
	char text[256];
	struct buf body = { .text = text, .capacity = sizeof(text) };

	print(&body, "{\"error\":{\"message\":\"%s\",\"code\":%.3s}}",
	    status + 4, status);
	respond(connection, status, &body);
}

/*
 * The servers of a scene have no free memory.  droverd compares a model's size
 * with the free memory of this machine, so a model is as large as its memory.
 */
static unsigned long long
model_bytes(void)
{
	static unsigned long long bytes;

	if (bytes == 0)
		bytes = uv_get_total_memory();
	return bytes;
}

static void
put_health(struct mock *mock, struct buf *body)
{
	(void)mock;
	print(body, "{\"status\":\"ok\"}");
}

static void
put_props(struct mock *mock, struct buf *body)
{
	print(body, "{\"default_generation_settings\":{\"n_ctx\":%d},"
	    "\"total_slots\":%u,\"model_alias\":\"" CLIENT_MODEL_PREFIX "0\","
	    "\"modalities\":{\"vision\":false,\"audio\":false},"
	    "\"endpoint_slots\":true,\"endpoint_metrics\":false,"
	    "\"build_info\":\"b9222-mock\",\"is_sleeping\":false}",
	    CONTEXT_TOKENS, mock->engine.spec.slots);
}

static void
put_models(struct mock *mock, struct buf *body)
{
	(void)mock;
	print(body, "{\"object\":\"list\",\"data\":[{\"id\":\""
	    CLIENT_MODEL_PREFIX "0\",\"object\":\"model\",\"created\":0,"
	    "\"owned_by\":\"llamacpp\",\"meta\":{\"n_ctx\":%d,"
	    "\"n_params\":8000000000,\"size\":%llu}}]}", CONTEXT_TOKENS,
	    model_bytes());
}

/* Return the slot of a connection, or the first free one for NULL, or -1. */
static int
find_slot(const struct mock *mock, const struct mock_connection *connection)
{
	unsigned int i;

	for (i = 0; i < mock->engine.spec.slots; i++)
		if (mock->slots[i] == connection)
			return (int)i;
	return -1;
}

static void
put_slots(struct mock *mock, struct buf *body)
{
	const struct mock_connection *user;
	const struct engine_job *job;
	unsigned int i;
	int slot;

	TAILQ_FOREACH(job, &mock->engine.running, entry)
		if (find_slot(mock, job->context) < 0 &&
		    (slot = find_slot(mock, NULL)) >= 0)
			mock->slots[slot] = job->context;
	for (i = 0; i < mock->engine.spec.slots; i++) {
		user = mock->slots[i];
		print(body, "%c{\"id\":%u,\"n_ctx\":%d,\"speculative\":false,"
		    "\"is_processing\":%s", i == 0 ? '[' : ',', i,
		    CONTEXT_TOKENS, user != NULL ? "true" : "false");
		if (user != NULL)
			print(body, ",\"id_task\":%u,\"next_token\":[{"
			    "\"has_next_token\":true,\"n_remain\":%u,"
			    "\"n_decoded\":%u}]", user->task,
			    user->job.tokens - user->job.made, user->job.made);
		print(body, "}");
	}
	print(body, "]");
}

static void
put_version(struct mock *mock, struct buf *body)
{
	(void)mock;
	print(body, "{\"version\":\"0.24.0\"}");
}

static void
put_model_list(const struct mock *mock, struct buf *body, bool loaded)
{
	time_t when = time(NULL) + KEEP_ALIVE_S;
	const char *comma = "";
	char expires[32];
	unsigned int i;

	strftime(expires, sizeof(expires), "%FT%TZ", gmtime(&when));
	print(body, "{\"models\":[");
	for (i = 0; i < mock->replay->scene->models; i++) {
		if (loaded && mock->engine.models[i].load == 0)
			continue;
		print(body, "%s{\"name\":\"" CLIENT_MODEL_PREFIX "%u:latest\","
		    "\"model\":\"" CLIENT_MODEL_PREFIX "%u:latest\","
		    "\"size\":%llu,\"digest\":\"%02x%062d\"," OLLAMA_DETAILS,
		    comma, i, i, model_bytes(), i + 1, 0);
		if (loaded)
			print(body, ",\"expires_at\":\"%s\",\"size_vram\":%llu,"
			    "\"context_length\":%d}", expires, model_bytes(),
			    CONTEXT_TOKENS);
		else
			print(body,
			    ",\"modified_at\":\"2026-01-01T00:00:00Z\"}");
		comma = ",";
	}
	print(body, "]}");
}

static void
put_tags(struct mock *mock, struct buf *body)
{
	put_model_list(mock, body, false);
}

static void
put_ps(struct mock *mock, struct buf *body)
{
	put_model_list(mock, body, true);
}

static void
put_show(struct mock *mock, struct buf *body)
{
	(void)mock;
	print(body, "{\"template\":\"{{ .Prompt }}\"," OLLAMA_DETAILS ","
	    "\"model_info\":{\"general.architecture\":\"llama\","
	    "\"llama.context_length\":%d},\"capabilities\":[\"completion\"]}",
	    CONTEXT_TOKENS);
}

static const struct {
	const char	*path;
	bool		 ollama;
	void		(*put)(struct mock *mock, struct buf *body);
} queries[] = {
	{ "/health", false, put_health },
	{ "/props", false, put_props },
	{ "/v1/models", false, put_models },
	{ "/slots", false, put_slots },
	{ "/api/version", true, put_version },
	{ "/api/tags", true, put_tags },
	{ "/api/ps", true, put_ps },
	{ "/api/show", true, put_show },
};

/* Return the number after a prefix, or ULONG_MAX if the value has none. */
static unsigned long
read_number(struct json_part value, const char *prefix)
{
	size_t skip = strlen(prefix);

	return value.length > skip && strncmp(value.at, prefix, skip) == 0 ?
	    strtoul(value.at + skip, NULL, 10) : ULONG_MAX;
}

/* Returns false if the request is invalid. */
static bool
read_job(struct mock_connection *connection, bool canary)
{
	static const char *const names[MEMBERS] = {
		CLIENT_ID_MEMBER, "model", "max_tokens", "stream_options"
	};
	const struct replay *replay = connection->mock->replay;
	struct json_part values[MEMBERS];
	unsigned long id, model, tokens;

	if (json_members((struct json_part){ connection->body.text,
	    connection->body.length - 1 }, names, values, MEMBERS, NULL) != 0)
		return false;
	id = read_number(values[ID], "");
	model = read_number(values[MODEL], "\"" CLIENT_MODEL_PREFIX);
	/* A request that continues a broken response asks for fewer tokens. */
	tokens = canary ? CANARY_TOKENS : read_number(values[MAX_TOKENS], "");
	if (model >= replay->scene->models || tokens == 0 ||
	    tokens > TRACE_TOKENS_MAX || (!canary && id >= replay->count))
		return false;
	connection->arrival = canary ? NULL : &replay->arrivals[id];
	connection->wants_usage = !json_part_none(values[STREAM_OPTIONS]);
	connection->job = (struct engine_job){
		.request = canary ? &canary_prompt :
		    connection->arrival->request,
		.model = (unsigned int)model, .tokens = (uint32_t)tokens
	};
	return true;
}

static struct json_part
get_member(struct json_part object, const char *name)
{
	struct json_part value;

	return json_members(object, &name, &value, 1, NULL) == 0 ? value :
	    (struct json_part){ 0 };
}

/* Append a JSON string, still escaped but without its quotes. */
static void
put_string(struct buf *body, struct json_part string)
{
	if (string.length >= 2)
		buf_add(body, string.at + 1, string.length - 2);
}

/* Render ChatML.  llama-server leaves a final assistant message open. */
static void
apply_template(struct mock_connection *connection)
{
	struct json_part messages = get_member((struct json_part){
	    connection->body.text, connection->body.length - 1 }, "messages");
	struct json_part key, message, role = { 0 };
	struct buf body = { .grows = true };
	struct json_scan scan;

	if (messages.at == NULL || json_scan_begin(&scan, messages, '[') != 0) {
		refuse(connection, "400 Bad Request");
		return;
	}
	buf_text(&body, "{\"prompt\":\"");
	while (json_scan_next(&scan, &key, &message) == 1) {
		if (role.at != NULL)
			buf_text(&body, CHATML_END);
		role = get_member(message, "role");
		buf_text(&body, CHATML_START);
		put_string(&body, role);
		buf_text(&body, "\\n");
		put_string(&body, get_member(message, "content"));
	}
	if (role.at == NULL ||
	    strncmp(role.at, "\"assistant\"", role.length) != 0)
		buf_text(&body, CHATML_END CHATML_START "assistant\\n");
	buf_text(&body, "\"}");
	respond(connection, "200 OK", &body);
	free(body.text);
}

void
mock_api_request(struct mock_connection *connection)
{
	struct mock *mock = connection->mock;
	const char *path = connection->path.text;
	char text[RESPONSE_BYTES];
	struct buf body = { .text = text, .capacity = sizeof(text) };
	bool canary;
	size_t i;

	connection->path.text[strcspn(path, "?")] = '\0';
	canary = strcmp(path, is_ollama(mock) ? "/api/generate" :
	    "/v1/completions") == 0;
	if (canary || strcmp(path, "/v1/chat/completions") == 0) {
		if (read_job(connection, canary))
			mock_submit(connection);
		else
			refuse(connection, "400 Bad Request");
		return;
	}
	if (!is_ollama(mock) && strcmp(path, "/apply-template") == 0) {
		apply_template(connection);
		return;
	}
	for (i = 0; i < ARRAY_SIZE(queries); i++)
		if (queries[i].ollama == is_ollama(mock) &&
		    strcmp(path, queries[i].path) == 0) {
			queries[i].put(mock, &body);
			respond(connection, "200 OK", &body);
			return;
		}
	/* llama-server has no metrics unless it is started with --metrics. */
	refuse(connection, !is_ollama(mock) && strcmp(path, "/metrics") == 0 ?
	    "501 Not Implemented" : "404 Not Found");
}

/* drover compares the logprobs to verify that the weights are the same. */
static void
answer_canary(struct mock_connection *connection)
{
	char text[512];
	struct buf body = { .text = text, .capacity = sizeof(text) };

	if (is_ollama(connection->mock))
		print(&body, "{\"response\":\" 7,\",\"done\":true,"
		    "\"done_reason\":\"length\",\"eval_count\":%d}",
		    CANARY_TOKENS);
	else
		print(&body, "{\"choices\":[{\"text\":\" 7,\",\"index\":0,"
		    "\"logprobs\":{\"content\":[{\"token\":\" 7\","
		    "\"logprob\":-0.1,\"top_logprobs\":[{\"token\":\" 7\","
		    "\"logprob\":-0.1},{\"token\":\" 8\",\"logprob\":-3}]}]},"
		    "\"finish_reason\":\"length\"}],\"usage\":{"
		    "\"completion_tokens\":%d}}", CANARY_TOKENS);
	respond(connection, "200 OK", &body);
}

/* Write an event up to its choices.  The caller ends it. */
static void
begin_event(const struct mock_connection *connection, struct buf *events)
{
	print(events, "data: {\"id\":\"chatcmpl-%u\",\"object\":"
	    "\"chat.completion.chunk\",\"created\":1767225600,\"model\":\""
	    CLIENT_MODEL_PREFIX "%u\",\"system_fingerprint\":\"%s\","
	    "\"choices\":", connection->task, connection->job.model,
	    is_ollama(connection->mock) ? "fp_ollama" : "b9222-mock");
}

/*
 * Ollama reports neither its cache nor its timings in this API.  llama-server's
 * prompt_ms starts when a slot begins the prompt.
 */
static void
put_ending(const struct mock_connection *connection, struct buf *events,
    double now_ms)
{
	const struct engine_job *job = &connection->job;
	const struct mock *mock = connection->mock;
	uint32_t cached = job->cached_tokens;
	uint32_t prompt = job->request->prompt_tokens;

	begin_event(connection, events);
	print(events, "[{\"index\":0,\"delta\":{%s},\"finish_reason\":"
	    "\"length\"}]", is_ollama(mock) ?
	    "\"role\":\"assistant\",\"content\":\"\"" : "");
	if (connection->wants_usage) {
		print(events, "}\n\n");
		begin_event(connection, events);
		print(events, "[],\"usage\":{\"prompt_tokens\":%u,"
		    "\"completion_tokens\":%u,\"total_tokens\":%u", prompt,
		    job->tokens, prompt + job->tokens);
		if (!is_ollama(mock))
			print(events, ",\"prompt_tokens_details\":{"
			    "\"cached_tokens\":%u}", cached);
		print(events, "}");
	}
	if (!is_ollama(mock))
		print(events, ",\"timings\":{\"cache_n\":%u,\"prompt_n\":%u,"
		    "\"prompt_ms\":%.3f,\"predicted_n\":%u,"
		    "\"predicted_ms\":%.3f}", cached, prompt - cached,
		    connection->first_ms - job->begun_ms, job->tokens,
		    now_ms - connection->first_ms);
	print(events, "}\n\ndata: [DONE]\n\n");
}

/* Both servers send the response head together with the first token. */
void
mock_api_token(struct mock_connection *connection, double now_ms)
{
	const struct engine_job *job = &connection->job;
	bool ollama = is_ollama(connection->mock);
	bool last = job->made == job->tokens;
	char event_text[2048], text[4096];
	struct buf events = { .text = event_text,
	    .capacity = sizeof(event_text) };
	struct buf out = { .text = text, .capacity = sizeof(text) };

	if (connection->arrival == NULL) {
		if (last)
			answer_canary(connection);
		return;
	}
	if (job->made == 1) {
		connection->first_ms = now_ms;
		connection->arrival->cached_tokens = job->cached_tokens;
		buf_text(&out, "HTTP/1.1 200 OK\r\nContent-Type: "
		    "text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n");
	}
	if (job->made == 1 && !ollama) {
		begin_event(connection, &events);
		print(&events, "[{\"index\":0,\"delta\":{\"role\":"
		    "\"assistant\",\"content\":null},\"finish_reason\":null}]}"
		    "\n\n");
	}
	/* The tokens differ, because proxies watch for repetition. */
	begin_event(connection, &events);
	print(&events, "[{\"index\":0,\"delta\":{%s\"content\":\" %u\"},"
	    "\"finish_reason\":null}]}\n\n",
	    ollama ? "\"role\":\"assistant\"," : "", job->made);
	if (last)
		put_ending(connection, &events, now_ms);
	buf_chunk_size(&out, events.length);
	buf_add(&out, events.text, events.length);
	buf_text(&out, last ? "\r\n0\r\n\r\n" : "\r\n");
	mock_send(connection, &out);
}
