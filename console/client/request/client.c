#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/x509_vfy.h>

#include "client.h"
#include "lib/str.h"
#include "lib/version.h"
#include "request.h"
#include "server_help.h"
#include "who_may.h"

#define HOST_BYTES	258	/* 255 characters, brackets and NUL */
#define WAIT_MS_MAX	1000	/* maximum time between progress checks */

static enum client_fault
set_error(struct api_client *client, enum client_fault fault, const char *what)
{
	return place_complain(client, fault, client->name, what);
}

/* Without a token, droverd identifies the caller by user ID. */
static enum client_fault
open_socket(struct api_client *client, const struct client_place *place)
{
	enum client_fault fault;

	if (place->ca != NULL)
		return place_complain(client, CLIENT_MISUSED, "--ca",
		    "requires -c, because the local socket does not use TLS");
	fault = place_socket(client, place->directory);
	if (fault == CLIENT_OK && place->token_file != NULL)
		fault = place_token(client, place->token_file);
	return fault;
}

static enum client_fault
open_host(struct api_client *client, const struct client_place *place)
{
	const char *token_file = place->token_file != NULL ?
	    place->token_file : getenv("DROVER_TOKEN_FILE");
	enum client_fault fault = place_host(client, place->connect);

	if (fault == CLIENT_OK &&
	    str_copy(client->ca, sizeof(client->ca), place->ca) != 0)
		return place_complain(client, CLIENT_MISUSED, "--ca",
		    strerror(ENAMETOOLONG));
	if (fault == CLIENT_OK && token_file != NULL && token_file[0] != '\0')
		fault = place_token(client, token_file);
	return fault;
}

enum client_fault
client_open(struct api_client *client, const struct client_place *place,
    uint32_t timeout_ms)
{
	enum client_fault fault;

	memset(client, 0, sizeof(*client));
	client->timeout_ms = timeout_ms;
	fault = place->connect != NULL ? open_host(client, place) :
	    open_socket(client, place);
	if (fault != CLIENT_OK)
		return fault;
	if (http_curl_load() != NULL)
		return set_error(client, CLIENT_FAILED, http_curl_load());
	client->handle = curl_easy_init();
	client->multi = curl_multi_init();
	if (client->handle == NULL || client->multi == NULL)
		return set_error(client, CLIENT_FAILED, "out of memory");
	return CLIENT_OK;
}

void
client_close(struct api_client *client)
{
	client_cancel(client);
	if (client->handle != NULL)
		curl_easy_cleanup(client->handle);
	if (client->multi != NULL)
		curl_multi_cleanup(client->multi);
	explicit_bzero(client->token, sizeof(client->token));
	client->handle = NULL;
	client->multi = NULL;
}

void
response_release(struct client_response *response)
{
	free(response->body);
	memset(response, 0, sizeof(*response));
}

static size_t
receive_body(char *bytes, size_t size, size_t count, void *context)
{
	struct api_client *client = context;
	long status = 0;

	curl_easy_getinfo(client->handle, CURLINFO_RESPONSE_CODE, &status);
	if (client->sink == NULL || status != 200)
		client->error = http_buffer_add(&client->request.response,
		    bytes, size * count, CLIENT_BODY_BYTES_MAX);
	else if (fwrite(bytes, size, count, client->sink) != count)
		client->error = errno != 0 ? -errno : -EIO;
	return client->error == 0 ? size * count : 0;
}

/* Describe an error from connect(2) on the Unix socket. */
static enum client_fault
set_socket_error(struct api_client *client, long error)
{
	char text[WHO_MAY_BYTES + 32], who[WHO_MAY_BYTES];

	switch (error) {
	case EACCES:
	case EPERM:
		str_fmt(text, sizeof(text), "permission denied; %s",
		    who_may(client->name, who));
		return set_error(client, CLIENT_FORBIDDEN, text);
	case ECONNREFUSED:
	case ENOENT:
		return set_error(client, CLIENT_NOBODY,
		    place_core_gone(client));
	case EPROTOTYPE:
	case ENOTSOCK:
		return set_error(client, CLIENT_GARBLED,
		    "not a droverd socket");
	}
	return set_error(client, CLIENT_NOBODY,
	    error != 0 ? strerror((int)error) : "cannot connect");
}

