
#include <errno.h>
#include <stdlib.h>

#include "lib/util.h"
#include "protocol/json_index.h"
#include "router/batch/batch.h"

enum member {
	EMBEDDINGS,	/* these four are Ollama's */
	PROMPT_COUNT,
	LOAD,
	TOOK,
	DATA,
	USAGE,
	PROMPT_TOKENS,	/* this and the next are inside USAGE */
	TOTAL_TOKENS,
	MEMBERS
};

static const char *const member_names[MEMBERS] = {
	[EMBEDDINGS] = "embeddings",
	[PROMPT_COUNT] = "prompt_eval_count",
	[LOAD] = "load_duration",
	[TOOK] = "total_duration",
	[DATA] = "data",
	[USAGE] = "usage",
	[PROMPT_TOKENS] = "prompt_tokens",
	[TOTAL_TOKENS] = "total_tokens",
};

/* An element of "data". */
struct row {
	struct json_part	whole, index;
};

size_t
split_count(const struct json_index *body, struct json_part *inputs)
{
	static const char *const names[] = { "input" };
	struct json_part none, input;
	struct json_scan scan;
	size_t count = 0;
	int result;

	if (json_index_members(body, names, inputs, 1) != 0 ||
	    inputs->at == NULL || json_scan_begin(&scan, *inputs, '[') != 0)
		return 0;
	/* A list of numbers is the tokens of a single input. */
	while ((result = json_scan_next(&scan, &none, &input)) == 1 &&
	    (input.at[0] == '"' || input.at[0] == '['))
		count++;
	return result == 0 ? count : 0;
}

void
split_shares(struct json_part inputs, size_t count, struct split_share *shares,
    size_t share_count)
{
	struct split_share *share = shares;
	struct json_part none, input;
	struct json_scan scan;
	size_t i, k, first = 0;

	(void)json_scan_begin(&scan, inputs, '[');
	for (i = 0; i < share_count; i++, share++) {
		share->first = first;
		share->count = count / share_count + (i < count % share_count);
		first += share->count;
		for (k = 0; k < share->count; k++) {
			(void)json_scan_next(&scan, &none, &input);
			if (k == 0)
				share->text.at = input.at;
			share->text.length = (size_t)(input.at + input.length -
			    share->text.at);
		}
	}
}

/* Return the text between the brackets. */
static struct json_part
elements_of(struct json_part list)
{
	return (struct json_part){ list.at + 1, list.length - 2 };
}

void
split_request(struct json_writer *to, struct json_part body,
    struct json_part inputs, const struct split_share *share)
{
	struct edits edits = { .count = 0 };

	json_edit_add(&edits, elements_of(inputs), share->text);
	json_edit_write(&edits, body, to);
}

/* Returns -1 unless the value is a non-negative integer. */
static int64_t
parse_count(struct json_part part)
{
	int64_t number = 0;
	size_t i;

	if (part.at == NULL || part.length == 0 || part.length > 16)
		return -1;
	for (i = 0; i < part.length; i++) {
		if (part.at[i] < '0' || part.at[i] > '9')
			return -1;
		number = 10 * number + (part.at[i] - '0');
	}
	return number;
}

static bool
parse_response(struct json_part response, struct json_part values[MEMBERS])
{
	if (json_members(response, member_names, values, PROMPT_TOKENS,
	    NULL) != 0)
		return false;
	if (values[USAGE].at == NULL || json_members(values[USAGE],
	    member_names + PROMPT_TOKENS, values + PROMPT_TOKENS, 2, NULL) != 0)
		values[PROMPT_TOKENS] = values[TOTAL_TOKENS] =
		    (struct json_part){ NULL, 0 };
	return values[DATA].at != NULL || values[EMBEDDINGS].at != NULL;
}

