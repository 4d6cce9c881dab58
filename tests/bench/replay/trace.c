#include "tests/bench/replay/trace.h"

#include <err.h>
#include <jansson.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sysexits.h>
#include <time.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "lib/vec.h"

#define COLUMNS_MAX	32
#define COMMON_SHARE	20

enum column { TIME, PROMPT, OUTPUT, COLUMNS };

struct reader {
	struct trace	*trace;
	size_t		 capacity;
	int64_t		*ids;		/* of all blocks of all requests */
	size_t		 id_count, id_capacity;
	size_t		 columns[COLUMNS];
	char		 separator[2];
};

void *
checked(void *memory)
{
	if (memory == NULL)
		errx(EX_OSERR, "out of memory");
	return memory;
}

/* Some programs write a whole number as "46.0". */
static bool
read_id(const json_t *value, int64_t *id)
{
	double number = json_real_value(value);

	if (json_is_integer(value))
		*id = json_integer_value(value);
	else if (json_is_real(value) && fabs(number) <= 0x1p53 &&
	    number == floor(number))
		*id = (int64_t)number;
	else
		return false;
	return true;
}

/* A block that has no ID in "ids" gets a negative one of its own. */
static bool
add_request(struct reader *reader, double at_ms, double prompt, double output,
    const json_t *ids)
{
	struct trace_request *request;
	int64_t *id;
	uint32_t i;

	if (!(prompt >= 0 && prompt <= TRACE_TOKENS_MAX && output >= 0 &&
	    output <= TRACE_TOKENS_MAX))
		return false;
	request = checked(vec_append(&reader->trace->requests,
	    &reader->trace->count, &reader->capacity));
	request->at_ms = at_ms;
	request->prompt_tokens = (uint32_t)MAX(prompt, 1);
	request->output_tokens = (uint32_t)MAX(output, 1);
	request->block_count = (request->prompt_tokens - 1) /
	    TRACE_BLOCK_TOKENS + 1;
	for (i = 0; i < request->block_count; i++) {
		id = checked(vec_append(&reader->ids, &reader->id_count,
		    &reader->id_capacity));
		*id = -(int64_t)reader->id_count;
		if (i < json_array_size(ids) &&
		    !read_id(json_array_get(ids, i), id))
			return false;
	}
	return true;
}

static bool
read_object(struct reader *reader, const char *line)
{
	json_t *object = json_loads(line, 0, NULL), *ids = NULL;
	double at_ms, prompt, output;
	bool valid = json_unpack(object, "{sF sF sF s?o}", "timestamp", &at_ms,
	    "input_length", &prompt, "output_length", &output, "hash_ids",
	    &ids) == 0 && (ids == NULL || json_is_array(ids)) &&
	    add_request(reader, at_ms, prompt, output, ids);

	json_decref(object);
	return valid;
}

/* Split a line in place.  The fields beyond its end are empty. */
static void
split_row(const struct reader *reader, char *line,
    const char *fields[COLUMNS_MAX])
{
	char *field;
	size_t i, length;

	for (i = 0; i < COLUMNS_MAX; i++) {
		fields[i] = "";
		if ((field = strsep(&line, reader->separator)) == NULL)
			continue;
		field += strspn(field, "\" ");
		length = strcspn(field, "\"\r\n");
		while (length > 0 && field[length - 1] == ' ')
			length--;
		field[length] = '\0';
		fields[i] = field;
	}
}

static bool
read_header(struct reader *reader, char *line)
{
	static const char *const names[COLUMNS] = {
		"TIMESTAMP", "ContextTokens", "GeneratedTokens"
	};
	const char *fields[COLUMNS_MAX];
	size_t i, at;

	reader->separator[0] = line[strcspn(line, ",;\t")];
	split_row(reader, line, fields);
	for (i = 0; i < COLUMNS; i++) {
		for (at = 0; strcasecmp(fields[at], names[i]) != 0; at++)
			if (at == COLUMNS_MAX - 1)
				return false;
		reader->columns[i] = at;
	}
	return true;
}

static double
read_count(const char *text)
{
	char *end;
	double count = strtod(text, &end);

	return end == text || *end != '\0' ? -1 : count;
}

/* The time zone is ignored, because only differences of times matter. */
static bool
read_row(struct reader *reader, char *line)
{
	const char *fields[COLUMNS_MAX], *rest;
	struct tm tm = { 0 };

	split_row(reader, line, fields);
	rest = strptime(fields[reader->columns[TIME]], "%F", &tm);
	if (rest == NULL || *rest == '\0' ||
	    (rest = strptime(rest + 1, "%T", &tm)) == NULL)
		return false;
	return add_request(reader, 1000 * ((double)timegm(&tm) +
	    (*rest == '.' ? strtod(rest, NULL) : 0)),
	    read_count(fields[reader->columns[PROMPT]]),
	    read_count(fields[reader->columns[OUTPUT]]), NULL);
}