static enum client_fault
set_connect_error(struct api_client *client)
{
	char text[256];
	long error = 0;

	curl_easy_getinfo(client->handle, CURLINFO_OS_ERRNO, &error);
	if (client->base[0] == '\0')
		return set_socket_error(client, error);
	if (error == ECONNREFUSED)
		return set_error(client, CLIENT_NOBODY, "connection refused; "
		    "check that droverd is running and api.listen is set");
	str_fmt(text, sizeof(text), "cannot connect: %s", CLIP(error != 0 ?
	    strerror((int)error) : client->detail, 200));
	return set_error(client, CLIENT_NOBODY, text);
}

/* Return the host name without the port. */
static const char *
get_host(const struct api_client *client, char host[HOST_BYTES])
{
	const char *port = strrchr(client->name, ':');

	str_setf(host, HOST_BYTES, "%.*s", port == NULL ? HOST_BYTES - 1 :
	    (int)(port - client->name), client->name);
	return host;
}

static enum client_fault
set_certificate_error(struct api_client *client)
{
	char text[480], host[HOST_BYTES];
	long why = X509_V_OK;

	curl_easy_getinfo(client->handle, CURLINFO_SSL_VERIFYRESULT, &why);
	/*
	 * The chain is verified before the host name, so no chain error means
	 * that the name did not match.
	 */
	if (why == X509_V_OK || why == X509_V_ERR_UNSPECIFIED)
		str_fmt(text, sizeof(text), "the server certificate is not "
		    "valid for %s; connect with a name that the certificate "
		    "lists", get_host(client, host));
	else if (why == X509_V_ERR_CERT_HAS_EXPIRED ||
	    why == X509_V_ERR_CERT_NOT_YET_VALID)
		str_fmt(text, sizeof(text), "invalid server certificate: %s; "
		    "renew it or correct the clock",
		    X509_verify_cert_error_string(why));
	else
		str_fmt(text, sizeof(text),
		    "the server certificate is not trusted (%s); %s",
		    X509_verify_cert_error_string(why), client->ca[0] != '\0' ?
		    "it is not signed by a CA in the --ca file" :
		    "give its CA certificate with --ca");
	return set_error(client, CLIENT_UNTRUSTED, text);
}

static enum client_fault
set_tls_error(struct api_client *client, CURLcode code)
{
	char text[CURL_ERROR_SIZE + 64 + sizeof(SERVER_HELP_ADDRESS)];

	switch (code) {
	case CURLE_PEER_FAILED_VERIFICATION:
		return set_certificate_error(client);
	case CURLE_SSL_CACERT_BADFILE:
		/* A minimal system may have no CA bundle. */
		if (client->ca[0] == '\0')
			return set_error(client, CLIENT_UNTRUSTED,
			    "the server certificate is not trusted because "
			    "this system has no CA certificates; give its CA "
			    "certificate with --ca");
		return place_complain(client, CLIENT_MISUSED, client->ca,
		    "cannot read PEM certificates from this file");
	default:
		/* The likeliest peer without TLS is a model server. */
		str_fmt(text, sizeof(text), "cannot negotiate TLS 1.2 or later "
		    "(%s); " SERVER_HELP_ADDRESS, client->detail[0] != '\0' ?
		    client->detail : curl_easy_strerror(code));
		return set_error(client, CLIENT_GARBLED, text);
	}
}

static enum client_fault
set_local_error(struct api_client *client)
{
	switch (client->error) {
	case -EMSGSIZE:
		return set_error(client, CLIENT_GARBLED,
		    "the response is larger than 64 MiB");
	case -ENOMEM:
		return set_error(client, CLIENT_FAILED, "out of memory");
	}
	return place_complain(client, CLIENT_OUTPUT, "output",
	    strerror(-client->error));
}

static enum client_fault
set_transfer_error(struct api_client *client, CURLcode code)
{
	char text[256];

	if (client->error != 0)
		return set_local_error(client);
	switch (code) {
	case CURLE_COULDNT_RESOLVE_HOST:
		return set_error(client, CLIENT_NOBODY,
		    "cannot resolve host name");
	case CURLE_COULDNT_CONNECT:
		return set_connect_error(client);
	case CURLE_OPERATION_TIMEDOUT:
		str_fmt(text, sizeof(text),
		    "no complete response within %g s; use -t to wait longer%s",
		    client->timeout_ms / 1000.0,
		    client->base[0] != '\0' ? "" : ", or droverstat -t process "
		    "to check whether droverd is alive");
		return set_error(client, CLIENT_LATE, text);
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_SSL_CONNECT_ERROR:
		return set_tls_error(client, code);
	case CURLE_GOT_NOTHING:
	case CURLE_RECV_ERROR:
	case CURLE_SEND_ERROR:
		return set_error(client, CLIENT_GARBLED,
		    "connection closed without a response; see the droverd "
		    "log");
	case CURLE_PARTIAL_FILE:
		return set_error(client, CLIENT_GARBLED,
		    "the response was truncated; see the droverd log");
	case CURLE_OUT_OF_MEMORY:
		return set_error(client, CLIENT_FAILED, "out of memory");
	default:
		str_fmt(text, sizeof(text),
		    "invalid response; the server may not be droverd (%s)",
		    curl_easy_strerror(code));
		return set_error(client, CLIENT_GARBLED, text);
	}
}

