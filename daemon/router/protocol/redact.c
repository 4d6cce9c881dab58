#include "router/protocol/redact.h"

#include <ctype.h>
#include <string.h>

#include "http/request.h"
#include "lib/str.h"
#include "lib/util.h"

#define OMISSION	"[...]"
/* Searching a larger body for each word would hold up other requests. */
#define BODY_BYTES_MAX	((size_t)1 << 20)

/* Without these exemptions, a long prompt would erase every message. */
static const char usual_words[] =
    "a aborted access after allocate allowed an and api are argument assert "
    "at available backend bad be been body busy by cache call canceled "
    "cancelled cannot check closed connection content context could crashed "
    "cuda deadline decode details device did disconnected does due during "
    "embedding embeddings empty encountered end eof error exceed exceeded "
    "exceeds exit expected failed failure for format found from gateway "
    "generation gpu had has illegal image in incomplete input internal "
    "invalid is it json key killed kv large length limit limitations llama "
    "load loading logs long longer many maximum may memory message messages "
    "missing model must no not of ollama on or out output overloaded "
    "parameter parse parsing peer process processing prompt provider quota "
    "rate read refused request requests required reset resource response "
    "runner running s server service signal size slot status stopped stream "
    "support supported template terminated than the this timed timeout to "
    "token tokens too tool tools type unable unavailable unexpected "
    "unexpectedly unknown unsupported upstream value was while with ";

static size_t
word_length(const char *text)
{
	const unsigned char *at = (const unsigned char *)text;

	while (isalnum(*at) || *at == '_' || *at >= 0x80)
		at++;
	return (size_t)((const char *)at - text);
}

static bool
is_usual(const char *word, size_t length)
{
	char lower[16];

	if (length > sizeof(lower))
		return false;
	for (size_t i = 0; i < length; i++)
		lower[i] = (char)tolower((unsigned char)word[i]);
	return str_lists_word(usual_words, lower, length);
}

static bool
contains(const char *text, const char *word, size_t length)
{
	return text != NULL && memmem(text, strlen(text), word, length) != NULL;
}

/* Check whether the word names a parameter, such as "temperature". */
static bool
is_parameter(struct json_part body, const char *word, size_t length)
{
	struct json_part name, value;
	struct json_scan scan;

	if (json_scan_begin(&scan, body, '{') != 0)
		return false;
	while (json_scan_next(&scan, &name, &value) > 0)
		if (name.length == length + 2 &&
		    memcmp(name.at + 1, word, length) == 0)
			return true;
	return false;
}

static bool
is_in_request(const struct redact_request *request, const char *word,
    size_t length)
{
	size_t i;

	/* JSON has several spellings for characters outside ASCII. */
	for (i = 0; i < length; i++)
		if ((unsigned char)word[i] >= 0x80)
			return true;
	for (i = 0; i < request->header_count; i++)
		if (contains(request->headers[i].value, word, length))
			return true;
	return contains(request->query, word, length) || memmem(
	    request->body.at, request->body.length, word, length) != NULL;
}

static bool
is_private(const struct redact_request *request, const char *word,
    size_t length, bool quoted)
{
	if (is_usual(word, length) || contains(request->model, word, length))
		return false;
	if (request->body.length == 0 || request->body.length > BODY_BYTES_MAX)
		return true;
	return (quoted || is_in_request(request, word, length)) &&
	    !is_parameter(request->body, word, length);
}

/* An apostrophe after a letter, as in "model's", starts no quotation. */
static bool
starts_quotation(const char *message, const char *at)
{
	if (*at == '\'')
		return at == message || !isalpha((unsigned char)at[-1]);
	return strchr("\"`{[<\\", *at) != NULL;
}

void
redact_message(char *message, size_t size, const struct redact_request *request)
{
	const size_t mark = strlen(OMISSION);
	char *first = NULL, *rest = NULL;
	bool quoted = false;
	size_t length;

	for (char *at = message; *at != '\0'; at += MAX(length, 1)) {
		length = word_length(at);
		if (length == 0) {
			quoted = quoted || starts_quotation(message, at);
		} else if (is_private(request, at, length, quoted)) {
			if (first == NULL)
				first = at;
			rest = at + length;
		}
	}
	if (first == NULL)
		return;
	size -= (size_t)(first - message);
	if (size <= mark) {
		*first = '\0';
		return;
	}
	str_copy(first + mark, size - mark, rest);
	memcpy(first, OMISSION, mark);
}
