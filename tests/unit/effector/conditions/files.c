/* The operations on a server's paths, libraries and model store. */
#include "tests/unit/effector/conditions/scene.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "effector/settings/server_state.h"
#include "effector/unprivileged/repair_files.h"
#include "effector/unprivileged/store_request.h"

/* The digests of "" and "a". */
#define INTACT	"sha256-" \
	"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define DAMAGED	"sha256-" \
	"ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"
#define ASIDE	"drover-damaged-" DAMAGED
#define MODEL	"manifests/registry.ollama.ai/library/m/latest"

static struct path_scene {
	const char	*path, *denied;
	int		 denied_mode;
	enum path_use	 use;
	struct statvfs	 space;
} tested;
static struct path_report report;

int	__real_faccessat(int directory, const char *path, int mode, int flags);
int	__wrap_faccessat(int directory, const char *path, int mode, int flags);
int	__wrap_fstatvfs(int file, struct statvfs *space);

/* Permissions are simulated, because they do not apply to root. */
int
__wrap_faccessat(int directory, const char *path, int mode, int flags)
{
	if (tested.denied == NULL || strcmp(path, tested.denied) != 0 ||
	    mode != tested.denied_mode)
		return __real_faccessat(directory, path, F_OK, flags);
	errno = EACCES;
	return -1;
}

int
__wrap_fstatvfs(int file, struct statvfs *space)
{
	*space = tested.space;
	return fcntl(file, F_GETFD) == -1 ? -1 : 0;
}

static void
deny(const char *path, int mode)
{
	tested.denied = path;
	tested.denied_mode = mode;
}

static void
link_to(const char *target, const char *name)
{
	CHECK(0, symlink(target, path_to(name)));
}

static void
readable_file(void)
{
	scene_make();
	put_file("a/b", "");
	tested = (struct path_scene){ .path = "/a/b", .use = PATH_READ,
		.space = { .f_frsize = 1024, .f_blocks = 2048, .f_bavail = 1024,
		.f_files = 2, .f_favail = 1 } };
}

static double
path_problem(void)
{
	report = path_test(open_in_scene("."), tested.path, tested.use);
	return report.problem;
}

static void
link_chain(int count)
{
	for (int i = 0; i < count; i++)
		link_to(i == 0 ? "a" : print("%d", i - 1), print("%d", i));
	tested.path = print("/%d/b", count - 1);
}

static void
links_stay_below_the_root(void)
{
	BASELINE(PATH_FINE, readable_file, path_problem);
	CHECK_TEXT("/a/b", report.path);
	CHECK(geteuid(), report.owner);
	CHECK(true, (report.mode & S_IRUSR) != 0);
	VARY(PATH_FINE, tested.path = "/../a/.././/a/b");
	CHECK_TEXT("/a/b", report.path);
	VARY(PATH_FINE, tested.path = "/a/..");
	CHECK_TEXT("/", report.path);
	VARY(PATH_MISSING, tested.path = "/a/..c/d");
	CHECK_TEXT("/a/..c", report.path);
	VARY(PATH_FINE, link_to("/a", "a/c"), tested.path = "/a/c/b");
	CHECK_TEXT("/a/b", report.path);
	VARY(PATH_FINE, link_to("b", "a/c"), tested.path = "/a/c");
	CHECK_TEXT("/a/b", report.path);
	VARY(PATH_FINE, link_chain(16));
	VARY(PATH_UNKNOWN, link_chain(17));
	VARY(PATH_UNKNOWN, tested.path = "/a/b/c");
	VARY(PATH_UNKNOWN, tested.path = print("/%0600d", 0));
	VARY(PATH_SPECIAL, mkfifo(path_to("c"), 0600), tested.path = "/c");
}

static void
writable_file(void)
{
	readable_file();
	tested.use = PATH_WRITE;
}

static void
program(void)
{
	readable_file();
	tested.use = PATH_EXECUTE;
}