static int
compare_ids(const void *left, const void *right)
{
	const int64_t *one = left, *other = right;

	return (*one > *other) - (*one < *other);
}

/* Number each block by its position among the sorted, distinct IDs. */
static void
number_blocks(struct reader *reader)
{
	struct trace *trace = reader->trace;
	struct trace_request *request;
	int64_t *sorted = checked(calloc(reader->id_count, sizeof(*sorted)));
	size_t *uses = checked(calloc(reader->id_count, sizeof(*uses)));
	const int64_t *id = reader->ids;
	size_t i, count = 0;

	memcpy(sorted, reader->ids, reader->id_count * sizeof(*sorted));
	qsort(sorted, reader->id_count, sizeof(*sorted), compare_ids);
	for (i = 0; i < reader->id_count; i++) {
		if (count == 0 || sorted[count - 1] != sorted[i])
			sorted[count++] = sorted[i];
		uses[count - 1]++;
	}
	trace->block_count = count;
	for (request = trace->requests; request < trace->requests +
	    trace->count; request++) {
		request->blocks = checked(calloc(request->block_count,
		    sizeof(*request->blocks)));
		for (i = 0; i < request->block_count; i++)
			request->blocks[i] = (uint32_t)((int64_t *)bsearch(id++,
			    sorted, count, sizeof(*sorted), compare_ids) -
			    sorted);
		for (i = 0; i + 1 < request->block_count &&
		    uses[request->blocks[i]] > 1 + trace->count / COMMON_SHARE;)
			i++;
		request->session = request->blocks[i];
	}
	free(sorted);
	free(uses);
}

/* Keep simultaneous requests in order.  Traces are sorted, or nearly so. */
static void
sort_requests(struct trace *trace)
{
	struct trace_request moved, *requests = trace->requests;
	size_t i, at;

	for (i = 1; i < trace->count; i++) {
		moved = requests[i];
		for (at = i; at > 0 && requests[at - 1].at_ms > moved.at_ms;
		    at--)
			requests[at] = requests[at - 1];
		requests[at] = moved;
	}
	for (i = trace->count; i-- > 0;)
		requests[i].at_ms -= requests[0].at_ms;
}

void
trace_read(struct trace *trace, const char *path, size_t most)
{
	struct reader reader = { .trace = trace };
	FILE *file = fopen(path, "r");
	char *line = NULL, *text;
	size_t size = 0, number = 0;
	bool csv = false;

	if (file == NULL)
		err(EX_NOINPUT, "cannot open %s", path);
	*trace = (struct trace){ 0 };
	while (trace->count < most && getline(&line, &size, file) > 0) {
		number++;
		/* Skip a byte order mark, and rows without values. */
		text = line + strspn(line, " \xef\xbb\xbf");
		if (text[strspn(text, " \t\r\n,;")] == '\0')
			continue;
		if (csv ? read_row(&reader, text) : strchr(text, '{') != NULL ?
		    read_object(&reader, text) :
		    trace->count == 0 && (csv = read_header(&reader, text)))
			continue;
		if (csv)
			errx(EX_DATAERR, "%s:%zu: expected a TIMESTAMP such as "
			    "2023-11-16 18:15:46.68, and token counts from 0 "
			    "to %d", path, number, TRACE_TOKENS_MAX);
		errx(EX_DATAERR, "%s:%zu: expected %sone complete JSON object "
		    "with the numbers timestamp, input_length and "
		    "output_length (0 to %d) and a list of integer hash_ids",
		    path, number, trace->count > 0 ? "" : "a CSV header with "
		    "TIMESTAMP, ContextTokens and GeneratedTokens, or ",
		    TRACE_TOKENS_MAX);
	}
	free(line);
	fclose(file);
	if (trace->count < 2 || reader.id_count == 0)
		errx(EX_DATAERR, "%s: expected two requests or more, on lines "
		    "that end with LF or CRLF", path);
	number_blocks(&reader);
	sort_requests(trace);
	free(reader.ids);
}

void
trace_free(struct trace *trace)
{
	size_t i;

	for (i = 0; i < trace->count; i++)
		free(trace->requests[i].blocks);
	free(trace->requests);
}

void
trace_text(const struct trace_request *request, char *text)
{
	uint64_t seed = 0, bits;
	uint32_t token;

	for (token = 0; token < request->prompt_tokens; token++) {
		if (token % TRACE_BLOCK_TOKENS == 0)
			seed = hash_mix(request->blocks[token /
			    TRACE_BLOCK_TOKENS]);
		bits = random_draw(&seed);
		*text++ = (char)('a' + bits % 16);
		*text++ = (char)('a' + (bits >> 4) % 16);
		*text++ = (char)('a' + (bits >> 8) % 16);
		*text++ = ' ';
	}
}
