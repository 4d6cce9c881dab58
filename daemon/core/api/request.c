#include <errno.h>
#include <string.h>
#include <strings.h>

#include "core/api/request.h"
#include "lib/str.h"
#include "lib/util.h"

static int
refuse(struct request_refusal *refusal, enum reply reply, const char *detail)
{
	refusal->reply = reply;
	refusal->detail = detail;
	return -1;
}

const struct head_limits request_head_limits = {
	.line_bytes = API_REQUEST_LINE_BYTES_MAX,
	.head_bytes = API_HEAD_BYTES_MAX,
	.headers = API_HEADERS_MAX,
};

int
request_refuse(struct request_refusal *refusal, const struct http_refusal *http)
{
	static const struct {
		int		 status;
		enum reply	 reply;
		const char	*detail;
	} known[] = {
		{ 408, REPLY_TOO_SLOW, "" },
		{ 413, REPLY_BODY_TOO_LARGE, "" },
		{ 414, REPLY_URL_TOO_LONG, "" },
		{ 431, REPLY_HEAD_TOO_LARGE, NULL },
		{ 503, REPLY_BUSY, "" },
		{ 505, REPLY_HTTP_VERSION, "use HTTP/1.1" },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(known); i++)
		if (known[i].status == http->status)
			return refuse(refusal, known[i].reply,
			    known[i].detail != NULL ? known[i].detail :
			    http->why);
	return refuse(refusal, REPLY_BAD_HTTP, http->why);
}

/* Parameters such as charset are ignored, because JSON is always UTF-8. */
static bool
is_json(const char *type)
{
	size_t length = strcspn(type, ";");

	while (length > 0 && type[length - 1] == ' ')
		length--;
	return length == strlen("application/json") &&
	    strncasecmp(type, "application/json", length) == 0;
}

/* Parse an RFC 6750 bearer token.  A malformed one is refused, not ignored. */
static int
parse_authorization(struct api_request *request, const char *value,
    struct request_refusal *refusal)
{
	static const char scheme[] = "Bearer ", allowed[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	    "0123456789-._~+/=";
	const size_t skip = sizeof(scheme) - 1;

	if (strncasecmp(value, scheme, skip) != 0 || value[skip] == '\0')
		return refuse(refusal, REPLY_BAD_CREDENTIALS,
		    "expected \"Authorization: Bearer TOKEN\"");
	value += skip;
	if (strlen(value) >= sizeof(request->token))
		return refuse(refusal, REPLY_BAD_CREDENTIALS,
		    "the token is too long");
	if (value[strspn(value, allowed)] != '\0')
		return refuse(refusal, REPLY_BAD_CREDENTIALS,
		    "invalid character in the token");
	str_set(request->token, sizeof(request->token), value);
	return 0;
}

/* Headers that only the API reads; NULL if absent. */
struct own_headers {
	const char	*type, *authorization, *from, *names;
};

static int
find_headers(const struct http_request *http, struct own_headers *own,
    struct request_refusal *refusal)
{
	const struct {
		const char	*name, **value, *twice;
	} known[] = {
		{ "content-type", &own->type, "more than one Content-Type" },
		{ "authorization", &own->authorization,
		    "more than one Authorization" },
		{ "drover-from", &own->from, "more than one Drover-From" },
		{ "drover-names", &own->names,
		    "more than one Drover-Names" },
	};
	size_t i, k;

	for (i = 0; i < http->header_count; i++)
		for (k = 0; k < ARRAY_SIZE(known); k++) {
			if (strcmp(http->headers[i].name, known[k].name) != 0)
				continue;
			if (*known[k].value != NULL)
				return refuse(refusal, REPLY_BAD_HTTP,
				    known[k].twice);
			*known[k].value = http->headers[i].value;
		}
	return 0;
}

static int
parse_headers(struct api_request *request, const struct http_request *http,
    struct request_refusal *refusal)
{
	struct own_headers own = { 0 };

