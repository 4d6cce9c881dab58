#include "collect/canary.h"

#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "collect/canary_stay.h"
#include "collect/identity.h"
#include "config/backend_kind.h"
#include "http/http_client.h"
#include "http/http_status.h"
#include "lib/clock.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "serverlog/log_path.h"

/* A late canary is abandoned after this many timeouts. */
#define ABANDON_TIMEOUTS	20
/*
 * The same limit for a server without slots.  It is lower because Ollama
 * cannot unload or replace a runner while a canary waits for that runner.
 */
#define ABANDON_NO_SLOTS	2
/* A character repeated at least this often is considered garbage. */
#define SAME_MIN		8

struct canary {
	struct http_client	*client;
	uv_loop_t		*loop;
	int64_t			 begun_ms;	/* CLOCK_BOOTTIME */
	int64_t			 outcome_ms;
	int64_t			 outcome_wall_ns;
	uint64_t		 ended_ms;
	enum canary_outcome	 outcome;
	/* Number of consecutive garbled responses. */
	unsigned int		 wrong;
	/* Number of consecutive error responses, and the last of them. */
	unsigned int		 errors;
	char			 error[96];
	struct canary_question	 question;	/* of the last canary */
	struct canary_stays	 stays;
	uint64_t		 timeout_ms;
	/* Model that the outcome refers to. */
	char			 model[MODEL_NAME_BYTES];
	char			 probe[WEIGHTS_PROBE_BYTES];
	bool			 has_probed;
	bool			 lacks_logprobs;
	int			 probe_status;	/* of a refused probe */
	bool			 out;
	bool			 late;
	bool			 refused;
	bool			 embeds;	/* the model cannot generate */
};

/* Return the text of an Ollama or OpenAI completion, or NULL. */
static const json_t *
answer_text(const json_t *response)
{
	const json_t *text = json_object_get(response, "response");

	if (text == NULL)
		text = json_object_get(json_array_get(json_object_get(response,
		    "choices"), 0), "text");
	return json_is_string(text) ? text : NULL;
}

static double
answer_tokens(const json_t *response)
{
	double tokens = backend_json_amount(response, "eval_count");

	return isnan(tokens) ? backend_json_amount(json_object_get(response,
	    "usage"), "completion_tokens") : tokens;
}

/* Return true if the text is a single UTF-8 character repeated many times. */
static bool
is_one_character(const char *text, size_t length)
{
	size_t bytes = 1, i;

	while (bytes < length && ((unsigned char)text[bytes] & 0xc0) == 0x80)
		bytes++;
	if (length / bytes < SAME_MIN)
		return false;
	for (i = bytes; i < length; i++)
		if (text[i] != text[i % bytes])
			return false;
	return true;
}

static enum canary_outcome
classify_text(const json_t *response)
{
	const json_t *text = answer_text(response);
	size_t length;

	if (text == NULL)
		return CANARY_OUTCOME_WRONG;
	length = json_string_length(text);
	/* Tokens that render as empty text still count. */
	if (length == 0)
		return answer_tokens(response) >= 1 ? CANARY_OUTCOME_GOOD :
		    CANARY_OUTCOME_WRONG;
	return is_one_character(json_string_value(text), length) ?
	    CANARY_OUTCOME_WRONG : CANARY_OUTCOME_GOOD;
}

enum canary_outcome
canary_judge_response(const char *body, size_t length)
{
	json_t *response = backend_json_parse_tokens(body, length);
	enum canary_outcome outcome = classify_text(response);

	json_decref(response);
	return outcome;
}

/* Return the first vector of an Ollama or OpenAI response, or NULL. */
static const json_t *
first_vector(const json_t *response)
{
	const json_t *vectors = json_object_get(response, "embeddings");

	return vectors != NULL ? json_array_get(vectors, 0) : json_object_get(
	    json_array_get(json_object_get(response, "data"), 0), "embedding");
}