static void
each_use_of_a_path_has_its_needs(void)
{
	BASELINE(PATH_FINE, readable_file, path_problem);
	VARY(PATH_UNREADABLE, deny("a/b", R_OK));
	VARY(PATH_FINE, deny("a/b", W_OK), tested.space.f_bavail = 0);
	VARY(PATH_FINE, deny("a/b", X_OK));
	VARY(PATH_CLOSED, deny("a", X_OK), tested.path = "/a");
	BASELINE(PATH_FINE, writable_file, path_problem);
	VARY(PATH_UNWRITABLE, deny("a/b", W_OK));
	VARY(PATH_UNWRITABLE, deny("a", W_OK), tested.path = "/a/c/d");
	VARY(PATH_FINE, deny("a", R_OK), tested.path = "/a/c");
	VARY(PATH_READ_ONLY, tested.space.f_flag = ST_RDONLY);
	VARY(PATH_FULL, tested.space.f_bavail--);
	CHECK(1023 * 1024, report.free_bytes);
	VARY(PATH_FULL, tested.space.f_favail = 0);
	VARY(PATH_FINE, tested.space.f_favail = tested.space.f_files = 0);
	VARY(PATH_FINE, tested.space.f_bavail = tested.space.f_blocks = 0);
	BASELINE(PATH_FINE, program, path_problem);
	VARY(PATH_FINE, deny("a/b", R_OK));
	VARY(PATH_NOT_EXECUTABLE, deny("a/b", X_OK));
	VARY(PATH_NOEXEC, tested.space.f_flag = ST_NOEXEC);
}

static void
put_manifest(const char *name)
{
	put_file(name, print("{\"config\": {\"digest\": \"sha256:%s\", "
	    "\"size\": 0}, \"layers\": [{\"digest\": \"sha256:%s\", "
	    "\"size\": 1}]}", &(INTACT)[7], &(DAMAGED)[7]));
}

static void
model_store(void)
{
	readable_file();
	put_file("blobs/" INTACT, "");
	put_file("blobs/" DAMAGED, "b");
	put_manifest(MODEL);
	tested.path = "/";
	tested.use = PATH_STORE;
}

static void
a_store_needs_readable_models(void)
{
	BASELINE(PATH_FINE, model_store, path_problem);
	CHECK_TEXT("/", report.path);
	VARY(PATH_UNREADABLE, deny(MODEL, R_OK));
	CHECK_TEXT("/" MODEL, report.path);
	VARY(PATH_UNREADABLE, deny("blobs/" INTACT, R_OK));
	VARY(PATH_UNREADABLE, deny("blobs", X_OK));
	VARY(PATH_FINE, deny("a/b", R_OK));
	VARY(PATH_FINE, put_file("blobs/.a", ""), deny("blobs/.a", R_OK));
	VARY(PATH_FINE, put_file("blobs/a/b/c/d/e", ""),
	    deny("blobs/a/b/c/d/e", R_OK));
	VARY(PATH_EMPTY, unlink(path_to(MODEL)));
	VARY(PATH_FINE, tested.space.f_flag = ST_RDONLY);
	VARY(PATH_FULL, tested.space.f_bavail = 0);
}

static bool
exists(const char *name)
{
	return access(path_to(name), F_OK) == 0;
}

static void
damaged_files_are_set_aside_until_they_are_replaced(void)
{
	struct damage damage = { .model = "m:latest" }, copy;
	int store, ends[2];

	model_store();
	put_manifest("manifests/registry.ollama.ai/library/other/latest");
	store = open_in_scene(".");
	CU_ASSERT_FATAL(pipe2(ends, O_NONBLOCK) == 0);
	CHECK(0, repair_files_find(store, &damage, ends[1]));
	CHECK(sizeof(copy), read(ends[0], &copy, sizeof(copy)));
	close(ends[0]);
	close(ends[1]);
	CHECK(2, damage.seen);
	CHECK(1, damage.count);
	CHECK_TEXT(DAMAGED, damage.names[0]);
	for (int i = 0; i < 2; i++)
		CHECK(0, repair_files_set_aside(store, &damage, -1));
	CHECK(true, exists(ASIDE) && !exists("blobs/" DAMAGED));
	put_file("blobs/" DAMAGED "-partial-0", "");
	put_file("blobs/" INTACT "-partial", "");
	CHECK(-ENOENT, repair_files_put_back(store, &damage, -1));
	CHECK(true, !exists(ASIDE) && exists("blobs/" DAMAGED));
	CHECK(false, exists("blobs/" DAMAGED "-partial-0"));
	CHECK(true, exists("blobs/" INTACT "-partial"));
	CHECK(0, repair_files_set_aside(store, &damage, -1));
	put_file("blobs/" DAMAGED, "a");
	CHECK(0, repair_files_put_back(store, &damage, -1));
	CHECK(false, exists(ASIDE));
	put_file(ASIDE "/a", "");
	CHECK(-EISDIR, repair_files_set_aside(store, &damage, -1));
	store = open_in_scene("a");
	CHECK(-ENOENT, repair_files_find(store, &damage, -1));
	CHECK(-ENOENT, repair_files_set_aside(store, &damage, -1));
	CHECK(-ENOENT, repair_files_put_back(store, &damage, -1));
}

