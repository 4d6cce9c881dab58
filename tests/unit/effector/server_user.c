/*
 * Test that the effector acts for a server only with the rights of its user;
 * see docs/dev/security.md.  The server is an idle process, whose port is
 * simulated.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <drover/rows.h>

#include "backend/manifests.h"
#include "backend/store_protocol.h"
#include "effector/builtin.h"
#include "effector/rights/server_store.h"
#include "effector/server/unit.h"
#include "effector/socket.h"
#include "lib/file.h"
#include "lib/str.h"
#include "rules/plan.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define ALICE	4001
#define BOB	4002
#define URL	"http://127.0.0.1:2"
#define HEX16	"0123456789abcdef"
#define USED	"blobs/sha256-" HEX16 HEX16 HEX16 HEX16
#define UNUSED	"blobs/sha256-" HEX16 HEX16 HEX16 "0000000000000000"
#define TINY	"manifests/registry.ollama.ai/library/tiny"
#define MANIFEST							\
	"{\"config\": {\"digest\": \"\"}, \"layers\": "			\
	"[{\"digest\": \"sha256:" HEX16 HEX16 HEX16 HEX16 "\"}]}"
#define WRAP(name)	__typeof__(name) __wrap_##name

WRAP(ask);
WRAP(ask_with);
WRAP(builtin_copy_table);
WRAP(occupant_find);
WRAP(owner_find);
WRAP(unit_run_tool);

/* What a task observes about its own process. */
struct observation {
	uid_t	real, effective, saved;
	bool	regains_root, has_environment, has_file, has_kept_file;
	bool	traceable;
};

static char scratch[SCRATCH_BYTES], state[PATH_MAX], store[PATH_MAX];
static struct config_backend_entry backend;
static struct config config;
static struct occupant occupant;
/* The output of "systemctl show", or NULL if the server has no unit. */
static const char *unit;
/* The server's container, if its kind is set. */
static struct owner container;
static int files[2];
static pid_t test_process;

struct occupant
__wrap_occupant_find(const struct config_backend_entry *entry)
{
	(void)entry;
	return occupant;
}

bool
__wrap_owner_find(struct owner_search *search, const char *directory,
    const struct config_backend_entry *entry)
{
	(void)directory;
	(void)entry;
	*search = (struct owner_search){ .owner.kind = DROVER_REPAIR_UNIT };
	if (unit == NULL)
		search->owner = container;
	return search->owner.kind != DROVER_REPAIR_UNKNOWN;
}

int
__wrap_unit_run_tool(const struct owner *owner, const char *const words[],
    char *output, size_t size)
{
	(void)owner;
	(void)words;
	str_clip(output, size, unit);
	return 0;
}

long
__wrap_ask(const struct config_backend_entry *entry, const char *path,
    const json_t *body, long wait_ms, json_t **object)
{
	(void)entry;
	(void)path;
	(void)body;
	(void)wait_ms;
	*object = json_pack("{s:[]}", "models");
	return 200;
}

long
__wrap_ask_with(const struct config_backend_entry *entry, const char *path,
    json_t *body, long wait_ms, json_t **object)
{
	(void)entry;
	(void)path;
	(void)wait_ms;
	json_decref(body);
	*object = NULL;
	return 500;
}

void *
__wrap_builtin_copy_table(const struct step_context *asked, const char *name,
    size_t row_bytes, int64_t *count)
{
	struct drover_backend_row *row = malloc(row_bytes);

	(void)asked;
	(void)name;
	*count = 1;
	if (row != NULL)
		*row = (struct drover_backend_row){ .node = "n1", .name = "one",
			.url = URL, .kind = DROVER_BACKEND_KIND_OLLAMA };
	return row;
}

static void
shell(const char *command)
{
	CU_ASSERT_EQUAL(system(command), 0);
}

static bool
exists(const char *path)
{
	return access(path, F_OK) == 0;
}

/* The effector keeps its directories open, so all tests share one scratch. */
static void
remove_scratch(void)
{
	char command[SCRATCH_BYTES + 16];

	snprintf(command, sizeof(command), "rm -rf %s", scratch);
	if (getpid() == test_process && system(command) != 0)
		_exit(1);
}

