
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "protocol/request_fields.h"
#include "rules/line.h"

_Static_assert(SCHEDULE_MODEL_BYTES == 256, "a message states the limit");

#define TYPE		"multipart/form-data"
#define LINE_END	"\r\n"
#define BOUNDARY_BYTES	70	/* RFC 2046 */

struct span {
	const char	*at;
	size_t		 length;
};

enum { MODEL, STREAM, FIELDS };

/* One parsed part. */
struct part {
	struct span	 name, value;
	bool		 plain;		/* the value is not encoded */
};

static bool
span_is(struct span span, const char *word)
{
	return span.length == strlen(word) &&
	    strncasecmp(span.at, word, span.length) == 0;
}

static void
skip_bytes(struct span *rest, size_t count)
{
	rest->at += count;
	rest->length -= count;
}

/*
 * Split *rest at a delimiter, and store the text before it.  Returns false if
 * the delimiter is not found.
 */
static bool
split_at(struct span *rest, const char *mark, size_t mark_bytes,
    struct span *before)
{
	const char *found = memmem(rest->at, rest->length, mark, mark_bytes);

	if (found == NULL)
		return false;
	*before = (struct span){ rest->at, (size_t)(found - rest->at) };
	skip_bytes(rest, before->length + mark_bytes);
	return true;
}

static void
skip_spaces(struct span *rest)
{
	while (rest->length > 0 && (*rest->at == ' ' || *rest->at == '\t'))
		skip_bytes(rest, 1);
}

/*
 * Servers disagree on whether a backslash starts an escape.  That is harmless
 * in a file name, such as a Windows path, unless it precedes the closing quote.
 */
static bool
is_ambiguous(struct span name, struct span value)
{
	if (span_is(name, "filename"))
		return value.length > 0 && value.at[value.length - 1] == '\\';
	return memchr(value.at, '\\', value.length) != NULL;
}

/* Parse "; NAME=VALUE", where the value may be quoted. */
static int
parse_parameter(struct span *rest, struct span *name, struct span *value)
{
	size_t length;

	skip_spaces(rest);
	if (rest->length == 0 || *rest->at != ';')
		return -EINVAL;
	skip_bytes(rest, 1);
	skip_spaces(rest);
	/*
	 * A "*" marks an encoded or continued parameter.  Only filename* is
	 * allowed, because .NET always sends it.
	 */
	if (!split_at(rest, "=", 1, name) || name->length == 0 ||
	    (memchr(name->at, '*', name->length) != NULL &&
	    !span_is(*name, "filename*")) ||
	    memchr(name->at, ' ', name->length) != NULL)
		return -EINVAL;
	if (rest->length > 0 && *rest->at == '"') {
		skip_bytes(rest, 1);
		return split_at(rest, "\"", 1, value) &&
		    !is_ambiguous(*name, *value) ? 0 : -EINVAL;
	}
	for (length = 0; length < rest->length && rest->at[length] != ';' &&
	    rest->at[length] != ' ' && rest->at[length] != '"'; length++)
		;
	*value = (struct span){ rest->at, length };
	skip_bytes(rest, length);
	return length > 0 ? 0 : -EINVAL;
}

/* Parse the field name from "form-data; name=...; filename=...". */
static int
parse_disposition(struct part *part, struct span rest)
{
	struct span name, value;

	if (part->name.at != NULL || rest.length < 9 ||
	    strncasecmp(rest.at, "form-data", 9) != 0)
		return -EINVAL;
	skip_bytes(&rest, 9);
	for (skip_spaces(&rest); rest.length > 0; skip_spaces(&rest)) {
		if (parse_parameter(&rest, &name, &value) != 0)
			return -EINVAL;
		if (!span_is(name, "name"))
			continue;
		if (part->name.at != NULL)
			return -EINVAL;
		part->name = value;
	}
	return part->name.at == NULL ? -EINVAL : 0;
}

/* Check whether a header of a part leaves the value as it is. */
static bool
is_plain_header(struct span name, struct span value)
{
	if (span_is(name, "content-transfer-encoding"))
		return span_is(value, "7bit") || span_is(value, "8bit") ||
		    span_is(value, "binary");
	return span_is(name, "content-type") || span_is(name, "content-length");
}