/*
 * Recent versions of libcurl report a pretransfer time even if the connection
 * failed, so prefer the callback that precedes the request.
 */
#if CURL_AT_LEAST_VERSION(7, 80, 0)
static int
note_connected(void *context, char *peer, char *local, int peer_port,
    int local_port)
{
	struct api_client *client = context;

	(void)peer;
	(void)local;
	(void)peer_port;
	(void)local_port;
	client->sent = true;
	return CURL_PREREQFUNC_OK;
}

static void
watch_connection(struct api_client *client)
{
	curl_easy_setopt(client->handle, CURLOPT_PREREQFUNCTION,
	    note_connected);
	curl_easy_setopt(client->handle, CURLOPT_PREREQDATA, client);
}

static bool
was_connected(const struct api_client *client)
{
	return client->sent;
}
#else
static void
watch_connection(struct api_client *client)
{
	(void)client;
}

static bool
was_connected(const struct api_client *client)
{
	curl_off_t us = 0;

	curl_easy_getinfo(client->handle, CURLINFO_PRETRANSFER_TIME_T, &us);
	return us > 0;
}
#endif

static void
set_options(struct api_client *client, const struct client_request *request)
{
	CURL *handle = client->handle;

	if (client->base[0] == '\0')
		curl_easy_setopt(handle, CURLOPT_UNIX_SOCKET_PATH,
		    client->name);
	curl_easy_setopt(handle, CURLOPT_SSLVERSION,
	    (long)CURL_SSLVERSION_TLSv1_2);
	curl_easy_setopt(handle, CURLOPT_HTTP_VERSION,
	    (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(handle, CURLOPT_PATH_AS_IS, 1L);
	curl_easy_setopt(handle, CURLOPT_USERAGENT,
	    "droverctl/" DROVER_VERSION);
	curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, client->detail);
	curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, receive_body);
	curl_easy_setopt(handle, CURLOPT_WRITEDATA, client);
	if (request->body != NULL)
		curl_easy_setopt(handle, CURLOPT_COPYPOSTFIELDS, request->body);
	if (strcmp(request->method, "HEAD") == 0)
		curl_easy_setopt(handle, CURLOPT_NOBODY, 1L);
}

static int
set_request(struct api_client *client, const struct client_request *request)
{
	char url[VERB_TARGET_BYTES + sizeof(client->base)];
	struct http_curl *http = &client->request;

	if (str_build(url, sizeof(url), "%s%s", client->base[0] != '\0' ?
	    client->base : "http://localhost", request->target) != 0)
		return -ENAMETOOLONG;
	*http = (struct http_curl){ .url = url, .method = request->method,
		.ca = client->ca, .timeout_ms = (long)client->timeout_ms +
		(long)request->wait_ms };
	if (request->body != NULL) {
		http_curl_header(http, "Content-Type: application/json");
		/* Have droverd reject unknown names, which may be mistyped. */
		http_curl_header(http, "Drover-Names: known");
	}
	if (client->token[0] != '\0')
		http_curl_header(http, "Authorization: Bearer %s",
		    client->token);
	http_curl_prepare(http, client->handle);
	http->url = NULL;
	set_options(client, request);
	watch_connection(client);
	return http->no_memory ? -ENOMEM : 0;
}

enum client_fault
client_begin(struct api_client *client, const struct client_request *request,
    struct client_response *response)
{
	int error;

	client_cancel(client);
	memset(response, 0, sizeof(*response));
	client->response = response;
	client->sink = request->sink;
	client->error = 0;
	client->sent = false;
	/* Do not retry a long poll; its caller must learn of a restart. */
	client->again = request->wait_ms > 0;
	client->detail[0] = client->diagnostic[0] = '\0';
	error = set_request(client, request);
	if (error != 0 ||
	    curl_multi_add_handle(client->multi, client->handle) != CURLM_OK) {
		client_cancel(client);
		return error == -ENAMETOOLONG ? set_error(client,
		    CLIENT_MISUSED, "the request's URL is too long") :
		    set_error(client, CLIENT_FAILED, "out of memory");
	}
	client->busy = true;
	return CLIENT_OK;
}

