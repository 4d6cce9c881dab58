/*
 * "droverctl intercept", which installs or removes an instance of
 * drover-intercept(7).  It acts with the caller's own rights, and uses the API
 * only to look up the backend and to leave a note.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "act.h"
#include "config/backend_kind.h"
#include "config/config.h"
#include "intercept/server.h"
#include "intercept/tool.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "perform.h"
#include "process/grant.h"
#include "shm/place.h"
#include "text.h"

#define HAS_OPTION(job, NAME) \
	((job)->options->call.options[VERB_OPTION_##NAME] != NULL)
#define SYSTEMCTL_S	30
#define ONLINE		"SYSTEMD_OFFLINE=0"
#define OFFLINE		"SYSTEMD_OFFLINE=1"
/* An idle router looks for new interceptions every five seconds. */
#define START_MS	20000
/* The first status follows several tools, which a busy machine delays. */
#define EXAMINE_MS	90000
#define DISCOVERY_MS	8000
#define POLL_US		100000

struct intercept_job {
	const struct ctl_options *options;
	struct session		 session;
	char			 node[64];	/* "" if droverd is down */
	/* The backend that the argument names, or NULL if there is none. */
	const char		*wanted;
	/* The last backend that matched, and the number of matches. */
	struct intercept_settings settings;
	size_t			 matches;
	char			 addresses[INTERCEPT_TEXT_BYTES];
};

static int __attribute__((format(printf, 2, 3)))
fail(int status, const char *format, ...)
{
	char text[1024], clean[sizeof(text)];
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(text, sizeof(text), format, arguments);
	va_end(arguments);
	text_clean(clean, sizeof(clean), text);
	fprintf(stderr, "droverctl: intercept: %s\n", clean);
	return status;
}

/*
 * A reload of systemd can take the GPUs from containers, so links are edited
 * offline.  After "enable --no-reload", newer versions of systemd would ask for
 * a reload whenever any unit is used.
 */
static int
run_systemctl(const struct intercept_job *job, const char *mode,
    const char *verb)
{
	char unit[INTERCEPT_NAME_BYTES + 32];
	struct tool_result result;

	str_setf(unit, sizeof(unit), "drover-intercept@%s.service",
	    job->settings.backend);
	result = tool_run((const char *[]){ "env", mode, "systemctl",
	    "--quiet", verb, unit, NULL }, SYSTEMCTL_S);
	free(result.output);
	return result.succeeded ? 0 : fail(CTL_EXIT_FAILED, "cannot %s %s: %s",
	    verb, unit, result.error);
}

static int
remove_instance(const struct intercept_job *job)
{
	int status = run_systemctl(job, ONLINE, "stop"), error;

	if (status == 0)
		status = run_systemctl(job, OFFLINE, "disable");
	/* A process that was killed has left its table, which has no effect. */
	firewall_remove(job->settings.backend);
	error = intercept_settings_remove(job->settings.backend);
	return error == 0 ? status : fail(CTL_EXIT_FAILED, "cannot remove the "
	    "file in " INTERCEPT_DIRECTORY ": %s", strerror(-error));
}

void
act_note_change(struct session *session, const struct ctl_options *options,
    const char *node, const char *change)
{
	const char *reason = options->call.options[VERB_OPTION_REASON];
	struct client_response response;
	char text[256], *body;
	json_t *note;

	if (node[0] == '\0')
		return;
	str_fmt(text, sizeof(text), "%s%s%s", change,
	    reason != NULL ? ": " : "", reason != NULL ? reason : "");
	note = json_pack("{s:s, s:s}", "object", node, "text", text);
	body = json_dumps(note, JSON_COMPACT);
	json_decref(note);
	if (session_ask(session, &(struct client_request){
	    .method = "POST", .target = verbs[VERB_NOTE].pattern,
	    .body = body }, &response) != 0 || response.status >= 300)
		fprintf(stderr, "droverctl: %s: the change is missing from the "
		    "audit log\n", options->call.verb->name);
	response_release(&response);
	free(body);
}

