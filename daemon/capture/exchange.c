/* Reads the two messages of an exchange.  result.c judges them. */
#include "capture/exchange.h"

#include <math.h>
#include <strings.h>

#include "capture/result.h"
#include "lib/loopback.h"
#include "lib/secret.h"
#include "protocol/answer.h"
#include "protocol/json_member.h"
#include "protocol/outcome.h"
#include "protocol/own_request.h"
#include "serverlog/log_event.h"
#include "serverlog/log_path.h"
#include "serverlog/log_wire.h"

#define BODY_BYTES_MAX		((size_t)32 << 20)
/* The redaction of errors searches no larger body. */
#define SHORT_BODY_BYTES	((size_t)1 << 20)

struct exchange_path {
	const char	*path;
	bool		 is_inference, is_native, is_opaque;
};

static const struct exchange_path *
find_path(const char *path)
{
	enum { OLLAMA, OPENAI, ANTHROPIC, SERVER };
	enum { GENERATE, EMBED, AGENT, PASS };
	static const struct exchange_path paths[] = {
#define ENDPOINT(method, path, dialect, access, handler, help)		\
	{ path, false, false, false },
#define INFERENCE(path, dialect, kind, canonical, help)			\
	{ path, true, (dialect) - OLLAMA == 0, (kind) - PASS == 0 },
#include "protocol/endpoints.def"
#undef INFERENCE
#undef ENDPOINT
	};

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
		if (strcmp(paths[i].path, path) == 0)
			return &paths[i];
	return NULL;
}

static const char *
get_header(const struct exchange *exchange, const char *name)
{
	return header_value(exchange->request.headers,
	    exchange->request.header_count, name);
}

static bool
is_own(const struct exchange *exchange)
{
	return log_path_is_marked(exchange->request.target) ||
	    str_has_prefix(get_header(exchange, "user-agent"), "drover/") ||
	    get_header(exchange, ROUTED_HEADER)[0] != '\0' ||
	    get_header(exchange, INTERCEPTED_HEADER)[0] != '\0';
}

/* Find the path as a server does. */
static void
read_path(char path[LOG_PATH_BYTES], const char *target)
{
	char start[LOG_PATH_BYTES];
	const char *query;

	if (strncasecmp(target, "http://", strlen("http://")) == 0)
		target = strchrnul(target + strlen("http://"), '/');
	str_clip(start, sizeof(start), target);
	start[strcspn(start, "?")] = '\0';
	if (http_request_path(start, path, &query) != 0)
		str_set(path, LOG_PATH_BYTES, start);
}

/* A front end with a wrong base URL usually fails at this first request. */
static bool
lists_models(const char *path)
{
	return str_has_suffix(path, "/models") || str_has_suffix(path, "/tags");
}

static void
choose_role(struct exchange *exchange)
{
	struct request_report *record = &exchange->record;
	const struct exchange_path *known;
	char path[LOG_PATH_BYTES];

	if (is_own(exchange))
		return;
	read_path(path, exchange->request.target);
	exchange->is_listing = strcmp(exchange->request.method, "GET") == 0 &&
	    lists_models(path);
	if (!exchange->is_listing &&
	    strcmp(exchange->request.method, "POST") != 0)
		return;
	known = exchange->is_listing ? NULL : find_path(path);
	if (known == NULL) {
		exchange->role = EXCHANGE_UNLISTED;
		secret_remove(path, sizeof(path), NULL, SECRET_MARK);
		str_clip(record->endpoint, sizeof(record->endpoint), path);
	} else if (known->is_inference) {
		exchange->role = EXCHANGE_INFERENCE;
		exchange->is_native = known->is_native;
		exchange->is_opaque = known->is_opaque;
		exchange->has_conversation =
		    get_header(exchange, "x-conversation-id")[0] != '\0';
		record->path = known->path;
	}
}

