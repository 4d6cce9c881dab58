/*
 * Test what the effector reads from a model store, and what it refuses; see
 * docs/dev/security.md.  The server is an idle process of another user.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/socket.h"
#include "effector/stores/store_session.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/child.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define SERVER_USER	4001
#define SERVER_GROUP	4002
#define HEX16		"0123456789abcdef"
#define DIGITS		HEX16 HEX16 HEX16 HEX16
#define BLOB		BLOB_PREFIX DIGITS
#define NAMES		"manifests/registry.ollama.ai/library"
#define MANIFEST							\
	"{\"config\": {\"digest\": \"\"}, \"layers\": "			\
	"[{\"digest\": \"sha256:" DIGITS "\", \"size\": 7}]}"
/* The result of request() if the session has ended. */
#define CLOSED		1

static char scratch[SCRATCH_BYTES], store[PATH_MAX], contents[1024];
static struct store_reply reply;
static pid_t server, helper;
static int connection;

static void
shell(const char *command)
{
	CU_ASSERT_EQUAL(system(command), 0);
}

/* Create home/models, whose home only the server's user can enter. */
static bool
create_store(void)
{
	if (geteuid() != 0) {
		suite_skip("acting as another user needs root");
		return false;
	}
	scratch_make(scratch, "store-session");
	CU_ASSERT_EQUAL_FATAL(chdir(scratch), 0);
	snprintf(store, sizeof(store), "%s/home/models", scratch);
	shell("umask 022; chmod 755 .; mkdir -p home/models; cd home/models; "
	    "mkdir -p blobs " NAMES "/tiny; printf weights >blobs/" BLOB "; "
	    "printf '" MANIFEST "' >" NAMES "/tiny/latest; "
	    "chown -R 4001 ..; chmod 700 ..");
	return true;
}

/* Start the server, in a root directory of its own unless root is NULL. */
static void
start_server(uid_t user, const char *root)
{
	const gid_t group = SERVER_GROUP;
	int ready[2];
	char byte;

	CU_ASSERT_EQUAL_FATAL(pipe(ready), 0);
	server = fork();
	CU_ASSERT_FATAL(server != -1);
	if (server == 0) {
		if ((root != NULL && chroot(root) != 0) ||
		    setgroups(1, &group) != 0 || setgid(user) != 0 ||
		    setuid(user) != 0 || write(ready[1], "", 1) != 1)
			_exit(1);
		(void)alarm(300);
		for (;;)
			pause();
	}
	close(ready[1]);
	CU_ASSERT_EQUAL_FATAL(read(ready[0], &byte, 1), 1);
	close(ready[0]);
}

static void
stop_server(void)
{
	if (server == 0)
		return;
	(void)kill(server, SIGKILL);
	(void)waitpid(server, NULL, 0);
	server = 0;
}

static void
start_session(void)
{
	struct server_store session = { .refuses_links = false };
	int pair[2];

	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	CU_ASSERT_EQUAL(server_user_of_process(&session.user, server), 0);
	CU_ASSERT_EQUAL(server_store_verify(&session, store, true), 0);
	helper = fork();
	CU_ASSERT_FATAL(helper != -1);
	if (helper == 0) {
		close(pair[0]);
		store_session_serve(&session, pair[1]);
		_exit(0);
	}
	server_store_close(&session);
	close(pair[1]);
	connection = pair[0];
}

static void
stop_session(void)
{
	int status;

	close(connection);
	CU_ASSERT(waitpid(helper, &status, 0) == helper && status == 0);
}

static void
finish(void)
{
	stop_session();
	stop_server();
	CU_ASSERT_EQUAL(chdir("/"), 0);
	scratch_remove(scratch);
}