static struct store_reply reply;
static char passed[4096];

/*
 * Serve a request in a child, as the effector does.  Returns the error, or else
 * the length of the file that was passed.
 */
static int
request(enum store_operation operation, const char *name)
{
	struct store_exchange exchange = { .request.operation = operation };
	int store = open_in_scene("."), ends[2], file, status = -1;
	ssize_t length = 0;
	pid_t child;

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
	str_set(exchange.request.name, sizeof(exchange.request.name), name);
	exchange.socket = ends[1];
	child = fork();
	if (child == 0)
		_exit(store_request_serve(store, &exchange, -1) != 0);
	close(ends[1]);
	CHECK(true, store_protocol_receive(ends[0], &reply, &file));
	close(ends[0]);
	CHECK(child, waitpid(child, &status, 0));
	CHECK(0, status);
	if (file != -1) {
		length = read(file, passed, sizeof(passed));
		close(file);
	}
	return reply.error != 0 ? reply.error : (int)length;
}

static void
a_request_can_name_only_blobs_and_models(void)
{
	struct store_entry entry;

	model_store();
	put_file("blobs/" INTACT "-partial", "abc");
	CHECK(0, request(STORE_SPACE, ""));
	CHECK(1024, reply.space.f_bavail);
	CHECK(0, request(STORE_STAT, ""));
	CHECK(true, S_ISDIR(reply.status.st_mode));
	CHECK(0, request(STORE_STAT, INTACT "-partial"));
	CHECK(3, reply.status.st_size);
	CHECK(-ENOENT, request(STORE_STAT, DAMAGED "-partial"));
	CHECK(-EINVAL, request(STORE_STAT, INTACT "-other"));
	CHECK(-EINVAL, request(STORE_STAT, "../a/b"));
	CHECK(1, request(STORE_OPEN, DAMAGED));
	CHECK(-EINVAL, request(STORE_OPEN, INTACT "-partial"));
	CHECK(-EINVAL, request(STORE_OPEN, print("sha256:%s", &(INTACT)[7])));
	CHECK(true, request(STORE_MANIFEST, "m:latest") > 0);
	CHECK('{', passed[0]);
	CHECK(-ENOENT, request(STORE_MANIFEST, "other:latest"));
	/* The manifest has a blob of its own, which comes first. */
	CHECK(3 * sizeof(entry), request(STORE_WALK, ""));
	memcpy(&entry, passed + 2 * sizeof(entry), sizeof(entry));
	CHECK_TEXT("registry.ollama.ai/library/m:latest", entry.model);
	CHECK_TEXT(DAMAGED, entry.name);
	CHECK(-EPROTO, request(STORE_GARBAGE, ""));
	CHECK(0, unlink(path_to("a/b")) + rmdir(path_to("a")));
	CHECK(sizeof(struct garbage), request(STORE_GARBAGE, ""));
	CHECK(-EINVAL, request(STORE_GARBAGE + 1, ""));
}

static struct state_source source;
static struct files_input input;
static const json_t *result;

static void
server_without_files(void)
{
	scene_make();
	source = (struct state_source){ 0 };
	input = (struct files_input){ .state = parse("{'id': 'a', 'process': "
	    "{'p:the program': {'value': 'a'}, 'v:OLLAMA_MODELS': "
	    "{'value': '/proc/absent'}}}"), .source = &source, .maps = "" };
}

