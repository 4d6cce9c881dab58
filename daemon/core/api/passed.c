#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/passed.h"
#include "lib/json_get.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "rules/line.h"

#define LENGTH_BYTES	4
#define HEAD_BYTES_MAX	API_HEAD_BYTES_MAX

/* Encode a message.  Takes ownership of head. */
static int
encode(json_t *head, const void *body, size_t body_bytes, void **bytes,
    size_t *length)
{
	char *text = head == NULL ? NULL : json_dumps(head, JSON_COMPACT |
	    JSON_ENSURE_ASCII);
	size_t head_bytes = text == NULL ? 0 : strlen(text), i;
	unsigned char *made = NULL;

	json_decref(head);
	if (text != NULL)
		made = malloc(LENGTH_BYTES + head_bytes + body_bytes);
	if (made == NULL) {
		free(text);
		return -ENOMEM;
	}
	for (i = 0; i < LENGTH_BYTES; i++)
		made[i] = (unsigned char)(head_bytes >> (8 * i));
	memcpy(made + LENGTH_BYTES, text, head_bytes);
	if (body_bytes > 0)
		memcpy(made + LENGTH_BYTES + head_bytes, body, body_bytes);
	free(text);
	*bytes = made;
	*length = LENGTH_BYTES + head_bytes + body_bytes;
	return 0;
}

/* Return the head, or NULL if it is malformed.  *body points into bytes. */
static json_t *
decode(const unsigned char *bytes, size_t length, const void **body,
    size_t *body_bytes)
{
	size_t head_bytes = 0, i;

	if (length < LENGTH_BYTES)
		return NULL;
	for (i = 0; i < LENGTH_BYTES; i++)
		head_bytes |= (size_t)bytes[i] << (8 * i);
	if (head_bytes > HEAD_BYTES_MAX || head_bytes > length - LENGTH_BYTES)
		return NULL;
	*body = bytes + LENGTH_BYTES + head_bytes;
	*body_bytes = length - LENGTH_BYTES - head_bytes;
	return json_loadb((const char *)bytes + LENGTH_BYTES, head_bytes, 0,
	    NULL);
}

static json_t *
caller_object(const struct peer *caller)
{
	json_t *object = json_pack("{s:o, s:i, s:i}", "name",
	    json_string_lossy(caller->name), "role", (int)caller->role, "via",
	    (int)caller->via);

	if (object != NULL && caller->home[0] != '\0') {
		json_object_set_new(object, "home", json_string(caller->home));
		json_object_set_new(object, "home_role",
		    json_integer(caller->home_role));
	}
	return object;
}

int
passed_request_encode(const struct api_request *request,
    const struct peer *caller, const char *id, void **bytes, size_t *length)
{
	char target[API_REQUEST_LINE_BYTES_MAX + 1];
	json_t *head;

	if (str_build(target, sizeof(target), "%s%s%s", request->path,
	    request->query[0] != '\0' ? "?" : "", request->query) != 0)
		return -ENAMETOOLONG;
	head = json_pack("{s:s, s:s, s:s, s:o, s:b}", "method",
	    request_method_name(request->method), "target", target, "id",
	    id, "origin", json_string_lossy(caller->origin), "parts", 1);
	if (head != NULL && caller->via != VIA_SYSTEM)
		json_object_set_new(head, "caller", caller_object(caller));
	else if (head != NULL && caller->home[0] != '\0')
		json_object_set_new(head, "home", json_string(caller->home));
	if (head != NULL && request->known_names)
		json_object_set_new(head, "known_names", json_true());
	if (head != NULL && request->token[0] != '\0')
		json_object_set_new(head, "token", json_string(request->token));
	return encode(head, request->body, request->body_bytes, bytes, length);
}

int
passed_request_make(enum request_method method, const char *target,
    const json_t *body, void **bytes, size_t *length)
{
	char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
	int error = -ENOMEM;

	if (body == NULL || text != NULL)
		error = encode(json_pack("{s:s, s:s}", "method",
		    request_method_name(method), "target", target), text,
		    text == NULL ? 0 : strlen(text), bytes, length);
	free(text);
	return error;
}