/* Ollama's log also names the first forwarded address. */
static void
name_client(struct exchange *exchange, const struct tcp_end *client)
{
	struct request_report *record = &exchange->record;
	const struct capture_shared *shared = exchange->shared;
	struct capture_entry entry = { .is_running = true, .is_start = true };
	char first[LOG_CLIENT_BYTES];

	str_clip(first, sizeof(first), get_header(exchange, "x-forwarded-for"));
	first[strcspn(first, ", ")] = '\0';
	log_event_copy_client(record->client, first);
	report_copy_program(record->program,
	    get_header(exchange, "user-agent"));
	if (record->client[0] != '\0')
		return;
	tcp_end_write(client, record->client);
	if (exchange->role != EXCHANGE_INFERENCE ||
	    !loopback_has(&client->address) ||
	    !report_program_is_generic(record->program))
		return;
	record->asked.ports = REPORT_PORTS(client->port, shared->port);
	entry.record = *record;
	entry.record.ended_ns = record->started_ns;
	shared->sink.entry(shared->sink.context, &entry);
}

struct exchange *
exchange_new(struct capture_shared *shared, struct buf *head,
    const struct tcp_end *client, int64_t started_ns)
{
	struct http_refusal refusal;
	struct exchange *exchange;

	if (!capture_budget_take(&shared->budget, sizeof(*exchange)))
		return NULL;
	exchange = calloc(1, sizeof(*exchange));
	if (exchange == NULL || http_request_read(&exchange->request,
	    head->text, head->length, &refusal) != 0) {
		capture_budget_return(&shared->budget, sizeof(*exchange));
		free(exchange);
		return NULL;
	}
	exchange->shared = shared;
	exchange->head = *head;
	*head = (struct buf){ 0 };
	exchange->demand = (struct token_demand){ .prompts = 1, .choices = 1 };
	exchange->record = log_wire_empty_record();
	exchange->record.id = ++shared->last_id;
	exchange->record.started_ns = exchange->record.advanced_ns = started_ns;
	choose_role(exchange);
	if (exchange->role != EXCHANGE_IGNORED)
		name_client(exchange, client);
	return exchange;
}

void
exchange_add_body(struct exchange *exchange, const char *bytes, size_t length)
{
	if (bytes == NULL)
		exchange->body.failed = true;
	else if (exchange->role != EXCHANGE_IGNORED)
		capture_budget_append(&exchange->shared->budget,
		    &exchange->body, exchange->role == EXCHANGE_INFERENCE ?
		    BODY_BYTES_MAX : SHORT_BODY_BYTES, bytes, length);
}

static bool
is_encoding(const char *value)
{
	return value[0] != '\0' && strncasecmp(value, "identity", 8) != 0;
}

/* Most clients send the model before the prompt. */
static void
find_leading_model(char model[SCHEDULE_MODEL_BYTES], struct json_part start)
{
	struct json_part name, value;
	struct json_scan scan;

	model[0] = '\0';
	if (json_scan_begin(&scan, start, '{') != 0)
		return;
	while (json_scan_next(&scan, &name, &value) > 0)
		if (json_part_reads(name, "\"model\"") &&
		    json_part_text(value, model, SCHEDULE_MODEL_BYTES) < 0)
			model[0] = '\0';
}

static void
parse_body(struct exchange *exchange)
{
	const struct json_part body = { exchange->body.text,
		exchange->body.length };
	const char *type = get_header(exchange, "content-type"), *why;
	struct request_report *record = &exchange->record;
	bool embeds = log_path_embeds(record->path);
	struct request_fields fields;

	if (exchange->body.failed || (multipart_is_form(type) ?
	    multipart_read(&fields, type, body.at, body.length, &why) :
	    fields_read(&fields, body.at, body.length, &why)) != 0) {
		/* Servers ignore a false encoding, such as "UTF-8". */
		exchange->is_compressed = is_encoding(get_header(exchange,
		    "content-encoding"));
		exchange->is_malformed = exchange->is_uploaded &&
		    !exchange->body.failed && !exchange->is_compressed;
		find_leading_model(fields.model, body);
	} else {
		if (!multipart_is_form(type))
			exchange->demand = token_charge_demand(&fields);
		record->asked.tokens = exchange->demand.limit;
		record->asked.has_tools = fields.has_tools;
		/* The other APIs ignore Ollama's options. */
		if (exchange->is_native && !multipart_is_form(type))
			record->asked.context = fmax(0,
			    (double)num_ctx_get(&fields.index));
		exchange->only_loads = exchange->is_native && !embeds &&
		    fields.empty;
		record->is_streamed = !embeds && (fields.has_stream ?
		    fields.streams : exchange->is_native);
	}
	model_name_shorten(record->model, fields.model);
}

