/* droverd, the parent of a node's processes; see droverd(8). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"
#include "parent/broker.h"
#include "parent/options.h"
#include "parent/program.h"
#include "parent/run.h"
#include "parent/settings.h"
#include "process/directory.h"
#include "process/log.h"

struct locked_directory {
	char	path[DIRECTORY_PATH_BYTES];
	int	lock;
};

static void
owner_set(struct directory_owner *owner,
    const struct process_identity *identity)
{
	owner->uid = identity != NULL ? identity->uid : geteuid();
	owner->gid = identity != NULL ? identity->gid : getegid();
	owner->mode = identity != NULL ? 0750 : 0700;
}

/*
 * Create and lock a directory, or exit on failure.  "error" is the result of
 * determining the directory's path.
 */
static void
acquire_directory(struct locked_directory *place,
    const struct directory_owner *owner,
    int error, struct directory_complaint *complaint)
{
	if (error == 0)
		error = directory_make(place->path, owner, complaint);
	if (error == 0)
		error = directory_lock(place->path, &place->lock, complaint);
	if (error != 0)
		fatal(error == -EBUSY ? DROVERD_EXIT_ANOTHER :
		    DROVERD_EXIT_DIRECTORY,
		    "%s", complaint->text);
}

/* Lock the state directory, unless it is the locked runtime directory. */
static void
acquire_state_directory(struct locked_directory *state, const char *runtime,
    const struct droverd_options *options, const struct settings *settings,
    const struct directory_owner *owner)
{
	struct directory_complaint complaint;
	const char *wanted = options->state_directory;
	int error;

	if (wanted == NULL)
		wanted = settings->config->node.state_directory;
	error = directory_state(wanted, options->service, state->path,
	    &complaint);
	if (error != 0 || strcmp(runtime, state->path) != 0)
		acquire_directory(state, owner, error, &complaint);
}

static void
acquire_directories(struct locked_directory *runtime,
    struct locked_directory *state,
    const struct droverd_options *options, const struct settings *settings,
    const struct process_identity *identity)
{
	struct directory_complaint complaint;
	struct directory_owner owner;
	const char *wanted;
	int error;

	owner_set(&owner, identity);
	wanted = options->runtime_directory;
	if (wanted == NULL)
		wanted = settings->config->node.runtime_directory;
	error = directory_runtime(wanted, options->service, runtime->path,
	    &complaint);
	acquire_directory(runtime, &owner, error, &complaint);
	acquire_state_directory(state, runtime->path, options, settings,
	    &owner);
}

/* Listen on the IPv6 wildcard if possible, since it also accepts IPv4. */
static const char *
peer_address(const char *listen)
{
	static const char any[] = "0.0.0.0:";
	static char address[32];
	int fd;

	if (!str_has_prefix(listen, any))
		return listen;
	fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return listen;
	close(fd);
	snprintf(address, sizeof(address), "[::]:%.8s", listen + strlen(any));
	return address;
}

/*
 * Report which sockets the router needs.  The peer port stays closed until the
 * node has a certificate, because peer connections require mutual TLS.
 */
static void
get_wanted_ports(const struct settings *settings, struct ports_wanted *wanted)
{
	const struct config *config = settings->config;

	wanted->told = false;
	if (settings->lend != NULL && settings->lend->error != 0) {
		lend_configuration(settings->lend, settings->config);
		wanted->told = settings->lend->error == 0;
	} else if (settings->lend != NULL) {
		lend_poll(settings->lend);
	}
	wanted->addresses[PORT_CLIENTS] = config->router.listen;
	wanted->addresses[PORT_PEERS] = access(settings->certificate,
	    F_OK) == 0 ? peer_address(config->router.peers) : "";
	wanted->sockets = config->router.workers;
}

/* Look up the router's user.  Returns false if it has no separate user. */
static bool
find_router(const struct droverd_options *options,
    const struct process_identity *identity, struct process_identity *router)
{
	const char *user = options->router_user != NULL ?
	    options->router_user : "drover-router";
	int error = identity_find(router, user);

	if (error != 0 && options->router_user != NULL)
		fatal(DROVERD_EXIT_NO_USER, "cannot find router user %.64s: %s",
		    user, error == -ENOENT ? "no such user" : strerror(-error));
	if (error != 0)
		log_warnx("the router runs as user %.64s: "
		    "user %s does not exist; create it with systemd-sysusers",
		    options->user, user);
	return error == 0 && router->uid != identity->uid;
}

/* Run the router as a separate user, because it is exposed to the network. */
static void
isolate_router(struct process_setup *setup, struct settings *settings,
    const struct droverd_options *options,
    const struct process_identity *identity)
{
	static struct process_identity router;
	static struct lend lend;
	int error;

	if (!find_router(options, identity, &router)) {
		lend_nothing(setup->runtime_directory, identity);
		return;
	}
	error = lend_begin(&lend, setup->runtime_directory,
	    setup->state_directory, identity, &router);
	if (error != 0) {
		log_warnx("the router runs as user %.64s: cannot grant another "
		    "user access to %s and %s: %s", options->user,
		    setup->runtime_directory, setup->state_directory,
		    strerror(-error));
		lend_nothing(setup->runtime_directory, identity);
		return;
	}
	settings->lend = &lend;
	lend_configuration(&lend, settings->config);
	setup->identities[ROUTER] = &router;
	setup->router_state = lend.directory;
	setup->router_configuration = lend.configuration;
}

