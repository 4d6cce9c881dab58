#include "effector/container.h"

#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/backend_ollama.h"
#include "backend/store_path.h"
#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/log_request.h"
#include "effector/unit.h"
#include "http/http_curl.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/plan.h"

#define QUERY_MS		5000
#define RESPONSE_BYTES_MAX	((size_t)16 << 20)
#define FRAME_HEADER_BYTES	8
#define SHORT_ID_LENGTH		12
#define PODMAN_OUTPUT_BYTES	262144
#define NAME_CHARACTERS		"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

#define SET_PROBLEM(container, ...)					\
	snprintf((container)->problem, sizeof((container)->problem), \
	    __VA_ARGS__)

/* Check the socket first, because libcurl does not say why it failed. */
static bool
check_socket(struct container *container)
{
	const struct group *group;
	struct stat status;
	char fix[96] = "run droverd as its owner or as a service";
	int error;

	if (euidaccess(container->owner.socket, W_OK) == 0)
		return true;
	error = errno;
	if (error != EACCES)
		strcpy(fix, "start the engine or set container_socket");
	else if (stat(container->owner.socket, &status) == 0 &&
	    status.st_gid != 0 && (status.st_mode & S_IWGRP) != 0 &&
	    (group = getgrgid(status.st_gid)) != NULL)
		snprintf(fix, sizeof(fix), "add droverd's user to the group "
		    "%.32s", group->gr_name);
	SET_PROBLEM(container, "cannot open %s: %.32s; %s",
	    container->owner.socket, strerror(error), fix);
	return false;
}

/* A user's socket could be a link to root's, so connect as that user. */
static const char *
perform_as_user(const struct owner *owner, struct http_curl *request)
{
	const char *failure = "cannot switch to its user";
	struct process_identity identity;

	if (!owner->of_user || owner->user == geteuid())
		return http_curl_perform(request);
	if (owner_get_identity(owner, &identity) != 0)
		return failure;
	if (identity_borrow(&identity) == 0) {
		failure = http_curl_perform(request);
		identity_return();
	}
	identity_free(&identity);
	return failure;
}

/*
 * Send a request for /containers/NAME/PATH.  The path has no API version,
 * because no version is accepted by both old and new engines.  The caller
 * frees the request.
 */
static bool
call_engine(struct container *container, const char *name, const char *path,
    struct http_curl *request)
{
	const char *failure;
	json_t *object;
	char url[320];

	if (!check_socket(container))
		return false;
	snprintf(url, sizeof(url), "http://localhost/containers/%s/%s", name,
	    path);
	request->url = url;
	request->socket = container->owner.socket;
	request->limit = RESPONSE_BYTES_MAX;
	request->truncate = true;
	failure = perform_as_user(&container->owner, request);
	request->url = NULL;
	if (failure != NULL) {
		SET_PROBLEM(container, "no response from %s: %.100s",
		    container->owner.socket, failure);
		return false;
	}
	/* 304 means that the container is already in the requested state. */
	if (request->status / 100 == 2 || request->status == 304)
		return true;
	object = json_loads(http_buffer_text(&request->response), 0, NULL);
	SET_PROBLEM(container, "%.60s: %.170s (HTTP %ld)",
	    container->owner.socket, json_get_text(object, "message"),
	    request->status);
	json_decref(object);
	return false;
}

static const char *
get_variable(const json_t *object, const char *prefix, const char *fallback)
{
	const json_t *list = json_object_get(json_object_get(object, "Config"),
	    "Env");
	const char *text;
	size_t i;

	for (i = 0; (text = json_string_value(json_array_get(list, i))) != NULL;
	    i++)
		if (str_has_prefix(text, prefix) && strcmp(text, prefix) != 0)
			return text + strlen(prefix);
	return fallback;
}

/*
 * Unless HOME is configured, the engine takes it from the image's user database
 * and does not report it.  A user's engine could report any pid.
 */