	if (find_headers(http, &own, refusal) != 0)
		return -1;
	request->json = own.type != NULL && is_json(own.type);
	request->known_names = own.names != NULL &&
	    strcmp(own.names, "known") == 0;
	/* This header is trusted only from the router; see connection.c. */
	if (own.from != NULL && strlen(own.from) >= sizeof(request->from))
		return refuse(refusal, REPLY_BAD_HTTP,
		    "Drover-From is not an address");
	str_set(request->from, sizeof(request->from), own.from != NULL ?
	    own.from : "");
	return own.authorization == NULL ? 0 :
	    parse_authorization(request, own.authorization, refusal);
}

int
request_set_method(struct api_request *request, const char *name)
{
	enum request_method method;

	for (method = REQUEST_GET; method <= REQUEST_DELETE; method++)
		if (strcmp(name, request_method_name(method)) == 0) {
			request->method = method;
			return 0;
		}
	return -EINVAL;
}

/* Accept RFC 3986 pchar and slashes.  The first "?" starts the query. */
int
request_set_target(struct api_request *request, const char *target,
    size_t length, const char **why)
{
	static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789-._~%!$&'()*+,;=:@/?";
	char *query;
	size_t i;

	*why = "the request target is not a path";
	if (length == 0 || length >= sizeof(request->path) || target[0] != '/')
		return -EINVAL;
	*why = "invalid character in the path";
	for (i = 0; i < length; i++)
		if (target[i] == '\0' || strchr(allowed, target[i]) == NULL)
			return -EINVAL;
	memcpy(request->path, target, length);
	request->path[length] = '\0';
	request->query = request->path + length;
	query = strchr(request->path, '?');
	if (query != NULL) {
		*query = '\0';
		request->query = query + 1;
	}
	return 0;
}

static int
parse_framing(struct api_request *request, const struct http_request *http,
    struct request_refusal *refusal)
{
	if (http->framing.chunked)
		return refuse(refusal, REPLY_NO_LENGTH,
		    "chunked bodies are not supported");
	if (http->framing.body_bytes > API_BODY_BYTES_MAX)
		return refuse(refusal, REPLY_BODY_TOO_LARGE, "");
	if (http->framing.body_bytes > 0 && (request->method == REQUEST_GET ||
	    request->method == REQUEST_HEAD))
		return refuse(refusal, REPLY_BAD_HTTP,
		    "this method does not allow a body");
	request->body_bytes = (size_t)http->framing.body_bytes;
	request->framing = http->framing;
	return 0;
}

int
request_read(struct api_request *request, const char *head, size_t length,
    struct request_refusal *refusal)
{
	char text[API_HEAD_BYTES_MAX + 2];
	struct http_refusal wrong;
	struct http_request http;
	const char *why;

	request->body = NULL;
	request->body_bytes = 0;
	request->json = false;
	request->token[0] = request->from[0] = '\0';
	request->path[0] = '\0';
	request->query = request->path;
	if (length > sizeof(text))
		return refuse(refusal, REPLY_HEAD_TOO_LARGE, "");
	memcpy(text, head, length);
	if (http_request_read(&http, text, length, &wrong) != 0)
		return request_refuse(refusal, &wrong);
	if (http.framing.old)
		return refuse(refusal, REPLY_HTTP_VERSION, "use HTTP/1.1");
	if (request_set_method(request, http.method) != 0)
		return refuse(refusal, REPLY_BAD_HTTP,
		    "the method must be GET, HEAD, POST, PUT or DELETE");
	if (parse_headers(request, &http, refusal) != 0)
		return -1;
	if (request_set_target(request, http.target, strlen(http.target),
	    &why) != 0)
		return refuse(refusal, REPLY_BAD_HTTP, why);
	return parse_framing(request, &http, refusal);
}

const char *
request_method_name(enum request_method method)
{
	static const char *const names[] = {
		[REQUEST_GET] = "GET",
		[REQUEST_HEAD] = "HEAD",
		[REQUEST_POST] = "POST",
		[REQUEST_PUT] = "PUT",
		[REQUEST_DELETE] = "DELETE",
	};

	return names[method];
}