/* Return the reply's error, and load the file that it passes. */
static int
request(enum store_operation operation, const char *name)
{
	struct store_request message = { .operation = operation };
	int file;

	memset(contents, 0, sizeof(contents));
	str_clip(message.name, sizeof(message.name), name);
	if (send(connection, &message, sizeof(message), MSG_NOSIGNAL) == -1 ||
	    !store_protocol_receive(connection, &reply, &file))
		return CLOSED;
	if (file == -1)
		return reply.error;
	CU_ASSERT(file_read_all(file, contents, sizeof(contents) - 1) >= 0);
	if (operation == STORE_OPEN)
		CU_ASSERT_EQUAL(fcntl(file, F_GETFL) & O_ACCMODE, O_RDONLY);
	close(file);
	return reply.error;
}

static void
expect_readable(void)
{
	struct store_entry entry;

	CU_ASSERT_EQUAL(request(STORE_SPACE, ""), 0);
	CU_ASSERT(reply.space.f_blocks > 0);
	CU_ASSERT_EQUAL(request(STORE_STAT, BLOB), 0);
	CU_ASSERT_EQUAL(reply.status.st_size, 7);
	CU_ASSERT_EQUAL(request(STORE_STAT, BLOB STORE_PARTIAL), -ENOENT);
	CU_ASSERT_EQUAL(request(STORE_OPEN, BLOB), 0);
	CU_ASSERT_STRING_EQUAL(contents, "weights");
	CU_ASSERT_EQUAL(request(STORE_MANIFEST, "tiny"), 0);
	CU_ASSERT_STRING_EQUAL(contents, MANIFEST);
	CU_ASSERT_EQUAL(request(STORE_WALK, ""), 0);
	memcpy(&entry, contents + sizeof(entry), sizeof(entry));
	CU_ASSERT_STRING_EQUAL(entry.model,
	    "registry.ollama.ai/library/tiny:latest");
	CU_ASSERT_STRING_EQUAL(entry.name, BLOB);
	CU_ASSERT_EQUAL(request(STORE_GARBAGE, ""), 0);
}

static void
expect_refused(enum store_operation operation, const char *name, int error)
{
	CU_ASSERT_EQUAL(request(operation, name), error);
	CU_ASSERT_STRING_EQUAL(contents, "");
}

/* A change of the mode, owner or ACL would update the inode's change time. */
static void
store_read_without_any_change(void)
{
	if (!create_store())
		return;
	shell("find home -printf '%p %m %U %G %C@\\n' >before");
	start_server(SERVER_USER, NULL);
	start_session();
	expect_readable();
	shell("find home -printf '%p %m %U %G %C@\\n' | cmp - before");
	finish();
}

static void
only_files_of_servers_user_read(void)
{
	if (!create_store())
		return;
	start_server(SERVER_USER, NULL);
	start_session();
	shell("find home -type f | xargs chown 0:0; "
	    "find home -type f | xargs chmod 640");
	expect_refused(STORE_OPEN, BLOB, -EACCES);
	expect_refused(STORE_MANIFEST, "tiny", -EACCES);
	shell("find home -type f | xargs chgrp 4002");
	expect_readable();
	/* The server names a store that is closed to its own user. */
	shell("chown 0 home");
	expect_refused(STORE_SPACE, "", -EACCES);
	expect_refused(STORE_OPEN, BLOB, CLOSED);
	finish();
}

static void
only_model_files_read(void)
{
	static const char *const names[] = { "", "notes", "../key",
		"../../models/key", BLOB STORE_PARTIAL, BLOB "/../notes",
		"sha256:" DIGITS };

	if (!create_store())
		return;
	shell("cd home/models; echo secret | tee key blobs/notes blobs/" BLOB
	    STORE_PARTIAL " >" NAMES "/tiny/notes");
	start_server(SERVER_USER, NULL);
	start_session();
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		expect_refused(STORE_OPEN, names[i], -EINVAL);
	expect_refused(STORE_STAT, "../key", -EINVAL);
	expect_refused(STORE_MANIFEST, "../../../key", -EINVAL);
	expect_refused(STORE_MANIFEST, "tiny:notes", -EBADMSG);
	expect_refused(STORE_GARBAGE + 1, "", -EINVAL);
	shell("cd home/models/blobs; rm " BLOB "; mkfifo " BLOB);
	expect_refused(STORE_OPEN, BLOB, -EINVAL);
	finish();
}