/* Give alice and bob a closed store each, with a damaged and an unused blob. */
static bool
begin(void)
{
	if (geteuid() != 0) {
		suite_skip("acting as another user needs root");
		return false;
	}
	if (scratch[0] == '\0') {
		scratch_make(scratch, "server-user");
		test_process = getpid();
		CU_ASSERT_EQUAL(atexit(remove_scratch), 0);
	}
	CU_ASSERT_EQUAL_FATAL(chdir(scratch), 0);
	snprintf(state, sizeof(state), "%s/state", scratch);
	snprintf(store, sizeof(store), "%s/alice/store", scratch);
	shell("umask 022; chmod 755 .; rm -rf alice bob srv state/*/* "
	    "store.one; mkdir -p state alice/store/blobs alice/store/" TINY "; "
	    "(cd alice/store; printf '" MANIFEST "' >" TINY "/latest; "
	    "echo marker | tee " USED " >" UNUSED "; touch -d 2020-01-01 "
	    UNUSED "); cp -a alice bob; chmod 700 alice bob; "
	    "chown -R 4001:4001 alice; chown -R 4002:4002 bob");
	backend = *owner_make_backend("one", URL);
	config = (struct config){ .backends = &backend, .backend_count = 1,
		.collect.model_store = (char *)"" };
	occupant = (struct occupant){ 0 };
	unit = NULL;
	container = (struct owner){ 0 };
	return true;
}

static void
start_server(uid_t user)
{
	char byte, variable[PATH_MAX + 16];
	int ready[2];

	snprintf(variable, sizeof(variable), "OLLAMA_MODELS=%s", store);
	CU_ASSERT_EQUAL_FATAL(pipe2(ready, O_CLOEXEC), 0);
	occupant = (struct occupant){ .server = fork(), .port = 2,
		.user = user };
	CU_ASSERT_FATAL(occupant.server != -1);
	if (occupant.server == 0) {
		if (setgroups(0, NULL) == 0 && setgid(user) == 0 &&
		    setuid(user) == 0 && dup2(ready[1], STDOUT_FILENO) != -1)
			execle("/bin/sh", "sh", "-c", "echo; kill -STOP $$",
			    NULL, (char *[]){ variable, NULL });
		_exit(1);
	}
	close(ready[1]);
	CU_ASSERT_EQUAL(read(ready[0], &byte, 1), 1);
	close(ready[0]);
	occupant.holder = occupant.server;
}

/* Start a server whose root is alice's directory, and whose store is /store. */
static void
start_container(uid_t user)
{
	static const char variable[] = "OLLAMA_MODELS=/store";
	char byte, *area = environ[0];
	int ready[2];

	CU_ASSERT_EQUAL_FATAL(pipe(ready), 0);
	occupant = (struct occupant){ .server = fork(), .port = 2 };
	CU_ASSERT_FATAL(occupant.server != -1);
	if (occupant.server == 0) {
		/* There is no program to execute with a new environment. */
		for (char **each = environ; *each != NULL; each++)
			memset(*each, 0, strlen(*each));
		memcpy(area, variable, sizeof(variable));
		if (chroot("alice") == 0 && setgid(user) == 0 &&
		    setuid(user) == 0 && write(ready[1], "", 1) == 1)
			(void)raise(SIGSTOP);
		_exit(1);
	}
	close(ready[1]);
	CU_ASSERT_EQUAL(read(ready[0], &byte, 1), 1);
	close(ready[0]);
	occupant.holder = occupant.server;
}

static void
stop_server(void)
{
	(void)kill(occupant.server, SIGKILL);
	(void)waitpid(occupant.server, NULL, 0);
	occupant = (struct occupant){ 0 };
}

/* Return the user's ID, or a negative errno. */
static long
find_user(pid_t known)
{
	struct server_user user;
	long result = server_user_find(&user, state, &backend, known);

	if (result == 0)
		result = user.identity.uid;
	server_user_free(&user);
	return result;
}

static int
observe(void *context, int output)
{
	struct observation seen;

	(void)context;
	memset(&seen, 0, sizeof(seen));
	(void)getresuid(&seen.real, &seen.effective, &seen.saved);
	seen.regains_root = setuid(0) == 0;
	seen.has_environment = getenv("PATH") != NULL;
	seen.has_file = fcntl(files[0], F_GETFD) != -1;
	seen.has_kept_file = fcntl(files[1], F_GETFD) != -1;
	seen.traceable = prctl(PR_GET_DUMPABLE, 0, 0, 0, 0) != 0;
	return file_write_all(output, &seen, sizeof(seen));
}

