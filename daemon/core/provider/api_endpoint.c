#include "core/provider/api_endpoint.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "process/grant.h"
#include "process/log.h"
#include "tls/alt_names.h"

#define RETRY_MS	2000

/* Collect the names by which this node may be addressed; see certificate.h. */
static void
collect_names(const struct core_services *core, const char *listen,
    char names[NAMES_BYTES])
{
	char host[256] = "";

	(void)gethostname(host, sizeof(host) - 1);
	names[0] = '\0';
	names_add(names, core->name);
	names_add_host(names, host, NAMES_HOSTS, NAMES_RESOLVER);
	names_add_place(names, listen);
	names_add_place(names, core->config->node.address);
	names_add_addresses(names);
}

static struct api_remote
make_remote(const struct core_services *core, const struct config *config,
    char names[NAMES_BYTES])
{
	collect_names(core, config->api.listen, names);
	return (struct api_remote){
		.listen = config->api.listen,
		.certificate = config->api.certificate,
		.key = config->api.key,
		.directory = core->options->state_directory,
		.names = names,
	};
}

static int
listen_remote(struct api_endpoint *endpoint, const struct config *config,
    char detail[TLS_DETAIL_BYTES])
{
	char names[NAMES_BYTES];
	struct api_remote remote = make_remote(endpoint->core, config, names);
	int error = api_listen(endpoint->api, &remote, detail);

	if (error != 0)
		return error;
	str_set(endpoint->listening, sizeof(endpoint->listening),
	    remote.listen);
	endpoint->listen_error[0] = '\0';
	log_info("API listening on %s", endpoint->listening);
	return 0;
}

static void
report_unavailable(struct api_endpoint *endpoint, const char *detail)
{
	const struct core_services *core = endpoint->core;

	endpoint->listen_failed_ms = uv_now(core->loop);
	if (strcmp(endpoint->listen_error, detail) == 0)
		return;
	str_clip(endpoint->listen_error, sizeof(endpoint->listen_error),
	    detail);
	log_warnx("cannot serve the API over TLS: %s", detail);
	event_emit(core->sink, EVENT_API_UNAVAILABLE, "node/api", "%s",
	    detail);
}

void
api_endpoint_open(struct api_endpoint *endpoint,
    const struct api_provider *provider)
{
	const struct core_services *core = endpoint->core;
	char detail[TLS_DETAIL_BYTES], inner[PATH_MAX];
	struct api_options options = {
		.loop = core->loop,
		.directory = core->options->runtime_directory,
		.state_directory = core->options->state_directory,
		.provider = *provider,
	};
	int error = api_start(&endpoint->api, &options);

	core->cluster->api = endpoint->api;
	str_setf(inner, sizeof(inner), "%s/" API_INNER_NAME, options.directory);
	if (error == 0)
		error = grant_router(inner, GRANT_READ | GRANT_WRITE);
	if (error != 0)
		log_warnx("cannot serve the API on %s/%s: %s",
		    options.directory, API_SOCKET_NAME, strerror(-error));
	else if (core->config->api.listen[0] != '\0' &&
	    listen_remote(endpoint, core->config, detail) != 0)
		report_unavailable(endpoint, detail);
}

static int
move_listener(struct api_endpoint *endpoint, const struct config *config,
    char detail[TLS_DETAIL_BYTES])
{
	if (config->api.listen[0] != '\0')
		return listen_remote(endpoint, config, detail);
	api_deafen(endpoint->api);
	log_info("API no longer listening on %s", endpoint->listening);
	endpoint->listening[0] = '\0';
	return 0;
}

int
api_endpoint_move(struct api_endpoint *endpoint, const struct config *config,
    char detail[TLS_DETAIL_BYTES])
{
	const struct core_services *core = endpoint->core;
	const char *listen = config->api.listen;

	if (endpoint->api == NULL || strcmp(listen, endpoint->listening) == 0)
		return 0;
	/*
	 * If the address is unchanged, an earlier failure to listen on it must
	 * not block the reload.
	 */
	if (config != core->config &&
	    strcmp(listen, core->config->api.listen) == 0)
		return 0;
	return move_listener(endpoint, config, detail);
}

static void
renew_certificate(struct api_endpoint *endpoint)
{
	const struct core_services *core = endpoint->core;
	char names[NAMES_BYTES], detail[TLS_DETAIL_BYTES];
	struct api_remote remote = make_remote(core, core->config, names);

	if (api_certificate(endpoint->api, &remote, detail) == 0)
		return;
	log_warnx("cannot reload the API certificate; keeping the current one: "
	    "%s", detail);
	event_emit(core->sink, EVENT_API_UNAVAILABLE, "node/api",
	    "old certificate kept: %s", detail);
}

/*
 * Reload the certificate, which may have changed on disk or in the
 * configuration.  If listening failed earlier, try again.
 */
static void
endpoint_renew(void *state)
{
	struct api_endpoint *endpoint = state;
	const struct core_services *core = endpoint->core;
	char detail[TLS_DETAIL_BYTES];

	if (endpoint->api == NULL)
		return;
	if (strcmp(endpoint->listening, core->config->api.listen) != 0) {
		if (move_listener(endpoint, core->config, detail) != 0)
			report_unavailable(endpoint, detail);
	} else if (endpoint->listening[0] != '\0') {
		renew_certificate(endpoint);
	}
}

static bool
awaits_listener(const struct api_endpoint *endpoint)
{
	return endpoint->listen_error[0] != '\0' &&
	    endpoint->listening[0] == '\0' &&
	    endpoint->core->config->api.listen[0] != '\0';
}

static void
raise_finding(const struct core_services *core, const char *socket,
    const char *why)
{
	char text[256];

	str_fmt(text, sizeof(text), "cannot accept connections: %s",
	    CLIP(why, 200));
	faults_confirm(core->faults, FAULT_LISTEN_FAILED, NULL, socket, text);
}

static void
endpoint_poll(void *state)
{
	struct api_endpoint *endpoint = state;
	const struct core_services *core = endpoint->core;
	char path[PATH_MAX], why[200];

	if (awaits_listener(endpoint) &&
	    uv_now(core->loop) - endpoint->listen_failed_ms >= RETRY_MS)
		endpoint_renew(endpoint);
	if (awaits_listener(endpoint))
		raise_finding(core, "api.listen", endpoint->listen_error);
	if (core->cluster->address.listen_error[0] != '\0')
		raise_finding(core, "cluster.listen",
		    core->cluster->address.listen_error);
	str_setf(path, sizeof(path), "%s/" API_SOCKET_NAME,
	    core->options->runtime_directory);
	if (endpoint->api != NULL && access(path, F_OK) != 0) {
		str_fmt(why, sizeof(why), "%s: %s", CLIP(path, 110),
		    CLIP(strerror(errno), 60));
		raise_finding(core, API_SOCKET_NAME, why);
	}
	faults_sweep(core->faults, FAULT_LISTEN_FAILED);
}

const struct core_module api_endpoint_module = {
	.detect = endpoint_poll,
	.reload = endpoint_renew,
};
