/*
 * Test the parsing of a container engine's responses.  The formats follow the
 * documentation of the Docker Engine API.
 */
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "effector/logs/log_tail.h"
#include "effector/server/container.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define LINES	60
#define OTHER_USER	4001
#define OTHER_GROUP	1

static struct container container;

static void
parse(const char *text)
{
	json_t *object = json_loads(text, 0, NULL);

	CU_ASSERT_PTR_NOT_NULL_FATAL(object);
	container_parse(&container, "ai", object);
	json_decref(object);
}

static void
state_is_described(void)
{
	parse("{\"State\":{\"Status\":\"running\",\"Pid\":7,"
	    "\"StartedAt\":\"1970-01-01T01:00:02.5+01:00\"}}");
	CU_ASSERT_STRING_EQUAL(container.state, "");
	CU_ASSERT_EQUAL(container.pid, 7);
	CU_ASSERT_EQUAL(container.started_ns, 2500000000);
	parse("{\"State\":{\"Status\":\"exited\",\"ExitCode\":137,"
	    "\"OOMKilled\":true}}");
	CU_ASSERT_STRING_EQUAL(container.state,
	    "container ai has exited with status 137 (out of memory)");
	parse("{\"State\":{\"Status\":\"restarting\"}}");
	CU_ASSERT_STRING_EQUAL(container.state, "container ai is restarting");
}

static void
published_ports_are_listed(void)
{
	parse("{\"HostConfig\":{\"PortBindings\":{"
	    "\"11434/tcp\":[{\"HostPort\":\"11500\"}],"
	    "\"53/udp\":[{\"HostPort\":\"53\"}],"
	    "\"80/tcp\":[{\"HostPort\":\"\"}]}},"
	    "\"NetworkSettings\":{\"Ports\":{\"22/tcp\":null,"
	    "\"11434/tcp\":[{\"HostPort\":\"11500\"}],"
	    "\"80/tcp\":[{\"HostPort\":\"32768\"}]}}}");
	CU_ASSERT_EQUAL(container.port_count, 2);
	CU_ASSERT_TRUE(container_publishes(&container, 11500));
	CU_ASSERT_TRUE(container_publishes(&container, 32768));
	CU_ASSERT_FALSE(container_publishes(&container, 11434));
	parse("{\"HostConfig\":{\"NetworkMode\":\"host\",\"PortBindings\":{"
	    "\"11434/tcp\":[{\"HostPort\":\"11500\"}]}}}");
	CU_ASSERT_TRUE(container.host_network);
	CU_ASSERT_EQUAL(container.port_count, 0);
}

static void
expect_store(const char *variable, const char *store)
{
	char text[1024];

	snprintf(text, sizeof(text), "{\"Config\":{\"Env\":[\"%s\"]},"
	    "\"Mounts\":[{\"Source\":\"/b\",\"Destination\":\"/data/big/\"},"
	    "{\"Source\":\"/a\",\"Destination\":\"/data\"},"
	    "{\"Source\":\"\",\"Destination\":\"/data/tmp\"},{},"
	    "{\"Source\":\"/v\",\"Destination\":\"/root\"}]}",
	    variable);
	parse(text);
	CU_ASSERT_STRING_EQUAL(container.store, store);
}

static void
store_follows_innermost_mount(void)
{
	expect_store("PATH=/bin", "/v/.ollama/models");
	expect_store("OLLAMA_MODELS=", "/v/.ollama/models");
	expect_store("HOME=/data", "/a/.ollama/models");
	expect_store("OLLAMA_MODELS=/data", "/a");
	expect_store("OLLAMA_MODELS=/data/big/m", "/b/m");
	expect_store("OLLAMA_MODELS=/data/bigger", "/a/bigger");
	expect_store("OLLAMA_MODELS=/data/tmp", "");
	expect_store("OLLAMA_MODELS=/elsewhere", "");
}

/* Write the response of an engine that has "count" lines, from since_s on. */
static void
write_log(struct buf *log, const int seconds[], int count, int since_s,
    int style)
{
	char line[96], header[8] = { 0 };
	int i;

	for (i = 0; i < count; i++) {
		header[0] = (char)(1 + i % 2);
		header[7] = (char)snprintf(line, sizeof(line),
		    "1970-01-01T01:00:%02d%s line %d%s\n", seconds[i],
		    style == 0 ? "+00:00" : ".000000123Z", i,
		    style == 2 ? "\r" : "");
		if (3600 + seconds[i] < since_s)
			continue;
		/* Style 2 is a container with a terminal. */
		if (style != 2)
			buf_add(log, header, sizeof(header));
		buf_text(log, line);
	}
}