/* The change is valid even if droverd is down. */
static void
leave_note(struct intercept_job *job, const char *action)
{
	char text[256];

	str_fmt(text, sizeof(text), "%s %s%s", action, job->settings.backend,
	    job->settings.failover ? " with failover" : "");
	act_note_change(&job->session, job->options, job->node, text);
}

static int
print_json(const struct intercept_job *job, bool intercepted)
{
	act_print_json(json_pack("{s:s, s:b, s:b, s:b}",
	    "backend", job->settings.backend, "intercepted", intercepted,
	    "failover", job->settings.failover,
	    "preview", HAS_OPTION(job, PREVIEW)));
	return act_flush();
}

static void
match_backend(void *context, const char *name)
{
	struct intercept_job *job = context;

	if (job->wanted != NULL && strcmp(job->wanted, name) != 0)
		return;
	str_set(job->settings.backend, sizeof(job->settings.backend), name);
	job->matches++;
}

static int
undo(struct intercept_job *job)
{
	bool preview = HAS_OPTION(job, PREVIEW);
	int status;

	intercept_settings_list(match_backend, job);
	if (job->matches == 0)
		return fail(CTL_EXIT_WRONG, "%s is %sintercepted",
		    job->wanted != NULL ? job->wanted : "no backend",
		    job->wanted != NULL ? "not " : "");
	if (job->matches > 1)
		return fail(CTL_EXIT_USAGE, "several backends are intercepted; "
		    "name one of those that droverctl doctor lists");
	if (!preview) {
		if ((status = remove_instance(job)) != 0)
			return status;
		leave_note(job, "stopped intercepting");
	}
	if (job->options->json)
		return print_json(job, false);
	printf("New connections %s %s directly.  Running responses are not "
	    "affected.\n", preview ? "would reach" : "now reach",
	    job->settings.backend);
	return act_flush();
}

static void
match_backends(struct intercept_job *job)
{
	json_t *document = session_read(&job->session, "/api/v1/backends");
	const json_t *row;
	const char *name;
	size_t i, before;

	json_array_foreach(json_object_get(document, "backends"), i, row) {
		name = json_get_text(row, "name");
		before = job->matches;
		if (strcmp(json_get_text(row, "node"), job->node) == 0 &&
		    intercept_name_is_valid(name))
			match_backend(job, name);
		if (job->matches > before && str_copy(job->settings.url,
		    sizeof(job->settings.url), json_get_text(row, "url")) != 0)
			job->matches = before;
	}
	json_decref(document);
}

/* Just after the installation, droverd has yet to find the server. */
static int
choose_backend(struct intercept_job *job)
{
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + DISCOVERY_MS;

	match_backends(job);
	while (job->matches == 0 && clock_ms(CLOCK_MONOTONIC) < end_ms) {
		usleep(POLL_US);
		match_backends(job);
	}
	if (job->matches > 1)
		return fail(CTL_EXIT_USAGE, "this node has several backends; "
		    "name one, such as %s/%s", job->node,
		    job->settings.backend);
	return job->matches == 1 ? 0 : fail(CTL_EXIT_WRONG, "this node has no "
	    "backend%s%s; see droverctl backends", job->wanted != NULL ? " " :
	    "", job->wanted != NULL ? job->wanted : "");
}

static int
find_router_user(struct intercept_job *job)
{
	char directory[PATH_MAX], path[PATH_MAX];
	struct stat status;

	(void)segment_place(job->options->place.directory, "core", directory,
	    sizeof(directory));
	if (strrchr(directory, '/') != NULL)
		*strrchr(directory, '/') = '\0';
	(void)grant_segment(directory, path, sizeof(path));
	if (lstat(path, &status) != 0)
		return fail(CTL_EXIT_UNABLE, "the router is not running");
	job->settings.router = status.st_uid;
	return 0;
}

