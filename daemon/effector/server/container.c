#include "effector/server/container.h"

#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/log_request.h"
#include "effector/rights/parser.h"
#include "effector/rights/path_walk.h"
#include "effector/server/unit.h"
#include "http/http_curl.h"
#include "lib/file.h"
#include "lib/str.h"
#include "rules/plan.h"

#define QUERY_MS		5000
#define RESPONSE_BYTES_MAX	((size_t)16 << 20)
#define PODMAN_OUTPUT_BYTES	262144
#define ENVIRONMENT_BYTES	32768

/* This precedes the response that a child has received from a user's engine. */
struct engine_outcome {
	long	status;
	char	failure[104];	/* "" if there is a response */
};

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
		str_clip(fix, sizeof(fix),
		    "start the engine or set container_socket");
	else if (stat(container->owner.socket, &status) == 0 &&
	    status.st_gid != 0 && (status.st_mode & S_IWGRP) != 0 &&
	    (group = getgrgid(status.st_gid)) != NULL)
		str_fmt(fix, sizeof(fix), "add droverd's user to the group "
		    "%s", CLIP(group->gr_name, 32));
	CONTAINER_PROBLEM(container, "cannot open %s: %s; %s",
	    container->owner.socket, CLIP(strerror(error), 32), fix);
	return false;
}

uid_t
container_engine_user(const struct owner *owner)
{
	struct path_owners owners;
	int socket;

	if (owner->of_user)
		return owner->user;
	/*
	 * The configuration can name the socket of a rootless engine too, and
	 * the owner of any part of its path can choose where it leads.
	 */
	socket = path_walk(owner->socket, &owners);
	if (socket >= 0)
		close(socket);
	return owners.first;
}

static int
relay_request(void *context, int output)
{
	struct http_curl *request = context;
	const char *failure = http_curl_perform(request);
	struct engine_outcome outcome = { .status = request->status };
	int error;

	str_clip(outcome.failure, sizeof(outcome.failure),
	    failure != NULL ? failure : "");
	error = file_write_all(output, &outcome, sizeof(outcome));
	return error != 0 ? error : file_write_all(output,
	    request->response.text, request->response.length);
}

/*
 * A user's socket could be a link to root's, and its responses could be
 * anything, so the whole exchange takes place as that user.
 */
static void
perform_as_user(uid_t uid, struct http_curl *request,
    struct engine_outcome *outcome)
{
	struct buf bytes = { .grows = true };
	struct server_task task = { .run = relay_request, .context = request,
		.timeout_ms = 2 * (int)request->timeout_ms, .output = &bytes,
		.output_max = sizeof(*outcome) + RESPONSE_BYTES_MAX };
	struct server_user user;
	int error;

	/* Each child would otherwise load the library again. */
	(void)http_curl_load();
	error = server_user_of_id(&user, uid);
	if (error == 0)
		error = server_user_run(&user, &task);
	server_user_free(&user);
	if (error == 0 && bytes.length < sizeof(*outcome))
		error = -EPROTO;
	if (error == 0) {
		memcpy(outcome, bytes.text, sizeof(*outcome));
		PARSER_END_TEXT(outcome->failure);
		request->status = outcome->status;
		error = http_buffer_add(&request->response,
		    bytes.text + sizeof(*outcome),
		    bytes.length - sizeof(*outcome), RESPONSE_BYTES_MAX);
	}
	if (error != 0)
		str_clip(outcome->failure, sizeof(outcome->failure),
		    strerror(-error));
	free(bytes.text);
}

static const char *
perform(const struct owner *owner, struct http_curl *request,
    struct engine_outcome *outcome)
{
	uid_t user = container_engine_user(owner);

	if (geteuid() != 0 || user == 0)
		return http_curl_perform(request);
	perform_as_user(user, request, outcome);
	return outcome->failure[0] != '\0' ? outcome->failure : NULL;
}

static bool
is_name(const char *text)
{
	return text[strspn(text, CONTAINER_NAME_CHARACTERS)] == '\0';
}

bool
container_check(struct container *container)
{
	PARSER_END_TEXT(container->name);
	PARSER_END_TEXT(container->id);
	PARSER_END_TEXT(container->state);
	PARSER_END_TEXT(container->store);
	PARSER_END_TEXT(container->problem);
	parser_fix_flag(&container->missing);
	parser_fix_flag(&container->paused);
	parser_fix_flag(&container->auto_remove);
	parser_fix_flag(&container->host_network);
	/* The ID becomes part of the URL of later requests. */
	return is_name(container->name) && is_name(container->id) &&
	    container->id[0] != '.' && container->pid >= 0 &&
	    container->restarts >= 0 && container->restarts < INT_MAX &&
	    container->port_count <= CONTAINER_PORTS_MAX &&
	    (unsigned int)container->owner_state <=
	    DROVER_OWNER_STATE_START_LIMIT;
}

static void
parse_error(void *container, const void *reply)
{
	container_parse_error(container, reply);
}

static void
parse_reply(void *container, const void *reply)
{
	container_parse_reply(container, reply);
}