/* The server is root, so only the links themselves can cause a refusal. */
static void
no_link_followed_out_of_store(void)
{
	if (!create_store())
		return;
	start_server(0, NULL);
	start_session();
	shell("cp -a home/models other; cd home/models; "
	    "ln -sf \"$OLDPWD/other/blobs/" BLOB "\" blobs; "
	    "ln -sf \"$OLDPWD/other/" NAMES "/tiny/latest\" " NAMES "/tiny");
	expect_refused(STORE_OPEN, BLOB, -EINVAL);
	expect_refused(STORE_MANIFEST, "tiny", -EBADMSG);
	CU_ASSERT_EQUAL(request(STORE_STAT, BLOB), 0);
	CU_ASSERT(S_ISLNK(reply.status.st_mode));
	shell("rm -r home/models/*; ln -s \"$PWD\"/other/* home/models");
	expect_refused(STORE_OPEN, BLOB, -ENOTDIR);
	expect_refused(STORE_STAT, BLOB, -ENOTDIR);
	expect_refused(STORE_MANIFEST, "tiny", -ENOTDIR);
	expect_refused(STORE_WALK, "", -ENOTDIR);
	expect_refused(STORE_GARBAGE, "", -ENOTDIR);
	/* The store itself may have been moved to another disk. */
	shell("rm -r home/models; ln -s ../other home/models");
	expect_readable();
	finish();
}

static void
running_downloads_measured(void)
{
	if (!create_store())
		return;
	shell("cd home/models/blobs; truncate -s 8G " BLOB_PREFIX "a-partial "
	    BLOB_PREFIX "b-partial " BLOB_PREFIX "c; "
	    "touch -d tomorrow " BLOB_PREFIX "a-partial; "
	    "touch -d yesterday " BLOB_PREFIX "b-partial; "
	    "ln -s " BLOB_PREFIX "a-partial " BLOB_PREFIX "d-partial");
	start_server(SERVER_USER, NULL);
	start_session();
	CU_ASSERT_EQUAL(request(STORE_SPACE, ""), 0);
	CU_ASSERT_EQUAL(reply.pending_bytes, INT64_C(8) << 30);
	stop_server();
	CU_ASSERT_EQUAL(request(STORE_SPACE, ""), 0);
	CU_ASSERT_EQUAL(reply.pending_bytes, 0);
	finish();
}

static void
only_space_reported_after_servers_exit(void)
{
	if (!create_store())
		return;
	start_server(SERVER_USER, NULL);
	start_session();
	stop_server();
	CU_ASSERT_EQUAL(request(STORE_SPACE, ""), 0);
	expect_refused(STORE_OPEN, BLOB, CLOSED);
	finish();
}

/* Move the store to where the server, which inherits $HOME, would keep it. */
static void
create_container(void)
{
	shell("umask 022; "
	    "inner=${OLLAMA_MODELS:-${HOME:-/root}/.ollama/models}; "
	    "mkdir -p \"engine/box${inner%/*}\"; chmod 700 engine; "
	    "mv home/models \"engine/box$inner\"; "
	    "ln -s \"engine/box$inner\" volume");
	snprintf(store, sizeof(store), "%s/volume", scratch);
}

static void
volume_read_through_container(void)
{
	if (!create_store())
		return;
	create_container();
	start_server(SERVER_USER, "engine/box");
	start_session();
	expect_readable();
	shell("chown 0 volume/blobs/*; chmod 600 volume/blobs/*");
	expect_refused(STORE_OPEN, BLOB, -EACCES);
	stop_server();
	CU_ASSERT_EQUAL(request(STORE_SPACE, ""), 0);
	expect_refused(STORE_OPEN, BLOB, CLOSED);
	finish();
}

/* Give this process a view in which the parent of the store is open. */
static bool
open_private_directory(void)
{
	return unshare(CLONE_NEWNS) == 0 &&
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
	    mount("private/home", "view/home", NULL, MS_BIND, NULL) == 0 &&
	    mount("view", "private", NULL, MS_BIND | MS_REC, NULL) == 0;
}