static bool
always_needs_keys(struct intercept_job *job)
{
	json_t *document = session_read(&job->session, "/api/v1/config");
	const char *text = json_get_text(document, "text");
	struct config_errors errors = { 0 };
	struct config *config;
	bool always = config_load_text(&config, "droverd", text, strlen(text),
	    &errors) == 0 && config->router.keys == CONFIG_KEYS_ALWAYS;

	config_errors_free(&errors);
	config_free(config);
	json_decref(document);
	return always;
}

/* Return the reason why failover is not allowed, or NULL. */
static const char *
check_failover(struct intercept_job *job,
    const struct intercept_server *server)
{
	enum server_key key = server_test_key(server, SERVER_RESPONSE_MS);

	if (key == SERVER_KEY_REQUIRED)
		return "the server has an API key, which other nodes would "
		    "not check";
	if (key == SERVER_KEY_UNKNOWN)
		return "the server is not ready, so drover cannot tell whether "
		    "it has an API key";
	return always_needs_keys(job) ? "router.keys is always, and these "
	    "clients have no key" : NULL;
}

static int
check_server(struct intercept_job *job)
{
	struct intercept_server server = { .kind = 0 };
	char why[INTERCEPT_TEXT_BYTES];
	struct diversion diversion;
	const char *reason;

	if (server_examine(&server, job->settings.url, why) != SERVER_ACCEPTED)
		return fail(CTL_EXIT_REFUSED, "%s", why);
	server_find_addresses(&server, &diversion);
	if (diversion.count == 0)
		return fail(CTL_EXIT_REFUSED, "the server accepts no "
		    "connections from this machine");
	server_describe_addresses(&diversion, job->addresses);
	if (job->settings.failover &&
	    (reason = check_failover(job, &server)) != NULL)
		return fail(CTL_EXIT_REFUSED, "--failover is refused: %s",
		    reason);
	return 0;
}

static void
print_preview(const struct intercept_job *job, FILE *stream)
{
	const char *name = job->settings.backend;

	fprintf(stream, "New connections to %s would go through the router.\n"
	    "  Access:    %s\n"
	    "  Failures:  clients reach %s directly while droverd is down\n"
	    "  Adds:      the unit drover-intercept@%s and its nftables table\n"
	    "The server is not restarted, and none of your files change.\n",
	    job->addresses, job->settings.failover ? "WIDER: these clients can "
	    "use the same models on other nodes" : "unchanged; requests go "
	    "only to this server", name, name);
}

/* Wait until the new process diverts connections, or has refused to. */
static int
await_instance(struct intercept_job *job, int64_t started_ns)
{
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + EXAMINE_MS;
	struct intercept_status status;

	do {
		usleep(POLL_US);
		status = intercept_status_read(job->settings.backend);
		if (status.since_ns >= started_ns)
			end_ms = MIN(end_ms,
			    clock_ms(CLOCK_MONOTONIC) + START_MS);
	} while ((status.state <= INTERCEPT_WAITING ||
	    status.since_ns < started_ns) &&
	    clock_ms(CLOCK_MONOTONIC) < end_ms);
	if (status.state != INTERCEPT_ACTIVE)
		return fail(CTL_EXIT_REFUSED, "%s", status.text);
	if (status.failover != job->settings.failover)
		return fail(CTL_EXIT_REFUSED, "--failover is refused: the "
		    "backend has a key or does not respond, or router.keys is "
		    "always");
	str_clip(job->addresses, sizeof(job->addresses), status.text);
	return 0;
}

static int
start_instance(const struct intercept_job *job,
    const struct intercept_settings *settings)
{
	int status, error = intercept_settings_write(settings);

	if (error != 0)
		return fail(CTL_EXIT_FAILED, "cannot write to "
		    INTERCEPT_DIRECTORY ": %s", strerror(-error));
	status = run_systemctl(job, OFFLINE, "enable");
	return status != 0 ? status : run_systemctl(job, ONLINE, "restart");
}

