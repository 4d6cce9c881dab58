/* droverd, the parent of a node's processes; see droverd(8). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/node_name.h"
#include "lib/str.h"
#include "lib/text_file.h"
#include "lib/version.h"
#include "parent/replace.h"
#include "parent/run.h"
#include "parent/runtime.h"
#include "process/directory.h"
#include "process/log.h"
#include "process/program.h"
#include "tls/certified_name.h"

#define TOKEN_FILE_BYTES_MAX	65536

/*
 * Create and lock a directory, or exit on failure.  "error" is the result of
 * determining its path.  The lock is held until the process exits.
 */
static int
acquire_directory(const char *path, const struct process_identity *identity,
    int error, struct directory_diagnostic *diagnostic)
{
	struct directory_owner owner = runtime_get_owner(identity);
	int lock = -1;

	if (error == 0)
		error = directory_make(path, &owner, diagnostic);
	if (error == 0)
		error = directory_lock(path, &lock, diagnostic);
	if (error != 0)
		fatal(error == -EBUSY ? DROVERD_EXIT_ANOTHER :
		    DROVERD_EXIT_DIRECTORY, "%s", diagnostic->text);
	return lock;
}

/* Return the lock, or -1 if the path is that of the runtime directory. */
static int
acquire_state_directory(char path[DIRECTORY_PATH_BYTES], const char *runtime,
    const struct droverd_options *options, const struct config *config,
    const struct process_identity *identity)
{
	struct directory_diagnostic diagnostic;
	int error = directory_state(options->state_directory != NULL ?
	    options->state_directory : config->node.state_directory,
	    options->service, path, &diagnostic);

	return error == 0 && strcmp(runtime, path) == 0 ? -1 :
	    acquire_directory(path, identity, error, &diagnostic);
}