void
exchange_end_body(struct exchange *exchange)
{
	exchange->is_uploaded = true;
	exchange->record.advanced_ns = exchange->shared->now_ns;
	if (exchange->body.length > 0)
		parse_body(exchange);
	else
		exchange->is_malformed = !exchange->body.failed;
	/* Redaction must not rely on a body that hides private words. */
	if (exchange->body.failed || exchange->is_compressed ||
	    exchange->body.length > SHORT_BODY_BYTES)
		capture_budget_release(&exchange->shared->budget,
		    &exchange->body);
}

/* Return what follows the start of a header's line, or "". */
static const char *
find_header(const struct http_response_head *head, const char *name)
{
	const char *line = head->lines, *end;
	size_t left = head->lines_bytes;

	while (left > 0 && (end = memchr(line, '\n', left)) != NULL) {
		if (end - line > (ptrdiff_t)strlen(name) &&
		    strncasecmp(line, name, strlen(name)) == 0)
			return line + strlen(name);
		left -= (size_t)(end + 1 - line);
		line = end + 1;
	}
	return "";
}

void
exchange_begin_response(struct exchange *exchange,
    const struct http_response_head *head)
{
	struct capture_shared *shared = exchange->shared;

	exchange->is_received = true;
	/* RFC 9110 treats a higher status as a server's error. */
	exchange->record.status = MIN(head->status, 599);
	exchange->is_framed = strstr(head->type, "event-stream") != NULL ||
	    strstr(head->type, "ndjson") != NULL;
	exchange->is_encoded = is_encoding(find_header(head,
	    "content-encoding: "));
	shared->is_llama |= str_has_prefix(find_header(head, "server: "),
	    "llama.cpp");
	if (head->status != 200 || exchange->role != EXCHANGE_INFERENCE)
		return;
	exchange->record.is_streamed = exchange->is_framed;
	/* Only a server that accepts an encoding can be left to its log. */
	if (exchange->is_encoded || exchange->is_compressed) {
		shared->status.obstacle = CAPTURE_ENCODING;
		shared->status.obstacle_ns = shared->now_ns;
	}
}

/* Scanning whole lines keeps the count independent of the packets' sizes. */
static void
count_tokens(struct exchange *exchange)
{
	const char *end = exchange->tail + exchange->tail_length;
	const char *start = end - exchange->unscanned;
	const char *newline = memrchr(start, '\n', exchange->unscanned);
	size_t length = newline != NULL ? (size_t)(newline + 1 - start) : 0;

	if (exchange->unscanned - length > EXCHANGE_TAIL_BYTES)
		length = exchange->unscanned;
	token_repeat_in_lines(&exchange->repeats, start, length);
	exchange->unscanned -= length;
}

static void
add_to_tail(struct exchange *exchange, const char *bytes, size_t length)
{
	size_t fresh = MIN(exchange->tail_length, ANSWER_OVERLAP_BYTES) +
	    length;
	char *tail = exchange->tail;

	if (exchange->tail_length + length > sizeof(exchange->tail)) {
		memmove(tail, tail + exchange->tail_length -
		    EXCHANGE_TAIL_BYTES, EXCHANGE_TAIL_BYTES);
		exchange->tail_length = EXCHANGE_TAIL_BYTES;
	}
	memcpy(tail + exchange->tail_length, bytes, length);
	exchange->tail_length += length;
	if (!exchange->is_opaque && !log_path_embeds(exchange->record.path))
		exchange->marks = answer_scan(exchange->marks,
		    tail + exchange->tail_length - fresh, fresh);
	if (exchange->is_framed) {
		exchange->unscanned += length;
		count_tokens(exchange);
	}
}