static uid_t
expect_unprivileged(const struct server_user *user)
{
	struct observation seen = { 0 };

	CU_ASSERT_EQUAL_FATAL(pipe(files), 0);
	CU_ASSERT_EQUAL(server_user_run_fixed(user, &(struct server_task){
	    .run = observe, .files = { files[1] } }, &seen, sizeof(seen)), 0);
	CU_ASSERT(seen.real == seen.effective && seen.real == seen.saved);
	CU_ASSERT(!seen.regains_root && !seen.traceable);
	CU_ASSERT(!seen.has_environment && !seen.has_file);
	CU_ASSERT(seen.has_kept_file);
	close(files[0]);
	close(files[1]);
	return seen.real;
}

static void
task_cannot_regain_root(void)
{
	struct server_user user;

	if (!begin())
		return;
	start_server(ALICE);
	CU_ASSERT_EQUAL(server_user_find(&user, state, &backend, 0), 0);
	CU_ASSERT_EQUAL(expect_unprivileged(&user), ALICE);
	CU_ASSERT_NOT_EQUAL(expect_unprivileged(NULL), 0);
	server_user_free(&user);
	stop_server();
}

static int
misbehave(void *how, int output)
{
	if (strcmp(how, "flood") == 0)
		while (file_write_all(output, "flood", 5) == 0)
			continue;
	if (strcmp(how, "close and stop") == 0)
		close(output);
	if (strcmp(how, "short") == 0)
		return file_write_all(output, "a", 1);
	if (strcmp(how, "fail") == 0)
		return -ENOSPC;
	return raise(strcmp(how, "die") == 0 ? SIGKILL : SIGSTOP);
}

static void
task_cannot_hold_up_root(void)
{
	static const struct {
		const char	*how;
		int		 timeout_ms, error;
	} cases[] = {
		{ "flood", 0, -EFBIG }, { "stop", 100, -ETIMEDOUT },
		{ "close and stop", 100, -ETIMEDOUT }, { "die", 0, -ECHILD },
		{ "short", 0, -EPROTO }, { "fail", 0, -ENOSPC },
	};
	struct buf output = { .grows = true };
	char result[8];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(server_user_run_fixed(NULL,
		    &(struct server_task){ .run = misbehave,
		    .context = (void *)cases[i].how,
		    .timeout_ms = cases[i].timeout_ms }, result,
		    sizeof(result)), cases[i].error);
	CU_ASSERT_EQUAL(server_user_run(NULL, &(struct server_task){
	    .run = misbehave, .context = (void *)"flood", .output = &output,
	    .output_max = 100000 }), -EFBIG);
	CU_ASSERT(output.length <= 100000);
	free(output.text);
}

static void
port_must_belong_to_server(void)
{
	if (!begin())
		return;
	start_server(0);
	occupant.user = ALICE;
	CU_ASSERT_EQUAL(find_user(0), -EPERM);
	CU_ASSERT_EQUAL(find_user(occupant.server), -EPERM);
	stop_server();
	CU_ASSERT_EQUAL(find_user(0), -ESRCH);
	start_server(ALICE);
	occupant.user = BOB;
	CU_ASSERT_EQUAL(find_user(0), -EPERM);
	occupant.user = 0;
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	stop_server();
}

static void
exited_server_keeps_its_user(void)
{
	if (!begin())
		return;
	unit = "User=\nDynamicUser=no\nLoadState=loaded\n";
	CU_ASSERT_EQUAL(find_user(0), 0);
	unit = NULL;
	start_server(ALICE);
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	stop_server();
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	unit = "User=daemon\nDynamicUser=no\nLoadState=loaded\n";
	CU_ASSERT_EQUAL(find_user(0), 1);
	/* These units have no User=, but do not run as root. */
	unit = "User=\nDynamicUser=no\nLoadState=loaded\n";
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	unit = "User=\nDynamicUser=yes\nLoadState=loaded\n";
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	unit = "User=\nDynamicUser=no\nLoadState=not-found\n";
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	start_server(BOB);
	CU_ASSERT_EQUAL(find_user(SERVER_USER_EXITED), ALICE);
	stop_server();
	backend.url = (char *)"http://127.0.0.1:3";
	CU_ASSERT_EQUAL(find_user(0), -ESRCH);
}

static void
exited_server_takes_user_of_command_or_engine(void)
{
	if (!begin())
		return;
	container = (struct owner){ .kind = DROVER_REPAIR_CONTAINER,
		.socket = "/" };
	CU_ASSERT_EQUAL(find_user(0), -ESRCH);
	snprintf(container.socket, sizeof(container.socket), "%s/bob/engine",
	    scratch);
	CU_ASSERT_EQUAL(find_user(0), BOB);
	container.of_user = true;
	container.user = 1;
	CU_ASSERT_EQUAL(find_user(0), 1);
	start_server(ALICE);
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	stop_server();
	CU_ASSERT_EQUAL(find_user(0), ALICE);
	backend.command = (char *)"ollama serve";
	backend.user = (char *)"daemon";
	CU_ASSERT_EQUAL(find_user(0), 1);
}

