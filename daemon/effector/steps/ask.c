/* Blocking JSON requests to model servers, for built-in operations. */
#include "effector/builtin.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "config/key_file.h"
#include "effector/rights/server_user.h"
#include "effector/settings/server_secrets.h"
#include "http/http_curl.h"
#include "http/http_url.h"
#include "lib/clock.h"
#include "lib/elide.h"
#include "lib/file.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"
#include "serverlog/log_path.h"

#define ANSWER_BYTES_MAX	((size_t)1 << 20)
/* Formatting a number can make the response several times longer. */
#define OUTPUT_BYTES_MAX	(8 * ANSWER_BYTES_MAX)
/* The time that a transfer's process gets beyond the transfer's own limit. */
#define EXIT_GRACE_MS		5000
#define MARK_TEST_MS		3000

static const char *secrets_state;
static _Thread_local int64_t overhead_ns;

void
ask_hide_secrets(const char *state)
{
	secrets_state = state;
}

void
ask_filter_error(const struct config_backend_entry *backend, json_t *object)
{
	if (secrets_state != NULL)
		server_secrets_filter_error(secrets_state, backend, object);
}

/* The output of a transfer starts with this, then the headers and the JSON. */
struct transfer_summary {
	long	status;
	size_t	head_bytes;
	int64_t	elapsed_ns;
};

int64_t
ask_get_overhead_ns(void)
{
	return overhead_ns;
}

static int
run_transfer(void *context, int output)
{
	struct http_curl *request = context;
	int64_t start_ns = clock_ns(CLOCK_MONOTONIC);
	struct transfer_summary summary = { 0 };
	char *text, *head = NULL;
	json_t *object;
	bool failed;

	request->head = open_memstream(&head, &summary.head_bytes);
	if (request->head == NULL)
		return -ENOMEM;
	object = http_curl_perform(request) != NULL ? NULL :
	    json_loadb(request->response.text, request->response.length,
	    JSON_DISABLE_EOF_CHECK, NULL);
	summary.status = request->status;
	summary.elapsed_ns = clock_ns(CLOCK_MONOTONIC) - start_ns;
	text = json_dumps(object, JSON_COMPACT);
	failed = fclose(request->head) != 0 ||
	    file_write_all(output, &summary, sizeof(summary)) != 0 ||
	    file_write_all(output, head, summary.head_bytes) != 0 ||
	    (text != NULL && file_write_all(output, text, strlen(text)) != 0);
	json_decref(object);
	free(text);
	free(head);
	return failed ? -EIO : 0;
}

static long
parse_transfer(const struct buf *output, int64_t start_ns, FILE *head,
    json_t **object)
{
	int64_t total_ns = clock_ns(CLOCK_MONOTONIC) - start_ns;
	struct transfer_summary summary;
	const char *rest;
	size_t length;

	if (output->length < sizeof(summary))
		return 0;
	memcpy(&summary, output->text, sizeof(summary));
	rest = output->text + sizeof(summary);
	length = output->length - sizeof(summary);
	if (summary.head_bytes > length)
		return 0;
	if (summary.elapsed_ns > 0 && summary.elapsed_ns < total_ns)
		overhead_ns = total_ns - summary.elapsed_ns;
	if (head != NULL)
		(void)fwrite(rest, 1, summary.head_bytes, head);
	*object = json_loadb(rest + summary.head_bytes,
	    length - summary.head_bytes, 0, NULL);
	return summary.status;
}

