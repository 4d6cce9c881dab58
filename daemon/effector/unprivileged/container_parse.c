/* Parses the responses of a container engine.  This runs only without root. */
#include "effector/server/container.h"

#include <signal.h>
#include <stdio.h>

#include "backend/store_path.h"
#include "collect/process_table.h"
#include "effector/server/unit.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/utc.h"

#define FRAME_HEADER_BYTES	8
#define SHORT_ID_LENGTH		12
#define STATUS_NOT_FOUND	404
#define ROOT_HOME		"/root"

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
 * Translate the path of the model store through the innermost mount.  Unless
 * HOME is configured, the engine takes it from the image's user database and
 * does not report it.
 */
static void
find_store(struct container *container, const json_t *object, const char *home)
{
	char path[sizeof(container->store)];
	size_t i, length, longest = 0;
	const char *inside, *outside;
	json_t *mount;

	container->store[0] = '\0';
	if (!store_path_format(path, sizeof(path),
	    get_variable(object, "OLLAMA_MODELS=", NULL),
	    get_variable(object, "HOME=", home)))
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
		if (str_build(container->store, sizeof(container->store),
		    "%s%s", outside, path + length) != 0 ||
		    outside[0] != '/')
			container->store[0] = '\0';
	}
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
	    own[strspn(own, CONTAINER_NAME_CHARACTERS)] == '\0')
		str_set(container->name, sizeof(container->name), own);
	if (strlen(json_get_text(object, "Id")) < sizeof(container->id))
		str_set(container->id, sizeof(container->id),
		    json_get_text(object, "Id"));
	container->pid = (int)json_get_integer(state, "Pid");
	container->started_ns = utc_read(json_get_text(state, "StartedAt"));
	container->paused = json_get_flag(state, "Paused");
	container->auto_remove = json_get_flag(json_object_get(object,
	    "HostConfig"), "AutoRemove");
	container->restarts = (int)json_get_integer(object, "RestartCount");
	container->owner_state = classify(container, state);
	find_store(container, object, ROOT_HOME);
	find_ports(container, object);
	if (strcmp(status, "running") == 0)
		container->state[0] = '\0';
	else if (strcmp(status, "exited") == 0 ||
	    strcmp(status, "stopped") == 0)
		str_fmt(container->state, sizeof(container->state),
		    "container %s has exited with status %d%s", name,
		    (int)json_get_integer(state, "ExitCode"),
		    json_get_flag(state, "OOMKilled") ? " (out of memory)" :
		    "");
	else
		str_fmt(container->state, sizeof(container->state),
		    "container %s is %s", name, CLIP(status, 20));
}

json_t *
container_load(const char *text)
{
	json_t *value = json_loads(text, 0, NULL);
	json_t *object = json_incref(json_is_array(value) ?
	    json_array_get(value, 0) : value);

	json_decref(value);
	return object;
}

void
container_parse_error(struct container *container,
    const struct container_reply *reply)
{
	json_t *object = container_load(reply->text);

	CONTAINER_PROBLEM(container, "%s: %s (HTTP %ld)",
	    CLIP(container->owner.socket, 60), CLIP(json_get_text(object,
	    "message"), 170), reply->status);
	json_decref(object);
}

/* Podman's command prints an empty list if it has no such container. */
static bool
is_empty_list(const char *text)
{
	json_t *list = json_loads(text, 0, NULL);
	bool is_empty = json_is_array(list) && json_array_size(list) == 0;

	json_decref(list);
	return is_empty;
}

void
container_parse_reply(struct container *container,
    const struct container_reply *reply)
{
	json_t *object = container_load(reply->text);
	const char *name = container->owner.name;
	bool found = container->problem[0] == '\0';

	container_parse(container, name, object);
	find_store(container, object, store_path_variable(reply->environment,
	    reply->environment_length, "HOME", ROOT_HOME));
	container->missing = is_empty_list(reply->text);
	/* The engines take a name such as "db" for the prefix of an ID. */
	if (reply->status == STATUS_NOT_FOUND || (found &&
	    strlen(name) < SHORT_ID_LENGTH &&
	    strcmp(basename(json_get_text(object, "Name")), name) != 0)) {
		CONTAINER_PROBLEM(container, "there is no container %s at "
		    "%s", CLIP(name, 100), container->owner.socket);
		container->missing = true;
	} else if (found && object == NULL)
		CONTAINER_PROBLEM(container, "invalid description of container "
		    "%s from its engine", CLIP(name, 100));
	json_decref(object);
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
