/*
 * Test the code that reads a server's messages, logs and files.  It normally
 * runs in a child process, and is called directly here.
 */
#include <sys/mman.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <inttypes.h>

#include "effector/logs/log_tail.h"
#include "effector/rights/server_store.h"
#include "effector/settings/server_secrets.h"
#include "effector/unprivileged/repair_files.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "tests/unit/descriptors.h"
#include "tests/unit/effector/host/host.h"

#define X	OMISSION

static const char *
repeat(char letter, size_t count)
{
	static char text[8192];

	memset(text, letter, count);
	text[count] = '\0';
	return host_format("%s", text);
}

static const char *
quote(const char *text, enum quote_trust trust)
{
	static char result[QUOTE_BYTES];

	quote_make(result, text, trust, &exam);
	return result;
}

static void
only_the_words_of_errors_remain(void)
{
	static const struct {
		const char	*text, *quote;	/* NULL if it is unchanged */
	} cases[] = {
		{ "retried allocating larger buffers", NULL },
		{ "CUDAOutOfMemory in loadModel", NULL },
		{ "cudaZebra failed", X " failed" },
		{ "failed ZEBRAError", "failed " X },
		{ "failed abouts", "failed " X },
		{ "ggml_zebra got SIGSEGV", NULL },
		{ "failed caf\xc3\xa9", "failed " X },
		{ "code 12345 error 123456", "code 12345 error " X },
		{ "code a1b2c3 error a1b2c3d", "code a1b2c3 error " X },
		{ "error 1234567890123 bytes, 1234567890123 tokens", NULL },
		{ "error 1234567x bytes", "error " X " bytes" },
		{ "size=123456789012, expected (1234567), len: 1234567", NULL },
		{ "size 1234567890123", "size " X },
		{ "1234567 error", X " error" },
		{ "zebra 12 error 13", X " error 13" },
		{ "zebra load model zebra", X },
		{ "zebra load model failed zebra", X " load model failed " X },
		{ "'zebra load model failed zebra", "'" X },
		{ "model's zebra load model failed zebra",
		    "model's " X " load model failed " X },
		{ "a < zebra load model failed zebra",
		    "a < " X " load model failed " X },
		{ "a <= zebra load model failed zebra",
		    "a <= " X " load model failed " X },
		{ "<zebra load model failed zebra", "<" X },
		{ "[zebra.py:12] zebra load model failed zebra",
		    "[zebra.py:12] " X " load model failed " X },
		{ "error zebra.py error", "error " X ".py error" },
		{ "error zebra.py:a", "error " X ".py:a" },
		{ "error zebra:12", "error " X },
		{ "error zebra.txt:12", "error " X },
		{ "invalid --zebra-mode", NULL },
		{ "invalid a--zebra", "invalid a--" X },
		{ "see /zebra/a.gguf", NULL },
		{ "see /zebra/a.txt", "see /" X },
		{ "/zebra: permission denied", NULL },
	};

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		EXPECT_TEXT(quote(cases[i].text, QUOTE_UNKNOWN),
		    cases[i].quote != NULL ? cases[i].quote : cases[i].text);
}

static void
quotations_and_addresses_are_removed(void)
{
	static const struct {
		const char	*text, *quote;
	} cases[] = {
		{ "zebra says 'a' now", "zebra says " X },
		{ "load of 'zebra' is late", "load of 'zebra' is late" },
		{ "'zebra' load", X },
		{ "load 'two words'", "load " X },
		{ "zebra's late  ", "zebra's late" },
		{ "zebra prompt failed", X " prompt failed" },
		{ "to a@b.org, now", "to " X ", now" },
		{ "@b.org a@b /a@b.org user@1.service",
		    "@b.org a@b /a@b.org user@1.service" },
		{ "(Worker_0 pid=12) ERROR 01-02 03:04:05 [a.py:6] [rank0]: b",
		    "b" },
	};
	const char *text;

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		EXPECT_TEXT(quote(cases[i].text, QUOTE_MESSAGE),
		    cases[i].quote);
	text = host_format("load '%s'", repeat('z', 64));
	EXPECT_TEXT(quote(text, QUOTE_MESSAGE), text);
	EXPECT_TEXT(quote(host_format("load '%s'", repeat('z', 65)),
	    QUOTE_MESSAGE), "load " X);
	text = host_format("load '/%s'", repeat('z', 70));
	EXPECT_TEXT(quote(text, QUOTE_MESSAGE), text);
	EXPECT_TEXT(quote("zebra 'prompt'", QUOTE_PLAIN), "zebra 'prompt'");
	text = repeat('z', QUOTE_BYTES - 1);
	EXPECT_TEXT(quote(text, QUOTE_PLAIN), text);
	EXPECT_TEXT(quote(repeat('z', QUOTE_BYTES), QUOTE_PLAIN),
	    host_format("%s" X "%s", repeat('z', 96), repeat('z', 276)));
	exam.secrets.is_incomplete = true;
	EXPECT_TEXT(quote("zebra failed", QUOTE_PLAIN), X " failed");
}