static int
perform(builtin_function *operation, const char *argument)
{
	struct garbage found = { .digest = 0 };

	if (operation == disk_clean)
		(void)garbage_find(argument, &found);
	return operation(&(struct step_context){ .config = &config,
	    .state_directory = state, .runtime_directory = scratch,
	    .target = "n1/one", .argument = argument, .number = found.digest });
}

static void
replace_store_with_link(void)
{
	shell("mv alice/store alice/former; ln -s ../bob/store alice/store");
}

static void
link_to_other_store_not_cleaned(void)
{
	for (int exited = 0; exited <= 1; exited++) {
		if (!begin())
			return;
		start_server(ALICE);
		server_store_remember(state, &backend, "");
		if (exited)
			stop_server();
		replace_store_with_link();
		CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
		config.collect.model_store = store;
		CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
		CU_ASSERT(exists("bob/store/" UNUSED));
		/* Her own store may be behind a link. */
		shell("ln -sfn former alice/store");
		config.collect.model_store = (char *)"";
		CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_DONE);
		CU_ASSERT(!exists("alice/former/" UNUSED));
		if (!exited)
			stop_server();
	}
}

/* The server is root, so only the check of the path can cause a refusal. */
static void
path_from_core_verified(void)
{
	char other[PATH_MAX];

	if (!begin())
		return;
	snprintf(other, sizeof(other), "%s/bob/store", scratch);
	CU_ASSERT_EQUAL(manifests_link_store(scratch, "one", other), 0);
	CU_ASSERT_EQUAL(perform(disk_clean, other), STEP_CODE_REFUSED);
	start_server(0);
	server_store_remember(state, &backend, "");
	CU_ASSERT_EQUAL(perform(disk_clean, other), STEP_CODE_REFUSED);
	shell("echo damaged >bob/store/" USED "-partial");
	CU_ASSERT_EQUAL(perform(model_repair, "tiny"), STEP_CODE_REFUSED);
	stop_server();
	CU_ASSERT_EQUAL(perform(disk_clean, other), STEP_CODE_REFUSED);
	CU_ASSERT(exists("bob/store/" UNUSED));
	CU_ASSERT(exists("bob/store/" USED "-partial"));
	config.collect.model_store = other;
	shell("touch -d 2020-01-01 bob/store/blobs/*");
	CU_ASSERT_EQUAL(perform(disk_clean, other), STEP_CODE_DONE);
	CU_ASSERT(!exists("bob/store/" UNUSED));
}

/* Root in a container can create links that the host would resolve. */
static void
link_in_volume_not_followed(void)
{
	if (!begin())
		return;
	start_server(0);
	CU_ASSERT_EQUAL(find_user(0), 0);
	stop_server();
	server_record_write(state, &backend, "store", json_pack(
	    "{s:i, s:s, s:b}", "uid", 0, "path", store, "contained", 1));
	replace_store_with_link();
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
	CU_ASSERT(exists("bob/store/" UNUSED));
	shell("rm alice/store; mv alice/former alice/store");
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_DONE);
	CU_ASSERT(!exists("alice/store/" UNUSED));
}

/* Only root can reach bob's store, although alice's user owns it. */
static void
link_past_closed_directory_not_followed(void)
{
	for (int contained = 0; contained <= 1; contained++) {
		if (!begin())
			return;
		(contained ? start_container : start_server)(ALICE);
		server_store_remember(state, &backend, store);
		stop_server();
		shell("chown -R 4001:4001 bob/store; chown 0:0 bob");
		replace_store_with_link();
		CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
		CU_ASSERT(exists("bob/store/" UNUSED));
	}
}

/* This is the layout of a unit with DynamicUser= and StateDirectory=. */
static void
roots_link_past_closed_directory_followed(void)
{
	if (!begin())
		return;
	shell("chown 0:0 alice; ln -s alice/store srv");
	snprintf(store, sizeof(store), "%s/srv", scratch);
	start_server(ALICE);
	server_store_remember(state, &backend, "");
	stop_server();
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_DONE);
	CU_ASSERT(!exists("alice/store/" UNUSED));
}