/* Copy a one-line string member that must fit, or "" if it is absent. */
static int
parse_line(const json_t *head, const char *member, char *line, size_t size)
{
	const json_t *value = json_object_get(head, member);
	size_t length = json_string_length(value);

	line[0] = '\0';
	if (value == NULL)
		return 0;
	if (!json_is_string(value) || length >= size ||
	    !line_is_valid(json_string_value(value), length))
		return -EPROTO;
	memcpy(line, json_string_value(value), length + 1);
	return 0;
}

static int
parse_caller(const json_t *head, struct peer *caller)
{
	const json_t *object = json_object_get(head, "caller");
	json_int_t role = json_get_integer(object, "role");
	json_int_t via = json_get_integer(object, "via");
	json_int_t home_role = json_get_integer(object, "home_role");

	*caller = (struct peer){ .uid = (uid_t)-1, .gid = (gid_t)-1,
		.role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	if (parse_line(head, "origin", caller->origin,
	    sizeof(caller->origin)) != 0)
		return -EPROTO;
	if (object == NULL)
		return parse_line(head, "home", caller->home,
		    sizeof(caller->home));
	if (role < ROLE_NONE || role > ROLE_ADMIN ||
	    home_role < ROLE_NONE || home_role > ROLE_ADMIN ||
	    parse_line(object, "home", caller->home,
	    sizeof(caller->home)) != 0 ||
	    (via != VIA_LOCAL && via != VIA_TOKEN) ||
	    parse_line(object, "name", caller->name,
	    sizeof(caller->name)) != 0 || caller->name[0] == '\0')
		return -EPROTO;
	caller->role = (enum role)role;
	caller->via = (enum entry_via)via;
	caller->home_role = (enum role)home_role;
	return 0;
}

static int
copy_body(struct api_request *request, const void *body, size_t body_bytes)
{
	if (body_bytes == 0)
		return 0;
	if (body_bytes > API_BODY_BYTES_MAX)
		return -EPROTO;
	request->body = malloc(body_bytes + 1);
	if (request->body == NULL)
		return -ENOMEM;
	memcpy(request->body, body, body_bytes);
	request->body[body_bytes] = '\0';
	request->body_bytes = body_bytes;
	return 0;
}

int
passed_request_decode(const void *bytes, size_t length,
    struct api_request *request, struct peer *caller, char id[PASSED_ID_BYTES])
{
	const void *body = NULL;
	size_t body_bytes = 0;
	json_t *head = decode(bytes, length, &body, &body_bytes);
	const json_t *target = json_object_get(head, "target");
	int error = -EPROTO;
	const char *why;

	memset(request, 0, sizeof(*request));
	request->json = true;
	request->known_names = json_get_flag(head, "known_names");
	if (json_is_string(target) &&
	    request_set_target(request, json_string_value(target),
	    json_string_length(target), &why) == 0 &&
	    request_set_method(request, json_get_text(head, "method")) == 0 &&
	    parse_line(head, "id", id, PASSED_ID_BYTES) == 0 &&
	    parse_line(head, "token", request->token,
	    sizeof(request->token)) == 0 &&
	    parse_caller(head, caller) == 0)
		error = copy_body(request, body, body_bytes);
	json_decref(head);
	return error;
}

int
passed_reply_encode(const struct passed_response *response, void **bytes,
    size_t *length)
{
	return encode(json_pack("{s:i, s:i, s:s}", "reply", response->reply,
	    "http", response->http, "type", response->type), response->body,
	    response->body_bytes, bytes, length);
}

int
passed_reply_decode(const void *bytes, size_t length,
    struct passed_response *response)
{
	json_t *head = decode(bytes, length, &response->body,
	    &response->body_bytes);
	json_int_t reply = json_get_integer(head, "reply");
	json_int_t http = json_get_integer(head, "http");
	int error = -EPROTO;

	if (reply >= 1000 && reply <= 9999 && http >= 200 && http <= 599 &&
	    parse_line(head, "type", response->type,
	    sizeof(response->type)) == 0) {
		response->reply = (int)reply;
		response->http = (int)http;
		error = 0;
	}
	json_decref(head);
	return error;
}