static const char *
list_secrets(struct secret_set *set)
{
	char text[512] = "";

	for (size_t at = 0; at < set->values.length;
	    at += strlen(set->values.text + at) + 1)
		APPEND(text, "<%s>", set->values.text + at);
	secret_set_free(set);
	return host_format("%s", text);
}

static void
secrets_of_a_unit_are_found(void)
{
#define RUNS(words)	"\nExecStart={ path=/s ; argv[]=/s " words \
	" ; ignore_errors=no }"
	static const struct {
		const char	*properties, *file, *secrets;
	} cases[] = {
		{ "Environment=A=b  HF_TOKEN=secret1\nUser=a", "",
		    "<secret1>" },
		{ "A=\nEnvironment=\"A=b c\" \"HF_TOKEN=sec\\\"ret1\"", "",
		    "<sec\"ret1>" },
		{ "Environment=AB=other1 A=value1" RUNS("--api-key ${A} -x"),
		    "", "<value1>" },
		{ RUNS("--api-key $B") RUNS("--hf-token secret2"),
		    "B=value2\n", "<value2><secret2>" },
		{ RUNS("--api-key $C --port 123456"), "B=value2\n", "" },
		{ "", "export HF_TOKEN=secret1\r\n\n# API_KEY=secret2\n"
		    ";HF_TOKEN=/a/file\n# PORT=123456\n# HF_TOKEN is secret",
		    "<secret1><secret2>" },
	};
	struct secret_set set = { .digest_count = 0 };
	char text[256];

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		str_set(text, sizeof(text), cases[i].file);
		server_secrets_parse_unit(&set, cases[i].properties,
		    &(struct buf){ .text = text, .length = strlen(text) + 1 });
		EXPECT_TEXT(list_secrets(&set), cases[i].secrets);
	}
}

static const char *
find_secrets(void)
{
	struct secret_set set = { .digest_count = 0 };
	int descriptors = descriptors_count();
	const char *counts;

	server_secrets_find(&set, host_scratch, &host_backend);
	counts = host_format("%zu%s", set.digest_count,
	    set.is_incomplete ? " incomplete" : "");
	/* The directories of the digests and the owners stay open. */
	CU_ASSERT(descriptors_count() <= descriptors + 2);
	return host_format("%s%s", list_secrets(&set), counts);
}

static void
secrets_outlast_their_server(void)
{
	json_t *response;

	host_reset();
	host_remove("secrets/one.digests");
	host_backend.unit = "s.service";
	host_write("a.env", "API_KEY=secret2\n");
	host.properties = host_format("Environment=HF_TOKEN=secret1\n"
	    "EnvironmentFiles=%s/*.env (ignore_errors=no)\n", host_scratch);
	EXPECT_TEXT(find_secrets(), "<secret2><secret1>2");
	host.failing = "show";
	host.properties = "";
	EXPECT_TEXT(find_secrets(), "2 incomplete");

	host_reset();
	host_backend.container = "c";
	host_backend.container_socket = "/nonexistent";
	EXPECT_TEXT(find_secrets(), "2 incomplete");
	host.container = "{'Args':[1,'--api-key','secret3'],"
	    "'Config':{'Env':[1,'HF_TOKEN=secret1']}}";
	EXPECT_TEXT(find_secrets(), "<secret3><secret1>3");

	host_reset();
	host.occupant.holder = 7;
	host_put_proc(7, "cmdline", "s --api-key secret4");
	host_put_proc(7, "environ", "A=b HF_TOKEN=secret5");
	server_secrets_remember(host_scratch, &host_backend);
	host.occupant.holder = 1;
	host_put_proc(1, "environ", "HF_TOKEN=secret6");
	host_write("key", "secret7\n");
	host_backend.key_file = (char *)host_path("key");
	host_backend.command = "s --api-key secret8";
	EXPECT_TEXT(find_secrets(), "<secret7><secret8>7");

	response = host_json("{'error':{'message':'a secret4 b secret7'}}");
	server_secrets_filter_error(host_scratch, &host_backend, response);
	EXPECT_TEXT(ask_error(response), "a " X " b " X);
	json_decref(response);
	host_remove("secrets/one.digests");
}