/* Look up the router's user.  Returns false if it has no separate user. */
static bool
find_router(const struct droverd_options *options,
    const struct process_identity *identity, struct process_identity *router)
{
	const char *user = options->router_user;
	int error = identity_find(router, user);

	if (error != 0 && options->router_user_given)
		fatal(DROVERD_EXIT_NO_USER, "cannot find router user %s: %s",
		    CLIP(user, 64),
		    error == -ENOENT ? "no such user" : strerror(-error));
	if (error != 0)
		log_warnx("the router runs as user %s: "
		    "user %s does not exist; create it with systemd-sysusers",
		    CLIP(options->user, 64), user);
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
		log_warnx("the router runs as user %s: cannot grant another "
		    "user access to %s and %s: %s", CLIP(options->user, 64),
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

/* Other nodes know a cluster node only by the name in its certificate. */
static void
choose_node_name(const struct config *config, const char *state)
{
	char configured[64], name[64];

	config_node_name(config, configured);
	if (!certified_name_read(state, name))
		str_set(name, sizeof(name), configured);
	if (strcmp(name, configured) != 0)
		log_warnx("using the node name %s from the cluster certificate "
		    "instead of %s; see drover-join(7) to rename a node", name,
		    configured);
	if (setenv(NODE_NAME_ENVIRONMENT, name, 1) != 0)
		fatal(DROVERD_EXIT_FAILED, "%s", strerror(errno));
}

static int
run_daemon(const struct droverd_options *options, struct settings *settings,
    const struct process_identity *identity, char **argv)
{
	char runtime[DIRECTORY_PATH_BYTES], state[DIRECTORY_PATH_BYTES];
	const struct config *config = settings->config;
	struct process_setup setup = { .directory = options->libexec_directory,
		.runtime_directory = runtime, .state_directory = state,
		.configuration = settings->file,
		.configuration_copy = &settings->copy,
		.identities = { [SERVICE] = identity, [ROUTER] = identity } };
	struct runtime_watch watch = { .setup = &setup, .settings = settings,
		.broker = -1 };
	struct notify notify;
	struct run_plan plan = { .setup = &setup, .notify = &notify,
		.argv = argv, .runtime = &watch, .settings = settings };
	struct directory_diagnostic diagnostic;
	int error = directory_runtime(options->runtime_directory != NULL ?
	    options->runtime_directory : config->node.runtime_directory,
	    options->service, runtime, &diagnostic);

	watch.lock = acquire_directory(runtime, identity, error, &diagnostic);
	(void)acquire_state_directory(state, runtime, options, config,
	    identity);
	choose_node_name(config, state);
	if (notify_open(&notify) != 0)
		log_warnx("cannot use NOTIFY_SOCKET; "
		    "the service manager will not be notified");
	settings->passed_file = &setup.configuration;
	if (identity != NULL) {
		isolate_router(&setup, settings, options, identity);
		watch.broker = broker_listen(runtime, identity);
	}
	if (config->collect.gpu == CONFIG_GPU_OFF)
		plan.unwanted[PROCESS_gpu] = "switched off (collect.gpu)";
	log_info("droverd %s on %s", DROVER_VERSION, runtime);
	return run(&plan);
}

/* Pass the token in the environment.  A file name of "-" is standard input. */
static void
export_token(const struct droverd_options *options)
{
	const char *path = options->token_file;
	struct text_file file = { 0 };
	int error = path == NULL ? 0 : strcmp(path, "-") == 0 ?
	    text_file_read(&file, STDIN_FILENO, TOKEN_FILE_BYTES_MAX) :
	    text_file_load(&file, path, 0, TOKEN_FILE_BYTES_MAX);

	if (error != 0)
		fatal(DROVERD_EXIT_USAGE, "%s: %s", path,
		    text_file_strerror(error));
	if (options->join && setenv("DROVER_JOIN_TOKEN",
	    path != NULL ? file.text : options->token, 1) != 0)
		fatal(DROVERD_EXIT_FAILED, "%s", strerror(errno));
	text_file_free(&file);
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
	char program[PROGRAM_PATH_BYTES], state[DIRECTORY_PATH_BYTES], name[64];
	char *arguments[] = { program, state,
		options->name != NULL ? options->name : name,
		settings->config->node.address, NULL };
	struct stat service;
	int lock, error = 0;

	/* Without --service, the join would use root's state directory. */
	if (identity == NULL && geteuid() == 0 &&
	    options->state_directory == NULL &&
	    settings->config->node.state_directory[0] == '\0' &&
	    stat("/var/lib/drover", &service) == 0 && service.st_uid != 0)
		fatal(DROVERD_EXIT_USAGE,
		    "droverd is installed as a service on this machine; "
		    "add --service, or choose another state directory with -s");

	export_token(options);
	lock = acquire_state_directory(state, "", options, settings->config,
	    identity);
	config_node_name(settings->config, name);
	program_path(options->libexec_directory, "drover-join", program);
	if (fcntl(lock, F_SETFD, 0) == -1)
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

/* Check that this program can replace a running droverd of that version. */
static int
check_upgrade(struct settings *settings, const char *version)
{
	struct config_errors errors = {
		.upgrades = config_had_former_meanings(version) };
	struct config *config = NULL;
	int error = settings_load(settings);

	if (error == 0 && errors.upgrades)
		error = config_load(&config, settings->file, &errors);
	for (size_t i = 0; i < errors.count; i++)
		log_warnx("%s", errors.errors[i].text);
	config_errors_free(&errors);
	config_free(config);
	config_free(settings->config);
	return error == 0 ? DROVERD_EXIT_OK : DROVERD_EXIT_FAILED;
}

int
main(int argc, char **argv)
{
	struct settings settings = { .copy = -1 };
	struct process_identity identity;
	struct droverd_options options;
	int error, status;

	open_standard_descriptors();
	/* After an upgrade, the previous version has set the variable. */
	(void)unsetenv(NODE_NAME_ENVIRONMENT);
	options_read(argc, argv, &options);
	log_init("droverd", options.verbose ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO);
	settings.service = options.service;
	settings.verbose = options.verbose;
	if (settings_find(&settings, options.configuration) != 0)
		fatal(DROVERD_EXIT_USAGE, "the path given with -f is too long");
	if (options.check && getenv(REPLACE_CHECK_ENVIRONMENT) != NULL)
		return check_upgrade(&settings,
		    getenv(REPLACE_CHECK_ENVIRONMENT));
	if (options.check && options.service &&
	    broker_check(settings.file, options.user, options.router_user) > 0)
		return DROVERD_EXIT_FAILED;
	if (options.check)
		return config_command(settings.file, options.verbose,
		    options.service, stdout, stderr);
	if (settings_load(&settings) != 0)
		fatal(DROVERD_EXIT_CONFIGURATION, "configuration refused");
	if (options.service) {
		error = identity_find(&identity, options.user);
		if (error != 0)
			fatal(DROVERD_EXIT_NO_USER,
			    "cannot find service user %s: %s",
			    CLIP(options.user, 64), error == -ENOENT ?
			    "no such user" : strerror(-error));
	}
	umask(027);
	if (options.join || options.leave)
		exec_join(&options, &settings,
		    options.service ? &identity : NULL);
	log_start_thread();
	status = run_daemon(&options, &settings,
	    options.service ? &identity : NULL, argv);
	config_free(settings.config);
	return status;
}