static bool
format_inner_store(char *path, size_t size,
    const struct container *container, const json_t *object)
{
	char text[32768];
	size_t length = container->pid <= 1 || container->owner.of_user ? 0 :
	    process_read_file(container->pid, "environ", text, sizeof(text));
	const char *home = store_path_variable(text, length, "HOME", "/root");

	return store_path_format(path, size,
	    get_variable(object, "OLLAMA_MODELS=", NULL),
	    get_variable(object, "HOME=", home));
}

/* Translate the path of the model store through the innermost mount. */
static void
find_store(struct container *container, const json_t *object)
{
	char path[sizeof(container->store)];
	size_t i, length, longest = 0;
	const char *inside, *outside;
	json_t *mount;

	container->store[0] = '\0';
	if (!format_inner_store(path, sizeof(path), container, object))
		return;
	json_array_foreach(json_object_get(object, "Mounts"), i, mount) {
		inside = json_get_text(mount, "Destination");
		length = strlen(inside) - str_has_suffix(inside, "/");
		if (length <= longest || strncmp(path, inside, length) != 0 ||
		    (path[length] != '/' && path[length] != '\0'))
			continue;
		longest = length;
		outside = json_get_text(mount, "Source");
		/* A tmpfs has no path on the host. */
		if (snprintf(container->store, sizeof(container->store), "%s%s",
		    outside, path + length) >= (int)sizeof(path) ||
		    outside[0] != '/')
			container->store[0] = '\0';
	}
}

bool
container_publishes(const struct container *container, uint16_t port)
{
	for (size_t i = 0; i < container->port_count; i++)
		if (container->ports[i] == port)
			return true;
	return false;
}

/* Add the host ports of an object like {"80/tcp": [{"HostPort": "8080"}]}. */
static void
add_ports(struct container *container, json_t *map)
{
	json_t *bindings, *binding;
	const char *inside;
	uint16_t port;
	size_t i;

	json_object_foreach(map, inside, bindings) {
		if (!str_has_suffix(inside, "/tcp"))
			continue;
		json_array_foreach(bindings, i, binding) {
			port = program_parse_port(json_get_text(binding,
			    "HostPort"));
			if (port != 0 &&
			    !container_publishes(container, port) &&
			    container->port_count < CONTAINER_PORTS_MAX)
				container->ports[container->port_count++] =
				    port;
		}
	}
}

/* A port that the engine chooses is listed only while the container runs. */
static void
find_ports(struct container *container, const json_t *object)
{
	const json_t *host = json_object_get(object, "HostConfig");

	container->host_network = strcmp(json_get_text(host, "NetworkMode"),
	    "host") == 0;
	container->port_count = 0;
	/* The engines accept -p on the host's network, but ignore it. */
	if (container->host_network)
		return;
	add_ports(container, json_object_get(host, "PortBindings"));
	add_ports(container, json_object_get(json_object_get(object,
	    "NetworkSettings"), "Ports"));
}

/* "docker stop" sends SIGTERM, and SIGKILL if the server ignores that. */
static enum drover_owner_state
classify(const struct container *container, const json_t *state)
{
	const char *status = json_get_text(state, "Status");
	json_int_t code = json_get_integer(state, "ExitCode");

	if (container->paused)
		return DROVER_OWNER_STATE_RUNNING;
	if (strcmp(status, "running") == 0)
		return clock_ms(CLOCK_REALTIME) - container->started_ns /
		    1000000 < UNIT_STARTUP_MS ? DROVER_OWNER_STATE_STARTING :
		    DROVER_OWNER_STATE_RUNNING;
	if (strcmp(status, "restarting") == 0)
		return DROVER_OWNER_STATE_STARTING;
	if (strcmp(status, "stopping") == 0 || strcmp(status, "removing") == 0)
		return DROVER_OWNER_STATE_STOPPING;
	if (json_get_flag(state, "StoppedByUser") || code == 0 ||
	    code == 128 + SIGTERM ||
	    (code == 128 + SIGKILL && !json_get_flag(state, "OOMKilled")))
		return DROVER_OWNER_STATE_STOPPED;
	return DROVER_OWNER_STATE_FAILED;
}