/* Return the lines and the cursor, in which "#" stands for the inode. */
static const char *
read_log(enum log_format format, const char *text, size_t limit,
    const char *after)
{
	int file = memfd_create("log", MFD_CLOEXEC);
	int descriptors = descriptors_count();
	struct log_input input = { .format = format, .file = file,
		.limit = limit, .after = after };
	char lines[256] = "";
	const char *prefix, *cursor;
	json_t *reply, *line;
	struct stat status;
	size_t i;

	CU_ASSERT_FATAL(fstat(file, &status) == 0 &&
	    pwrite(file, text, strlen(text), 0) == (ssize_t)strlen(text));
	prefix = host_format("file-%" PRIu64 "-", (uint64_t)status.st_ino);
	if (after[0] == '#')
		input.after = host_format("%s%s", prefix, after + 1);
	reply = log_tail_parse(&input);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	close(file);
	json_array_foreach(json_object_get(reply, "lines"), i, line)
		if (json_string_length(line) < 32)
			APPEND(lines, "<%s>", json_string_value(line));
		else
			APPEND(lines, "<%zu bytes>", json_string_length(line));
	cursor = json_get_text(reply, "cursor");
	APPEND(lines, "%s%s", str_has_prefix(cursor, prefix) ? "#" : "",
	    cursor + (str_has_prefix(cursor, prefix) ? strlen(prefix) : 0));
	json_decref(reply);
	return host_format("%s", lines);
}

static void
log_is_split_into_lines(void)
{
	static const struct {
		const char	*text;
		size_t		 limit;
		const char	*after, *lines;
	} cases[] = {
		{ "", 2, "", "#0" },
		{ "a\nb\nc\n", 2, "", "<b><c>#6" },
		{ "a\nb\nc", 2, "", "<b><c>#4" },
		{ "\na\n", 2, "", "<><a>#3" },
		{ "a\nb\nc", 9, "#2", "<b>#4" },
		{ "a\nb\nc\n", 1, "#0", "<a>#2" },
		{ "a\nb\n", 9, "#4", "#4" },
		/* The file was truncated or replaced. */
		{ "a\nb\n", 1, "#5", "<a>#2" },
		{ "a\nb\n", 1, "#-1", "<a>#2" },
		{ "a\nb\n", 1, "file-0-2", "<a>#2" },
		{ "a\nb\n", 1, "container-1-1", "<b>#4" },
		{ "a\r\r\n\r\n", 9, "", "<a><>#6" },
		{ "\033[1;2ma\033[@b\033[~c\033[1\n", 9, "", "<abc>#19" },
		{ "a\033b\033\n\033[\n", 9, "", "<ab><>#8" },
	};
	static char big[LOG_BYTES_MAX + 8];

	host_reset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		EXPECT_TEXT(read_log(LOG_FORMAT_FILE, cases[i].text,
		    cases[i].limit, cases[i].after), cases[i].lines);
	/* A line that fills the window must not stop a follower for good. */
	memset(big, 'x', LOG_BYTES_MAX - 1);
	EXPECT_TEXT(read_log(LOG_FORMAT_FILE, big, 9, "#0"), "#0");
	APPEND(big, "x");
	EXPECT_TEXT(read_log(LOG_FORMAT_FILE, big, 9, "#0"),
	    "<4095 bytes>#262144");
	APPEND(big, "\na\n");
	EXPECT_TEXT(read_log(LOG_FORMAT_FILE, big, 9, ""), "<a>#262147");

	EXPECT_TEXT(read_log(LOG_FORMAT_JOURNAL, "a\n\n-- cursor: new\n", 9,
	    "old"), "<a><>new");
	EXPECT_TEXT(read_log(LOG_FORMAT_JOURNAL, "a", 9, "old"), "<a>old");
	EXPECT_TEXT(read_log(LOG_FORMAT_JOURNAL, host_format("-- cursor: %s\n",
	    repeat('c', LOG_CURSOR_BYTES)), 9, "old"), "old");
}