static void
engines_store_accepted(void)
{
	char other[PATH_MAX];

	for (int exited = 0; exited <= 1; exited++) {
		if (!begin())
			return;
		/* The administrator's link is in the source of the volume. */
		shell("ln -s alice srv");
		snprintf(store, sizeof(store), "%s/srv/store", scratch);
		start_container(0);
		server_store_remember(state, &backend, store);
		if (exited)
			stop_server();
		CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_DONE);
		CU_ASSERT(!exists("alice/store/" UNUSED));
		if (!exited)
			stop_server();
	}
	/* The container does not use the directory that its engine names. */
	snprintf(other, sizeof(other), "%s/bob/store", scratch);
	start_container(0);
	server_store_remember(state, &backend, other);
	CU_ASSERT_EQUAL(perform(disk_clean, other), STEP_CODE_REFUSED);
	stop_server();
	CU_ASSERT_EQUAL(perform(disk_clean, other), STEP_CODE_REFUSED);
	CU_ASSERT(exists("bob/store/" UNUSED));
}

static void
exited_unit_keeps_its_groups(void)
{
	if (!begin())
		return;
	shell("chmod -R g+rwX alice");
	server_record_write(state, &backend, "user", json_pack(
	    "{s:i, s:i, s:[i]}", "uid", 1, "gid", 1, "groups", ALICE));
	server_record_write(state, &backend, "store", json_pack("{s:i, s:s}",
	    "uid", 1, "path", store));
	unit = "User=daemon\nDynamicUser=no\nLoadState=loaded\n";
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_DONE);
	CU_ASSERT(!exists("alice/store/" UNUSED));
}

/* bob listens while root's unit is stopped, and names alice's store. */
static void
other_listener_gains_nothing_from_unit(void)
{
	if (!begin())
		return;
	unit = "User=\nDynamicUser=no\nLoadState=loaded\n";
	start_server(BOB);
	server_store_remember(state, &backend, "");
	stop_server();
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
	CU_ASSERT(exists("alice/store/" UNUSED));
}

static void
row_from_core_verified(void)
{
	if (!begin())
		return;
	start_server(ALICE);
	backend.name = (char *)"configured";
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
	/* drover discovers no server at this URL. */
	config.backend_count = 0;
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_REFUSED);
	CU_ASSERT(exists("alice/store/" UNUSED));
	CU_ASSERT_EQUAL(setenv("OLLAMA_HOST", URL, 1), 0);
	CU_ASSERT_EQUAL(perform(disk_clean, store), STEP_CODE_DONE);
	CU_ASSERT_EQUAL(unsetenv("OLLAMA_HOST"), 0);
	stop_server();
}

/* Return true if the store reader serves the row's backend. */
static bool
is_store_served(void)
{
	struct store_selection selection = { .backend = "one" };
	struct store_request request = { .operation = STORE_SPACE };
	struct store_reply reply;
	int ends[2], file = -1;
	bool served;
	pid_t pid;

	str_clip(selection.path, sizeof(selection.path), store);
	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0 &&
	    file_write_all(ends[0], &selection, sizeof(selection)) == 0 &&
	    file_write_all(ends[0], &request, sizeof(request)) == 0);
	(void)fflush(stdout);
	if ((pid = fork()) == 0) {
		close(ends[0]);
		if (dup2(ends[1], STDIN_FILENO) != -1 &&
		    setenv(ACT_RUNTIME_ENVIRONMENT, scratch, 1) == 0)
			store_main(4, (char *[]){ NULL, NULL, state,
			    (char *)"drover.conf" });
		_exit(1);
	}
	close(ends[1]);
	served = store_protocol_receive(ends[0], &reply, &file);
	close(ends[0]);
	(void)waitpid(pid, NULL, 0);
	return served;
}

static void
store_reader_verifies_row(void)
{
	if (!begin())
		return;
	shell("echo 'node: {name: n1}' >drover.conf");
	start_server(ALICE);
	CU_ASSERT_FALSE(is_store_served());
	CU_ASSERT_EQUAL(setenv("OLLAMA_HOST", URL, 1), 0);
	CU_ASSERT_TRUE(is_store_served());
	CU_ASSERT_EQUAL(unsetenv("OLLAMA_HOST"), 0);
	stop_server();
}