/* This is the layout of a service with DynamicUser= and StateDirectory=. */
static void
store_read_through_servers_mounts(void)
{
	int host = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);

	if (!create_store()) {
		close(host);
		return;
	}
	shell("umask 022; mkdir -p private view/home; chmod 700 private; "
	    "mv home private; ln -s private/home home");
	start_server(SERVER_USER, NULL);
	start_session();
	expect_refused(STORE_OPEN, BLOB, -EACCES);
	stop_session();
	stop_server();
	if (open_private_directory()) {
		start_server(SERVER_USER, NULL);
		CU_ASSERT_EQUAL(setns(host, CLONE_NEWNS), 0);
		CU_ASSERT_EQUAL(chdir(scratch), 0);
		start_session();
		expect_readable();
	} else {
		suite_skip("cannot create a mount namespace");
		start_server(SERVER_USER, NULL);
		start_session();
	}
	close(host);
	finish();
}

static void
root_in_container_cannot_select_hosts_files(void)
{
	if (!create_store())
		return;
	shell("cp -a home/models other");
	create_container();
	start_server(0, "engine/box");
	snprintf(store, sizeof(store), "%s/other", scratch);
	start_session();
	expect_refused(STORE_OPEN, BLOB, -EPERM);
	stop_session();
	shell("inner=$(readlink volume); rm -r \"$inner\"; "
	    "ln -s \"$PWD/other\" \"$inner\"");
	start_session();
	expect_refused(STORE_OPEN, BLOB, -ELOOP);
	stop_session();
	/* Usually the link leads nowhere on the host. */
	shell("rm -r other");
	snprintf(store, sizeof(store), "%s/volume", scratch);
	start_session();
	CU_ASSERT_EQUAL(request(STORE_SPACE, ""), -ELOOP);
	finish();
}

/* Return the exit status of a helper that has no configuration. */
static int
select_store(const struct store_selection *selection, size_t length)
{
	char *argv[] = { "drover-effector", "--store", "/nonexistent",
		"/nonexistent", NULL };
	int ends[2], status = 0;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	CU_ASSERT_EQUAL(write(ends[1], selection, length), (ssize_t)length);
	close(ends[1]);
	fflush(NULL);
	pid = fork();
	if (pid == 0) {
		(void)dup2(ends[0], STDIN_FILENO);
		(void)setenv(ACT_RUNTIME_ENVIRONMENT, "/nonexistent", 1);
		store_main(4, argv);
	}
	close(ends[0]);
	CU_ASSERT_FATAL(pid > 0 && waitpid(pid, &status, 0) == pid);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void
malformed_selection_refused(void)
{
	struct store_selection selection = { "one", "/models" };

	CU_ASSERT_EQUAL(select_store(&selection, sizeof(selection)),
	    CHILD_EXIT_ORDERLY);
	CU_ASSERT_EQUAL(select_store(&selection, sizeof(selection) - 1),
	    CHILD_EXIT_USAGE);
	selection = (struct store_selection){ "one", "models" };
	CU_ASSERT_EQUAL(select_store(&selection, sizeof(selection)),
	    CHILD_EXIT_USAGE);
	memset(selection.path, '/', sizeof(selection.path));
	CU_ASSERT_EQUAL(select_store(&selection, sizeof(selection)),
	    CHILD_EXIT_USAGE);
}

static const struct suite_test tests[] = {
	{ "the store is read without any change",
	    store_read_without_any_change },
	{ "only files of the server's user are read",
	    only_files_of_servers_user_read },
	{ "only model files are read", only_model_files_read },
	{ "no link is followed out of the store",
	    no_link_followed_out_of_store },
	{ "running downloads are measured", running_downloads_measured },
	{ "only the space is reported after the server's exit",
	    only_space_reported_after_servers_exit },
	{ "a volume is read through its container",
	    volume_read_through_container },
	{ "a store is read through its server's mounts",
	    store_read_through_servers_mounts },
	{ "root in a container cannot select the host's files",
	    root_in_container_cannot_select_hosts_files },
	{ "a malformed selection is refused", malformed_selection_refused },
};

SUITE_MAIN("store session", tests)