void
container_parse(struct container *container, const char *name,
    const json_t *object)
{
	const json_t *state = json_object_get(object, "State");
	const char *status = json_get_text(state, "Status");
	const char *own = basename(json_get_text(object, "Name"));

	if (strlen(own) < sizeof(container->name) &&
	    own[strspn(own, NAME_CHARACTERS)] == '\0')
		str_copy(container->name, sizeof(container->name), own);
	str_copy(container->id, sizeof(container->id),
	    json_get_text(object, "Id"));
	container->pid = (int)json_get_integer(state, "Pid");
	container->started_ns = ollama_parse_time(json_get_text(state,
	    "StartedAt"));
	container->paused = json_get_flag(state, "Paused");
	container->auto_remove = json_get_flag(json_object_get(object,
	    "HostConfig"), "AutoRemove");
	container->restarts = (int)json_get_integer(object, "RestartCount");
	container->owner_state = classify(container, state);
	find_store(container, object);
	find_ports(container, object);
	if (strcmp(status, "running") == 0)
		container->state[0] = '\0';
	else if (strcmp(status, "exited") == 0 ||
	    strcmp(status, "stopped") == 0)
		snprintf(container->state, sizeof(container->state),
		    "container %s has exited with status %d%s", name,
		    (int)json_get_integer(state, "ExitCode"),
		    json_get_flag(state, "OOMKilled") ? " (out of memory)" :
		    "");
	else
		snprintf(container->state, sizeof(container->state),
		    "container %s is %.20s", name, status);
}

/* Other users' sockets are not candidates, since anyone could use the name. */
static void
choose_socket(char *path, size_t size)
{
	static const char *const names[] = { "docker.sock",
		"podman/podman.sock" };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++) {
		snprintf(path, size, "/run/user/%u/%s", geteuid(), names[i]);
		if (access(path, F_OK) != 0)
			snprintf(path, size, "/run/%s", names[i]);
		if (access(path, F_OK) == 0)
			return;
	}
}

struct owner
container_configured(const struct config_backend_entry *backend)
{
	struct owner owner = { .kind = DROVER_REPAIR_CONTAINER };

	str_copy(owner.name, sizeof(owner.name), backend->container);
	str_copy(owner.socket, sizeof(owner.socket), backend->container_socket);
	if (owner.socket[0] == '\0')
		choose_socket(owner.socket, sizeof(owner.socket));
	return owner;
}

bool
container_inspect(struct container *container,
    const struct config_backend_entry *backend)
{
	struct owner owner = container_configured(backend);

	return container_find(container, &owner);
}

/* Podman has no daemon, and its API socket is often not enabled. */
static bool
needs_command(const struct owner *owner)
{
	return owner->podman && access(owner->socket, F_OK) != 0;
}

/*
 * Run "podman container VERB NAME" in a transient unit, because it does not
 * work in droverd's sandbox.  The processes that it leaves must survive.
 */
static bool
run_podman(struct container *container, const char *verb, json_t **result)
{
	static char output[PODMAN_OUTPUT_BYTES];
	const struct owner *owner = &container->owner;
	int status = unit_run_tool(owner, (const char *[]){ "systemd-run",
	    "--quiet", "--collect", "--pipe", "--property=KillMode=process",
	    "env", "-u", "INVOCATION_ID", "podman", "container", verb, "--",
	    owner->name, NULL }, output, sizeof(output));
	json_t *list = json_loads(output, 0, NULL);

	container->missing = json_is_array(list) && json_array_size(list) == 0;
	if (result != NULL)
		*result = json_incref(json_array_get(list, 0));
	json_decref(list);
	if (status != 0)
		SET_PROBLEM(container, "podman %.16s %s exited with status %d",
		    verb, owner->name, status);
	return status == 0;
}