static void
expect_store_changed(bool changed)
{
	CU_ASSERT_EQUAL(perform(model_repair, "tiny"), STEP_CODE_REFUSED);
	CU_ASSERT_EQUAL(exists("alice/store/" USED "-partial"), !changed);
	/* A recent download would protect the unused blob. */
	shell("touch -d 2020-01-01 alice/store/blobs/*");
	CU_ASSERT_EQUAL(perform(disk_clean, config.collect.model_store),
	    changed ? STEP_CODE_DONE : STEP_CODE_REFUSED);
	CU_ASSERT_EQUAL(exists("alice/store/" UNUSED), !changed);
}

static void
unknown_server_has_rights_of_blobs(void)
{
	char linked[PATH_MAX];

	if (!begin())
		return;
	shell("touch alice/store/" USED "-partial; ln -s alice srv");
	snprintf(linked, sizeof(linked), "%s/srv/store", scratch);
	config.collect.model_store = linked;
	expect_store_changed(false);
	config.collect.model_store = store;
	/* Root could write to this directory, but its owner cannot. */
	shell("chmod 555 alice/store/blobs");
	expect_store_changed(false);
	shell("chmod 755 alice/store/blobs");
	expect_store_changed(true);
}

/* Clean the store in a child, where it is read-only, and print to "report". */
static int
clean_read_only(void)
{
	int code;

	if (unshare(CLONE_NEWNS) != 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount(store, store, NULL, MS_BIND, NULL) != 0 ||
	    mount(NULL, store, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY,
	    NULL) != 0 || freopen("report", "w", stdout) == NULL)
		return STEP_CODE_SKIPPED;
	code = perform(disk_clean, store);
	(void)fflush(stdout);
	return code;
}

static void
read_only_store_blamed_on_droverd(void)
{
	char report[512];
	int status;
	pid_t pid;

	if (!begin())
		return;
	config.collect.model_store = store;
	(void)fflush(stdout);
	if ((pid = fork()) == 0)
		_exit(clean_read_only());
	CU_ASSERT_FATAL(waitpid(pid, &status, 0) == pid && WIFEXITED(status));
	if (WEXITSTATUS(status) == STEP_CODE_SKIPPED) {
		suite_skip("cannot create a read-only mount");
		return;
	}
	(void)file_read_text("report", 0, report, sizeof(report));
	CU_ASSERT_PTR_NOT_NULL(strstr(report, "droverd cannot write to"));
}

/* Even a repair that fails removes the partial downloads of damaged files. */
static void
link_to_other_store_not_repaired(void)
{
	if (!begin())
		return;
	start_server(ALICE);
	CU_ASSERT_EQUAL(manifests_link_store(scratch, "one", store), 0);
	shell("touch alice/store/" USED "-partial bob/store/" USED "-partial");
	CU_ASSERT_EQUAL(perform(model_repair, "tiny"), STEP_CODE_REFUSED);
	CU_ASSERT(!exists("alice/store/" USED "-partial"));
	replace_store_with_link();
	CU_ASSERT_EQUAL(perform(model_repair, "tiny"), STEP_CODE_REFUSED);
	CU_ASSERT(exists("bob/store/" USED "-partial"));
	stop_server();
}

static const struct suite_test tests[] = {
	{ "a task cannot regain root", task_cannot_regain_root },
	{ "a task cannot hold up root", task_cannot_hold_up_root },
	{ "the port must belong to the server", port_must_belong_to_server },
	{ "an exited server keeps its user", exited_server_keeps_its_user },
	{ "a link to another store is not cleaned",
	    link_to_other_store_not_cleaned },
	{ "a path from the core is verified", path_from_core_verified },
	{ "a link in a volume is not followed", link_in_volume_not_followed },
	{ "a link to another store is not repaired",
	    link_to_other_store_not_repaired },
	{ "an exited server takes the user of its command or engine",
	    exited_server_takes_user_of_command_or_engine },
	{ "a user's link past a closed directory is not followed",
	    link_past_closed_directory_not_followed },
	{ "root's link past a closed directory is followed",
	    roots_link_past_closed_directory_followed },
	{ "the engine's store is accepted", engines_store_accepted },
	{ "an exited unit keeps its groups", exited_unit_keeps_its_groups },
	{ "another listener gains nothing from a unit",
	    other_listener_gains_nothing_from_unit },
	{ "an unknown server has the rights of the owner of blobs",
	    unknown_server_has_rights_of_blobs },
	{ "a read-only store is blamed on droverd",
	    read_only_store_blamed_on_droverd },
	{ "a row from the core is verified", row_from_core_verified },
	{ "the store reader verifies a row", store_reader_verifies_row },
};

SUITE_MAIN("server user", tests)