/* The transfer's user may be unable to read the CA file, so it gets a copy. */
static int
copy_ca_file(const char *path)
{
	int from, copy;

	if (path == NULL || path[0] == '\0' ||
	    (from = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return -1;
	copy = memfd_create("ca", MFD_CLOEXEC);
	if (copy != -1)
		(void)file_copy(from, copy);
	close(from);
	return copy;
}

/*
 * Send a request, with a body if not NULL, and free it.  Returns as ask().  Any
 * local user can listen on a backend's port, so TLS, HTTP and the response's
 * own bytes are parsed without privileges.
 */
static long
perform(struct http_curl *request, const json_t *body, json_t **object)
{
	char ca_path[32], *text = body == NULL ? NULL : json_dumps(body, 0);
	int64_t start_ns = clock_ns(CLOCK_MONOTONIC);
	int ca = copy_ca_file(request->ca);
	struct buf output = { .grows = true };
	static bool logged;
	long status = 0;

	if (http_curl_load() != NULL && !logged) {
		logged = true;
		log_warnx("cannot load libcurl to query model servers: %s",
		    http_curl_load());
	}
	str_setf(ca_path, sizeof(ca_path), "/proc/self/fd/%d", ca);
	if (ca != -1)
		request->ca = ca_path;
	request->body = text;
	request->no_memory |= body != NULL && text == NULL;
	request->limit = ANSWER_BYTES_MAX;
	http_curl_header(request, "Content-Type: application/json");
	*object = NULL;
	overhead_ns = 0;
	if (server_user_run(NULL, &(struct server_task){ .run = run_transfer,
	    .context = request, .files = { ca }, .output = &output,
	    .output_max = OUTPUT_BYTES_MAX,
	    .timeout_ms = request->timeout_ms <= 0 ? 0 : (int)MIN(
	    request->timeout_ms + EXIT_GRACE_MS, INT_MAX) }) == 0)
		status = parse_transfer(&output, start_ns, request->head,
		    object);
	if (ca != -1)
		close(ca);
	request->ca = NULL;
	http_curl_free(request);
	free(output.text);
	free(text);
	return status;
}

static long
ask_backend(const struct config_backend_entry *backend, const char *method,
    const char *path, const json_t *body, long wait_ms, json_t **object)
{
	char url[512], key[KEY_FILE_BYTES];
	struct http_curl request = { .url = url, .method = method,
		.timeout_ms = wait_ms, .ca = backend->ca };
	struct http_url base;
	long status;

	(void)http_url_parse(&base, backend->url);
	/* The authority omits the zone of an IPv6 address, so copy the URL. */
	str_setf(url, sizeof(url), "%.*s%s%s", (int)(strchrnul(backend->url +
	    strlen("https://"), '/') - backend->url), backend->url, base.prefix,
	    http_url_target(&base, path));
	/* If the key cannot be read, the server reports the error. */
	(void)key_file_read(backend->key_file, key);
	http_url_credentials(backend->url_secret, key, sizeof(key));
	if (key[0] != '\0')
		http_curl_header(&request, "Authorization: %s%s",
		    backend->url_secret != NULL ? "" : "Bearer ", key);
	explicit_bzero(key, sizeof(key));
	status = perform(&request, body, object);
	ask_filter_error(backend, *object);
	return status;
}

/* A step has its own process, so it tests its server only once. */
static bool
accepts_mark(const struct config_backend_entry *backend)
{
	static _Thread_local uint64_t tested;
	static _Thread_local long status;
	uint64_t server = hash_string(HASH_START, backend->url);
	json_t *object;

	if (tested != server || status == 0) {
		status = ask_backend(backend, NULL, LOG_PATH_TEST, NULL,
		    MARK_TEST_MS, &object);
		json_decref(object);
		tested = server;
	}
	return status == 200;
}

long
ask(const struct config_backend_entry *backend, const char *path,
    const json_t *body, long wait_ms, json_t **object)
{
	char target[LOG_PATH_BYTES];
	int64_t test_ns = 0;
	long status;

	/* Steps use only the native API of an Ollama. */
	if (str_has_prefix(path, "/api/") && log_path_find(path) != NULL) {
		test_ns = clock_ns(CLOCK_MONOTONIC);
		if (accepts_mark(backend))
			path = log_path_mark(target, path);
		test_ns = clock_ns(CLOCK_MONOTONIC) - test_ns;
	}
	status = ask_backend(backend, NULL, path, body, wait_ms, object);
	overhead_ns += test_ns;
	return status;
}

long
ask_unload(const struct config_backend_entry *backend, const char *model,
    long wait_ms)
{
	json_t *object;
	long status = ask_with(backend, "/api/generate", json_pack("{s:s, s:b, "
	    "s:i}", "model", model, "stream", 0, "keep_alive", 0), wait_ms,
	    &object);

	json_decref(object);
	return status;
}

void
ask_delete(const struct config_backend_entry *backend, const char *model,
    long wait_ms)
{
	json_t *body = json_pack("{s:s}", "model", model), *object = NULL;

	if (body != NULL)
		(void)ask_backend(backend, "DELETE", "/api/delete", body,
		    wait_ms, &object);
	json_decref(object);
	json_decref(body);
}

/*
 * The router is on this host, so its certificate is not verified.  Both
 * wildcards cover 127.0.0.1, whereas "localhost" could be another user's ::1.
 */
long
ask_router(const struct config *config, const char *path, const char *header,
    const json_t *body, long wait_ms, json_t **object, FILE *head)
{
	const char *listen = config->router.listen;
	const char *port = strrchr(listen, ':');
	bool all = str_has_prefix(listen, "0.0.0.0:") || str_has_prefix(listen,
	    "[::]:");
	char url[512];
	struct http_curl request = { .url = url, .no_memory = body == NULL,
		.trust = HTTP_CURL_TRUST_ANY, .head = head,
		.timeout_ms = wait_ms };

	*object = NULL;
	if (port == NULL)
		return 0;
	str_setf(url, sizeof(url), "%s://%s%s%s",
	    config->router.certificate[0] == '\0' ? "http" : "https",
	    all ? "127.0.0.1" : "", all ? port : listen, path);
	for (size_t length; *header != '\0'; header += length) {
		header += *header == '\n';
		length = strcspn(header, "\n");
		http_curl_header(&request, "%.*s", (int)length, header);
	}
	return perform(&request, body, object);
}

long
ask_with(const struct config_backend_entry *backend, const char *path,
    json_t *body, long wait_ms, json_t **object)
{
	long status = 0;

	*object = NULL;
	if (body != NULL)
		status = ask(backend, path, body, wait_ms, object);
	json_decref(body);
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

void
ask_shorten_error(char *text, size_t size, const char *error)
{
	elide_start(text, size, error);
}