/* Servers write NaN as null.  Some send one vector for each token. */
static enum canary_outcome
judge_embedding(const char *body, size_t length)
{
	json_t *response = backend_json_parse(body, length);
	const json_t *first = json_array_get(first_vector(response), 0);
	bool valid = json_is_number(first) ||
	    json_is_number(json_array_get(first, 0));

	json_decref(response);
	return valid ? CANARY_OUTCOME_GOOD : CANARY_OUTCOME_WRONG;
}

static void
describe_error(char *text, size_t size, const struct http_result *result)
{
	json_t *response = backend_json_parse(result->body, result->body_bytes);
	const json_t *error = json_object_get(response, "error");
	char whole[512];
	const char *reason = http_status_reason(result->status);

	if (json_is_object(error))
		backend_json_text(error, "message", whole, sizeof(whole));
	else
		backend_json_text(response, "error", whole, sizeof(whole));
	json_decref(response);
	/* A secret that has been truncated is harder to recognize. */
	secret_remove(whole, sizeof(whole), NULL, SECRET_MARK);
	backend_text_clean(text, size, whole, strlen(whole));
	if (text[0] != '\0')
		return;
	/* A proxy in front of the server sends a web page instead of JSON. */
	str_fmt(text, size, "HTTP status %d", result->status);
	if (reason != NULL)
		str_add(text, size, " (%s)", reason);
}

/*
 * Classify a result.  A rejection (speech model, missing key) or a
 * temporary condition (loading, queue full) says nothing about the engine.
 */
static enum canary_outcome
classify_result(struct canary *canary, const struct http_result *result)
{
	if (result->error != 0)
		return CANARY_OUTCOME_FAILED;
	if (result->status == 200)
		return canary->embeds ?
		    judge_embedding(result->body, result->body_bytes) :
		    canary_judge_response(result->body, result->body_bytes);
	if (result->status == 429 || result->status == 503)
		return CANARY_OUTCOME_NONE;
	canary->refused = result->status < 500 || result->status == 501;
	return canary->refused ? CANARY_OUTCOME_NONE : CANARY_OUTCOME_FAILED;
}

static void
record_outcome(struct canary *canary, enum canary_outcome outcome)
{
	canary->wrong = outcome == CANARY_OUTCOME_WRONG ? canary->wrong + 1 : 0;
	if (canary->wrong == 1)
		return;
	canary->outcome = outcome;
	memcpy(canary->model, canary->question.model, sizeof(canary->model));
	canary->outcome_ms = outcome == CANARY_OUTCOME_FAILED ?
	    canary->begun_ms : clock_ms(CLOCK_BOOTTIME);
	canary->outcome_wall_ns = clock_ns(CLOCK_REALTIME) -
	    (clock_ms(CLOCK_BOOTTIME) - canary->outcome_ms) * 1000000;
}

/*
 * Turn the request for a completion into one for an embedding, and return its
 * path.  The options that keep the model as it is loaded stay in place.
 */
