#include <dlfcn.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>

#include "http/http_curl.h"
#include "lib/protected.h"
#include "lib/str.h"
#include "lib/version.h"
#include "net/dial.h"

#define CALLS								\
	CALL(easy_init) CALL(easy_reset) CALL(easy_setopt)		\
	CALL(easy_perform) CALL(easy_getinfo) CALL(easy_strerror)	\
	CALL(easy_cleanup) CALL(slist_append) CALL(slist_free_all)

static struct {
#define CALL(name)	__typeof__(curl_##name) *name;
	CALLS
#undef CALL
	char	why[256];	/* "" if the library is loaded */
} libcurl;

static void
load_library(void)
{
	void *library = RTLD_DEFAULT;

	if (dlsym(library, "curl_easy_init") == NULL &&
	    (library = dlopen("libcurl.so.4", RTLD_NOW)) == NULL) {
		/* If both names fail, report the error for the usual one. */
		str_clip(libcurl.why, sizeof(libcurl.why), dlerror());
		if ((library = dlopen("libcurl-gnutls.so.4", RTLD_NOW)) == NULL)
			return;
		libcurl.why[0] = '\0';
	}
#define CALL(name)							\
	if ((*(void **)&libcurl.name = dlsym(library, "curl_" #name)) == NULL) \
		str_clip(libcurl.why, sizeof(libcurl.why), dlerror());
	CALLS
#undef CALL
}

const char *
http_curl_load(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, load_library);
	return libcurl.why[0] != '\0' ? libcurl.why : NULL;
}

void
http_curl_header(struct http_curl *request, const char *format, ...)
{
	struct curl_slist *longer = NULL;
	va_list arguments;
	char *line;

	va_start(arguments, format);
	if (http_curl_load() == NULL &&
	    vasprintf(&line, format, arguments) >= 0) {
		longer = libcurl.slist_append(request->headers, line);
		explicit_bzero(line, strlen(line));
		free(line);
	}
	va_end(arguments);
	if (longer != NULL)
		request->headers = longer;
	request->no_memory |= longer == NULL;
}

static size_t
save_response(char *bytes, size_t size, size_t count, void *context)
{
	struct http_curl *request = context;
	size_t length = size * count;

	if (request->truncate)
		length = MIN(length, request->limit - request->response.length);
	return http_buffer_add(&request->response, bytes, length,
	    request->limit) == 0 ? size * count : 0;
}

static int
mark_socket(void *context, curl_socket_t fd, curlsocktype purpose)
{
	(void)context;
	(void)purpose;
	dial_mark_own(fd);
	return CURL_SOCKOPT_OK;
}

void
http_curl_prepare(struct http_curl *request, CURL *handle)
{
#define SET(name, value) libcurl.easy_setopt(handle, CURLOPT_##name, value)
	libcurl.easy_reset(handle);
	SET(URL, request->url);
#if LIBCURL_VERSION_NUM >= 0x075500
	SET(PROTOCOLS_STR, "http,https");
#else
	SET(PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
	SET(UNIX_SOCKET_PATH, request->socket);
	SET(CUSTOMREQUEST, request->method);
	SET(PROXY, request->proxy ? NULL : "");
	SET(USERAGENT, "drover/" DROVER_VERSION);
	SET(HTTPHEADER, request->headers);
	SET(WRITEFUNCTION, save_response);
	SET(WRITEDATA, request);
	SET(TIMEOUT_MS, request->timeout_ms);
	SET(NOSIGNAL, 1L);
	SET(SOCKOPTFUNCTION, mark_socket);
	SET(HEADERDATA, request->head);
	if (request->head != NULL)
		SET(HEADERFUNCTION, fwrite);
	if (request->body_bytes > 0)
		SET(POSTFIELDSIZE_LARGE, (curl_off_t)request->body_bytes);
	if (request->body != NULL)
		SET(POSTFIELDS, request->body);
	SET(SSL_VERIFYPEER, request->trust == HTTP_CURL_TRUST_ANY ? 0L : 1L);
	SET(SSL_VERIFYHOST, request->trust == HTTP_CURL_TRUST_ANY ? 0L : 2L);
	if (request->ca == NULL || request->ca[0] == '\0')
		return;
	SET(CAINFO, protected_path(request->ca, (char [PATH_MAX]){ 0 }));
	SET(CAPATH, request->trust == HTTP_CURL_TRUST_CA ? NULL :
	    "/etc/ssl/certs");
#undef SET
}

const char *
http_curl_perform(struct http_curl *request)
{
	CURL *handle = request->handle;
	CURLcode code;

	if (http_curl_load() != NULL)
		return libcurl.why;
	if (request->no_memory ||
	    (handle == NULL && (handle = libcurl.easy_init()) == NULL))
		return "out of memory";
	http_curl_prepare(request, handle);
	code = libcurl.easy_perform(handle);
	if (code == CURLE_OK)
		libcurl.easy_getinfo(handle, CURLINFO_RESPONSE_CODE,
		    &request->status);
	if (handle != request->handle)
		libcurl.easy_cleanup(handle);
	return code == CURLE_OK ? NULL : libcurl.easy_strerror(code);
}

void
http_curl_free(struct http_curl *request)
{
	struct curl_slist *header = request->headers;

	for (; header != NULL; header = header->next)
		explicit_bzero(header->data, strlen(header->data));
	if (request->headers != NULL)
		libcurl.slist_free_all(request->headers);
	request->headers = NULL;
	http_buffer_free(&request->response);
}