/* List the files, without the scene's directory, and whether they exist. */
static const char *
examined_files(void)
{
	const char *directory = path_to(""), *key, *name;
	char *text = print("%s", "");
	json_t *item;

	result = keep(server_files_read(&input));
	json_object_foreach(json_object_get(result, STATE_FILES), key, item) {
		name = settings_name(key);
		if (str_has_prefix(name, directory))
			name += strlen(directory);
		str_add(text, 1024, "%s%s ", name, strcmp(json_get_text(item,
		    "value"), STATE_MISSING) == 0 ? "?" : "");
	}
	return text;
}

static const json_t *
recorded(const char *members, const char *name, const char *value)
{
	return parse(print("{%s 'files_at_start': {'p:/x': {}, 'f:%s': "
	    "{'value': '%s'}}}", members, path_to(name), value));
}

static void
mapped_and_recorded_files_are_examined(void)
{
	static const char other[] = "'process': {'p:the program': "
	    "{'value': 'b'}},";

	BASELINE_TEXT("", server_without_files, examined_files);
	VARY_TEXT("/proc/a? /proc/d? ", input.maps = "1 r-xp 0 0 0 /proc/a\n"
	    "1 rw-p 0 0 0 /proc/b\n1 r-xp 0 0 0 /proc/c (deleted)\n"
	    "1 r-xp 0 0 0 [vdso]\n1 r-xp 0 0 0 /dev/a\n1 r-xp 0 0 0 /tmp/a\n"
	    "1 r-xp 0 0 0 /var/tmp/a\n1 r-xp 0 0 0 /proc/a=b\n1 r-xp 0 0 0\n"
	    "1 r-xp 0 0 0 /proc/d");
	VARY_TEXT("a? ", source.working = recorded("", "a", "1"));
	CHECK(true, json_get_integer(result, "since_ms") > 0);
	CHECK(1, json_object_size(json_object_get(result,
	    STATE_FILES_AT_START)));
	VARY_TEXT("", source.working = recorded("", "a", STATE_MISSING));
	VARY_TEXT("", put_file("a", ""),
	    source.working = recorded("", "a/b", "1"));
	VARY_TEXT("a? ", source.working = recorded(other, "a", "1"));
	CHECK(0, json_object_size(json_object_get(result,
	    STATE_FILES_AT_START)));
	VARY_TEXT("a? ", source.seen = recorded("'id': 'a',", "a", "1"));
	VARY_TEXT("", source.seen = recorded("'id': 'b',", "a", "1"));
	VARY_TEXT("bin/p? x/a.so.1.2? x/a.so.1 lib/a.so.1 ",
	    put_file("x/a.so.1", ""), put_file("lib/a.so.1", ""),
	    input.state = parse(print("{'executable': '%s'}",
	    path_to("bin/p"))),
	    source.working = recorded("", "x/a.so.1.2", "1"));
	VARY_TEXT("a.so.1.2? ", source.working = recorded("", "a.so.1.2", "1"));
}

static void
a_store_is_named_with_its_file_system(void)
{
	BASELINE_TEXT("", server_without_files, examined_files);
	VARY_TEXT("the model store? ", input.has_store = true);
	VARY_TEXT("", source.working = parse("{'store': '/proc/sys/fs'}"));
	VARY_TEXT("the model store ", input.state = parse("{}"),
	    source.working = parse("{'store': '/proc/./driver'}"));
	CHECK_TEXT("/proc/driver (file system /proc)", json_get_text(
	    json_object_get(json_object_get(result, STATE_FILES),
	    "p:the model store"), "value"));
}

const struct suite_test files_tests[] = {
	{ "links stay below the root", links_stay_below_the_root },
	{ "each use of a path has its needs",
	    each_use_of_a_path_has_its_needs },
	{ "a store needs readable models", a_store_needs_readable_models },
	{ "damaged files are set aside until they are replaced",
	    damaged_files_are_set_aside_until_they_are_replaced },
	{ "a request can name only blobs and models",
	    a_request_can_name_only_blobs_and_models },
	{ "mapped and recorded files are examined",
	    mapped_and_recorded_files_are_examined },
	{ "a store is named with its file system",
	    a_store_is_named_with_its_file_system },
	{ NULL, NULL },
};