static void
follow_log(uint64_t seed)
{
	int seconds[LINES] = { 0 }, count = 0, next = -1, since_s = 0, i;
	int style = (int)(random_draw(&seed) % 3);
	struct log_tail tail = { .lines = json_array() };
	char text[8192], after[LOG_CURSOR_BYTES], expected[32];
	size_t limit = 1 + random_draw(&seed) % 5, n;
	struct buf log;
	json_t *line;

	for (i = 1; i < LINES; i++)
		seconds[i] = seconds[i - 1] + (random_draw(&seed) % 4 == 0);
	for (i = 0; i < 4 * LINES; i++) {
		count += (int)(random_draw(&seed) % 8);
		count = MIN(count, LINES);
		if (next < 0)
			next = MAX(0, count - (int)limit);
		log = (struct buf){ .text = text, .capacity = sizeof(text) };
		str_clip(after, sizeof(after), tail.cursor);
		(void)sscanf(after, "container-%d", &since_s);
		write_log(&log, seconds, count, since_s, style);
		json_array_clear(tail.lines);
		log_tail_parse_container(&tail, text,
		    container_strip_frames(text, log.length), limit, after);
		CU_ASSERT_TRUE(json_array_size(tail.lines) <= limit);
		json_array_foreach(tail.lines, n, line) {
			snprintf(expected, sizeof(expected), "line %d", next++);
			CU_ASSERT_STRING_EQUAL_FATAL(json_string_value(line),
			    expected);
		}
	}
	CU_ASSERT_EQUAL(next, LINES);
	json_decref(tail.lines);
}

static void
following_returns_each_line_once(void)
{
	uint64_t seed;

	for (seed = 1; seed <= 100; seed++)
		follow_log(seed);
}

static void
damaged_logs_stay_in_bounds(void)
{
	static const int seconds[LINES] = { 0 };
	struct log_tail tail = { .lines = json_array() };
	uint64_t seed = 1;
	struct buf log;
	size_t length;
	int i, j;

	for (i = 0; i < 2000; i++) {
		log = (struct buf){ .grows = true };
		write_log(&log, seconds, 6, 0, i % 3);
		for (j = 0; j < 4; j++)
			log.text[random_draw(&seed) % log.length] =
			    (char)random_draw(&seed);
		log.length -= random_draw(&seed) % log.length;
		length = container_strip_frames(log.text, log.length);
		CU_ASSERT_TRUE(length <= log.length);
		json_array_clear(tail.lines);
		log_tail_parse_container(&tail, log.text, length, 3,
		    i % 2 == 0 ? "" : "container-3600-1");
		CU_ASSERT_TRUE(json_array_size(tail.lines) <= 3);
		free(log.text);
	}
	json_decref(tail.lines);
}

static void
log_without_frames_is_unchanged(void)
{
	char text[] = "0001-01-01T00:00:00.000000000Z line\n";

	for (; text[0] <= '9'; text[0]++) {
		CU_ASSERT_EQUAL(container_strip_frames(text, sizeof(text) - 1),
		    sizeof(text) - 1);
		CU_ASSERT_NSTRING_EQUAL(text + 1, "001-01-01T", 10);
	}
}

/* A file stands in for the socket.  Its mode denies access to its owner. */
static void
group_suggested_only_with_access(void)
{
	struct owner owner = { .kind = DROVER_REPAIR_CONTAINER, .name = "ai",
		.socket = "/tmp/drover-engine-XXXXXX" };
	uid_t self = geteuid(), user = self == 0 ? OTHER_USER : self;
	gid_t group = self == 0 ? OTHER_GROUP : getegid();
	bool has_name = group != 0 && getgrgid(group) != NULL;
	int file = mkstemp(owner.socket);

	CU_ASSERT_FATAL(file != -1);
	CU_ASSERT_EQUAL(fchown(file, user, group), 0);
	CU_ASSERT_EQUAL(seteuid(user), 0);
	for (int writable = 0; writable < 2; writable++) {
		CU_ASSERT_EQUAL(fchmod(file, writable ? 0060 : 0040), 0);
		CU_ASSERT_FALSE(container_find(&container, &owner));
		CU_ASSERT_PTR_NOT_NULL(strstr(container.problem,
		    writable && has_name ? "add droverd's user to the group" :
		    "run droverd as its owner"));
	}
	CU_ASSERT_EQUAL(seteuid(self), 0);
	close(file);
	unlink(owner.socket);
}

static const struct suite_test tests[] = {
	{ "the state is described", state_is_described },
	{ "the published ports are listed", published_ports_are_listed },
	{ "the store follows the innermost mount",
	    store_follows_innermost_mount },
	{ "following a log returns each line once",
	    following_returns_each_line_once },
	{ "damaged logs stay in bounds", damaged_logs_stay_in_bounds },
	{ "a log without frames is unchanged",
	    log_without_frames_is_unchanged },
	{ "a group is suggested only if it has access",
	    group_suggested_only_with_access },
};

SUITE_MAIN("effector-container", tests)