json_t *
container_describe(struct container *container, const struct owner *owner)
{
	struct http_curl request = { .timeout_ms = QUERY_MS };
	const char *name = owner->name;
	json_t *object;
	bool found;

	*container = (struct container){ .owner = *owner };
	if (needs_command(owner))
		found = run_podman(container, "inspect", &object);
	else {
		found = call_engine(container, name, "json", &request);
		object = json_loads(http_buffer_text(&request.response), 0,
		    NULL);
	}
	container_parse(container, name, object);
	/* The engines take a name such as "db" for the prefix of an ID. */
	if (request.status == 404 || (found && strlen(name) < SHORT_ID_LENGTH &&
	    strcmp(basename(json_get_text(object, "Name")), name) != 0)) {
		SET_PROBLEM(container, "there is no container %.100s at %s",
		    name, container->owner.socket);
		container->missing = true;
		found = false;
	}
	http_curl_free(&request);
	if (found && object != NULL)
		return object;
	if (found)
		SET_PROBLEM(container, "invalid description of container "
		    "%.100s from its engine", name);
	json_decref(object);
	return NULL;
}

bool
container_find(struct container *container, const struct owner *owner)
{
	json_t *object = container_describe(container, owner);
	bool found = object != NULL;

	json_decref(object);
	return found;
}

/* The step's timeout applies.  A hung server is killed after ten seconds. */
static int
post_action(struct container *container, const char *action)
{
	struct http_curl request = { .body = "" };
	char path[32];
	bool done;

	if (needs_command(&container->owner))
		return run_podman(container, action, NULL) ? STEP_CODE_DONE :
		    STEP_CODE_REFUSED;
	snprintf(path, sizeof(path), "%s?t=10", action);
	done = call_engine(container, container->id, path, &request);
	http_curl_free(&request);
	return done ? STEP_CODE_DONE : request.status == 0 ? STEP_CODE_UNKNOWN :
	    STEP_CODE_REFUSED;
}

int
container_control(const struct owner *owner, const char *action)
{
	struct container container;
	int code = STEP_CODE_REFUSED;

	if (container_find(&container, owner)) {
		if (container.auto_remove && strcmp(action, "stop") == 0)
			return builtin_report(code,
			    "cannot stop container %s: it "
			    "was created with --rm, and would be deleted",
			    owner->name);
		/* Podman refuses to stop or restart a paused container. */
		if (container.paused)
			(void)post_action(&container, "unpause");
		code = post_action(&container, action);
	}
	return code == STEP_CODE_DONE ? code : builtin_report(code,
	    "cannot %s container %s: %s", action, owner->name,
	    container.problem);
}

/*
 * A frame header has the stream number, three zeros and a big-endian length.
 * A container with a terminal has no frames, and its log starts with a digit.
 */
size_t
container_strip_frames(char *text, size_t length)
{
	size_t at = 0, used = 0, size;
	const unsigned char *header;

	if (length == 0 || text[0] >= '0')
		return length;
	for (; length - at >= FRAME_HEADER_BYTES; at += size, used += size) {
		header = (const unsigned char *)text + at;
		at += FRAME_HEADER_BYTES;
		size = MIN(length - at, (size_t)header[4] << 24 |
		    (size_t)header[5] << 16 | (size_t)header[6] << 8 |
		    header[7]);
		memmove(text + used, text + at, size);
	}
	return used;
}

static bool
request_log(struct container *container, int64_t since_s, size_t lines,
    struct buf *text)
{
	struct http_curl request = { .timeout_ms = QUERY_MS };
	char path[96];
	bool done;

	snprintf(path, sizeof(path), "logs?stdout=1&stderr=1&timestamps=1&"
	    "%s=%" PRId64, since_s < 0 ? "tail" : "since",
	    since_s < 0 ? (int64_t)lines : since_s);
	done = call_engine(container, container->id, path, &request);
	*text = request.response;
	return done;
}

bool
container_read_log(struct container *container, int64_t since_s, size_t lines,
    struct buf *text)
{
	bool done = request_log(container, since_s, lines, text);

	/* A response that reaches the size limit lacks the newest lines. */
	if (since_s < 0 && lines > LOG_LINES_MAX &&
	    text->length > RESPONSE_BYTES_MAX / 2) {
		free(text->text);
		done = request_log(container, since_s, LOG_LINES_MAX, text);
	}
	text->length = container_strip_frames(text->text, text->length);
	return done;
}