static const char *
make_embedding(const struct canary_question *question, json_t *value)
{
	static const char *const names[] = { "prompt", "raw", "stream",
		"max_tokens", "temperature", "cache_prompt", "logprobs" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		(void)json_object_del(value, names[i]);
	(void)json_object_set_new(value, "input", json_string(CANARY_PROMPT));
	if (backend_traits(question->kind)->ollama_api)
		return "/api/embed";
	return question->several ? "/v1/embeddings?autoload=false" :
	    "/v1/embeddings";
}

static int
send_question(struct canary *canary)
{
	const struct canary_question *question = &canary->question;
	const struct backend_driver *driver = backend_driver(question->kind);
	const char *path = question->several ? driver->canary_path_several :
	    driver->canary_path;
	uint64_t timeouts = driver->has_slots ? ABANDON_TIMEOUTS :
	    ABANDON_NO_SLOTS;
	json_t *value = NULL;
	char *body, dated[LOG_PATH_BYTES], target[LOG_PATH_BYTES];
	int error = driver->canary == NULL ? -EINVAL :
	    driver->canary(question, &value);

	if (error == 0) {
		if (question->identifies && !canary->lacks_logprobs)
			(void)json_object_set_new(value, "logprobs",
			    json_integer(2));
		if (canary->embeds)
			path = make_embedding(question, value);
		if (question->is_marked) {
			str_setf(dated, sizeof(dated), "%s" LOG_PATH_CANARY
			    "%" PRId64, path, clock_ms(CLOCK_REALTIME));
			path = log_path_mark(target, dated);
		}
		body = json_dumps(value, JSON_COMPACT);
		error = body == NULL ? -ENOMEM : http_client_post(
		    canary->client, path, body, canary->timeout_ms,
		    canary->timeout_ms * timeouts);
		free(body);
	}
	json_decref(value);
	return error;
}

static void
record_probe(struct canary *canary, const struct http_result *result)
{
	json_t *response = backend_json_parse_tokens(result->body,
	    result->body_bytes);

	if (canary->embeds)
		identity_probe_vector(canary->probe, first_vector(response));
	else
		identity_probe_text(canary->probe,
		    json_array_get(json_object_get(response, "choices"), 0));
	json_decref(response);
}

static void
on_done(void *context, const struct http_result *result)
{
	struct canary *canary = context;
	enum canary_outcome outcome;

	if (result->error == 0 && !canary->embeds &&
	    backend_cannot_generate(result->status, result->body)) {
		canary->embeds = true;
		if (send_question(canary) == 0)
			return;
	}
	/* A server that refuses logprobs can still be healthy. */
	if (result->error == 0 && result->status >= 400 &&
	    result->status <= 501 && result->status != 429 &&
	    canary->question.identifies && !canary->lacks_logprobs) {
		canary->lacks_logprobs = true;
		canary->probe_status = result->status;
		canary->embeds = false;
		if (send_question(canary) == 0)
			return;
	}
	/* After any other error, the next canary probes again. */
	if (canary->probe_status != 0)
		canary->lacks_logprobs = result->status == 200 &&
		    (canary->probe_status == 400 ||
		    canary->probe_status == 422 || canary->probe_status == 501);
	canary->probe_status = 0;
	canary->out = canary->late = false;
	canary->ended_ms = uv_now(canary->loop);
	outcome = classify_result(canary, result);
	canary_stay_end(&canary->stays, result->error == 0,
	    outcome == CANARY_OUTCOME_GOOD, canary->ended_ms);
	if (result->error == -ECANCELED)
		return;
	canary->has_probed = canary->question.identifies;
	canary->probe[0] = '\0';
	if (canary->has_probed && result->error == 0 && result->status == 200)
		record_probe(canary, result);
	/* The server may have been replaced by one that generates text. */
	canary->embeds &= outcome == CANARY_OUTCOME_GOOD;
	if (outcome == CANARY_OUTCOME_FAILED && result->error == 0) {
		canary->errors++;
		describe_error(canary->error, sizeof(canary->error), result);
	} else
		canary->errors = 0;
	record_outcome(canary, outcome);
}

static void
on_late(void *context)
{
	struct canary *canary = context;

	canary->late = true;
	canary->errors = 0;
	record_outcome(canary, CANARY_OUTCOME_FAILED);
}

int
canary_open(struct canary **canary, uv_loop_t *loop, const struct http_url *url)
{
	struct http_events events = { .done = on_done, .late = on_late };
	struct canary *made = calloc(1, sizeof(*made));
	int error;

	*canary = NULL;
	if (made == NULL)
		return -ENOMEM;
	made->loop = loop;
	events.context = made;
	error = http_client_open(&made->client, loop, url, &events);
	if (error != 0) {
		free(made);
		return error;
	}
	*canary = made;
	return 0;
}

void
canary_close(struct canary *canary)
{
	http_client_close(canary->client);
	free(canary);
}

void
canary_key(struct canary *canary, const char *key)
{
	http_client_key(canary->client, key);
	canary->refused = false;
}

int
canary_ask(struct canary *canary, const struct canary_question *question,
    uint64_t timeout_ms)
{
	int error;

	if (canary->out || (canary->ended_ms != 0 &&
	    uv_now(canary->loop) - canary->ended_ms < CANARY_PAUSE_MS))
		return -EBUSY;
	if (canary->refused)
		return -ENOTSUP;
	if (question->model[0] == '\0' || canary_is_withheld(canary, question))
		return -EINVAL;
	if (!model_name_identical(canary->question.model, question->model)) {
		canary->embeds = false;
		canary->errors = 0;
		canary->wrong = 0;
	}
	canary->question = *question;
	canary->timeout_ms = timeout_ms;
	error = send_question(canary);
	if (error != 0)
		return error;
	canary_stay_begin(&canary->stays, question->model, question->expires_ns,
	    uv_now(canary->loop));
	canary->out = true;
	canary->begun_ms = clock_ms(CLOCK_BOOTTIME);
	return 0;
}

void
canary_cancel(struct canary *canary)
{
	http_client_cancel(canary->client);
}

void
canary_forget(struct canary *canary)
{
	canary->refused = false;
	canary->embeds &= canary->out;
}

bool
canary_take_probe(struct canary *canary, char *probe, char *model)
{
	bool has_probed = canary->has_probed;

	canary->has_probed = false;
	canary->lacks_logprobs &= probe != NULL;
	if (has_probed && probe != NULL && canary->probe[0] != '\0') {
		memcpy(probe, canary->probe, sizeof(canary->probe));
		memcpy(model, canary->question.model, MODEL_NAME_BYTES);
	}
	return has_probed;
}

bool
canary_is_pending(const struct canary *canary)
{
	return canary->out;
}

bool
canary_is_late(const struct canary *canary)
{
	return canary->late;
}

const char *
canary_model(const struct canary *canary)
{
	return canary->model;
}

unsigned int
canary_errors(const struct canary *canary, const char **message)
{
	*message = canary->errors > 0 ? canary->error : "";
	return canary->errors;
}

struct canary_stays *
canary_get_stays(struct canary *canary)
{
	return &canary->stays;
}

bool
canary_is_withheld(const struct canary *canary,
    const struct canary_question *question)
{
	int64_t limit_ns = canary_stay_limit_ns(&canary->stays, question->model,
	    question->expires_ns);

	return limit_ns != 0 &&
	    limit_ns / NS_PER_S <= clock_ns(CLOCK_REALTIME) / NS_PER_S;
}

bool
canary_is_refused(const struct canary *canary)
{
	return canary->refused;
}

bool
canary_is_in_doubt(const struct canary *canary)
{
	return canary->wrong == 1;
}

uint64_t
canary_extra_ms(uint64_t interval_ms, uint64_t took_ms)
{
	uint64_t rest_ms = took_ms * CANARY_REST_FACTOR;

	if (rest_ms > CANARY_REST_MAX_MS)
		rest_ms = CANARY_REST_MAX_MS;
	if (interval_ms < CANARY_REST_MIN_MS || rest_ms < interval_ms)
		return 0;
	return rest_ms - interval_ms;
}

uint64_t
canary_took_ms(const struct canary *canary)
{
	if (canary->outcome != CANARY_OUTCOME_GOOD ||
	    canary->outcome_ms < canary->begun_ms)
		return 0;
	return (uint64_t)(canary->outcome_ms - canary->begun_ms);
}

enum canary_outcome
canary_outcome(const struct canary *canary, int64_t *at_ms)
{
	*at_ms = canary->outcome_ms;
	return canary->outcome;
}

int64_t
canary_wall_ns(const struct canary *canary)
{
	return canary->outcome_wall_ns;
}

int
canary_socket(const struct canary *canary)
{
	return http_client_socket(canary->client);
}