/* Parse the header lines of a part, each with its line ending. */
static int
parse_part_head(struct part *part, struct span head)
{
	struct span line, name;

	part->plain = true;
	while (split_at(&head, LINE_END, 2, &line)) {
		/*
		 * Some parsers treat these as a line ending or a folded line.
		 */
		if (memchr(line.at, '\n', line.length) != NULL ||
		    !split_at(&line, ":", 1, &name) ||
		    memchr(name.at, ' ', name.length) != NULL ||
		    memchr(name.at, '\t', name.length) != NULL)
			return -EINVAL;
		skip_spaces(&line);
		if (span_is(name, "content-disposition")) {
			if (parse_disposition(part, line) != 0)
				return -EINVAL;
		} else if (!is_plain_header(name, line))
			part->plain = false;
	}
	return head.length == 0 && part->name.at != NULL ? 0 : -EINVAL;
}

/* Parse the next part.  The delimiter is CRLF, "--" and the boundary. */
static int
parse_part(struct span *rest, const char *mark, struct part *part)
{
	struct span head;

	memset(part, 0, sizeof(*part));
	if (!split_at(rest, LINE_END LINE_END, 4, &head))
		return -EINVAL;
	head.length += 2;
	if (parse_part_head(part, head) != 0 ||
	    !split_at(rest, mark, strlen(mark), &part->value))
		return -EINVAL;
	return 0;
}

static int
store_field(struct span *fields, const struct part *part)
{
	static const char *const names[FIELDS] = {
		[MODEL] = "model", [STREAM] = "stream",
	};
	size_t i;

	for (i = 0; i < FIELDS; i++)
		if (span_is(part->name, names[i])) {
			if (fields[i].at != NULL)
				return -EEXIST;
			if (!part->plain)
				return -EINVAL;
			fields[i] = part->value;
		}
	return 0;
}

static int
read_parts(struct span rest, const char *mark, struct span *fields)
{
	/* The first boundary is not preceded by CRLF. */
	size_t length = strlen(mark) - 2;
	struct part part;
	int error = 0;

	if (rest.length < length || memcmp(rest.at, mark + 2, length) != 0)
		return -EINVAL;
	skip_bytes(&rest, length);
	while (error == 0) {
		if (rest.length < 2)
			return -EINVAL;
		if (memcmp(rest.at, "--", 2) == 0)
			return rest.length == 2 || (rest.length == 4 &&
			    memcmp(rest.at + 2, LINE_END, 2) == 0) ? 0 :
			    -EINVAL;
		if (memcmp(rest.at, LINE_END, 2) != 0)
			return -EINVAL;
		skip_bytes(&rest, 2);
		error = parse_part(&rest, mark, &part);
		if (error == 0)
			error = store_field(fields, &part);
	}
	return error;
}

/* In another character set, a server could read other names from the form. */
static bool
extends_ascii(struct span charset)
{
	return span_is(charset, "utf-8") || span_is(charset, "iso-8859-1") ||
	    span_is(charset, "us-ascii");
}

static int
parse_boundary(char mark[BOUNDARY_BYTES + 5], const char *type)
{
	struct span rest = { type + strlen(TYPE), strlen(type) - strlen(TYPE) };
	struct span name, value, boundary = { 0 };

	while (rest.length > 0) {
		if (parse_parameter(&rest, &name, &value) != 0)
			return -EINVAL;
		if (span_is(name, "boundary") && boundary.at == NULL)
			boundary = value;
		else if (!span_is(name, "charset") || !extends_ascii(value))
			return -EINVAL;
	}
	if (boundary.at == NULL || boundary.length > BOUNDARY_BYTES)
		return -EINVAL;
	str_setf(mark, BOUNDARY_BYTES + 5, LINE_END "--%.*s",
	    (int)boundary.length, boundary.at);
	return 0;
}

bool
multipart_is_form(const char *type)
{
	return strncasecmp(type, TYPE, strlen(TYPE)) == 0;
}

int
multipart_read(struct request_fields *fields, const char *type,
    const char *body, size_t length, const char **why)
{
	struct span values[FIELDS] = { 0 }, model;
	char mark[BOUNDARY_BYTES + 5];
	int error = parse_boundary(mark, type);

	memset(fields, 0, sizeof(*fields));
	if (error == 0)
		error = read_parts((struct span){ body, length }, mark, values);
	*why = error == -EEXIST ? "the form has a duplicate field" :
	    "invalid multipart form";
	if (error != 0)
		return 400;
	model = values[MODEL];
	if (model.length >= sizeof(fields->model)) {
		*why = "the model name is too long: at most 255 bytes";
		return 404;
	}
	if (model.length > 0 && !line_is_valid(model.at, model.length)) {
		*why = "invalid model name";
		return 400;
	}
	if (model.length > 0)
		memcpy(fields->model, model.at, model.length);
	fields->form_model = (struct json_part){ model.at, model.length };
	fields->has_stream = values[STREAM].length > 0;
	fields->streams = span_is(values[STREAM], "true");
	return 0;
}