static void
note_progress(struct exchange *exchange, const char *bytes, size_t length)
{
	struct request_report *record = &exchange->record;
	int64_t now_ns = exchange->shared->now_ns;

	if (exchange->is_framed &&
	    !activity_scan(&exchange->activity, bytes, length))
		return;
	record->advanced_ns = now_ns;
	if (isnan(record->first_token_ms) &&
	    (!exchange->is_framed || exchange->repeats.tokens > 0))
		record->first_token_ms =
		    (double)(now_ns - record->started_ns) / NS_PER_MS;
}

void
exchange_add_response(struct exchange *exchange, const char *bytes,
    size_t length)
{
	struct capture_budget *budget = &exchange->shared->budget;

	exchange->has_gap |= bytes == NULL || exchange->is_encoded;
	if (exchange->role == EXCHANGE_IGNORED || exchange->has_gap)
		return;
	if (exchange->record.status >= 400) {
		capture_budget_append(budget, &exchange->error,
		    OUTCOME_BYTES_MAX, bytes, length);
		return;
	}
	exchange->response_bytes += length;
	token_meter_scan(&exchange->meter, bytes, length);
	for (size_t at = 0; at < length; at += EXCHANGE_TAIL_BYTES)
		add_to_tail(exchange, bytes + at,
		    MIN(length - at, EXCHANGE_TAIL_BYTES));
	note_progress(exchange, bytes, length);
	/* A later error can repeat the output, so none of its words is kept. */
	if (exchange->repeats.tokens > 0)
		capture_budget_release(budget, &exchange->body);
}

/* In some APIs, earlier events resemble the last one. */
static bool
has_last_event(const struct exchange *exchange)
{
	const char *path = exchange->record.path, *tail = exchange->tail;
	const char *end = tail + exchange->tail_length;

	return exchange->is_native || str_has_suffix(path, "/responses") ||
	    member_find(tail, end, "\"message_stop\"", "") != NULL ||
	    member_find(tail, end, "\"stop\"", ":true") != NULL ||
	    outcome_is_final(path, tail, exchange->tail_length);
}

bool
exchange_is_final(const struct exchange *exchange)
{
	const char *tail = exchange->tail;
	size_t length = exchange->tail_length;
	char message[16];

	if (exchange->record.status >= 400)
		return true;
	if (!exchange->is_framed || exchange->has_gap || length == 0 ||
	    tail[length - 1] != '\n')
		return false;
	outcome_last_message(tail, length, message, sizeof(message));
	return message[0] != '\0' || (has_last_event(exchange) &&
	    outcome_of_stream(tail, length) == TICKET_DONE);
}

bool
exchange_is_running(const struct exchange *exchange)
{
	return exchange->role == EXCHANGE_INFERENCE && exchange->is_received &&
	    exchange->is_uploaded && !exchange->only_loads;
}

bool
exchange_report(const struct exchange *exchange)
{
	const struct capture_shared *shared = exchange->shared;
	struct capture_entry entry = { .record = exchange->record,
		.is_running = true };

	if (!exchange_is_running(exchange))
		return false;
	result_describe_running(&entry.record, exchange);
	shared->sink.entry(shared->sink.context, &entry);
	return true;
}

void
exchange_finish(struct exchange *exchange, enum exchange_ending ending,
    int64_t ended_ns)
{
	struct capture_shared *shared = exchange->shared;
	struct capture_entry entry = { .is_running = false };

	if (!exchange->is_uploaded && exchange->body.length > 0)
		parse_body(exchange);
	entry.record = exchange->record;
	entry.record.ended_ns = MAX(ended_ns, entry.record.started_ns);
	if (exchange->role != EXCHANGE_IGNORED && exchange->is_received &&
	    result_describe_ended(&entry.record, exchange, ending))
		shared->sink.entry(shared->sink.context, &entry);
	capture_budget_release(&shared->budget, &exchange->head);
	capture_budget_release(&shared->budget, &exchange->body);
	capture_budget_release(&shared->budget, &exchange->error);
	capture_budget_return(&shared->budget, sizeof(*exchange));
	free(exchange);
}