/* Update the container from a reply.  The parser cannot change its owner. */
static void
run_parser(struct container *container, parser_function *parse,
    const struct container_reply *reply)
{
	struct container parsed = *container;

	if (parser_run(parse, reply, &parsed, sizeof(parsed)) &&
	    container_check(&parsed)) {
		parsed.owner = container->owner;
		*container = parsed;
	} else
		CONTAINER_PROBLEM(container, "invalid response about container "
		    "%s from its engine", CLIP(container->owner.name, 100));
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
	struct engine_outcome outcome = { 0 };
	const char *failure;
	char url[320];

	if (!check_socket(container))
		return false;
	str_setf(url, sizeof(url), "http://localhost/containers/%s%s%s", name,
	    path[0] == '?' ? "" : "/", path);
	request->url = url;
	request->socket = container->owner.socket;
	request->limit = RESPONSE_BYTES_MAX;
	request->truncate = true;
	failure = perform(&container->owner, request, &outcome);
	request->url = NULL;
	if (failure != NULL) {
		CONTAINER_PROBLEM(container, "no response from %s: %s",
		    container->owner.socket, CLIP(failure, 100));
		return false;
	}
	/* 304 means that the container is already in the requested state. */
	if (request->status / 100 == 2 || request->status == 304)
		return true;
	run_parser(container, parse_error, &(struct container_reply){
	    .text = http_buffer_text(&request->response),
	    .status = request->status });
	return false;
}

bool
container_publishes(const struct container *container, uint16_t port)
{
	for (size_t i = 0; i < container->port_count; i++)
		if (container->ports[i] == port)
			return true;
	return false;
}

/* Other users' sockets are not candidates, since anyone could use the name. */
static void
choose_socket(char *path, size_t size)
{
	static const char *const names[] = { "docker.sock",
		"podman/podman.sock" };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++) {
		str_setf(path, size, "/run/user/%u/%s", geteuid(), names[i]);
		if (access(path, F_OK) != 0)
			str_setf(path, size, "/run/%s", names[i]);
		if (access(path, F_OK) == 0)
			return;
	}
}

struct owner
container_configured(const struct config_backend_entry *backend)
{
	struct owner owner = { .kind = DROVER_REPAIR_CONTAINER };

	str_set(owner.name, sizeof(owner.name), backend->container);
	str_set(owner.socket, sizeof(owner.socket), backend->container_socket);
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
run_podman(struct container *container, const char *verb, struct buf *text)
{
	static char output[PODMAN_OUTPUT_BYTES];
	const struct owner *owner = &container->owner;
	int status = unit_run_tool(owner, (const char *[]){ "systemd-run",
	    "--quiet", "--collect", "--pipe", "--property=KillMode=process",
	    "env", "-u", "INVOCATION_ID", "podman", "container", verb, "--",
	    owner->name, NULL }, output, sizeof(output));

	if (text != NULL)
		(void)http_buffer_add(text, output, strlen(output),
		    sizeof(output));
	if (status != 0)
		CONTAINER_PROBLEM(container, "podman %s %s exited with "
		    "status %d", CLIP(verb, 16), owner->name, status);
	return status == 0;
}

bool
container_describe(struct container *container, const struct owner *owner,
    struct buf *text)
{
	struct http_curl request = { .timeout_ms = QUERY_MS };
	char environment[ENVIRONMENT_BYTES] = "";
	struct container_reply reply = { .environment = environment };
	bool found;

	*container = (struct container){ .owner = *owner };
	found = needs_command(owner) ?
	    run_podman(container, "inspect", &request.response) :
	    call_engine(container, owner->name, "json", &request);
	*text = request.response;
	reply.text = http_buffer_text(text);
	reply.status = request.status;
	if (found || reply.status != 0 || text->length > 0)
		run_parser(container, parse_reply, &reply);
	found &= container->problem[0] == '\0';
	/* HOME can decide the store.  A user's engine could report any pid. */
	if (found && container->pid > 1 && container_engine_user(owner) == 0)
		reply.environment_length = process_read_file(container->pid,
		    "environ", environment, sizeof(environment));
	if (reply.environment_length > 0)
		run_parser(container, parse_reply, &reply);
	return found && container->problem[0] == '\0';
}

bool
container_find(struct container *container, const struct owner *owner)
{
	struct buf text;
	bool found = container_describe(container, owner, &text);

	free(text.text);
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
	str_setf(path, sizeof(path), "%s?t=10", action);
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

bool
container_read_listing(struct container *container, struct buf *text)
{
	struct http_curl request = { .timeout_ms = QUERY_MS };
	char query[128];
	bool done;

	/* The filter is {"id":["ID"]}. */
	str_setf(query, sizeof(query),
	    "?filters=%%7B%%22id%%22:%%5B%%22%s%%22%%5D%%7D", container->id);
	done = call_engine(container, "json", query, &request);
	*text = request.response;
	return done;
}

static bool
query_log(struct container *container, const char *selection, struct buf *text)
{
	struct http_curl request = { .timeout_ms = QUERY_MS };
	char path[128];
	bool done;

	str_setf(path, sizeof(path), "logs?stdout=1&stderr=1&timestamps=1&%s",
	    selection);
	done = call_engine(container, container->id, path, &request);
	*text = request.response;
	return done;
}

static bool
request_log(struct container *container, int64_t since_s, size_t lines,
    struct buf *text)
{
	char selection[64];

	str_setf(selection, sizeof(selection), "%s=%" PRId64, since_s < 0 ?
	    "tail" : "since", since_s < 0 ? (int64_t)lines : since_s);
	return query_log(container, selection, text);
}

bool
container_read_period(struct container *container, int64_t since_s,
    int64_t until_s, struct buf *text)
{
	char selection[64];

	str_setf(selection, sizeof(selection), "since=%" PRId64 "&until=%"
	    PRId64, since_s, until_s);
	return query_log(container, selection, text);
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
	return done;
}