static int
run_daemon(const struct droverd_options *options, struct settings *settings,
    const struct process_identity *identity, char **argv)
{
	struct locked_directory runtime = { .lock = -1 },
	    state = { .lock = -1 };
	struct process_setup setup = { 0 };
	struct run_plan plan = { .argv = argv, .broker = -1 };
	struct notify notify;
	int status;

	acquire_directories(&runtime, &state, options, settings, identity);
	if (notify_open(&notify) != 0)
		log_warnx("cannot use NOTIFY_SOCKET; "
		    "the service manager will not be notified");
	setup.directory = options->libexec_directory;
	setup.runtime_directory = runtime.path;
	setup.state_directory = state.path;
	setup.configuration = settings->file;
	settings->told = &setup.configuration;
	setup.identities[SERVICE] = setup.identities[ROUTER] = identity;
	if (identity != NULL) {
		isolate_router(&setup, settings, options, identity);
		plan.broker = broker_listen(runtime.path, identity);
	}
	plan.setup = &setup;
	plan.notify = &notify;
	snprintf(settings->certificate, sizeof(settings->certificate),
	    "%s/cluster/node.pem", state.path);
	plan.ports = get_wanted_ports;
	plan.settings = settings;
	if (settings->config->collect.gpu == CONFIG_GPU_OFF)
		plan.unwanted[PROCESS_gpu] = "switched off (collect.gpu)";
	log_info("droverd %s on %s", DROVER_VERSION, runtime.path);
	status = run(&plan);
	notify_close(&notify);
	if (state.lock != -1)
		close(state.lock);
	close(runtime.lock);
	return status;
}

/* Pass the token in the environment.  A file name of "-" is standard input. */
static void
export_token(const struct droverd_options *options)
{
	bool here = options->token_file != NULL &&
	    strcmp(options->token_file, "-") == 0;
	const char *token = options->token;
	char text[4096];
	FILE *file;

	if (options->token_file != NULL) {
		file = here ? stdin : fopen(options->token_file, "re");
		if (file == NULL)
			fatal(DROVERD_EXIT_USAGE, "%s: %s",
			    options->token_file, strerror(errno));
		text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
		token = text;
		if (!here)
			fclose(file);
	}
	if (options->join && setenv("DROVER_JOIN_TOKEN", token, 1) != 0)
		fatal(DROVERD_EXIT_FAILED, "%s", strerror(errno));
	if (!options->join)
		(void)unsetenv("DROVER_JOIN_TOKEN");
}

/*
 * Execute drover-join as the service's user, keeping the lock.  Without a
 * token, drover-join leaves the cluster.
 */
static _Noreturn void
exec_join(const struct droverd_options *options,
    const struct settings *settings, const struct process_identity *identity)
{
	char program[PROGRAM_PATH_BYTES], name[64];
	struct locked_directory state = { .lock = -1 };
	struct directory_owner owner;
	char *arguments[] = { program, state.path, name,
		settings->config->node.address, NULL };
	struct stat service;
	int error = 0;

	/* Without --service, the join would use root's state directory. */
	if (identity == NULL && geteuid() == 0 &&
	    options->state_directory == NULL &&
	    settings->config->node.state_directory[0] == '\0' &&
	    stat("/var/lib/drover", &service) == 0 && service.st_uid != 0)
		fatal(DROVERD_EXIT_USAGE,
		    "droverd is installed as a service on this machine; "
		    "add --service, or choose another state directory with -s");

	export_token(options);
	owner_set(&owner, identity);
	acquire_state_directory(&state, "", options, settings, &owner);
	config_node_name(settings->config, name);
	program_path(options->libexec_directory, "drover-join", program);
	if (fcntl(state.lock, F_SETFD, 0) == -1)
		error = -errno;
	if (error == 0 && identity != NULL)
		error = identity_assume(identity);
	if (error == 0) {
		execv(program, arguments);
		error = -errno;
	}
	fatal(DROVERD_EXIT_FAILED, "cannot run %s: %s", program,
	    strerror(-error));
}

/* Open descriptors 0 to 2 if needed, so that no lock or socket gets them. */
static void
open_standard_descriptors(void)
{
	int fd;

	do
		fd = open("/dev/null", O_RDWR);
	while (fd >= 0 && fd <= STDERR_FILENO);
	if (fd != -1)
		close(fd);
}

int
main(int argc, char **argv)
{
	struct settings settings = { 0 };
	struct process_identity identity;
	struct droverd_options options;
	int error, status;

	open_standard_descriptors();
	options_read(argc, argv, &options);
	log_init("droverd", options.verbose ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO);
	settings.service = options.service;
	settings.verbose = options.verbose;
	if (settings_find(&settings, options.configuration) != 0)
		fatal(DROVERD_EXIT_USAGE, "the path given with -f is too long");
	if (options.check && options.service &&
	    broker_check(settings.file, options.user) > 0)
		return DROVERD_EXIT_FAILED;
	if (options.check)
		return config_command(settings.file, options.verbose, stdout,
		    stderr);
	if (settings_load(&settings) != 0)
		fatal(DROVERD_EXIT_CONFIGURATION, "configuration refused");
	if (options.service) {
		error = identity_find(&identity, options.user);
		if (error != 0)
			fatal(DROVERD_EXIT_NO_USER,
			    "cannot find service user %.64s: %s", options.user,
			    error == -ENOENT ?
			    "no such user" : strerror(-error));
	}
	umask(027);
	if (options.join || options.leave)
		exec_join(&options, &settings,
		    options.service ? &identity : NULL);
	status = run_daemon(&options, &settings,
	    options.service ? &identity : NULL, argv);
	settings_free(&settings);
	return status;
}
