#include "effector/ask.h"
#include "lib/str.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

#include "config/key_file.h"
#include "process/log.h"

#define ANSWER_BYTES_MAX	(1024 * 1024)
#define LIBRARY			"libcurl.so.4"
#define LIBRARY_GNUTLS		"libcurl-gnutls.so.4"
#define CALLS								\
	CALL(easy_init) CALL(easy_setopt) CALL(easy_perform)		\
	CALL(easy_getinfo) CALL(easy_cleanup) CALL(slist_append)	\
	CALL(slist_free_all)

static struct {
#define CALL(name)	__typeof__(curl_##name) *name;
	CALLS
#undef CALL
} libcurl;

struct answer_body {
	char	*bytes;
	size_t	 length;
};

/*
 * Load libcurl on demand.  It pulls in about thirty libraries, which only the
 * short-lived operation processes need and the resident effector does not.
 */
static bool
load(void)
{
	static bool tried, loaded;
	char why[256];
	void *handle;

	if (tried)
		return loaded;
	tried = true;
	handle = dlopen(LIBRARY, RTLD_NOW | RTLD_LOCAL);
	if (handle == NULL) {
		/*
		 * If neither library name can be loaded, report the error for
		 * the usual one.
		 */
		str_copy(why, sizeof(why), dlerror());
		handle = dlopen(LIBRARY_GNUTLS, RTLD_NOW | RTLD_LOCAL);
	}
	loaded = handle != NULL;
#define CALL(name)							\
	loaded = loaded && (*(void **)&libcurl.name = dlsym(handle,	\
	    "curl_" #name)) != NULL;
	CALLS
#undef CALL
	if (!loaded)
		log_warnx("cannot load libcurl to query model servers: %s",
		    handle == NULL ? why : dlerror());
	return loaded;
}

static size_t
append_body(char *bytes, size_t one, size_t count, void *context)
{
	struct answer_body *answer = context;
	char *grown;

	if (answer->length + count > ANSWER_BYTES_MAX)
		return 0;
	grown = realloc(answer->bytes, answer->length + count);
	if (grown == NULL)
		return 0;
	memcpy(grown + answer->length, bytes, one * count);
	answer->bytes = grown;
	answer->length += one * count;
	return count;
}

/*
 * Add the API key if it can be read.  Otherwise the server reports the error.
 */
static struct curl_slist *
make_headers(const struct config_backend_entry *backend)
{
	static const char name[] = "Authorization: Bearer ";
	struct curl_slist *headers = libcurl.slist_append(NULL,
	    "Content-Type: application/json"), *longer = headers;
	char key[KEY_FILE_BYTES], line[sizeof(name) + KEY_FILE_BYTES];

	if (key_file_read(backend->key_file, key) == 0 && key[0] != '\0') {
		snprintf(line, sizeof(line), "%s%s", name, key);
		longer = libcurl.slist_append(headers, line);
		explicit_bzero(line, sizeof(line));
	}
	explicit_bzero(key, sizeof(key));
	return longer != NULL ? longer : headers;
}

/*
 * Send a request and free "headers".  A NULL method means GET, or POST if
 * there is a body.  "own" marks a local server, whose certificate is not
 * verified.
 */
static long
request(const char *method, const char *base, const char *path,
    struct curl_slist *headers, bool own, const char *body, long wait_ms,
    json_t **object)
{
	struct answer_body answer = { NULL, 0 };
	CURL *curl = libcurl.easy_init();
	char url[512];
	long status = 0;

	*object = NULL;
	snprintf(url, sizeof(url), "%.200s%s", base, path);
	if (curl != NULL && headers != NULL) {
		libcurl.easy_setopt(curl, CURLOPT_URL, url);
		libcurl.easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
		libcurl.easy_setopt(curl, CURLOPT_PROXY, "");
		libcurl.easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
		libcurl.easy_setopt(curl, CURLOPT_WRITEFUNCTION, append_body);
		libcurl.easy_setopt(curl, CURLOPT_WRITEDATA, &answer);
		libcurl.easy_setopt(curl, CURLOPT_TIMEOUT_MS, wait_ms);
		libcurl.easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
		if (own) {
			libcurl.easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
			libcurl.easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
		}
		if (body != NULL)
			libcurl.easy_setopt(curl, CURLOPT_POSTFIELDS, body);
		if (libcurl.easy_perform(curl) == CURLE_OK)
			libcurl.easy_getinfo(curl, CURLINFO_RESPONSE_CODE,
			    &status);
	}
	if (status != 0)
		*object = json_loadb(answer.bytes, answer.length,
		    JSON_DISABLE_EOF_CHECK, NULL);
	libcurl.easy_cleanup(curl);
	libcurl.slist_free_all(headers);
	free(answer.bytes);
	return status;
}

long
ask(const struct config_backend_entry *backend, const char *path,
    const char *body, long wait_ms, json_t **object)
{
	*object = NULL;
	if (!load())
		return 0;
	return request(NULL, backend->url, path, make_headers(backend), false,
	    body, wait_ms, object);
}

void
ask_delete(const struct config_backend_entry *backend, const char *model,
    long wait_ms)
{
	json_t *body = json_pack("{s:s}", "model", model), *object = NULL;
	char *text = body == NULL ? NULL : json_dumps(body, 0);

	if (text != NULL && load())
		(void)request("DELETE", backend->url, "/api/delete",
		    make_headers(backend), false, text, wait_ms, &object);
	json_decref(object);
	json_decref(body);
	free(text);
}

long
ask_router(const char *base, const char *path, const char *header,
    const json_t *body, json_t **object)
{
	char *text = json_dumps(body, 0);
	long status = 0;

	*object = NULL;
	if (text != NULL && load())
		status = request(NULL, base, path, libcurl.slist_append(
		    libcurl.slist_append(NULL, header),
		    "Content-Type: application/json"), true, text, 0, object);
	free(text);
	return status;
}

long
ask_with(const struct config_backend_entry *backend, const char *path,
    json_t *body, long wait_ms, json_t **object)
{
	char *text = body == NULL ? NULL : json_dumps(body, 0);
	long status = 0;

	*object = NULL;
	if (text != NULL)
		status = ask(backend, path, text, wait_ms, object);
	json_decref(body);
	free(text);
	return status;
}

/* Ollama sends a string, and llama-server an object with a message. */
const char *
ask_error(const json_t *object)
{
	const json_t *error = json_object_get(object, "error");
	const char *text = json_string_value(json_is_object(error) ?
	    json_object_get(error, "message") : error);

	return text == NULL ? "" : text;
}