/* After a failure, restore what was in force before. */
static int
install_instance(struct intercept_job *job)
{
	int64_t started_ns = clock_ns(CLOCK_REALTIME);
	struct intercept_settings former;
	bool existed = intercept_settings_read(&former, job->settings.backend);
	int status = start_instance(job, &job->settings);

	if (status == 0)
		status = await_instance(job, started_ns);
	if (status != 0)
		(void)(existed ? start_instance(job, &former) :
		    remove_instance(job));
	return status;
}

static int
intercept(struct intercept_job *job)
{
	int status;

	job->settings.failover = HAS_OPTION(job, FAILOVER);
	if ((status = choose_backend(job)) != 0 ||
	    (status = find_router_user(job)) != 0 ||
	    (status = check_server(job)) != 0)
		return status;
	if (HAS_OPTION(job, PREVIEW)) {
		if (job->options->json)
			return print_json(job, true);
		print_preview(job, stdout);
		return act_flush();
	}
	if (access("/run/systemd/system", F_OK) != 0)
		return fail(CTL_EXIT_REFUSED, "systemd is not running; send "
		    "the clients to router.listen instead");
	if (person_is_there() && !HAS_OPTION(job, YES)) {
		print_preview(job, stderr);
		if (!person_agrees("Proceed? [y/N]"))
			return fail(CTL_EXIT_FAILED, "nothing was changed");
	}
	if ((status = install_instance(job)) != 0)
		return status;
	leave_note(job, "began to intercept");
	if (job->options->json)
		return print_json(job, true);
	printf("New connections to %s now go through the router.\n"
	    "A client that is already connected is counted once it "
	    "reconnects.\n"
	    "To reverse this, run: droverctl intercept --undo %s/%s\n",
	    job->addresses, job->node, job->settings.backend);
	return act_flush();
}

/* Learn this node's name.  --undo must also work while droverd is down. */
static int
identify_node(struct intercept_job *job)
{
	json_t *document = NULL;
	int status = session_open(&job->session, job->options);

	job->session.quiet = HAS_OPTION(job, UNDO);
	if (status == 0)
		status = act_ask(&job->session, job->options,
		    &(struct client_request){ .method = "GET",
		    .target = verbs[VERB_CLUSTER].pattern }, &document);
	if (str_copy(job->node, sizeof(job->node),
	    json_get_text(document, "node")) != 0)
		status = CTL_EXIT_PROTOCOL;
	json_decref(document);
	return HAS_OPTION(job, UNDO) ? 0 : status;
}

static int
read_argument(struct intercept_job *job, const char *argument)
{
	size_t length = strcspn(argument, "/");

	job->wanted = argument;
	if (argument[length] == '\0')
		return 0;
	job->wanted += length + 1;
	if (job->node[0] == '\0' || (length == strlen(job->node) &&
	    str_has_prefix(argument, job->node)))
		return 0;
	return fail(CTL_EXIT_WRONG, "this is node %s; run the command as root "
	    "on the node of %s", job->node, argument);
}

int
act_intercept(const struct ctl_options *options)
{
	struct intercept_job job = { .options = options };
	int status;

	if (options->place.connect != NULL || geteuid() != 0)
		return fail(CTL_EXIT_PERMISSION, "only root on the server's "
		    "own machine can do this; run it there with sudo");
	if (HAS_OPTION(&job, UNDO) && HAS_OPTION(&job, FAILOVER))
		return fail(CTL_EXIT_USAGE, "--undo and --failover cannot be "
		    "used together; to end only failover, give neither");
	status = identify_node(&job);
	if (status == 0 && options->call.count > 0)
		status = read_argument(&job, options->call.arguments[0]);
	if (status == 0)
		status = HAS_OPTION(&job, UNDO) ? undo(&job) : intercept(&job);
	session_close(&job.session);
	return status;
}
