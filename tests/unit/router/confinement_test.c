/*
 * Test which files a confined router can reach, when it asks for a replacement,
 * and what the opener provides.  The router is a child of this process.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <openssl/x509.h>

#include "collect/process_limits.h"
#include "lib/util.h"
#include "router/confinement.h"
#include "router/transfer/opener.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define HEX_16	"0123456789abcdef"
#define HEX	HEX_16 HEX_16 HEX_16 HEX_16

/* Fail the child, and name the line. */
#define REQUIRE(condition)						\
	((condition) ? (void)0 : (dprintf(STDOUT_FILENO,		\
	    "\nline %d: %s\n", __LINE__, #condition), _exit(1)))

/* The layout of a service, in which the router has a state directory. */
static const char layout[] =
    "mkdir -p run/router run/lent state/downloads keys other home www "
    "store/blobs store/manifests/registry.ollama.ai/library/tiny && "
    "touch run/core.seg state/access.log state/state.db keys/key keys/new "
    "other/key home/key home/marker www/index.html && "
    "ln -s \"$PWD/state/downloads\" \"$PWD/state/access.log\" run/lent && "
    "echo GGUF >other/model && echo blob >store/blobs/sha256-" HEX " && "
    "echo '{\"schemaVersion\":2,\"config\":{},\"layers\":[]}' "
    ">store/manifests/registry.ollama.ai/library/tiny/latest && "
    "ln -s ../../keys/key run/lent/link && "
    "ln -s ../../other/key run/lent/moved";

static char directory[SCRATCH_BYTES];
static struct confinement confinement;
static struct child_confinement reported;
static int replacements;

static struct config *
configure(const char *key, const char *setting)
{
	struct config_errors errors = { 0 };
	struct config *config;
	char text[512];

	snprintf(text, sizeof(text), "router: {jwks: %s/%s, files: %s/www, "
	    "confinement: %s}\n", directory, key, directory, setting);
	REQUIRE(config_load_text(&config, "test", text, strlen(text),
	    &errors) == 0);
	return config;
}

static struct config *
enter(const char *key, const char *setting)
{
	static const struct child_options options = {
		.runtime_directory = "run", .state_directory = "run/lent" };
	struct config *config = configure(key, setting);

	confinement_enter(&confinement, &options, config, true);
	confinement_review(&confinement, config);
	if (confinement.active.landlock_error == ENOTSUP)
		_exit(77);
	return config;
}

static bool
can_open(const char *path, int flags)
{
	int fd = open(path, flags, 0600);

	REQUIRE(fd != -1 || errno == EACCES);
	return fd != -1;
}

/* Act as droverd.  The opener runs in this process, which has no rules. */
static void
serve_child(int control)
{
	struct pollfd slot = { control, POLLIN, 0 };
	struct child_status message;
	int fd;

	replacements = 0;
	while (poll(&slot, 1, -1) == 1 &&
	    child_message_receive(control, &message, &fd) > 0) {
		if (message.request == CHILD_REQUEST_MONITOR)
			reported = message.confinement;
		if (message.request == CHILD_REQUEST_OPENER)
			opener_serve(fd);
		replacements += message.request == CHILD_REQUEST_REPLACEMENT;
		if (fd != -1)
			close(fd);
	}
}

/* Run a function in a child.  Returns false if the test must be skipped. */
static bool
run_child(void (*run)(void))
{
	int status, ends[2] = { -1, -1 };
	bool attended;
	pid_t child;

	scratch_make(directory, "confinement");
	CU_ASSERT_FATAL(chdir(directory) == 0 && system(layout) == 0 &&
	    socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0);
	child = fork();
	CU_ASSERT_FATAL(child != -1);
	if (child == 0) {
		dup2(ends[1], CHILD_CONTROL_FD);
		REQUIRE(child_attach(&attended) == 0 && attended);
		REQUIRE(setenv("HOME", "home", 1) == 0);
		run();
		_exit(0);
	}
	close(ends[1]);
	serve_child(ends[0]);
	close(ends[0]);
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	CU_ASSERT_EQUAL(chdir("/"), 0);
	scratch_remove(directory);
	if (status == W_EXITCODE(77, 0))
		suite_skip("Landlock or mount namespaces are not available");
	else
		CU_ASSERT_EQUAL(status, 0);
	return status == 0;
}

static void
try_files(void)
{
	(void)enter("keys/key", "strict");
	REQUIRE(can_open("/etc/passwd", O_RDONLY));
	/* A minimal system has no trusted certificates. */
	REQUIRE(access(X509_get_default_cert_file(), F_OK) != 0 ||
	    can_open(X509_get_default_cert_file(), O_RDONLY));
	REQUIRE(can_open("/proc/thread-self/status", O_RDONLY));
	REQUIRE(can_open("run/core.seg", O_RDONLY));
	REQUIRE(can_open("www/index.html", O_RDONLY));
	REQUIRE(can_open("keys/key", O_RDONLY));
	REQUIRE(can_open("run/router/router.seg", O_RDWR | O_CREAT));
	REQUIRE(can_open("run/lent/downloads/blob", O_RDWR | O_CREAT));
	REQUIRE(can_open("run/lent/access.log", O_WRONLY | O_CREAT));
	/* On a full disk, the router removes a partial line from the log. */
	REQUIRE(ftruncate(open("run/lent/access.log", O_WRONLY), 0) == 0);

	REQUIRE(!can_open("home/marker", O_RDONLY));
	REQUIRE(!can_open("home", O_RDONLY | O_DIRECTORY));
	REQUIRE(!can_open("state/state.db", O_RDONLY));
	REQUIRE(!can_open("/proc/1/cmdline", O_RDONLY));
	REQUIRE(!can_open("run/core.seg", O_WRONLY));
	REQUIRE(!can_open("keys/key", O_WRONLY));
	REQUIRE(!can_open("www/new", O_WRONLY | O_CREAT));
	REQUIRE(!can_open("home/new", O_WRONLY | O_CREAT));
	REQUIRE(unlink("home/marker") == -1 && errno == EACCES);
	REQUIRE(rename("home/marker", "run/router/marker") == -1);
}

static void
only_own_files_are_open(void)
{
	if (!run_child(try_files))
		return;
	CU_ASSERT_EQUAL(reported.filter, CHILD_FILTER_ALLOW_LIST);
	CU_ASSERT(reported.landlock > 0);
}

static void
try_home(void)
{
	(void)enter("home/key", "strict");
	REQUIRE(can_open("home/key", O_RDONLY));
	REQUIRE(!can_open("home/marker", O_RDONLY));
}

static void
key_does_not_open_home(void)
{
	(void)run_child(try_home);
}

static void
try_other_home(void)
{
	REQUIRE(system("mkdir -p homes/alice && touch homes/alice/key "
	    "homes/alice/marker && ln -s /home/alice/key other/link") == 0);
	if (unshare(CLONE_NEWNS) != 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("homes", "/home", NULL, MS_BIND, NULL) != 0)
		_exit(77);
	(void)enter("other/link", "strict");
	REQUIRE(can_open("/home/alice/key", O_RDONLY));
	REQUIRE(!can_open("/home/alice/marker", O_RDONLY));
}

static void
key_does_not_open_other_home(void)
{
	(void)run_child(try_other_home);
}

static void
try_memory_limit(void)
{
	if (unshare(CLONE_NEWNS) != 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("other", "/sys/fs/cgroup", NULL, MS_BIND, NULL) != 0)
		_exit(77);
	REQUIRE(system("mkdir other/memory && echo 4096 | "
	    "tee other/memory.max >other/memory/memory.limit_in_bytes") == 0);
	(void)enter("keys/key", "strict");
	REQUIRE(process_limits_memory("", getpid()).limit_bytes == 4096);
	REQUIRE(!can_open("/sys/fs/cgroup/memory.max", O_WRONLY));
	REQUIRE(!can_open("/sys/fs/cgroup", O_RDONLY | O_DIRECTORY));
}

static void
memory_limit_is_visible(void)
{
	(void)run_child(try_memory_limit);
}

static void
try_library_files(void)
{
	char zone[PATH_MAX];

	snprintf(zone, sizeof(zone), ":%s/other/model", directory);
	REQUIRE(system("mkdir trusted && ln -s ../home/key trusted/0123abcd.0 "
	    "&& ln -s ../home trusted/0123abcd.1") == 0);
	REQUIRE(setenv("SSL_CERT_DIR", "missing:trusted", 1) == 0 &&
	    setenv("TZ", zone, 1) == 0);
	(void)enter("keys/key", "strict");
	REQUIRE(can_open("trusted/0123abcd.0", O_RDONLY));
	REQUIRE(can_open("other/model", O_RDONLY));
	REQUIRE(!can_open("home/marker", O_RDONLY));
	REQUIRE(!can_open("other/key", O_RDONLY));
}

static void
library_files_are_open(void)
{
	(void)run_child(try_library_files);
}

static void
link_access_log(const char *target)
{
	REQUIRE(unlink("run/lent/access.log") == 0 &&
	    symlink(target, "run/lent/access.log") == 0);
}

/*
 * Start a process that will not be confined.  It runs the command when
 * finish_command() is called with the returned socket.
 */
static int
prepare_command(const char *command)
{
	int ends[2] = { -1, -1 };
	char byte;

	REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
	if (fork() == 0) {
		close(ends[0]);
		_exit(read(ends[1], &byte, 1) != 1 || system(command) != 0 ||
		    write(ends[1], "", 1) != 1);
	}
	close(ends[1]);
	return ends[0];
}

static void
finish_command(int socket)
{
	char byte;

	REQUIRE(write(socket, "", 1) == 1 && read(socket, &byte, 1) == 1);
}

static void
try_linked_log(void)
{
	int rotation = prepare_command("mv other/access.log other/old");
	const struct config *config;

	link_access_log("../../other/access.log");
	config = enter("keys/key", "strict");
	REQUIRE(can_open("run/lent/access.log", O_WRONLY | O_CREAT));
	finish_command(rotation);
	REQUIRE(can_open("run/lent/access.log", O_WRONLY | O_CREAT));
	REQUIRE(confinement_poll(&confinement, config, 0));
}

static void
linked_log_is_created(void)
{
	(void)run_child(try_linked_log);
}

static void
try_log_in_home(void)
{
	int removal = prepare_command("mv home/access.log home/old");
	int creation = prepare_command("touch home/access.log");
	const struct config *config;
	char target[PATH_MAX];

	snprintf(target, sizeof(target), "%s/home/access.log", directory);
	link_access_log(target);
	config = enter("keys/key", "strict");
	REQUIRE(!can_open("home/marker", O_WRONLY));
	REQUIRE(!can_open("home/new", O_WRONLY | O_CREAT));
	REQUIRE(can_open("run/lent/access.log", O_WRONLY | O_CREAT));
	REQUIRE(confinement_poll(&confinement, config, 0));
	/* The rule does not cover the next file. */
	finish_command(removal);
	REQUIRE(!confinement_permits(&confinement, config));
	finish_command(creation);
	REQUIRE(!confinement_poll(&confinement, config, 0));
}

static void
log_does_not_open_home(void)
{
	if (run_child(try_log_in_home))
		CU_ASSERT_EQUAL(replacements, 2);
}

static void
try_reloads(void)
{
	(void)enter("keys/key", "strict");
	REQUIRE(confinement_permits(&confinement, configure("keys/new",
	    "strict")));
	REQUIRE(confinement_permits(&confinement, configure("other/missing",
	    "strict")));
	REQUIRE(!confinement_permits(&confinement, configure("other/key",
	    "strict")));
	REQUIRE(!confinement_permits(&confinement, configure("keys/key",
	    "deny-list")));
}

static void
reload_asks_for_replacement(void)
{
	if (run_child(try_reloads))
		CU_ASSERT_EQUAL(replacements, 2);
}

static void
try_polling(void)
{
	const struct config *config = enter("run/lent/link", "strict");

	REQUIRE(confinement_poll(&confinement, config, 0));
	config = configure("run/lent/moved", "strict");
	for (int64_t ms = 0; ms < CONFINEMENT_ASK_MS; ms += 1000)
		REQUIRE(!confinement_poll(&confinement, config, ms));
	/* No replacement has come, so the other files are reread again. */
	REQUIRE(confinement_poll(&confinement, config, CONFINEMENT_ASK_MS));
}

static void
moved_link_asks_rarely(void)
{
	if (run_child(try_polling))
		CU_ASSERT_EQUAL(replacements, 2);
}

static void
try_opener(void)
{
	struct manifest_file manifest;
	char path[PATH_MAX], text[8];

	(void)enter("keys/key", "strict");
	REQUIRE(!can_open("other/model", O_RDONLY));
	REQUIRE(read(opener_open_gguf("other/model"), text, 8) == 5);
	REQUIRE(read(opener_open_blob("store", "sha256:" HEX), text, 8) == 5);
	REQUIRE(opener_read_manifest("store", "tiny", &manifest) == 0);
	REQUIRE(manifest.length > 0);

	REQUIRE(opener_open_gguf("home/marker") == -EBADMSG);
	REQUIRE(opener_open_gguf("home") == -ENOENT);
	REQUIRE(opener_open_blob("store", "../../home/marker") == -ENOENT);
	REQUIRE(opener_read_manifest("store", "../../../../home:marker",
	    &manifest) < 0);
	/* A path with no room for the blob's name must be refused. */
	memset(path, '/', sizeof(path));
	path[0] = '.';
	strcpy(path + sizeof(path) - sizeof("home"), "home");
	REQUIRE(opener_open_blob(path, "sha256:" HEX) == -ENAMETOOLONG);
}

static void
opener_provides_only_models(void)
{
	(void)run_child(try_opener);
}

static void
try_deny_list(void)
{
	(void)enter("keys/key", "deny-list");
	REQUIRE(can_open("home/marker", O_RDONLY));
	REQUIRE(opener_open_gguf("other/model") >= 0);
}

static void
setting_restores_deny_list(void)
{
	(void)run_child(try_deny_list);
	CU_ASSERT_EQUAL(reported.filter, CHILD_FILTER_DENY_LIST);
	CU_ASSERT_EQUAL(reported.landlock, 0);
}

/* Deny both calls that install filters, and all calls newer than clone3(). */
static void
try_in_container(void)
{
	struct sock_filter filter[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
		    offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_prctl, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_seccomp, 1, 0),
		BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, SYS_clone3, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = { ARRAY_SIZE(filter), filter };

	REQUIRE(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0);
	(void)enter("keys/key", "strict");
}

static void
failures_are_reported(void)
{
	int saved = dup(STDERR_FILENO);
	FILE *log = tmpfile();
	char text[1024] = "";

	CU_ASSERT_FATAL(log != NULL && dup2(fileno(log), STDERR_FILENO) != -1);
	(void)run_child(try_in_container);
	dup2(saved, STDERR_FILENO);
	close(saved);
	CU_ASSERT(pread(fileno(log), text, sizeof(text) - 1, 0) > 0);
	fclose(log);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "cannot install the system call"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "cannot restrict file access"));
	CU_ASSERT_EQUAL(reported.filter, CHILD_FILTER_NONE);
	CU_ASSERT_EQUAL(reported.filter_error, EPERM);
	CU_ASSERT_EQUAL(reported.landlock, 0);
	CU_ASSERT_EQUAL(reported.landlock_error, EPERM);
}

static const struct suite_test tests[] = {
	{ "only the router's own files can be opened",
	    only_own_files_are_open },
	{ "a key in a home directory does not open that directory",
	    key_does_not_open_home },
	{ "a key does not open the home directory of another user",
	    key_does_not_open_other_home },
	{ "the control group's memory limit can be read",
	    memory_limit_is_visible },
	{ "a linked CA certificate and the file in TZ can be read",
	    library_files_are_open },
	{ "a linked access log can be created", linked_log_is_created },
	{ "an access log in a home directory does not open that directory",
	    log_does_not_open_home },
	{ "a reload that needs other rules asks for a replacement",
	    reload_asks_for_replacement },
	{ "a link that leads elsewhere asks for a replacement once a minute",
	    moved_link_asks_rarely },
	{ "the opener provides only model files",
	    opener_provides_only_models },
	{ "the setting restores the deny list", setting_restores_deny_list },
	{ "failures are logged and reported", failures_are_reported },
};

SUITE_MAIN("router-confinement", tests)