static void
damaged_files_are_set_aside_and_put_back(void)
{
	struct damage damage = { .names = { "a", "b", "c" }, .count = 2 };
	int store, descriptors;

	host_reset();
	host_write("repair/blobs/a", "old a");
	host_write("repair/blobs/b", "old b");
	host_write("repair/blobs/c", "c");
	store = open(host_path("repair"), O_RDONLY | O_CLOEXEC);
	descriptors = descriptors_count();
	/* An interrupted repair may have moved the files already. */
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(repair_files_set_aside(store, &damage, -1), 0);
	EXPECT_TEXT(host_read("repair/blobs/b"), "(missing)");
	EXPECT_TEXT(host_read("repair/blobs/c"), "c");
	host_write("repair/blobs/a", "new a");
	host_write("repair/blobs/b-partial-0", "");
	host_write("repair/blobs/b-other", "kept");
	host_write("repair/blobs/c-partial", "kept");
	CU_ASSERT_EQUAL(repair_files_put_back(store, &damage, -1), -ENOENT);
	EXPECT_TEXT(host_read("repair/blobs/a"), "new a");
	EXPECT_TEXT(host_read("repair/drover-damaged-a"), "(missing)");
	EXPECT_TEXT(host_read("repair/blobs/b"), "old b");
	EXPECT_TEXT(host_read("repair/blobs/b-partial-0"), "(missing)");
	EXPECT_TEXT(host_read("repair/blobs/b-other"), "kept");
	EXPECT_TEXT(host_read("repair/blobs/c-partial"), "kept");
	CU_ASSERT_EQUAL(repair_files_put_back(store, &damage, -1), 0);
	/* The first error ends the operation. */
	host_write("repair/drover-damaged-a/file", "");
	CU_ASSERT_EQUAL(repair_files_set_aside(store, &damage, -1), -EISDIR);
	EXPECT_TEXT(host_read("repair/blobs/b"), "old b");
	host_remove("repair/blobs");
	CU_ASSERT(repair_files_set_aside(store, &damage, -1) < 0 &&
	    repair_files_put_back(store, &damage, -1) < 0 &&
	    repair_files_find(store, &damage, -1) < 0);
	CU_ASSERT_EQUAL(descriptors_count(), descriptors);
	close(store);
	host_remove("repair");
}

static void
variables_are_read_as_ollama_does(void)
{
	char text[OWNER_VARIABLES_BYTES];

	host_reset();
	host_put_proc(7, "environ", "OLLAMA_NUM_PARALLEL=\t'4' HOME=a "
	    "OLLAMA_CONTEXT_LENGTH=123456789012 OLLAMA_CONTEXT_LENGTH "
	    "OLLAMA_CONTEXT_LENGTH='' OLLAMA_KV_CACHE_TYPE=\"q8_0\"");
	owner_read_variables(7, text);
	EXPECT_TEXT(text, "OLLAMA_NUM_PARALLEL=4 OLLAMA_KV_CACHE_TYPE=q8_0");
}

static void
long_names_are_refused(void)
{
	static const struct config discovering;
	const char *url = "http://127.0.0.1:11434", *path;
	struct log_source source = { .file = -1 };
	struct log_tail tail = { .lines = NULL };
	int root = open("/", O_PATH | O_CLOEXEC);
	struct server_store store;
	char problem[512];

	host_reset();
	CU_ASSERT_PTR_NOT_NULL(owner_resolve_backend(&discovering, host_scratch,
	    repeat('b', 63), url));
	CU_ASSERT_PTR_NULL(owner_resolve_backend(&discovering, host_scratch,
	    repeat('b', 64),
	    url));
	CU_ASSERT_FALSE(log_tail_read(&tail, &source, 1,
	    repeat('c', LOG_CURSOR_BYTES), problem));
	EXPECT_TEXT(problem, "invalid cursor: expected at most 511 bytes");
	/* The first bytes of these paths lead to the root directory. */
	CU_ASSERT_EQUAL(server_store_of_path(&store, host_format("%stmp",
	    repeat('/', SERVER_STORE_PATH_BYTES))), -ENAMETOOLONG);
	server_store_close(&store);
	CU_ASSERT_EQUAL(path_test(root, host_format("%snonexistent",
	    repeat('/', EXAMINE_PATH_BYTES)), PATH_READ).problem, PATH_UNKNOWN);
	/* A file that exists must not be reported as missing. */
	path = host_format("deep/%s/%s/%s", repeat('a', 200), repeat('b', 200),
	    repeat('c', 200));
	host_write(path, "");
	CU_ASSERT_EQUAL(symlink(path, host_path("deep-link")), 0);
	CU_ASSERT_EQUAL(path_test(root, host_path("deep-link"),
	    PATH_READ).problem, PATH_UNKNOWN);
	close(root);
	host_remove("deep-link");
	host_remove("deep");
}

const struct suite_test texts_tests[] = {
	{ "only the words of errors remain", only_the_words_of_errors_remain },
	{ "quotations and addresses are removed",
	    quotations_and_addresses_are_removed },
	{ "the secrets of a unit are found", secrets_of_a_unit_are_found },
	{ "secrets outlast their server", secrets_outlast_their_server },
	{ "a log is split into lines", log_is_split_into_lines },
	{ "damaged files are set aside and put back",
	    damaged_files_are_set_aside_and_put_back },
	{ "variables are read as Ollama does",
	    variables_are_read_as_ollama_does },
	{ "long names are refused", long_names_are_refused },
	{ NULL, NULL }
};