static int
copy_vectors(struct json_writer *to, struct json_part list, size_t wanted)
{
	struct json_part none, vector;
	struct json_scan scan;
	size_t count = 0;
	int result;

	if (json_scan_begin(&scan, list, '[') != 0)
		return -EBADMSG;
	while ((result = json_scan_next(&scan, &none, &vector)) == 1)
		count++;
	if (result != 0 || count != wanted)
		return -EBADMSG;
	list = elements_of(list);
	json_writer_add(to, list.at, list.length);
	return 0;
}

/* Order the rows by index, since the API does not guarantee their order. */
static int
find_rows(struct row *rows, struct json_part list, size_t wanted)
{
	static const char *const names[] = { "index" };
	struct json_part none;
	struct json_scan scan;
	struct row row;
	size_t count = 0;
	int64_t index;
	int result;

	if (json_scan_begin(&scan, list, '[') != 0)
		return -EBADMSG;
	while ((result = json_scan_next(&scan, &none, &row.whole)) == 1) {
		if (json_members(row.whole, names, &row.index, 1, NULL) != 0)
			return -EBADMSG;
		index = parse_count(row.index);
		if (index < 0 || (size_t)index >= wanted ||
		    rows[index].whole.at != NULL)
			return -EBADMSG;
		rows[index] = row;
		count++;
	}
	return result == 0 && count == wanted ? 0 : -EBADMSG;
}

static int
copy_rows(struct json_writer *to, struct json_part list,
    const struct split_share *share)
{
	struct row *rows = calloc(share->count, sizeof(*rows));
	int error = rows == NULL ? -ENOMEM : find_rows(rows, list,
	    share->count);
	struct edits edits;
	size_t i;

	for (i = 0; error == 0 && i < share->count; i++) {
		if (i > 0)
			json_writer_text(to, ",");
		edits.count = 0;
		json_edit_number(&edits, rows[i].index,
		    (int64_t)(share->first + i));
		json_edit_write(&edits, rows[i].whole, to);
	}
	free(rows);
	return error;
}

static void
add_count(int64_t *sum, struct json_part part)
{
	if (parse_count(part) > 0)
		*sum += parse_count(part);
}

int
split_append(struct json_writer *vectors, struct split_sums *sums,
    struct json_part response, const struct split_share *share)
{
	struct json_part values[MEMBERS];
	int error;

	if (!parse_response(response, values))
		return -EBADMSG;
	error = values[DATA].at != NULL ?
	    copy_rows(vectors, values[DATA], share) :
	    copy_vectors(vectors, values[EMBEDDINGS], share->count);
	if (error != 0)
		return error;
	add_count(&sums->prompt_tokens, values[values[DATA].at != NULL ?
	    PROMPT_TOKENS : PROMPT_COUNT]);
	add_count(&sums->total_tokens, values[TOTAL_TOKENS]);
	sums->load_ns = MAX(sums->load_ns, parse_count(values[LOAD]));
	return vectors->failed ? -ENOMEM : 0;
}

static void
set_number(struct edits *edits, struct json_part old, int64_t number)
{
	if (old.at != NULL)
		json_edit_number(edits, old, number);
}

static struct json_part
list_of(const struct json_part values[MEMBERS])
{
	return values[values[DATA].at != NULL ? DATA : EMBEDDINGS];
}

size_t
split_frame(struct json_writer *to, struct json_part response,
    const struct split_sums *sums)
{
	struct json_part values[MEMBERS];
	struct edits edits = { .count = 0 };

	if (!parse_response(response, values)) {
		to->failed = true;
		return 0;
	}
	json_edit_add(&edits, list_of(values), (struct json_part){ "[]", 2 });
	set_number(&edits, values[PROMPT_COUNT], sums->prompt_tokens);
	set_number(&edits, values[PROMPT_TOKENS], sums->prompt_tokens);
	set_number(&edits, values[TOTAL_TOKENS], sums->total_tokens);
	set_number(&edits, values[LOAD], sums->load_ns);
	set_number(&edits, values[TOOK], sums->took_ns);
	json_edit_write(&edits, response, to);
	if (to->failed || !parse_response((struct json_part){ to->bytes,
	    to->length }, values))
		return 0;
	return (size_t)(list_of(values).at + 1 - to->bytes);
}