static enum client_fault
finish_request(struct api_client *client, CURLcode code)
{
	struct buf *body = &client->request.response;
	struct client_response *response = client->response;
	const char *type = NULL;

	/*
	 * Once the handshake is done, assume that the server got the request.
	 * libcurl reports no handshake if the connection closes at once.
	 */
	client->sent = was_connected(client) || code == CURLE_GOT_NOTHING ||
	    code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR;
	if (code != CURLE_OK)
		return set_transfer_error(client, code);
	curl_easy_getinfo(client->handle, CURLINFO_RESPONSE_CODE,
	    &response->status);
	curl_easy_getinfo(client->handle, CURLINFO_CONTENT_TYPE, &type);
	str_fmt(response->type, sizeof(response->type), "%.*s",
	    type == NULL ? 0 : (int)strcspn(type, "; "),
	    type == NULL ? "" : type);
	response->length = body->length;
	response->body = body->text != NULL ? body->text : calloc(1, 1);
	body->text = NULL;
	return response->body != NULL ? CLIENT_OK :
	    set_error(client, CLIENT_FAILED, "out of memory");
}

/* Retry once on the Unix socket, since the core may be restarting. */
static bool
retry_connect(struct api_client *client, CURLcode code)
{
	if (code != CURLE_COULDNT_CONNECT || client->base[0] != '\0' ||
	    client->again || !place_came_back(client))
		return false;
	client->again = true;
	return curl_multi_remove_handle(client->multi, client->handle) ==
	    CURLM_OK && curl_multi_add_handle(client->multi,
	    client->handle) == CURLM_OK;
}

int
client_step(struct api_client *client)
{
	enum client_fault fault;
	const CURLMsg *message;
	int running = 0, left;

	if (curl_multi_perform(client->multi, &running) != CURLM_OK) {
		client_cancel(client);
		return (int)set_error(client, CLIENT_FAILED, "out of memory");
	}
	message = curl_multi_info_read(client->multi, &left);
	if (message == NULL || retry_connect(client, message->data.result))
		return -EINPROGRESS;
	fault = finish_request(client, message->data.result);
	client_cancel(client);
	return (int)fault;
}

size_t
client_descriptors(struct api_client *client,
    struct pollfd descriptors[CLIENT_DESCRIPTORS_MAX], int *timeout_ms)
{
	fd_set readable, writable, exceptional;
	int highest = -1, i;
	size_t count = 0;
	long wait_ms = -1;

	*timeout_ms = -1;
	if (!client->busy)
		return 0;
	FD_ZERO(&readable);
	FD_ZERO(&writable);
	FD_ZERO(&exceptional);
	curl_multi_fdset(client->multi, &readable, &writable, &exceptional,
	    &highest);
	curl_multi_timeout(client->multi, &wait_ms);
	*timeout_ms = wait_ms < 0 || wait_ms > WAIT_MS_MAX ? WAIT_MS_MAX :
	    (int)wait_ms;
	for (i = 0; i <= highest && count < CLIENT_DESCRIPTORS_MAX; i++) {
		short events = (short)((FD_ISSET(i, &readable) ? POLLIN : 0) |
		    (FD_ISSET(i, &writable) ? POLLOUT : 0));

		if (events != 0)
			descriptors[count++] = (struct pollfd){ i, events, 0 };
	}
	/* libcurl has no descriptor while it resolves names, so poll often. */
	if (count == 0 && *timeout_ms > 50)
		*timeout_ms = 50;
	return count;
}

void
client_cancel(struct api_client *client)
{
	if (client->busy)
		curl_multi_remove_handle(client->multi, client->handle);
	client->busy = false;
	http_curl_free(&client->request);
}

enum client_fault
client_ask(struct api_client *client, const struct client_request *request,
    struct client_response *response)
{
	enum client_fault fault = client_begin(client, request, response);
	int step = fault == CLIENT_OK ? -EINPROGRESS : (int)fault;

	while (step == -EINPROGRESS) {
		step = client_step(client);
		if (step == -EINPROGRESS)
			curl_multi_poll(client->multi, NULL, 0, WAIT_MS_MAX,
			    NULL);
	}
	return (enum client_fault)step;
}
