#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/core.h"
#include "lib/str.h"
#include "process/grant.h"
#include "process/log.h"
#include "tls/listener_address.h"

/* Collect the names by which this node may be addressed; see certificate.h. */
static void
collect_names(const struct core *core, const char *listen,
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
make_remote(const struct core *core, const struct config *config,
    char names[NAMES_BYTES])
{
	collect_names(core, config->api.listen, names);
	return (struct api_remote){
		.listen = config->api.listen,
		.certificate = config->api.certificate,
		.key = config->api.key,
		.directory = core->options.state_directory,
		.names = names,
	};
}

static int
listen_remote(struct core *core, const struct config *config,
    char detail[TLS_DETAIL_BYTES])
{
	char names[NAMES_BYTES];
	struct api_remote remote = make_remote(core, config, names);
	int error = api_listen(core->api, &remote, detail);

	if (error != 0)
		return error;
	str_copy(core->listening, sizeof(core->listening), remote.listen);
	log_info("API listening on %s", core->listening);
	return 0;
}

static void
report_unavailable(struct core *core, const char *detail)
{
	log_warnx("cannot serve the API over TLS: %s", detail);
	event_emit(&core->sink, EVENT_API_UNAVAILABLE, "node/api", "%s",
	    detail);
}

void
endpoint_start(struct core *core)
{
	char detail[TLS_DETAIL_BYTES];
	struct api_options options = {
		.loop = &core->loop,
		.directory = core->options.runtime_directory,
		.state_directory = core->options.state_directory,
		.provider = provider_of(core),
	};
	int error = api_start(&core->api, &options);

	core->cluster.api = core->api;
	char inner[PATH_MAX];

	snprintf(inner, sizeof(inner), "%s/" API_INNER_NAME, options.directory);
	if (error == 0)
		error = grant_router(inner, GRANT_READ | GRANT_WRITE);
	if (error != 0)
		log_warnx("cannot serve the API on %s/%s: %s",
		    options.directory, API_SOCKET_NAME, strerror(-error));
	else if (core->config->api.listen[0] != '\0' &&
	    listen_remote(core, core->config, detail) != 0)
		report_unavailable(core, detail);
}

static int
move_listener(struct core *core, const struct config *config,
    char detail[TLS_DETAIL_BYTES])
{
	if (config->api.listen[0] != '\0')
		return listen_remote(core, config, detail);
	api_deafen(core->api);
	log_info("API no longer listening on %s", core->listening);
	core->listening[0] = '\0';
	return 0;
}

int
endpoint_move(struct core *core, const struct config *config,
    char detail[TLS_DETAIL_BYTES])
{
	const char *listen = config->api.listen;

	if (core->api == NULL || strcmp(listen, core->listening) == 0)
		return 0;
	/*
	 * If the address is unchanged, an earlier failure to listen on it must
	 * not block the reload.
	 */
	if (config != core->config &&
	    strcmp(listen, core->config->api.listen) == 0)
		return 0;
	return move_listener(core, config, detail);
}

static void
renew_certificate(struct core *core)
{
	char names[NAMES_BYTES], detail[TLS_DETAIL_BYTES];
	struct api_remote remote = make_remote(core, core->config, names);

	if (api_certificate(core->api, &remote, detail) == 0)
		return;
	log_warnx("cannot reload the API certificate; keeping the current one: "
	    "%s", detail);
	event_emit(&core->sink, EVENT_API_UNAVAILABLE, "node/api",
	    "old certificate kept: %s", detail);
}

void
endpoint_renew(struct core *core)
{
	char detail[TLS_DETAIL_BYTES];

	if (core->api == NULL)
		return;
	if (strcmp(core->listening, core->config->api.listen) != 0) {
		if (move_listener(core, core->config, detail) != 0)
			report_unavailable(core, detail);
	} else if (core->listening[0] != '\0') {
		renew_certificate(core);
	}
}
